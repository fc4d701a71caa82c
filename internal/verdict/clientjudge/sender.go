package clientjudge

import (
	"fmt"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The rules on the client as the sender of messages.
var (
	UnusedID     = Must("identifier-in-use", "MQTT-2.3.1-2", "MQTT-2.2.1-3")
	UnusedIDQoS1 = Must("identifier-in-use", "MQTT-4.3.2-1", "MQTT-4.3.2-1")
	UnusedIDQoS2 = Must("identifier-in-use", "MQTT-4.3.3-1", "MQTT-4.3.3-1")
	FirstQoS1    = Must("dup-on-first-transmission", "MQTT-4.3.2-1", "MQTT-4.3.2-2")
	FirstQoS2    = Must("dup-on-first-transmission", "MQTT-4.3.3-1", "MQTT-4.3.3-2")
	OwnDup       = Must("dup-on-first-transmission", "MQTT-3.3.1-3", "MQTT-3.3.1-3")

	DupOnResend       = Must("resends-without-dup", "MQTT-3.3.1-1", "MQTT-3.3.1-1")
	SameID            = Must("resends-with-new-identifier", "MQTT-2.3.1-3 MQTT-4.4.0-1", "MQTT-4.4.0-1")
	ResendOrder       = Must("resends-out-of-order", "MQTT-4.6.0-1", "MQTT-4.6.0-1")
	NoLiveResend      = Must("resends-while-connected", "", "MQTT-4.4.0-1")
	NoResendAfterAck  = Must("resends-acknowledged-message", "", "MQTT-4.4.0-1")
	NoResendAfterNack = Must("resends-refused-message", "", "MQTT-4.4.0-2")
	NoPublishAfterRel = Must("publish-after-pubrel", "MQTT-4.3.3-1", "MQTT-4.3.3-6")
	// The statement can be read as being about each QoS on its own, as the server's ordering is.
	ResendOrderAcrossQoS = Should("resends-out-of-order", "MQTT-4.6.0-1", "MQTT-4.6.0-1")

	AwaitsPubrec = Must("pubrel-before-pubrec", "MQTT-4.3.3-1", "MQTT-4.3.3-3")
	PubrelOrder  = Must("pubrel-out-of-order", "MQTT-4.6.0-4", "MQTT-4.6.0-4")
	// The specification ends the flow there, but does not forbid a PUBREL in so many words.
	NoPubrelAfterNack = Should("pubrel-after-refusal", "", "MQTT-4.4.0-2")
)

// flow is a message of the client at QoS 1 or 2.
type flow struct {
	id      uint16
	qos     byte
	payload string
	// echo tells that the payload came from the server in this history. The program has then not been
	// restarted if it sends the message again.
	echo bool

	first, last wire.EventID // its PUBLISH packets
	conn        int          // of the last
	received    wire.EventID // the server's first PUBREC on the latest connection that had one
	released    wire.EventID // the client's first PUBREL
	finished    wire.EventID // the server's last acknowledgement
	refused     bool         // by that acknowledgement
	settled     bool         // the client has read it
}

// certain returns a rule on the flow across connections. A device may have lost its state by a restart, and may
// send equal messages, so only an echo can prove a failure.
func (f *flow) certain(r Rule) Rule {
	if f.echo {
		return r
	}
	r.doubt = ", unless the device has restarted and this is a new message"
	return r.InDoubt()
}

func (f *flow) carries(p wire.Publish) bool {
	return f != nil && f.qos == p.QoS && f.payload == p.Payload
}

// inFlight counts the flows that the server has not ended.
func (j *judge) inFlight(counts func(*flow) bool) (n int) {
	for _, f := range j.flows {
		if f.finished == 0 && counts(f) {
			n++
		}
	}
	return n
}

func (j *judge) publishing(p wire.Publish) {
	j.withinFeatures(p)
	if p.QoS == 0 || p.QoS == 3 {
		return
	}
	f := j.flows[p.ID]
	resent := f.carries(p) && (f.finished == 0 || p.Dup && f.echo)
	if resent {
		j.retransmitting(f, p)
	} else {
		f = j.beginning(p)
	}
	repeated := resent && f.conn == j.event.Conn
	if !repeated && !f.settled {
		f.finished = 0 // the client did not read that acknowledgement
	}
	f.last, f.conn = j.event.ID, j.event.Conn
	if !repeated {
		j.withinQuota(resent)
	}
}

// beginning judges a PUBLISH that continues no flow of the Session, and returns its new flow.
func (j *judge) beginning(p wire.Publish) *flow {
	unused, first := UnusedID.And(UnusedIDQoS1), FirstQoS1
	if p.QoS == 2 {
		unused, first = UnusedID.And(UnusedIDQoS2), FirstQoS2
	}
	j.identifierUnused(unused, p.ID)
	source, isEcho := j.delivered[p.Payload]
	switch old := j.discarded.flows[p.ID]; {
	case p.Dup && old.carries(p):
		j.continuesDiscarded(old)
	case isEcho && source.Conn == j.event.Conn: // so no earlier transmission can have been lost
		if source.Packet.(wire.Publish).Dup {
			first = first.And(OwnDup)
		}
		j.require(first, !p.Dup, "the first transmission of a message has DUP 0", "it has DUP 1", source.ID)
	case isEcho && p.Dup:
		j.keepsIdentifier(p)
	}
	f := &flow{id: p.ID, qos: p.QoS, payload: p.Payload, echo: isEcho, first: j.event.ID}
	j.flows[p.ID] = f
	return f
}

// keepsIdentifier judges a PUBLISH with DUP 1 whose Packet Identifier has no flow.
func (j *judge) keepsIdentifier(p wire.Publish) {
	for _, f := range j.flows {
		if f.carries(p) && f.finished == 0 && f.conn != j.event.Conn {
			j.require(SameID, false, fmt.Sprintf("the retransmission has the original Packet Identifier %d", f.id),
				fmt.Sprintf("it has Packet Identifier %d", p.ID), f.first)
			delete(j.flows, f.id)
			return
		}
	}
}

// requesting judges the Packet Identifier of a SUBSCRIBE or UNSUBSCRIBE.
func (j *judge) requesting(id uint16) { j.identifierUnused(UnusedID, id) }

func (j *judge) identifierUnused(rule Rule, id uint16) {
	f := j.flows[id]
	if f == nil || f.finished != 0 {
		j.apply(rule)
		return
	}
	if f.conn != j.event.Conn {
		rule = f.certain(rule)
	}
	j.require(rule, false, "a new packet has a Packet Identifier that is not in use",
		fmt.Sprintf("%s has Packet Identifier %d, which belongs to a message that is still in flight", j.event.Type(),
			id), f.first)
}

// retransmitting judges a further PUBLISH of a flow.
func (j *judge) retransmitting(f *flow, p wire.Publish) {
	resumed := f.conn != j.event.Conn
	certain := func(r Rule) Rule {
		if resumed {
			return f.certain(r)
		}
		return r
	}
	j.require(certain(DupOnResend), p.Dup, "a retransmitted PUBLISH has DUP 1", "it has DUP 0", f.first)
	switch {
	case f.released != 0:
		j.require(certain(NoPublishAfterRel), false, "the client does not retransmit a PUBLISH once it has sent its PUBREL",
			fmt.Sprintf("the client sent the PUBLISH with id %d again", f.id), f.released)
	case f.refused && (f.settled || !resumed):
		j.require(NoResendAfterNack, false, "a message that the server has refused is not retransmitted",
			fmt.Sprintf("the client sent the PUBLISH with id %d again", f.id), f.finished)
	case f.settled:
		j.require(NoResendAfterAck, false, "a message that the server has acknowledged is not retransmitted",
			fmt.Sprintf("the client sent the PUBLISH with id %d again", f.id), f.finished)
	case resumed:
		j.apply(SameID, StoresSession)
		j.inOrder(f)
	case f.last > j.conn.connack.ID: // the client could not know of the Session when it sent a copy before CONNACK
		j.require(NoLiveResend, false, "the client retransmits a message only after it has reconnected",
			fmt.Sprintf("the client sent the PUBLISH with id %d again on the same connection", f.id), f.last)
	}
}

// inOrder judges the first retransmission of a flow on a connection.
func (j *judge) inOrder(f *flow) {
	for qos, before := range j.conn.lastResent {
		rule := f.certain(ResendOrder)
		if qos != int(f.qos) {
			rule = ResendOrderAcrossQoS
		}
		if before != nil && !j.require(rule, before.first < f.first, "messages are retransmitted in their original order",
			fmt.Sprintf("id %d was first sent before id %d, but was retransmitted after it", f.id, before.id), f.first,
			before.last) {
			break
		}
	}
	j.conn.lastResent[f.qos] = f
}

func (j *judge) serverAcknowledges(p wire.Ack) {
	f := j.flows[p.ID]
	if f == nil || p.Type == wire.PUBREL {
		return
	}
	if j.conn.acknowledged = true; p.Type == wire.PUBREC && f.received < j.conn.connack.ID {
		f.received = j.event.ID
	}
	if f.finished == 0 && (p.Type != wire.PUBREC || p.Code >= 0x80) {
		f.finished, f.refused = j.event.ID, p.Code >= 0x80 && p.Type != wire.PUBCOMP
	}
}

// releasing judges a PUBREL of the client.
func (j *judge) releasing(p wire.Ack) {
	f := j.flows[p.ID]
	if old := j.discarded.flows[p.ID]; f == nil && old != nil {
		j.continuesDiscarded(old)
		return
	}
	if f == nil {
		// With no PUBREC to answer, it may belong to a message from before the history.
		if j.inFlight(func(f *flow) bool { return f.received != 0 && f.released == 0 }) > 0 {
			j.unknownIdentifier(p)
		}
		return
	}
	if f.released != 0 {
		return
	}
	f.released = j.event.ID
	j.apply(MatchingID)
	if !j.require(AwaitsPubrec, f.received != 0, "the client sends PUBREL only in answer to PUBREC",
		fmt.Sprintf("the client sent PUBREL for id %d, which has had no PUBREC", f.id), f.last) {
		return
	}
	if f.refused {
		j.require(NoPubrelAfterNack, false, "a PUBREC with a Reason Code of 0x80 or above ends the exchange",
			"the client answered it with PUBREL", f.received)
	} else if f.received > j.conn.connack.ID {
		j.answersInOrder(PubrelOrder, f.received,
			j.inFlight(func(f *flow) bool { return f.received != 0 && f.released == 0 }) > 0)
	}
}
