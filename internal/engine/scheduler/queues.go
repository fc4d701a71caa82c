package scheduler

import (
	"cmp"
	"math/rand/v2"
	"runtime"
	"slices"
	"time"
)

// kind is what sort of batch a worker runs.
type kind int

const (
	plain     kind = iota
	timing         // checks that wait, or may: they cost no CPU
	family         // a spec that plays generated scenarios
	postponed      // a family that waits until the other checks are confirmed, for Options.FailFast
	lone           // one check again, in a child of its own, after a child died
	second         // an ordinary check once more, when the broker is quiet
	last           // a check that disturbs others or is disturbed by them
)

// ordinary tells whether batches of a kind run beside each other at will.
func (k kind) ordinary() bool { return k < second }

// MaxProcs is how many children a run has: most of them only wait. With so many, the
// checks that wait are done when two processors are done with the others. Each takes
// some 7 MB and seven threads, and more of them would not fit into a small container.
const MaxProcs = 64

// batchAim is how long a batch of ordinary checks should take. Setting Ginkgo
// up for one costs some 10 ms of CPU, so much shorter ones are waste, and much
// longer ones leave a tail and learn late what the run has not seen.
const batchAim = 400 * time.Millisecond

// farBatch is the most checks in a batch over a long link, where each takes longer than batchAim.
const farBatch = 3

// queues decides which checks run next, and how many at a time.
type queues struct {
	waiting     map[kind][]Check
	room        int           // for children: by --procs, the link, and a broker that is full
	pace        int           // how many of them a slow broker keeps up with
	mean        time.Duration // of the ordinary checks so far
	far         bool          // the link is long: every check mostly waits
	allFamilies bool          // the time may be too short to play them in turn
	running     map[kind]int  // workers
	silent      int           // workers with ordinary checks that wait for the broker
}

// newQueues sorts the checks into queues. With shuffle the seed decides the
// order in each. What waits goes ahead, since begun last it would be a tail: first what
// waits on every broker, then what waits only where it fails.
func newQueues(checks []Check, room int, shuffle bool, seed int64) *queues {
	d := &queues{waiting: map[kind][]Check{}, running: map[kind]int{}, room: room, pace: room, mean: guess}
	checks = slices.Clone(checks)
	if shuffle {
		r := rand.New(rand.NewPCG(uint64(seed), 0))
		r.Shuffle(len(checks), func(i, j int) { checks[i], checks[j] = checks[j], checks[i] })
	}
	var longest, patient []Check
	for _, c := range checks {
		switch {
		case c.Serial || c.Disruptive:
			d.again(last, c)
		case c.Family:
			d.again(family, c)
		case c.Patient && c.Timing, c.spec != "":
			longest = append(longest, c)
		case c.Patient:
			patient = append(patient, c)
		case c.Timing:
			d.again(timing, c)
		default:
			d.again(plain, c)
		}
	}
	d.waiting[timing] = slices.Concat(longest, d.waiting[timing], patient)
	slices.SortStableFunc(d.waiting[family], func(a, b Check) int {
		return cmp.Or(cmp.Compare(a.briefness(), b.briefness()), cmp.Compare(b.Version, a.Version)) // MQTT 5.0 has more scenarios
	})
	slices.SortStableFunc(d.waiting[last], func(a, b Check) int {
		return cmp.Or(cmp.Compare(a.danger(), b.danger()), cmp.Compare(a.briefness(), b.briefness()), cmp.Compare(a.Version, b.Version))
	})
	return d
}

// overLongLink prepares for a broker that is far away. A check then takes as long as its round
// trips, of which the later sections have more, and begun last they would be a tail.
func (d *queues) overLongLink(shuffled bool) {
	d.far = true
	if !shuffled {
		slices.SortStableFunc(d.waiting[plain], func(a, b Check) int { return cmp.Compare(b.section, a.section) })
	}
}

// danger orders the last checks, so that a broker which does not survive one has been
// judged by as many others as possible.
func (c Check) danger() int {
	switch {
	case c.KillsBrokers:
		return 3
	case c.Disruptive && c.Family:
		return 2
	case c.Disruptive:
		return 1
	}
	return 0
}

// briefness puts those last checks and families first that wait: others begin beside them.
func (c Check) briefness() int {
	switch {
	case c.Timing:
		return 0
	case c.Patient && c.Disruptive, c.Long:
		return 1
	}
	return 2
}

// slots is how many children there may be at a time.
func (d *queues) slots() int { return min(d.room, d.pace) }

// guess is the mean by which the first batches are cut.
const guess = 100 * time.Millisecond

// plainSlots is how many children may be at work on ordinary checks: twice the CPUs,
// and some for the waits that are too short to be noticed. One that is seen to wait for
// the broker is at no work.
func (d *queues) plainSlots() int { return min(2*runtime.NumCPU()+4, d.slots()) }

// timingSlots leaves room for the ordinary checks where there is any.
func (d *queues) timingSlots() int {
	if len(d.waiting[plain]) == 0 {
		return d.slots()
	}
	return max(1, d.slots()-min(d.plainSlots()+d.silent, d.slots()/2))
}

// idle tells whether a child could begin an ordinary check, and there is none.
func (d *queues) idle() bool { return len(d.waiting[plain]) == 0 && d.busy() < d.slots() }

// left is the number of checks of some kinds that have not been dealt.
func (d *queues) left(kinds ...kind) int {
	n := 0
	for _, k := range kinds {
		n += len(d.waiting[k])
	}
	return n
}

// busy is the number of workers with a batch.
func (d *queues) busy() int {
	n := 0
	for _, k := range d.running {
		n += k
	}
	return n
}

// next takes the checks of the next ordinary batch out of their queue; ok is false when
// nothing may start now. A batch holds checks of one version.
func (d *queues) next() (k kind, batch []Check, ok bool) {
	if d.busy() >= d.slots() {
		return 0, nil, false
	}
	switch {
	case len(d.waiting[family]) > 0 && d.waiting[family][0].Timing && (d.roomy() || d.onlyWaits()):
		return timing, d.take(family, 1), true
	case len(d.waiting[timing]) > 0 && d.running[timing] < d.timingSlots():
		// One at a time: beside seconds of waiting the cost of a batch is nothing,
		// and all children are done with them at about the same time.
		return timing, d.take(timing, 1), true
	case len(d.waiting[family]) > 0 && d.onlyWaits() && d.running[family] < d.familySlots():
		return family, d.take(family, 1), true
	case len(d.waiting[plain]) > 0 && d.running[plain]-d.silent < d.plainSlots():
		return plain, d.take(plain, d.size()), true
	case len(d.waiting[plain]) == 0 && len(d.waiting[lone]) > 0 && d.running[lone] < d.plainSlots():
		return lone, d.take(lone, 1), true
	}
	return 0, nil, false
}

// roomy tells whether the families that wait for timers may begin ahead of the ordinary checks.
func (d *queues) roomy() bool { return d.slots() >= MaxProcs }

// onlyWaits tells whether the ordinary checks that are left wait, and so have no use for
// the processors, connections and retained messages that the families take.
func (d *queues) onlyWaits() bool {
	return d.left(plain, timing) == 0 && d.running[plain] <= d.silent
}

// size is the number of ordinary checks in the next batch: what takes about
// batchAim by the mean so far, and near the end less, so that all children end
// at about the same time.
func (d *queues) size() int {
	left := len(d.waiting[plain])
	if d.far {
		return max(1, min(farBatch, left/d.slots()))
	}
	n := int(batchAim / max(d.mean, time.Millisecond))
	fair := left / (2 * d.plainSlots())
	floor := int(batchAim / 8 / max(d.mean, time.Millisecond))
	return max(1, min(n, max(fair, floor), left))
}

func (d *queues) take(k kind, n int) []Check {
	q := d.waiting[k]
	n = min(n, len(q))
	for i := 1; i < n; i++ {
		if q[i].Version != q[0].Version {
			n = i
			break
		}
	}
	d.waiting[k] = q[n:]
	return slices.Clone(q[:n])
}

// took learns from the time that a check took.
func (d *queues) took(k kind, t time.Duration) {
	if k == plain {
		d.mean += (min(t, time.Second) - d.mean) / 8 // one slow check does not say that all wait
	}
}

// again puts checks into a queue once more.
func (d *queues) again(k kind, checks ...Check) {
	d.waiting[k] = append(d.waiting[k], checks...)
}

// first puts checks at the head of a queue.
func (d *queues) first(k kind, checks ...Check) {
	d.waiting[k] = slices.Concat(checks, d.waiting[k])
}

// move appends one queue to another.
func (d *queues) move(from, to kind) {
	d.again(to, d.waiting[from]...)
	delete(d.waiting, from)
}
