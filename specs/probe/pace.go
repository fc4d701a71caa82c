package probe

import (
	"strings"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A pacer keeps CONNECT packets with one Client Identifier apart, for a broker that
// refuses a client that comes back too soon.
type pacer struct {
	last sync.Map // Client Identifier → use
}

// A use is the latest CONNECT with a Client Identifier.
type use struct {
	at   time.Time
	conn *wire.Conn
}

// due returns how much of the pause is left for a Client Identifier.
func (p *pacer) due(id string, pause time.Duration) time.Duration {
	last, used := p.last.Load(id)
	if !used {
		return 0
	}
	// The broker has read the CONNECT some time after it was sent, and before it answered.
	u := last.(use)
	if answer, came := u.conn.Find(func(wire.Received) bool { return true }); came {
		return pause - time.Since(answer.At)
	}
	return pause + pause/10 - time.Since(u.at)
}

// wait returns when a CONNECT with the Client Identifier may be sent.
func (p *pacer) wait(id string, pause time.Duration) {
	for pause > 0 && p.due(id, pause) > 0 {
		<-time.After(p.due(id, pause))
	}
}

// sending notes that a client is about to send a CONNECT.
func (p *pacer) sending(c *Client, id string) {
	if c.b.ReconnectPause > 0 && id != "" {
		p.last.Store(id, use{time.Now(), c.conn})
	}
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
	_, known := c.b.pacer.last.Load(id)
	switch waits := c.b.pacer.due(id, pause) > 0; {
	case c.b.ReconnectGap > 0 && waits && c.b.spec.timed.Load():
		c.b.refuse(&guard.Refusal{Reason: "left out by --reconnect-gap: it measures time, and would have to wait before it connects again; " + setup.Without("reconnect-gap", "preset")})
	case c.b.ReconnectGap > 0 && !known && id != "" && !strings.Contains(id, c.b.RunID):
		c.b.refuse(&guard.Refusal{Reason: "left out by --reconnect-gap: another check may just have used its Client Identifier; " + setup.Without("reconnect-gap", "preset")})
	case waits && c.b.stage == "" && labelled("timing", "slow"):
		Unsupported("the check measures time, and the broker refuses a Client Identifier that connects again within %s", pause)
	}
	c.b.pacer.wait(id, pause)
	c.b.pacer.sending(c, id)
}

// paceAssigned counts a Client Identifier that the server has assigned as used.
func (c *Client) paceAssigned() {
	if id, given := c.welcome().Properties.First(wire.AssignedClientIdentifier); given && c.b.ReconnectPause > 0 {
		c.b.pacer.last.LoadOrStore(id.Str, use{time.Now(), c.conn})
	}
}
