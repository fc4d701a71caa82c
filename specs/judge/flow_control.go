package judge

import "github.com/mqttcheck/mqttcheck/specs/wire"

var quotaRaised = rule{"quota-raised-by-stray-acknowledgement", "", "MQTT-3.3.4-9"}

func windowed(c *conn) bool {
	_, given := c.Connect.Properties.First(wire.ReceiveMaximum)
	return given
}

// sendQuota judges Receive Maximum after the client has acknowledged a Packet Identifier
// that was not in flight [section 4.9]. The server may close the connection for that, but
// if it goes on, the same deliveries are still unacknowledged. Until then package wire
// judges Receive Maximum.
func (j *judge) sendQuota(c *conn) {
	most := int(c.Connect.Properties.Number(wire.ReceiveMaximum, 65535))
	if c.StrayAck == never || c.Before != nil {
		return
	}
	for _, d := range c.Deliveries {
		if d.Flight == nil || d.Repeat || d.At < c.StrayAck {
			continue
		}
		if d.At > min(c.OtherDoubt, c.Garbled) || d.Displaces != nil || c.AckedBlindly(d.Packet.ID) {
			return // an acknowledgement may have crossed this delivery
		}
		if d.Unacked > most {
			j.report(finding{
				rule: quotaRaised, on: c, triggers: []place{c.Asked, c.StrayAck}, at: d.At,
				expected: say("at most %d QoS 1 and 2 messages are in flight, the client's Receive Maximum", most),
				observed: say("%d are, after an acknowledgement of a Packet Identifier that was not in use", d.Unacked),
			})
			return
		}
	}
}
