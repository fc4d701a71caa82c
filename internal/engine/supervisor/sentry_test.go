package supervisor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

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
