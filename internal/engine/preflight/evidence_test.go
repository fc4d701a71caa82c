package preflight

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// wantEvidence demands one clear trial for each broken feature, in order, and no other.
func wantEvidence(t testing.TB, p Profile) {
	t.Helper()
	var features []string
	for _, trial := range p.Trials {
		features = append(features, trial.Version+":"+trial.Feature+"="+trial.Statement)
		marks := marked(t, trial)
		explained := len(marks) > 1 && strings.HasPrefix(marks[0], "trigger") && !strings.HasPrefix(marks[len(marks)-1], "trigger")
		if !explained || trial.Expected == "" || trial.Observed == "" {
			t.Errorf("%s is unclear: expected %q, observed %q, marks %q", trial.Feature, trial.Expected, trial.Observed, marks)
		}
	}
	if got, want := strings.Join(features, " "), inState(p, probe.Broken); got != want {
		t.Errorf("there are trials for %q, want %q", got, want)
	}
}

// marked returns the role, client and packet type of each mark.
func marked(t testing.TB, trial record.Trial) (list []string) {
	t.Helper()
	for _, m := range trial.Marks {
		i := slices.IndexFunc(trial.Trace, func(e record.Event) bool { return e.N == m.Event })
		if i < 0 {
			t.Fatalf("%s: the trace has no event for %+v", trial.Feature, m)
		}
		client, packet := trial.Trace[i].Client, trial.Trace[i].Type
		if m.Role == wire.RoleMissing {
			client, packet = m.Client, strings.Fields(m.Text)[0]
		}
		list = append(list, fmt.Sprint(m.Role, " ", client, " ", packet))
	}
	return list
}

func TestATrialMarksTheViolation(t *testing.T) {
	t.Parallel()
	type row struct{ defect, marks string }
	each(t, []row{
		{"no-local-ignored", "trigger sub SUBSCRIBE, trigger sub PUBLISH, violation sub PUBLISH"},
		{"qos2-refused", "trigger pub PUBLISH, violation pub DISCONNECT"},
		{"qos2-answered-by-puback", "trigger pub PUBLISH, violation pub PUBACK"},
		{"pubrel-never-sent", "trigger sub PUBREC, missing sub PUBREL"},
		{"will-never-published", "trigger sub SUBSCRIBE, trigger client CONNECT, missing sub PUBLISH"},
		{"session-not-stored", "trigger sub CONNECT, trigger sub #2 CONNECT, violation sub #2 CONNACK"},
		{"unsubscribe-removes-all", "trigger sub SUBSCRIBE, trigger sub UNSUBSCRIBE, trigger pub PUBLISH, missing sub PUBLISH"},
	}, func(r row) string { return r.defect }, func(t testing.TB, r row) {
		p, _, err := measured(t, reference.Options{Defects: []string{r.defect}})

		if err != nil || len(p.Trials) == 0 {
			t.Fatalf("no trial: %v", err)
		}
		for _, trial := range p.Trials {
			if got := strings.Join(marked(t, trial), ", "); got != r.marks {
				t.Errorf("%s: the marks are %q, want %q", trial.Version, got, r.marks)
			}
		}
	})
}

func TestAtQoS0OnlyAPacketProvesAFault(t *testing.T) {
	t.Parallel()
	inVirtualTime(t, func(t testing.TB) {
		p, _, err := measured(t, reference.Options{
			Policies: map[string]string{"maximum-qos": "0"}, Defects: []string{"no-local-ignored", "share-is-plain"},
		})

		if got := inState(p, probe.Broken); err != nil || got != "v5:no-local=v5/MQTT-3.8.3-3" {
			t.Errorf("broken: %q, %v", got, err)
		}
		if got := p.Features["v5:shared"]; got.State != probe.Absent {
			t.Errorf("Shared Subscriptions that lose messages at QoS 0: %+v", got)
		}
	})
}

func TestATrialShowsNoCredentials(t *testing.T) {
	t.Parallel()
	inVirtualTime(t, func(t testing.TB) {
		target := targetOf(t, brokertest.Reference(t, reference.Options{Defects: []string{"no-local-ignored"}}))
		target.Username, target.Password = "alice", []byte("sesame")

		p, err := Run(t.Context(), target, []string{"v5"})

		if err != nil || len(p.Trials) != 1 {
			t.Fatalf("%d trials: %v", len(p.Trials), err)
		}
		shown := fmt.Sprint(p.Trials)
		for _, secret := range []string{"alice", "sesame"} {
			if strings.Contains(shown, secret) || strings.Contains(shown, hex.EncodeToString([]byte(secret))) {
				t.Errorf("%s is in %s", secret, shown)
			}
		}
	})
}
