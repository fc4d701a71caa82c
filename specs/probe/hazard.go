package probe

import (
	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	kept "github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// watched is embedded in Target for a run that can restart a crashed broker. It exports nothing.
type watched = hazard.Setting

// exposure is what a check or scenario has sent, as far as it matters for a crash.
type exposure struct {
	scenario string // the id; empty for a check
	input    hazard.Input
	cleanUp  *wire.Trace // nil if nobody needs the packets of the clean-up
}

func newExposure(t Target) (e exposure) {
	if hazard.Of(&t) != nil && len(t.Nodes) == 0 { // on a cluster, traced connections are spread over the nodes
		e.cleanUp = wire.NewTrace()
	}
	return e
}

// fatal says why a write would crash the broker, or returns "".
func (s *spec) fatal(c *Client, data []byte) string {
	return hazard.Of(&c.b.Target).Admit(s.exposure.scenario, &s.exposure.input, c, c.b.Version, data)
}

// avoidCrash ends the check or scenario before a write that would crash the broker.
func (c *Client) avoidCrash(data []byte) {
	switch why := c.b.spec.fatal(c, data); {
	case why == "":
	case c.b.stage != "":
		c.b.refuse(&guard.Refusal{Reason: why + ": " + setup.Alone(c.b.spec.exposure.scenario)})
	default:
		Inconclusive("%s", why)
	}
}

// keepExchange lets the run replay the check or scenario if the broker has crashed meanwhile.
func (b *Broker) keepExchange() {
	hazard.Of(&b.Target).Ended(b.spec.exposure.scenario, b.spec.trace, b.spec.exposure.cleanUp)
}

// evidenceStore is embedded in Target for a run that reduces its failures. It exports nothing.
type evidenceStore = kept.Setting

// keepEvidence lets the run reduce the check or scenario if one of its outcomes is a violation.
func (b *Broker) keepEvidence(outcomes []record.Outcome) {
	kept.Of(&b.Target).Keep(b.spec.exposure.scenario, b.spec.trace, outcomes)
}
