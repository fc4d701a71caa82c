package probe

import (
	"slices"
	"sync"
	"time"

	"github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A pacer keeps CONNECT packets with one Client Identifier apart, for a broker that
// refuses a client that comes back too soon.
type pacer struct {
	last sync.Map // Client Identifier → time.Time
}

// due returns how much of the pause is left for a Client Identifier.
func (p *pacer) due(id string, pause time.Duration) time.Duration {
	last, used := p.last.Load(id)
	if !used {
		return 0
	}
	return pause - time.Since(last.(time.Time))
}

// wait returns when a CONNECT with the Client Identifier may be sent.
func (p *pacer) wait(id string, pause time.Duration) {
	if pause == 0 || id == "" {
		return
	}
	<-time.After(p.due(id, pause))
	p.last.Store(id, time.Now())
}

// pace delays a CONNECT as the broker asks. A check that measures time cannot bear that.
func (c *Client) pace(id string) {
	pause := c.b.ReconnectPause
	if pause == 0 || c.connect.ClientID != "" { // a second CONNECT is refused anyway
		return
	}
	for _, other := range c.b.spec.enlisted() {
		other.paceAssigned()
	}
	timed := func(label string) bool { return label == "timing" || label == "slow" }
	if c.b.pacer.due(id, pause) > 0 && slices.ContainsFunc(ginkgo.CurrentSpecReport().Labels(), timed) {
		Unsupported("the check measures time, and the broker refuses a Client Identifier that connects again within %s", pause)
	}
	c.b.pacer.wait(id, pause)
}

// paceAssigned counts a Client Identifier that the server has assigned as used.
func (c *Client) paceAssigned() {
	if id, given := c.welcome().Properties.First(wire.AssignedClientIdentifier); given && c.b.ReconnectPause > 0 {
		c.b.pacer.last.LoadOrStore(id.Str, time.Now())
	}
}
