package reduce

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
)

func TestPlaysKeepToTheBoundOnConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns := newTurns(hazard.Avoid{})
		var mu sync.Mutex
		var open, peak int
		count := func(n int) {
			mu.Lock()
			defer mu.Unlock()
			open += n
			peak = max(peak, open)
		}
		var plays sync.WaitGroup
		for i := range 200 {
			plays.Go(func() {
				connections := 1 + i%97
				_, _, leave := turns.enter(t.Context(), connections)
				defer leave()
				count(connections)
				time.Sleep(time.Second)
				count(-connections)
			})
		}
		plays.Wait()

		if peak > connectionsBesideChecks || peak <= 97 {
			t.Errorf("%d connections were open at a time, and the bound is %d", peak, connectionsBesideChecks)
		}
	})
}

func TestAPlayThatGivesUpLeavesItsPlacesToOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRoom(4)
		releaseFirst := r.take(t.Context(), 2)
		impatient, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		r.take(impatient, 3)()
		releaseFirst()

		r.take(t.Context(), 100) // it would block for ever if a place were lost

		if len(r.places) != 4 {
			t.Errorf("a play that is larger than the room has %d of 4 places", len(r.places))
		}
	})
}
