package retainrate

import (
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestNoSecondHasMoreWritesThanTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limit
		var writes []time.Time
		random, began := rand.New(rand.NewPCG(1, 0)), time.Now()
		for len(writes) < 20*PerSecond {
			n := []int{1, 8, 50}[random.IntN(3)]
			time.Sleep(l.Reserve(n))
			writes = append(writes, slices.Repeat([]time.Time{time.Now()}, n)...)
		}

		for i, at := range writes[PerSecond:] {
			if apart := at.Sub(writes[i]); apart < time.Second {
				t.Fatalf("%d writes within %s", PerSecond+1, apart)
			}
		}
		if took := time.Since(began); took > 22*time.Second {
			t.Errorf("the writes of 20 seconds took %s of virtual time", took)
		}
	})
}

func TestAWriteBeyondTheLimitHasItsSecondToItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limit
		got := []time.Duration{l.Reserve(1), l.Reserve(2 * PerSecond), l.Reserve(1)}

		if want := []time.Duration{0, time.Second, 3 * time.Second}; !slices.Equal(got, want) {
			t.Errorf("the waits are %v, want %v", got, want)
		}
	})
}
