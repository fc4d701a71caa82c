package defects

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// compose folds the layers into the seams that they belong to.
func (f *faults) compose() server.Faults {
	out := f.Faults
	out.Bytes, out.Frame, out.Incoming = f.onBytes, f.onFrame, f.onIncoming
	out.Limits, out.ClientLimits = f.onLimits, f.onClientLimits
	out.Refusal, out.Announced = f.onRefusal, f.onAnnounced
	out.Publish, out.Will, out.Retain = f.onPublish, f.onWill, f.onRetain
	out.Recipients, out.Delivery = f.onRecipients, f.onDelivery
	out.Publication, out.Retransmission = f.onPublication, f.onRetransmission
	out.PacketID, out.Outgoing = f.onPacketID, f.onOutgoing
	out.WebSocket = func(server.WebSocket) server.WebSocket { return f.WebSocket.Of(f.webSocket) }
	return out
}

func (f *faults) onBytes(s *server.Server, c *server.Conn, b []byte) bool {
	f.bytesKeepAlive.On(s, c)
	return f.wantsWholeConnect.For(s, c, b) || f.Bytes.For(s, c, b)
}

func (f *faults) onFrame(s *server.Server, c *server.Conn, first byte, body []byte) bool {
	return f.skipsKeepAlive.For(s, c, first, body) || f.Frame.For(s, c, first, body) ||
		f.ignoresBeforeConnect.For(s, c, first, body) || f.servesSecondConnect.For(s, c, first, body)
}

func (f *faults) onIncoming(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
	p = f.Incoming.Of(s, c, p)
	f.readsOn.On(s, c, p)
	return p
}

func (f *faults) onLimits(l *server.Limits) {
	l.Connect = f.packetLimit.Of(l.Connect)
	l.Packet311 = f.packetLimit.Of(l.Packet311)
	l.Packet5 = f.packetLimit.Of(l.Packet5)
	l.Receive = f.receiveMaximum.Of(l.Receive)
	l.RoutingDelay = cmp.Or(f.routingDelay, l.RoutingDelay)
	f.Limits.On(l)
}

func (f *faults) onClientLimits(c *server.Conn) {
	c.Quota = f.sendQuota.Of(c, c.Quota)
	c.AliasMax = f.aliasesGiven.Of(c.AliasMax)
	f.ClientLimits.On(c)
}

func (f *faults) onRefusal(c *server.Conn, why server.Refusal, ack *packet.Connack) bool {
	ack.SessionPresent = ack.SessionPresent || f.presentOnRefusal
	ack.Code = f.refusalCode.Of(c, ack.Code)
	return f.omitsRefusal.For(c, why) || f.Refusal.For(c, why, ack)
}

func (f *faults) onAnnounced(ps *packet.Properties) {
	f.connackMethod.On(ps)
	f.Announced.On(ps)
}

func (f *faults) onPublish(s *server.Server, c *server.Conn, p *packet.Publish, m *server.Message) bool {
	m.Topic = f.receivedTopic.Of(m.Topic)
	if f.forwarded != nil {
		m.Properties = f.forwarded(&p.Properties)
	}
	return f.Publish.For(s, c, p, m) || f.answersQoS0.For(s, c, p, m) || f.dropsQoS1.For(s, c, p, m)
}

func (f *faults) onWill(se *server.Session, p *packet.Connect, w *server.Will) *server.Will {
	switch {
	case w != nil:
		if f.forwarded != nil {
			w.Message.Properties = f.forwarded(&p.Will.Properties)
		}
		w = f.storedWill.Of(se, w)
	case f.missingWill != nil:
		w = f.missingWill(se)
	}
	return f.Will.Of(se, p, w)
}

func (f *faults) onRetain(s *server.Server, m *server.Message) bool {
	switch {
	case f.Retain.For(s, m):
		return true
	case !m.Retain:
		return f.seesPlain.Instead(s, m)
	case len(m.Payload) == 0:
		return f.seesEmpty.Instead(s, m)
	case m.QoS == 0 && s.Policy.RetainQoS0 == policy.RetainQoS0Drop:
		return false
	}
	return f.store.Instead(s, m)
}

func (f *faults) onRecipients(s *server.Server, m *server.Message, found *server.Recipients) {
	if f.withholds.For(s, m) {
		*found = server.Recipients{}
		return
	}
	if f.routedTopic != nil {
		*found = s.RecipientsOf(f.routedTopic(m.Topic))
	}
	f.matched.On(s, m, found.Sessions)
	f.Recipients.On(s, m, found)
}

func (f *faults) onDelivery(d *server.Delivery, all []*server.Subscription) {
	if f.identifiers != nil {
		d.SubIDs = f.identifiers(d.Message, d.Subs, all)
	}
	if d.OnSubscribe {
		f.onRetainedDelivery(d)
	} else {
		f.onLiveDelivery(d)
	}
	f.Delivery.On(d, all)
}

func (f *faults) onRetainedDelivery(d *server.Delivery) {
	if f.retainedQoS != nil {
		d.QoS = f.retainedQoS(d.Message, d.Subs[0])
	}
	if f.retainedFlag != nil {
		d.Retain = f.retainedFlag(d.Subs[0])
	}
}

func (f *faults) onLiveDelivery(d *server.Delivery) {
	switch {
	case f.deliveredQoS != nil:
		d.QoS = f.deliveredQoS(d.Message, f.granted(d))
	case f.overlapQoS != nil || f.sharedGrant != nil:
		d.QoS = min(d.Message.QoS, f.granted(d))
	}
	d.Retain = f.liveRetain.Of(d.Message, d.Retain && !f.ignoresRetainAsPublished)
}

// granted returns the QoS that the faulty server takes as granted for a delivery.
func (f *faults) granted(d *server.Delivery) byte {
	if d.Share != nil && f.sharedGrant != nil {
		return f.sharedGrant(d.Subs[0])
	}
	qos := d.Subs[0].QoS
	for _, sub := range d.Subs[1:] {
		if f.overlapQoS != nil {
			qos = f.overlapQoS(qos, sub.QoS)
		} else {
			qos = max(qos, sub.QoS)
		}
	}
	return qos
}

func (f *faults) onPublication(s *server.Server, d *server.Delivery, p *packet.Publish) {
	if f.dup != nil {
		p.Dup = f.dup(d)
	}
	p.Topic = f.deliveredTopic.Of(p.Topic)
	f.hasProperties.On(s, d, p)
	if p.Properties.MessageExpiryInterval != nil {
		f.expiryLeft.On(d.Message, p)
	}
	f.Publication.On(s, d, p)
}

func (f *faults) onRetransmission(se *server.Session, d *server.Delivery) {
	f.renumbers.On(&se.Outbox, d)
	if f.resentIdentifiers != nil && d.Released == 0 {
		d.SubIDs = f.resentIdentifiers(se, d)
	}
	f.Retransmission.On(se, d)
}

func (f *faults) onPacketID(kind packet.Type, id uint16) uint16 {
	switch kind {
	case packet.PUBLISH:
		id = f.packetID.Of(id)
	case packet.PUBCOMP:
		id = f.pubcompID.Of(id)
	default:
		id = f.ackID.Of(id)
	}
	return f.PacketID.Of(kind, id)
}

func (f *faults) onOutgoing(s *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
	// A request that is refused as a whole keeps its answer.
	processed := func(codes []packet.ReasonCode) bool { return !slices.Contains(codes, packet.PacketIdentifierInUse) }
	switch p := p.(type) {
	case *packet.Suback:
		if processed(p.Codes) {
			p.ID, p.Codes = f.subackID.Of(p.ID), f.subackCodes.Of(p.Codes)
		}
	case *packet.Unsuback:
		if processed(p.Codes) {
			p.ID, p.Codes = f.unsubackID.Of(p.ID), f.unsubackCodes.Of(p.Codes)
		}
	case *packet.Disconnect:
		p.Code = f.disconnectCode.Of(p.Code)
	case *packet.Auth:
		if f.challengeCode != nil && p.Code == packet.ContinueAuthentication {
			p.Code = f.challengeCode(c)
		}
		if method := p.Properties.AuthenticationMethod; method != nil {
			p.Properties.AuthenticationMethod = f.authMethod.Of(method)
		}
	}
	return f.Outgoing.Of(s, c, p)
}
