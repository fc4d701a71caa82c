package scheduler

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestARunThatDoesNotFitConfirmsWhatItHasFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &coordinator{Options: Options{Deadline: time.Now().Add(20 * time.Second)}}
		checks := actors(slices.Concat([]string{"lacks:a", "passes"}, slices.Repeat([]string{"dawdles"}, 60))...)
		checks[1].Disruptive = true

		got := conduct(t.Context(), t, c, 1, checks)

		got = []string{got[0], got[1], got[2], got[len(got)-1], c.stop}
		want := []string{"lacks:a #0: fail", "passes #1: pass", "dawdles #2: pass", "dawdles #61: inconclusive", StopTimeUp}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
