package preflight

import (
	"fmt"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/verdict/profile"
	"github.com/mqttcheck/mqttcheck/reference"
)

func TestTheLimitsForTheFuzzerAreMeasured(t *testing.T) {
	t.Parallel()
	type row struct {
		policies map[string]string
		defects  []string
		want     profile.Measured
	}
	each(t, []row{
		{want: profile.Measured{Retains: true}},
		{policies: map[string]string{"retained-topics": "16"}},
		{policies: map[string]string{"retain": "no"}},
		{policies: map[string]string{"topic-access": "bench"}},
		{policies: map[string]string{"limits": "narrow"}, want: profile.Measured{Retains: true}},
		{defects: []string{"retained-at-qos-1-not-sent"}, want: profile.Measured{Retains: true}},
		{defects: []string{"offline-queue-of-one"}, want: profile.Measured{Retains: true, QueueLimit: 1}},
	}, func(r row) string { return fmt.Sprint(r.policies, r.defects) }, func(t testing.TB, r row) {
		broker := brokertest.Reference(t, reference.Options{Policies: r.policies, Defects: r.defects})

		p, err := Limits(t.Context(), targetOf(t, broker), []string{"v311", "v5"})

		if err != nil || p.Measured() != r.want {
			t.Errorf("got %+v, %v; want %+v", p.Measured(), err, r.want)
		}
		brokertest.HoldsNothing(t, broker)
	})
}
