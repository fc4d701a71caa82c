package reduce

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// second is the length of a second of the protocol.
func (j *job) second() time.Duration { return cmp.Or(j.broker.Target.Second, time.Second) }

// isSlow tells whether a play of a script takes so long that it is worth beginning others in advance.
func (j *job) isSlow(s script.Script) bool { return s.Duration() >= j.second() }

// timerFields set a timer of the broker, in seconds.
var timerFields = []string{
	"keep-alive", "session-expiry-interval", "will-delay-interval", "message-expiry-interval", "will-message-expiry-interval",
}

// longestTimer returns the longest timer that a script sets and that can run out during a play, or 0.
func (j *job) longestTimer(s script.Script) (longest time.Duration) {
	const outOfReach = 30 // seconds
	for _, f := range sentFields(s) {
		seconds, _ := strconv.Atoi(f.Value)
		if !slices.Contains(timerFields, f.Name) || seconds >= outOfReach {
			continue
		}
		timer := time.Duration(seconds) * j.second()
		if f.Name == "keep-alive" {
			timer += timer / 2
		}
		longest = max(longest, timer)
	}
	return longest
}

// withShortPauses returns the forms of a script, and before them the first form without the time that none of its
// timers needs. Most pauses of a history only come from waits for packets that did not arrive.
func (j *job) withShortPauses(forms []script.Script) []script.Script {
	s := forms[0]
	var short script.Script
	most := j.settle()
	if timer := j.longestTimer(s); timer > 0 {
		most = timer + 5*j.second()/2 // the judge allows two seconds for a clock that counts whole seconds
	}
	left := most
	for _, st := range s {
		if st.Op != script.Pause {
			left = most
		} else if st.Pause = min(st.Pause, left); st.Pause == 0 {
			continue
		}
		left -= st.Pause
		short = append(short, st)
	}
	if sameScript(s, short) {
		return forms
	}
	return slices.Insert(forms, 0, short)
}

// withReconnectPauses adds the pauses that the broker demands between two connections of a Client Identifier.
// A run makes them by itself, but a program does not.
func (j *job) withReconnectPauses(s script.Script) (paced script.Script) {
	gap := max(j.broker.Target.ReconnectPause, j.broker.Target.ReconnectGap)
	if gap == 0 {
		return s
	}
	gap = (gap + gap/8).Round(10 * time.Millisecond)
	var now time.Duration
	connected := map[string]time.Duration{}
	for at, st := range s {
		if st.Op == script.Open && at+1 < len(s) {
			_, connect, _ := fields.Decode(s[at+1].Bytes, st.Version)
			id := connect.Get("client-id")
			if last, used := connected[id]; used && id != "" && now < last+gap {
				paced = append(paced, script.Step{Op: script.Pause, Pause: last + gap - now})
				now = last + gap
			}
			connected[id] = now
		}
		now += st.Pause
		paced = append(paced, st)
	}
	return paced
}

// shifted returns a script whose long pauses, and whose wait for a packet that must not arrive, differ by some time.
func (j *job) shifted(s script.Script, by time.Duration) script.Script {
	s = slices.Clone(s)
	for i, st := range s {
		switch {
		case st.Op == script.Pause && st.Pause >= j.second()/2:
			s[i].Pause += by
		case st.Op == script.Never:
			want := *st.Want
			want.Within += max(0, by)
			s[i].Want = &want
		}
	}
	return s
}

// withDeadline gives a time to the never of a script with timers. With a longer timeout, a correct packet could fail it.
func (j *job) withDeadline(s script.Script) script.Script {
	if j.longestTimer(s) == 0 {
		return s
	}
	return within(s, script.Never, neverWait)
}

// inEachPhase makes plays that begin in different parts of a second, since some brokers count whole seconds. The last
// play is that of a slower program, because some faults need two packets to arrive in one read.
func inEachPhase[T any](j *job, s script.Script, play func(script.Script) T) []T {
	phases := []time.Duration{0, 1, 2, 3, 4}
	if j.alone { // the plays take turns
		phases = phases[:3]
	}
	spread := j.second()
	if j.outcome.Identity.Act == record.Accepts && j.longestTimer(s) == 0 { // no clock decides whether a packet is valid
		spread /= 10
	}
	return inParallel(j, phases, func(nth time.Duration) T {
		time.Sleep(nth * spread / time.Duration(len(phases)))
		if int(nth) == len(phases)-1 {
			return play(withGaps(s, j.second()/100))
		}
		return play(s)
	})
}

// withPauseBeforeLastConnection has a script pause for at least some time before its last connection, if a message or
// a will has been sent by then.
func withPauseBeforeLastConnection(s script.Script, pause time.Duration) script.Script {
	last := len(s) - 1
	for last > 0 && s[last].Op != script.Open {
		last--
	}
	from := last
	for from > 0 && s[from-1].Op == script.Pause {
		from--
	}
	sent := sentFields(s[:from])
	hasMessage := sent.Has("topic") || sent.Has("will-topic")
	if !hasMessage || s[from:last].Duration() >= pause || pause > longestPause {
		return s
	}
	return slices.Concat(s[:from], script.Script{{Op: script.Pause, Pause: pause}}, s[last:])
}

// withGaps puts a pause between the packets that a script sends back to back.
func withGaps(s script.Script, gap time.Duration) (slow script.Script) {
	for at, st := range s {
		if at > 0 && st.Op == script.Send && s[at-1].Op == script.Send {
			slow = append(slow, script.Step{Op: script.Pause, Pause: gap})
		}
		slow = append(slow, st)
	}
	return slow
}

// raceOf returns the zero value if a fault has shown in all plays.
func raceOf(shown, plays int) record.Race {
	if shown == plays {
		return record.Race{}
	}
	return record.Race{Shown: shown, Plays: plays}
}
