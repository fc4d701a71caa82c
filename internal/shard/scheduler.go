package shard

import (
	"math/rand/v2"
	"runtime"
	"slices"
	"time"
)

// kind is what sort of batch a worker runs.
type kind int

const (
	plain  kind = iota
	timing      // checks that wait, or may: they cost no CPU
	lone        // one check again, in a child of its own, after a child died
	serial      // checks that need the broker for themselves, but for who only waits
)

// MaxProcs is how many children a run has: most of them only wait. With so many, the
// checks that wait are done when two processors are done with the others. Each takes
// some 7 MB and seven threads, and more of them would not fit into a small container.
const MaxProcs = 64

// batchAim is how long a batch of ordinary checks should take. Setting Ginkgo
// up for one costs some 10 ms of CPU, so much shorter ones are waste, and much
// longer ones leave a tail and learn late what the run has not seen.
const batchAim = 400 * time.Millisecond

// scheduler decides which checks run next, and how many at a time.
type scheduler struct {
	queues  map[kind][]Check
	procs   int           // --procs; 0 leaves the number to the scheduler
	mean    time.Duration // of the ordinary checks so far
	running map[kind]int  // workers
	silent  int           // workers with ordinary checks that wait for the broker
	resting int           // workers whose check has waited for long, and does nothing else
}

// newScheduler sorts the checks into queues. With shuffle the seed decides the
// order in each. What waits goes ahead, since begun last it would be a tail: first what
// waits on every broker, then what waits only where it fails.
func newScheduler(checks []Check, procs int, shuffle bool, seed int64) *scheduler {
	d := &scheduler{queues: map[kind][]Check{}, running: map[kind]int{}, procs: procs, mean: guess}
	checks = slices.Clone(checks)
	if shuffle {
		r := rand.New(rand.NewPCG(uint64(seed), 0))
		r.Shuffle(len(checks), func(i, j int) { checks[i], checks[j] = checks[j], checks[i] })
	}
	var longest, patient []Check
	for _, c := range checks {
		switch {
		case c.Serial:
			d.again(serial, c)
		case c.Patient && c.Timing:
			longest = append(longest, c)
		case c.Patient:
			patient = append(patient, c)
		case c.Timing:
			d.again(timing, c)
		default:
			d.again(plain, c)
		}
	}
	d.queues[timing] = slices.Concat(longest, d.queues[timing], patient)
	return d
}

// slots is how many children there may be at a time.
func (d *scheduler) slots() int {
	if d.procs > 0 {
		return min(d.procs, MaxProcs)
	}
	return MaxProcs
}

// halve halves the number of children; it reports whether there are fewer, or will be.
func (d *scheduler) halve() bool {
	if d.procs > 0 && d.busy() > d.slots() {
		return true // what was decided before has yet to take effect
	}
	if d.slots() == 1 {
		return false
	}
	d.procs = max(1, min(d.slots(), d.busy())/2)
	return true
}

// guess is the mean by which the first batches are cut.
const guess = 100 * time.Millisecond

// plainSlots is how many children may be at work on ordinary checks: twice the CPUs,
// and some for the waits that are too short to be noticed. One that is seen to wait for
// the broker is at no work.
func (d *scheduler) plainSlots() int { return min(2*runtime.NumCPU()+4, d.slots()) }

// timingSlots leaves room for the ordinary checks where there is any.
func (d *scheduler) timingSlots() int {
	if len(d.queues[plain]) == 0 {
		return d.slots()
	}
	return max(1, d.slots()-min(d.plainSlots()+d.silent, d.slots()/2))
}

// idle tells whether a child could begin an ordinary check, and there is none.
func (d *scheduler) idle() bool { return len(d.queues[plain]) == 0 && d.busy() < d.slots() }

// left is the number of checks that have not been dealt.
func (d *scheduler) left() int {
	n := 0
	for _, q := range d.queues {
		n += len(q)
	}
	return n
}

// busy is the number of workers with a batch.
func (d *scheduler) busy() int {
	n := 0
	for _, k := range d.running {
		n += k
	}
	return n
}

// next takes the checks of the next batch out of their queue; ok is false when
// nothing may start now. A batch holds checks of one version.
func (d *scheduler) next() (k kind, batch []Check, ok bool) {
	if d.running[serial] > 0 || d.busy() >= d.slots() {
		return 0, nil, false
	}
	switch {
	case len(d.queues[timing]) > 0 && d.running[timing] < d.timingSlots():
		// One at a time: beside seconds of waiting the cost of a batch is nothing,
		// and all children are done with them at about the same time.
		return timing, d.take(timing, 1), true
	case len(d.queues[plain]) > 0 && d.running[plain]-d.silent < d.plainSlots():
		return plain, d.take(plain, d.size()), true
	case len(d.queues[plain]) == 0 && len(d.queues[lone]) > 0 && d.running[lone] < d.plainSlots():
		return lone, d.take(lone, 1), true
	case d.busy() == d.resting && len(d.queues[serial]) > 0:
		return serial, d.take(serial, len(d.queues[serial])), true
	}
	return 0, nil, false
}

// size is the number of ordinary checks in the next batch: what takes about
// batchAim by the mean so far, and near the end less, so that all children end
// at about the same time.
func (d *scheduler) size() int {
	left := len(d.queues[plain])
	n := int(batchAim / max(d.mean, time.Millisecond))
	fair := left / (2 * d.plainSlots())
	floor := int(batchAim / 8 / max(d.mean, time.Millisecond))
	return max(1, min(n, max(fair, floor), left))
}

func (d *scheduler) take(k kind, n int) []Check {
	q := d.queues[k]
	n = min(n, len(q))
	for i := 1; i < n; i++ {
		if q[i].Version != q[0].Version {
			n = i
			break
		}
	}
	d.queues[k] = q[n:]
	return slices.Clone(q[:n])
}

// took learns from the time that a check took.
func (d *scheduler) took(k kind, t time.Duration) {
	if k == plain {
		d.mean += (min(t, time.Second) - d.mean) / 8 // one slow check does not say that all wait
	}
}

// again puts checks into a queue once more.
func (d *scheduler) again(k kind, checks ...Check) {
	d.queues[k] = append(d.queues[k], checks...)
}
