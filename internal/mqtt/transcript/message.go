package transcript

import (
	"sort"
	"strings"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Content is a topic with a payload: all that tells which message a delivery is.
type Content struct {
	Topic    *Topic
	Payload  string
	Messages []*Message
	// Seen is its first delivery to any client.
	Seen Place
}

// Before returns the messages that were sent before a place.
func (c *Content) Before(at Place) []*Message { return Before(c.Messages, at) }

// Before returns those of some messages, in the order of sending, that were sent before a place.
func Before(list []*Message, at Place) []*Message {
	return list[:sort.Search(len(list), func(i int) bool { return list[i].At >= at })]
}

// Message is an Application Message: a PUBLISH of a client, or a Will Message.
type Message struct {
	*Content
	Conn   *Conn
	Packet wire.Publish
	Nth    int // in Transcript.Messages
	Size   int // of the PUBLISH, with its Topic Name
	Will   bool
	// At is the PUBLISH, or the CONNECT that has the will.
	At Place
	// Taken is the PUBACK or PUBCOMP of a message that was accepted. It does not show that the
	// message has been routed or stored.
	Taken Place
	// Repeated is its first retransmission at QoS 2.
	Repeated Place
	// Reuses is the last message of the Session that had its Packet Identifier, or nil.
	Reuses *Message
	// Remapped tells that its Topic Alias has stood for another topic before.
	Remapped bool
	// Droppable tells that a server may discard it, and acknowledge it all the same.
	Droppable bool
}

// Doubtful tells whether it is open what the server has made of the message.
func (m *Message) Doubtful() bool { return m.Conn.Doubt <= m.At || m.Conn.Accepted == Never }

// Expires tells whether the message has a Message Expiry Interval.
func (m *Message) Expires() bool {
	_, given := m.Packet.Properties.First(wire.MessageExpiryInterval)
	return given
}

// Publication is the exchange in which a client hands over a message at QoS 1 or 2.
type Publication struct {
	*Message
	// Received is PUBREC with success, Released the client's PUBREL.
	Received, Released Place
	// Over is the acknowledgement that frees the identifier.
	Over Place
	// Before is the last one with the same identifier.
	Before *Publication

	on *Conn // whose send quota it takes
}

// FirstWithPayload returns the first message with a payload on any topic, or nil.
func (s *Server) FirstWithPayload(payload string) *Message { return s.payloads[payload] }

func (s *Server) content(topic, payload string) *Content {
	t := s.topic(topic)
	if t.contents[payload] == nil {
		t.contents[payload] = &Content{Topic: t, Payload: payload, Seen: Never}
	}
	return t.contents[payload]
}

func (t *Transcript) message(c *Conn, at Place, p wire.Publish) *Message {
	m := &Message{Content: c.Server.content(p.Topic, p.Payload), Conn: c, Packet: p, Nth: len(t.Messages), At: at, Taken: Never, Repeated: Never}
	t.Messages = append(t.Messages, m)
	m.Content.Messages = append(m.Content.Messages, m)
	m.Topic.Messages = append(m.Topic.Messages, m)
	if p.Retain {
		m.Topic.Retained = append(m.Topic.Retained, m)
	}
	if c.Server.payloads[p.Payload] == nil {
		c.Server.payloads[p.Payload] = m
	}
	if uint32(p.QoS) > c.Limit(wire.MaximumQoS, 2) || p.Retain && c.Limit(wire.RetainAvailable, 1) == 0 {
		c.violate(at)
	}
	misformatted := p.Properties.Number(wire.PayloadFormatIndicator, 0) == 1 && !utf8.ValidString(p.Payload)
	m.Droppable = misformatted || strings.HasPrefix(p.Topic, "$") || len(p.Payload) > ordinarySize
	// The specification does not say what a Message Expiry Interval of 0 means.
	if m.Droppable || p.Properties.Number(wire.MessageExpiryInterval, 1) == 0 {
		c.excuse(at)
	}
	return m
}

// topicAlias is what a Topic Alias of a client stands for.
type topicAlias struct {
	topic   string
	changed bool
}

func (t *Transcript) publish(c *Conn, at Place, p wire.Publish, size int) {
	var mapping topicAlias
	if alias, given := p.Properties.First(wire.TopicAlias); given {
		if mapping = c.aliases[alias.Int]; p.Topic == "" {
			size += len(mapping.topic)
		} else if p.Topic != mapping.topic {
			mapping = topicAlias{p.Topic, mapping.topic != ""}
			c.aliases[alias.Int] = mapping
		}
		if p.Topic = mapping.topic; p.Topic == "" || alias.Int > c.Limit(wire.TopicAliasMaximum, 0) {
			c.violate(at)
		}
	}
	if p.QoS != 1 && p.QoS != 2 {
		m := t.message(c, at, p)
		m.Size, m.Remapped = size, mapping.changed
		c.Messages = append(c.Messages, m)
		return
	}
	pub := c.Session.publications[p.ID]
	open := pub != nil && pub.Over == Never && c.mayContinue(pub.Conn)
	same := open && pub.Packet.QoS == p.QoS && pub.Topic.Name == p.Topic && pub.Payload == p.Payload && pub.Released == Never
	switch {
	case same && pub.on == c:
		c.excuse(at) // [v5/MQTT-4.4.0-1]
	case !same && c.identifierInUse(p.ID):
		c.violate(at)
	}
	repeat := same && p.QoS == 2 && pub.Conn.Run == c.Run && t.Failed > at
	if repeat {
		pub.Repeated = min(pub.Repeated, at)
	} else {
		pub = &Publication{Message: t.message(c, at, p), Received: Never, Released: Never, Over: Never, Before: pub}
		pub.Size, pub.Remapped = size, mapping.changed
		c.Messages = append(c.Messages, pub.Message)
		if pub.Before != nil {
			pub.Reuses = pub.Before.Message
		}
		c.Session.publications[p.ID] = pub
	}
	if pub.on != c {
		pub.on = c
		c.publishing++
		c.receiving += int(p.QoS - 1)
	}
	if uint32(c.publishing) > c.Limit(wire.ReceiveMaximum, 65535) {
		c.violate(at)
	}
	if !c.V5() && c.publishing > 1 { // MQTT 3.1.1 cannot announce a Receive Maximum
		pub.Droppable = pub.Droppable || c.publishing > ordinaryUnacked || c.receiving > int(p.QoS-1)
		c.excuse(at)
	}
	r := c.request(at, wire.PUBLISH, acknowledgement(p.QoS), p.ID)
	r.Publication, r.Repeat = pub, repeat
}

func acknowledgement(qos byte) wire.Type {
	if qos == 1 {
		return wire.PUBACK
	}
	return wire.PUBREC
}

// release notes a PUBREL of the client.
func (c *Conn) release(at Place, p wire.Ack) {
	r := c.request(at, wire.PUBREL, wire.PUBCOMP, p.ID)
	pub := c.Session.publications[p.ID]
	if pub == nil || pub.Over < Never || pub.Received == Never || pub.Conn.Run != c.Run || p.Code != 0 || pub.Released < Never && pub.on == c {
		c.doubt(at)
		return
	}
	for len(c.unreleased) > 0 && (c.unreleased[0].Released < Never || c.unreleased[0].Over < Never) {
		c.unreleased = c.unreleased[1:]
	}
	if len(c.unreleased) > 0 && c.unreleased[0] != pub {
		c.violate(at) // [v5/MQTT-4.6.0-4]
	}
	r.Publication, pub.Released = pub, min(pub.Released, at)
}

// acknowledged notes a PUBACK, PUBREC or PUBCOMP of the server.
func (c *Conn) acknowledged(at Place, p wire.Ack) {
	kind := p.Type
	if other := wire.PUBACK + wire.PUBREC - kind; kind != wire.PUBCOMP && !c.awaits(kind, p.ID) && c.awaits(other, p.ID) {
		c.answer(at, other, p.ID, p) // of the wrong kind
		c.garble(at)
		return
	}
	if pub := c.Session.publications[p.ID]; kind == wire.PUBREC && !c.awaits(kind, p.ID) && pub != nil && pub.Conn != c && pub.Packet.QoS == 2 {
		return // some servers send PUBREC again when a Session is resumed
	}
	r := c.answer(at, kind, p.ID, p)
	if r == nil || r.Publication == nil || r.Publication.Over < Never {
		return
	}
	pub := r.Publication
	if kind == wire.PUBREC && p.Code < 0x80 {
		pub.Received = min(pub.Received, at)
		c.unreleased = append(c.unreleased, pub)
		return
	}
	pub.Over = at
	if pub.on == c {
		c.publishing--
		c.receiving -= int(pub.Packet.QoS - 1)
	}
	if p.Code < 0x80 || kind == wire.PUBCOMP && pub.Released == r.At { // PUBREC has said success
		pub.Taken = at
	}
}
