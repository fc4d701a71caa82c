package scheduler

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/testkit/hidden"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// recorder is a Progress that counts the checks with a verdict, and keeps the remarks.
type recorder struct {
	done int
	said []string
}

func (r *recorder) Done() { r.done++ }
func (*recorder) Found()  {}
func (r *recorder) Say(format string, args ...any) {
	r.said = append(r.said, fmt.Sprintf(format, args...))
}

// conduct runs actors and returns "name: verdict" for each check that has a
// result, in the order of the suite.
func conduct(ctx context.Context, t *testing.T, c *coordinator, procs int, checks []Check) []string {
	t.Helper()
	progress := &recorder{}
	c.Procs, c.Seed, c.Progress = procs, 1, progress
	if c.startChild == nil {
		c.startChild = asGoroutine
	}
	c.Deadline = cmp.Or(c.Deadline, time.Now().Add(10*time.Minute))
	ctx, cancel := context.WithDeadlineCause(ctx, c.Deadline, ErrTimeUp)
	defer cancel()
	c.Target.Timeout = actTimeout
	if c.Investigator == nil {
		c.Investigator = investigating(func() *supervisor.Fault { return nil })
	}
	specs := grade.Run(c.run(ctx, checks).Record, grade.Options{}).Attempts
	if progress.done != len(specs) {
		t.Errorf("the progress counts %d checks, and %d have a result", progress.done, len(specs))
	}
	for _, problem := range hidden.Dropped(c.ledger.recorded) {
		t.Error(problem)
	}
	var out []string
	for _, r := range specs {
		out = append(out, r.Name+": "+string(grade.Alone(r, false)))
	}
	return out
}

func TestEveryCheckReports(t *testing.T) {
	for _, procs := range []int{0, 1, 3} {
		t.Run(fmt.Sprint(procs), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				parts := slices.Repeat([]string{"passes"}, 40)
				checks := actors(parts...)
				for i := range 8 {
					checks[i*5].Timing = true
				}
				checks[7].Serial, checks[8].Serial = true, true

				got := conduct(t.Context(), t, &coordinator{}, procs, checks)

				if len(got) != len(checks) {
					t.Fatalf("%d results, want %d", len(got), len(checks))
				}
				for i, line := range got {
					if want := fmt.Sprintf("passes #%d: pass", i); line != want {
						t.Errorf("result %d is %q, want %q", i, line, want)
					}
				}
			})
		})
	}
}

func TestDeathOfAChildCostsOnlyTheCulprit_Integration(t *testing.T) {
	tier.Integration(t)
	once := filepath.Join(t.TempDir(), "been-here")
	checks := actors("passes", "dies", "passes", "fails", "dies-once:"+once, "passes", "garbles", "passes")
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	c := &coordinator{startChild: asProcess}

	got := conduct(t.Context(), t, c, 1, checks)

	want := []string{
		"passes #0: pass", "dies #1: error", "passes #2: pass", "fails #3: fail",
		"dies-once:" + once + " #4: pass", "passes #5: pass", "garbles #6: error", "passes #7: pass",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := obstacles(c, "#1"); !slices.Contains(got, record.ChildFailed) {
		t.Errorf("the void attempts of the check that dies have %q", got)
	}
	if reason := c.ledger.results[checks[1].Name].facts.Why; !strings.Contains(reason, "exit status 7") || !strings.Contains(reason, "last words") {
		t.Errorf("the reason does not say how the process ended: %q", reason)
	}
}

func TestAHungCheckIsAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &coordinator{limit: 2 * time.Second}

		got := conduct(t.Context(), t, c, 1, actors("passes", "hangs", "passes"))

		want := []string{"passes #0: pass", "hangs #1: error", "passes #2: pass"}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

// whenMade calls do as soon as an actor has made the file.
func whenMade(t *testing.T, file string, do func()) {
	go func() {
		for t.Context().Err() == nil {
			if _, err := os.Stat(file); err == nil {
				do()
				return
			}
			time.Sleep(5 * time.Millisecond)
		}
	}()
}

func TestInterruptLeavesAPartialResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hanging := filepath.Join(t.TempDir(), "hanging")
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		whenMade(t, hanging, cancel)
		c := &coordinator{}

		got := conduct(ctx, t, c, 1, actors("passes", "passes", "hangs:"+hanging, "passes"))

		if want := []string{"passes #0: pass", "passes #1: pass"}; !slices.Equal(got, want) || c.stop != StopInterrupted {
			t.Errorf("got %q (%s), want %q", got, c.stop, want)
		}
	})
}

func TestAbortKillsAChildThatDoesNotStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		deaf := filepath.Join(t.TempDir(), "deaf")
		abort := make(chan struct{})
		whenMade(t, deaf, func() { close(abort) })
		c := &coordinator{Options: Options{Abort: abort}}
		checks := actors("passes", "deaf:"+deaf, "passes")
		checks[1].Serial, checks[2].Serial, checks[2].KillsBrokers = true, true, true

		got := conduct(t.Context(), t, c, 1, checks)

		if want := []string{"passes #0: pass"}; !slices.Equal(got, want) || c.stop != StopInterrupted {
			t.Errorf("got %q (%s), want %q", got, c.stop, want)
		}
	})
}

func TestARunEndsAtItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &coordinator{Options: Options{Deadline: time.Now().Add(200 * time.Millisecond)}}

		got := conduct(t.Context(), t, c, 1, actors("hangs", "passes"))

		if want := []string{"hangs #0: inconclusive", "passes #1: inconclusive"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestAKindThatComesLateChangesNoVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		misses := slices.Repeat([]string{"misses:PUBREL"}, 15)
		parts := slices.Concat(misses, []string{"dawdles"}, misses, []string{"misses:PUBCOMP", "sees:PUBREL"})

		got := conduct(t.Context(), t, &coordinator{}, 1, actors(parts...))

		if len(got) != len(parts) {
			t.Fatalf("%d results, want %d", len(got), len(parts))
		}
		for _, line := range got {
			if strings.HasPrefix(line, "misses") && !strings.HasSuffix(line, ": fail") {
				t.Errorf("%s, want fail: such a packet came in the run", line)
			}
		}
	})
}

func TestAKindThatNeverComesIsWaitedForBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		misses := slices.Repeat([]string{"misses:PUBREL"}, 30)

		got := conduct(t.Context(), t, &coordinator{}, 1, actors(slices.Concat(misses, []string{"dawdles"}, misses)...))

		n := 0
		for _, line := range got {
			if strings.HasSuffix(line, ": inconclusive") {
				n++
			}
		}
		if n == 0 {
			t.Errorf("no check was told that the run has seen no PUBREL: %q", got)
		}
	})
}

// What a child has not begun of a slow batch goes to others, and no check is lost
// or run twice on the way.
func TestABatchThatTakesLongIsTakenBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		checks := actors(slices.Repeat([]string{"passes", "dawdles"}, 20)...)

		got := conduct(t.Context(), t, &coordinator{}, 0, checks)

		if len(got) != len(checks) {
			t.Errorf("%d results, want %d", len(got), len(checks))
		}
		for i, line := range got {
			if !strings.HasSuffix(line, ": pass") {
				t.Errorf("result %d is %q", i, line)
			}
		}
	})
}

func TestAnOverdueBatchIsAskedBack(t *testing.T) {
	c := prepared(1, actors("passes")...)
	b := &batch{began: time.Now()}
	if c.tooLong(b, b.began.Add(batchAim)) || !c.tooLong(b, b.began.Add(4*batchAim)) {
		t.Errorf("a batch is to be taken back after three times %s, and not before", batchAim)
	}
}

// prepared returns a coordinator that has not begun its checks.
func prepared(procs int, checks ...Check) *coordinator {
	c := &coordinator{Options: Options{Procs: procs, Progress: &recorder{}, Investigator: investigating(nil)}}
	c.Target.Timeout = actTimeout
	c.prepare(checks)
	return c
}

// withBatch adds a worker that has one batch.
func withBatch(c *coordinator, b *batch) *coordinator {
	b.worker = &worker{batches: map[int]*batch{b.shard: b}, latest: b}
	c.workers[b.worker] = true
	return c
}
