package campaign

import "time"

// timing holds the waits of a campaign that no option sets. Tests change them.
type timing struct {
	healthEvery   time.Duration // between two round trips that check the broker
	progressEvery time.Duration
	onlyQuick     bool // no test case waits for a timer or restarts the broker

	// While a finding is minimised. A broker that does not hang answers in milliseconds.
	quickPatience time.Duration
	hangPatience  time.Duration
	outputTime    time.Duration // for what the broker has written to be read
	verifyTime    time.Duration // to measure how often the findings recur

	// Resources of a broker that is a child process.
	sampleEvery time.Duration
	restEvery   time.Duration // between two pauses of the search, in which it must become idle
	settleTime  time.Duration // for the broker to close connections
	idleWindow  time.Duration // in which a first look tells whether it is busy
	busyWindow  time.Duration // of each further look
	restTime    time.Duration // for a broker that was just started to become idle
	busyTime    time.Duration // after which its work is not clean-up any more
	searchTime  time.Duration // to find the test case that causes a leak or a busy loop
	sureTime    time.Duration // to confirm that one test case leaks

	// What a broker may take where no statement gives a time. Some delay refusals and
	// closes, and some look only now and then for what is queued for a resumed Session.
	lateEnd  time.Duration
	lateTick time.Duration
	unhurry  time.Duration // at each step after which it may have more to do
}

var defaultTiming = timing{
	healthEvery:   250 * time.Millisecond,
	progressEvery: time.Second,

	quickPatience: 500 * time.Millisecond,
	hangPatience:  100 * time.Millisecond,
	outputTime:    20 * time.Millisecond,
	verifyTime:    5 * time.Second,

	sampleEvery: 2 * time.Second,
	restEvery:   25 * time.Second,
	settleTime:  250 * time.Millisecond,
	idleWindow:  100 * time.Millisecond,
	busyWindow:  250 * time.Millisecond,
	restTime:    5 * time.Second,
	busyTime:    15 * time.Second,
	searchTime:  20 * time.Second,
	sureTime:    20 * time.Second,

	lateEnd:  7 * time.Second,
	lateTick: 16 * time.Second,
	unhurry:  500 * time.Millisecond,
}
