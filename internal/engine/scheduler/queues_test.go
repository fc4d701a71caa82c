package scheduler

import (
	"slices"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// dealt plays a coordinator on paper: every batch that may start does, the oldest
// ends. It returns the kinds of the batches in order and the checks of each.
func dealt(d *queues) (kinds []kind, batches [][]Check, most int) {
	var running []kind
	for d.left(plain, timing) > 0 || len(running) > 0 {
		for {
			k, batch, ok := d.next()
			if !ok {
				break
			}
			d.running[k]++
			running = append(running, k)
			kinds, batches = append(kinds, k), append(batches, batch)
		}
		most = max(most, len(running))
		if len(running) == 0 {
			return kinds, batches, most // stuck
		}
		d.running[running[0]]--
		running = running[1:]
	}
	return kinds, batches, most
}

// dealing returns checks: some that wait, ordinary ones, and serial ones.
func dealing(waiting, ordinary, alone int) []Check {
	checks := actors(slices.Repeat([]string{"passes"}, waiting+ordinary+alone)...)
	for i := range waiting {
		checks[ordinary+i].Timing = true
	}
	for i := range alone {
		checks[i].Serial = true
	}
	return checks
}

func TestEachCheckIsDealtOnce(t *testing.T) {
	for _, procs := range []int{1, 2, 7, MaxProcs} {
		checks := dealing(20, 300, 0)
		_, batches, most := dealt(newQueues(checks, procs, true, 42))
		seen := map[string]int{}
		for _, batch := range batches {
			for _, c := range batch {
				seen[c.Name]++
			}
		}
		for _, c := range checks {
			if seen[c.Name] != 1 {
				t.Errorf("--procs %d: %q is dealt %d times", procs, c.Name, seen[c.Name])
			}
		}
		if most > procs {
			t.Errorf("--procs %d: %d children at a time", procs, most)
		}
	}
}

func TestWaitingChecksComeFirst(t *testing.T) {
	kinds, batches, _ := dealt(newQueues(dealing(20, 300, 0), MaxProcs, false, 1))
	if kinds[0] != timing {
		t.Errorf("the first batch is of kind %d, want %d", kinds[0], timing)
	}
	for i, k := range kinds {
		if k == timing && len(batches[i]) > 2 {
			t.Errorf("a child has %d checks that wait", len(batches[i]))
		}
	}
}

func TestTheLongestWaitsGoAheadAndThenTheLaterSections(t *testing.T) {
	checks := dealing(0, 3, 0)
	checks[0].Patient = true
	checks[1].Timing, checks[1].section = true, 1
	checks[2].Timing, checks[2].Patient = true, true

	got := names(newQueues(checks, MaxProcs, false, 1).waiting[timing])

	if want := []string{checks[2].Name, checks[1].Name, checks[0].Name}; !slices.Equal(got, want) {
		t.Errorf("dealt as %q, want %q", got, want)
	}
}

func TestTheMostDangerousChecksComeLast(t *testing.T) {
	checks := dealing(0, 4, 2)
	checks[0].Disruptive, checks[2].Disruptive = true, true
	checks[0].KillsBrokers = true

	got := names(newQueues(checks, 1, false, 1).waiting[last])

	if want := []string{checks[1].Name, checks[2].Name, checks[0].Name}; !slices.Equal(got, want) {
		t.Errorf("dealt as %q, want %q", got, want)
	}
}

func TestABatchHoldsOneVersion(t *testing.T) {
	checks := dealing(0, 40, 0)
	for i := 20; i < 40; i++ {
		checks[i].Version = "v5"
	}
	_, batches, _ := dealt(newQueues(checks, 1, true, 3))
	for _, batch := range batches {
		for _, c := range batch {
			if c.Version != batch[0].Version {
				t.Fatalf("a batch has checks of %v and %v", c.Version, batch[0].Version)
			}
		}
	}
}

func TestWhereChecksWaitForNothingMoreChildrenTakeOneEach(t *testing.T) {
	d := newQueues(dealing(0, 300, 0), MaxProcs, false, 1)
	for range 50 {
		d.took(plain, 2*time.Second)
	}
	for {
		_, batch, ok := d.next()
		if !ok {
			break
		}
		if len(batch) != 1 {
			t.Errorf("a batch has %d checks of two seconds each", len(batch))
		}
		d.running[plain]++
		d.silent++
	}
	if d.busy() != MaxProcs {
		t.Errorf("%d children wait, want %d", d.busy(), MaxProcs)
	}
}

func TestAChildThatWaitsLeavesItsPlaceToAnother(t *testing.T) {
	d := newQueues(dealing(0, 300, 0), MaxProcs, false, 1)
	for d.running[plain] < d.plainSlots() {
		if _, _, ok := d.next(); !ok {
			t.Fatalf("%d children at work, want %d", d.running[plain], d.plainSlots())
		}
		d.running[plain]++
	}
	if _, _, ok := d.next(); ok {
		t.Error("one more begins although none waits")
	}
	d.silent = 1
	if _, _, ok := d.next(); !ok {
		t.Error("no other begins although one waits")
	}
}

func TestShuffleDependsOnTheSeedOnly(t *testing.T) {
	order := func(seed int64) []string {
		return names(newQueues(dealing(0, 50, 0), 1, true, seed).waiting[plain])
	}
	if !slices.Equal(order(7), order(7)) {
		t.Error("the same seed gives two orders")
	}
	if slices.Equal(order(7), order(8)) {
		t.Error("two seeds give the same order")
	}
}

func TestALateCheckWaitsOnlyOnABrokerThatKeepsChecksWaiting(t *testing.T) {
	const fast, slow = time.Millisecond, time.Second
	for name, tt := range map[string]struct {
		late, mean         time.Duration
		expiredWaits, want int
	}{
		"a prompt broker":        {2 * silentAfter, fast, 0, 0},
		"too late for a CPU":     {2 * starvedFor, fast, 0, 1},
		"a broker far away":      {2 * silentAfter, slow, 0, 1},
		"waits that ran out":     {2 * silentAfter, fast, unseenAfter, 1},
		"a check that is timely": {silentAfter / 2, slow, unseenAfter, 0},
	} {
		b := &batch{kind: plain, current: "a check", heard: time.Now()}
		c := withBatch(prepared(0), b)
		c.queues.mean = tt.mean
		c.seenTypes.expired["PUBLISH"] = tt.expiredWaits
		if got := c.silent(b.heard.Add(tt.late)); got != tt.want {
			t.Errorf("%s: %d children wait, want %d", name, got, tt.want)
		}
	}
}

func TestALastCheckThatWaitsGoesAheadOfItsKind(t *testing.T) {
	checks := actors("passes", "passes", "passes")
	checks[0].Disruptive, checks[1].Disruptive, checks[1].Timing, checks[2].Serial = true, true, true, true

	got := names(newQueues(checks, MaxProcs, false, 1).waiting[last])

	if want := names([]Check{checks[2], checks[1], checks[0]}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyTheSecondRunOfAWarningLetsADisruptiveCheckBegin(t *testing.T) {
	now := time.Now()
	for verdict, waits := range map[record.Verdict]bool{"warn": false, "fail": true, "inconclusive": true} {
		first := unreported(actors("lacks")[0])
		first.facts.Outcomes = []record.Outcome{{Verdict: verdict, Absence: true}}
		c := prepared(0)
		c.ledger.results[first.Name] = &result{attempt: first, verdict: verdict}
		withBatch(c, &batch{kind: second, current: first.Name, heard: now.Add(-time.Minute)})
		if got := c.turns.precedes(Check{Disruptive: true}, now); got != waits {
			t.Errorf("a disruptive check waits for the second run of %s: %v", verdict, got)
		}
		if c.turns.precedes(Check{Disruptive: true, Timing: true}, now) {
			t.Errorf("a check that can only stall the broker waits for the second run of %s", verdict)
		}
	}
}

func TestOverALongLinkWhatTakesLongBeginsEarly(t *testing.T) {
	checks := dealing(0, 1000, 0)
	for i := range checks {
		checks[i].section = i / 100
	}
	d := newQueues(checks, MaxProcs, false, 1)
	d.overLongLink(false)

	_, batches, _ := dealt(d)

	if got := batches[0][0].section; got != 9 {
		t.Errorf("section %d comes first, want the last one", got)
	}
}
