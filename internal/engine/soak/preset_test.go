package soak

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/manners"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestTheLoadKeepsToAPreset(t *testing.T) {
	inMemory(t, func(t *testing.T, n network.Network) {
		s := serve(t, n, reference.Options{})
		meter, c := brokertest.Metered(brokertest.On(t, n), s.URL()), config(s, 0)
		c.Target.URL, c.Clients, c.Duration = meter.URL, 60, 2*time.Second
		var err error
		if c.Target, err = (manners.Settings{Preset: "azure-event-grid"}).Apply(c.Target); err != nil {
			t.Fatal(err)
		}
		if c.Profile, err = preflight.Run(t.Context(), c.Target, c.Versions); err != nil {
			t.Fatal(err)
		}

		wantClean(t, soak(t, c))

		if gap, _ := meter.Gap(); meter.Peak() > 50 || meter.Rate() > 100 || gap < time.Second {
			t.Errorf("%d connections at a time, %d a second, a reconnect after %s", meter.Peak(), meter.Rate(), gap)
		}
		for _, v := range meter.Visits() {
			sent, _ := v.Packets(v.Sent)
			for i, p := range sent {
				if p, ok := p.(wire.Publish); ok && p.QoS == 2 || i > 200 {
					t.Fatalf("packet %d of a connection is %v", i, sent[i])
				}
			}
		}
		c.Target.TopicPrefix = strings.Repeat("a/", 13)
		if _, err := Run(t.Context(), c, reports.RunInfo{}); !errors.Is(err, ErrPreset) {
			t.Errorf("with too many topic levels: %v", err)
		}
	})
}
