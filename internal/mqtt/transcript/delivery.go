package transcript

import "github.com/mqttcheck/mqttcheck/specs/wire"

// Delivery is a PUBLISH of a server.
type Delivery struct {
	*Content
	Conn   *Conn
	At     Place
	Packet wire.Publish
	// Earlier is the Session's last delivery of the same content before it, or nil.
	Earlier *Delivery
	// Flight is its exchange, at QoS 1 and 2.
	Flight *Flight
	// Repeat tells that it has the identifier and content of an earlier delivery, and is
	// not a further copy.
	Repeat bool
	// Displaces is the flight of another message that had the identifier and was not completed.
	Displaces *Flight
	// Unacked is how many deliveries on the connection the client has not completed, with this one.
	Unacked int
	// Unblocked is the last acknowledgement before it that made room within the client's Receive
	// Maximum, or 0. The server has sent it after that, if it is at QoS 1 or 2.
	Unblocked Place
}

// Flight is the exchange in which a server hands over a message at QoS 1 or 2.
type Flight struct {
	First *Delivery
	// Acked is the client's PUBACK or PUBREC, Released the server's PUBREL, and Over the
	// client's last packet. Each is the first such.
	Acked, Released, Over Place
	// Rejected tells that the client's acknowledgement has a Reason Code of 0x80 or above.
	Rejected bool
	// Seen is the last connection on which its PUBLISH or PUBREL came, and OverOn that of Over.
	Seen, OverOn *Conn

	owedOn  *Conn // where the client has yet to complete it
	repeats bool
	// received tells that one PUBREC has said success. The server may not have read a rejection
	// on an earlier connection.
	received bool
}

func (t *Transcript) deliver(c *Conn, at Place, p wire.Publish) {
	topic := p.Topic
	if alias, given := p.Properties.First(wire.TopicAlias); given {
		if topic != "" {
			c.serverAliases[alias.Int] = topic
		}
		if topic = c.serverAliases[alias.Int]; topic == "" {
			c.garble(at)
		}
	}
	if p.QoS > 2 || p.QoS > 0 && p.ID == 0 || at < c.Accepted {
		c.garble(at)
		return
	}
	d := &Delivery{Content: c.Server.content(topic, p.Payload), Conn: c, At: at, Packet: p}
	cause := Place(0)
	if len(d.Messages) > 0 {
		cause = d.Messages[0].At
	}
	t.noteLate(c, at, cause)
	if p.QoS > 0 {
		c.fly(d)
	}
	d.Unacked, d.Unblocked = c.unacked, c.unblocked
	d.Earlier, c.Session.received[d.Content] = c.Session.received[d.Content], d
	d.Content.Seen = min(d.Content.Seen, at)
	c.Deliveries = append(c.Deliveries, d)
	t.Deliveries = append(t.Deliveries, d)
}

// fly finds the flight of a delivery, or begins one.
func (c *Conn) fly(d *Delivery) {
	f := c.Session.flights[d.Packet.ID]
	open := f != nil && f.Over == Never && f.First.Conn.Run == c.Run
	if f != nil && f.First.Content == d.Content && (d.Packet.Dup || open) {
		d.Repeat, f.repeats = true, true
	} else {
		if open {
			d.Displaces = f
		}
		f = &Flight{First: d, Acked: Never, Released: Never, Over: Never}
		c.Session.flights[d.Packet.ID] = f
		c.Flights = append(c.Flights, f)
	}
	d.Flight = f
	c.expectAck(d.At, f)
}

func (c *Conn) expectAck(at Place, f *Flight) {
	f.Seen = c
	if f.owedOn != c {
		f.owedOn = c
		c.unacked++
	}
	if c.unacked > ordinaryUnacked {
		c.excuse(at)
	}
}

// released notes a PUBREL of the server.
func (t *Transcript) released(c *Conn, at Place, p wire.Ack) {
	f := c.Session.flights[p.ID]
	if f == nil || f.First.Packet.QoS != 2 || !f.received {
		if f != nil && f.First.Packet.QoS == 2 && c.Session.Doubt > at {
			c.Premature = f
		}
		c.garble(at)
		return
	}
	t.noteLate(c, at, f.Acked)
	if f.Over < c.Asked && c.Reopened == nil {
		c.Reopened, c.ReopenedAt = f, at
	}
	f.repeats = f.repeats || f.Released < Never
	f.Released = min(f.Released, at)
	c.expectAck(at, f)
}

// AckedBlindly tells whether the client has acknowledged an identifier that was not in flight.
func (c *Conn) AckedBlindly(id uint16) bool { return c.strayAcks[id] }

// acknowledge notes a PUBACK, PUBREC or PUBCOMP of the client.
func (c *Conn) acknowledge(at Place, p wire.Ack) {
	c.lastAck = at
	if p.Type != wire.PUBACK && c.Limit(wire.MaximumQoS, 2) < 2 {
		c.excuse(at)
	}
	f := c.Session.flights[p.ID]
	if f == nil || f.owedOn != c && !f.repeats {
		if p.Type == wire.PUBREC || f != nil && f.Over == Never {
			c.doubt(at)
			return
		}
		c.StrayAck, c.strayAcks[p.ID] = min(c.StrayAck, at), true
		c.spreadDoubt(at)
		return
	}
	switch {
	case p.Type == wire.PUBCOMP && f.Released < Never:
	case p.Type == acknowledgement(f.First.Packet.QoS) && (f.Acked == Never || f.repeats):
		f.Acked, f.Rejected = min(f.Acked, at), f.Rejected || p.Code >= 0x80
		if p.Type == wire.PUBREC && p.Code < 0x80 {
			f.received = true
			return
		}
	default:
		c.violate(at)
		return
	}
	if f.Over == Never {
		f.Over, f.OverOn = at, c
	}
	if f.owedOn == c {
		if c.Connect != nil && uint32(c.unacked) == c.Connect.Properties.Number(wire.ReceiveMaximum, 0) {
			c.unblocked = at
		}
		f.owedOn = nil
		c.unacked--
	} else {
		c.excuse(at) // it answers a retransmission that has crossed the first answer
	}
}
