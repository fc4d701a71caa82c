package supervisor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestARoundTripBeforeTheCloseDoesNotShowThatTheBrokerIsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended := make(chan struct{})
		var back time.Time
		serves := func() *Fault {
			if time.Now().Before(back) {
				return &Fault{State: Closing}
			}
			return nil
		}
		first := make(chan (<-chan struct{}), 1)
		first <- ended
		close(first)
		connect := func(context.Context) (*IdleClient, *Fault) {
			return &IdleClient{Ended: <-first, Term: time.Hour, Flooded: func() bool { return false }, Leave: func() {}}, serves()
		}
		b := Broker{Control: func(context.Context, time.Duration) *Fault {
			fault := serves()
			if back.IsZero() {
				back = time.Now().Add(time.Second)
				close(ended)
			}
			return fault
		}}
		b.Watch(t.Context(), []Connector{connect})
		defer b.StopWatching()

		during := b.Look(t.Context(), time.Minute)
		time.Sleep(time.Second)
		after := b.Look(t.Context(), time.Minute)

		if during == nil || !during.MayRestart || after == nil || after.State != Interrupted || !b.Watching() {
			t.Errorf("during the restart %+v, after it %+v, still watching: %t", during, after, b.Watching())
		}
	})
}

func TestOnlyACloseAndARefusalTogetherProveADeath(t *testing.T) {
	refused := &Fault{State: Dead}
	for name, tc := range map[string]struct {
		closes            bool
		reconnect, trip   *Fault
		want              State
		certain, watching bool
	}{
		"a restart between two round trips":    {closes: true, reconnect: refused, want: Dead, certain: true},
		"a restart within a round trip":        {closes: true, trip: &Fault{State: Interrupted}, want: Dead, certain: true, watching: true},
		"a proxy that ends after its broker":   {closes: true, reconnect: &Fault{State: Closing}, trip: refused, want: Dead, certain: true},
		"a broker that closes all connections": {closes: true, want: Interrupted, watching: true},
		"a listener whose queue is full":       {trip: refused, want: Dead, watching: true},
		"a full broker":                        {trip: &Fault{State: Refusing}, want: Refusing},
	} {
		synctest.Test(t, func(t *testing.T) {
			first := make(chan struct{})
			connects := 0
			connect := func(context.Context) (*IdleClient, *Fault) {
				client := &IdleClient{Term: time.Hour, Flooded: func() bool { return false }, Leave: func() {}}
				connects++
				if connects == 1 {
					client.Ended = first
					return client, nil
				}
				return client, tc.reconnect
			}
			b := Broker{Control: func(context.Context, time.Duration) *Fault { return tc.trip }}
			b.Watch(t.Context(), []Connector{connect})
			defer b.StopWatching()
			if tc.closes {
				close(first)
			}

			got := b.Look(t.Context(), time.Minute)

			if got == nil || got.State != tc.want || got.Certain != tc.certain || b.Watching() != tc.watching {
				t.Errorf("%s: got %+v, still watching: %t", name, got, b.Watching())
			}
		})
	}
}
