package playqueue

import (
	"slices"
	"testing"
	"testing/synctest"
)

// plays are some that have asked for a turn, and note their names when they get it.
type plays struct{ begun []string }

func (p *plays) ask(l *Lane, name string) {
	go func() {
		l.Enter()
		l.queue.update(func() { p.begun = append(p.begun, name) })
	}()
	synctest.Wait()
}

func (p *plays) want(t *testing.T, names ...string) {
	t.Helper()
	synctest.Wait()
	if !slices.Equal(p.begun, names) {
		t.Errorf("%q have begun, want %q", p.begun, names)
	}
}

func TestATurnGoesToTheLowestRankOrToALaneThatHasJustBegun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, p := New(1), &plays{}
		timed, fresh, long := q.Lane(9, 0), q.Lane(9, 2), q.Lane(9, 1)
		for range firstPlays {
			long.Enter()
			long.Leave()
		}
		p.ask(long, "a")
		p.ask(long, "b")
		p.ask(timed, "c")
		p.ask(fresh, "d")
		p.want(t, "a")

		long.Leave()
		p.want(t, "a", "c")
		timed.Leave()
		p.want(t, "a", "c", "d")
		q.SetTurns(2)
		p.want(t, "a", "c", "d", "b")
	})
}

func TestALaneThatIsFullOrHeldLetsOthersPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, p := New(9), &plays{}
		narrow, held, free := q.Lane(2, 0), q.Lane(9, 1), q.Lane(9, 2)
		narrow.Narrow()
		release := held.Hold()
		p.ask(narrow, "a")
		p.ask(narrow, "b")
		p.ask(held, "c")
		p.ask(free, "d")
		p.want(t, "a", "d")

		release()
		p.want(t, "a", "d", "c")
		narrow.Leave()
		p.want(t, "a", "d", "c", "b")
	})
}

func TestPausedPlaysGiveUpTheirTurnsWithinABound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, p := New(1).Lane(1, 0), &plays{}
		var resume func()
		for range 1 + leastPaused {
			l.Enter()
			resume = l.Pause()
		}
		p.ask(l, "a")
		p.want(t)

		resume()
		l.Leave()
		p.want(t, "a")
	})
}
