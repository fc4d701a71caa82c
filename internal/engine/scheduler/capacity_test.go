package scheduler

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/child"
)

func TestFewerChecksRunWhileTheBrokerIsSlow(t *testing.T) {
	c := prepared(0)
	slotsAfter := func(lag time.Duration, times int) int {
		for range times {
			c.queues.running[plain] = c.queues.slots()
			c.capacity.adapt(lag)
		}
		return c.queues.slots()
	}

	if got := slotsAfter(actTimeout, 1); got != usualProcs/2 {
		t.Errorf("%d at a time after one slow round trip, want %d", got, usualProcs/2)
	}
	if got := slotsAfter(actTimeout, 10); got != leastPace {
		t.Errorf("%d at a time after many, want %d", got, leastPace)
	}
	if got := slotsAfter(0, 50); got != usualProcs {
		t.Errorf("%d at a time when the broker is prompt again, want %d", got, usualProcs)
	}
}

func TestAFullBrokerHalvesTheChecksOnceForEachCrowd(t *testing.T) {
	c := prepared(0)
	crowd := func(n int) {
		clear(c.workers)
		for range n {
			c.workers[&worker{}] = true
		}
	}
	before := time.Now().Add(-time.Second)

	crowd(16)
	c.capacity.throttle(before)
	crowd(8)
	c.capacity.throttle(before)
	if c.queues.room != 8 {
		t.Errorf("room for %d after two refusals in one crowd of 16, want 8", c.queues.room)
	}
	c.capacity.throttle(time.Now().Add(time.Second))
	if c.queues.room != 4 {
		t.Errorf("room for %d after a refusal among 8, want 4", c.queues.room)
	}
}

func TestARunGoesOnWithTheProcessesThatItCanStart(t *testing.T) {
	for _, most := range []int{0, 1} {
		synctest.Test(t, func(t *testing.T) {
			c, refusals := &coordinator{}, 0
			c.startChild = func() (*child.Child, error) {
				if len(c.workers) >= most {
					refusals++
					return nil, syscall.EAGAIN
				}
				return asGoroutine()
			}

			got := conduct(t.Context(), t, c, 8, actors(slices.Repeat([]string{"passes"}, 200)...))

			passed := strings.Count(strings.Join(got, "\n"), ": pass")
			if refusals == 0 || (passed == 200) != (most > 0) || strings.Contains(c.stop, "ulimit -u") != (most == 0) {
				t.Errorf("with %d processes: %d refusals, %d checks passed, stopped by %q", most, refusals, passed, c.stop)
			}
		})
	}
}

func TestOnlyARoundTripAfterARefusalShowsThatTheBrokerIsFull(t *testing.T) {
	for began, full := range map[time.Duration]bool{-time.Hour: false, time.Hour: true} {
		c := prepared(0)
		c.capacity.throttle(time.Now())
		c.capacity.confirm(time.Now().Add(began))
		c.capacity.forgetRefusals()
		if c.capacity.crowded != full {
			t.Errorf("a round trip %s after the refusal: the broker counts as full: %v", began, !full)
		}
	}
}
