package probe

import (
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// closeWait is how long a broker is given to close a connection after DISCONNECT. It may leave that to the
// client (3.14.4).
const closeWait = 50 * time.Millisecond

// hangUpAll ends connections whose ending is not under test. The chosen clients first send DISCONNECT,
// so that no will is left.
func hangUpAll(clients []*Client, disconnects func(*Client) bool) {
	var until time.Time
	for _, c := range clients {
		if disconnects(c) {
			_ = c.conn.Send(wire.Disconnect{})
			until = time.Now().Add(closeWait)
		}
	}
	for _, c := range clients {
		c.hangUp(time.Until(until))
		c.noteAssigned()
	}
}

// hangUp ends a connection without being the first to send FIN. The side that does so keeps its port for a
// minute, and a run has tens of thousands of connections.
func (c *Client) hangUp(wait time.Duration) {
	switch {
	case c.Gone() || c.awaitEnd(wait):
		_ = c.conn.Close() // the socket may have been kept open
	case c.b.Permits != nil: // a reset does not show when the broker has noticed it
		_ = c.conn.Close()
	case c.b.Rules.Safe: // brokers log a reset as an error
		_ = c.conn.Close()
	default:
		_ = c.conn.Reset()
	}
}
