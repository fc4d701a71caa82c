package judge

import "github.com/mqttcheck/mqttcheck/specs/wire"

// Sections 3.1.2.5, 3.1.3.2.2 and 3.14.4: when a Will Message is published.
var (
	willAfterDisconnect = rule{"will-after-disconnect", "MQTT-3.14.4-3", "MQTT-3.14.4-3"}
	willWhileConnected  = rule{"will-while-connected", "MQTT-3.1.2-8", "MQTT-3.1.2-8"}
	willBeforeDelay     = rule{"will-before-delay", "", "MQTT-3.1.2-8"}
	willAfterReturn     = rule{"will-after-return", "", "MQTT-3.1.3-9"}
	willMissing         = rule{"will-missing", "MQTT-3.1.2-8", "MQTT-3.1.2-8"}
)

// will judges a Will Message that has come.
func (j *judge) will(a *arrival) *finding {
	owner := a.m.Conn
	if !a.m.Will || owner.Session.Doubt < never || j.Restarted < never || framed(owner) {
		return nil
	}
	comes := named(a.Content) + " comes"
	served, delay := owner.LastServed(), a.m.Packet.Properties.Number(wire.WillDelayInterval, 0)
	lifetime, _ := owner.Lifetime()
	var f *finding
	switch next := owner.Next; {
	case served > a.At && owner.Closing() > served:
		f = a.finding(willWhileConnected, "a will is published only after its connection has closed", comes+", and the server goes on answering its client")
	case leftNormally(owner) && owner.Disconnected < a.At && owner.Excuse == never && !j.trespassed[owner] && !j.fellSilent(owner, owner.Disconnected):
		f = a.finding(willAfterDisconnect, "DISCONNECT discards the will", comes)
		// A close of the client may reset the connection before DISCONNECT is read.
		f.triggers, f.absence = append(f.triggers, owner.Disconnected), owner.Dropped < owner.Ended
	case j.Second <= 0 || j.seconds(served, a.At)+clockSlack >= float64(min(delay, lifetime)):
		return nil
	case next == nil || next.Asked > a.At:
		f = a.finding(willBeforeDelay, say("the will waits for its Will Delay Interval of %d s", delay), say("%s within %.1f s", comes, j.seconds(served, a.At)))
	case next.Run == owner.Run && next.Closing() > a.At:
		f = a.finding(willAfterReturn, say("no will is published if the client is back within the Will Delay Interval of %d s", delay), comes)
		f.triggers = append(f.triggers, next.Asked)
	default:
		return nil
	}
	return f
}

// leftNormally tells whether the client's DISCONNECT 0x00 came before any other end of the connection.
func leftNormally(c *conn) bool {
	return c.Disconnected < never && c.Disconnected == c.Closing() && c.Disconnect.Code == 0 && c.Dismissed == never &&
		(c.Next == nil || c.Ended < c.Next.Asked)
}

// willDue returns the place from which a will surely has to be published, or never. That
// is only known of one without delay whose client closed the connection.
func willDue(m *message) place {
	c := m.Conn
	if c.Accepted > c.Cut || c.Disconnected < never || c.Cut != c.Closing() || c.Session.Doubt < never || c.Next != nil ||
		m.Packet.Properties.Number(wire.WillDelayInterval, 0) > 0 {
		return never
	}
	return c.Cut
}
