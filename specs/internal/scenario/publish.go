package scenario

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// PublishOrWill has a message published, by a client or as a will, and returns a client for the
// sentinel. A will has to come at its QoS to a single subscription: else the fault is not
// one of overlapping.
func PublishOrWill(b *probe.Broker, m wire.Publish, will bool) *probe.Client {
	pub := b.Connect("pub")
	if !will {
		pub.Publish(m)
		return pub
	}
	single := b.Connect("single").Subscribe(m.Topic, m.QoS)
	Transfer{From: b, Message: m}.PublishAsWill()
	if got := AwaitPayload(single, m.Payload); got.QoS != single.Granted(m.Topic) {
		probe.Inconclusive("the set-up needs a will that arrives at QoS %d, but got %s", single.Granted(m.Topic), got)
	}
	return pub
}

// QoSOfCopies returns the QoS of each copy that comes of a message, at least until one has
// the highest.
func QoSOfCopies(sub, pub *probe.Client, highest byte) []byte {
	first := sub.Arrival()
	if !first.Came {
		probe.Inconclusive("no copy of the message arrived: %s", first.GomegaString())
	}
	qos := []byte{first.Publish().QoS}
	for _, p := range Collect(sub, Aside(pub)) {
		qos = append(qos, p.QoS)
	}
	for slices.Max(qos) < highest { // no order binds the copies to the sentinel
		late := sub.Arrival()
		if !late.Came {
			break
		}
		qos = append(qos, late.Publish().QoS)
	}
	return qos
}

// UnauthorizedPublisher connects clients as a user that may not publish to a topic: one that is
// subscribed to it, and two that publish. The topic is not the suite's own: others may
// publish to it.
func UnauthorizedPublisher(b *probe.Broker) (sub, pub, aside *probe.Client) {
	guarded, denied := DeniedTopic(b)
	return guarded.Connect("sub").Subscribe(denied, 1), guarded.Connect("pub"), guarded.Connect("aside")
}

// PublishDenied publishes what the user may not, and returns when the server has
// dealt with it.
func PublishDenied(b *probe.Broker, pub *probe.Client, qos byte) (a probe.Answer) {
	pub.Send(wire.Publish{Topic: b.Users.DeniedPublish[0], QoS: qos, ID: 99, Payload: "denied"})
	if qos == 0 {
		pub.BeforePing() // or the close
		return a
	}
	a = pub.Answer(wire.PUBACK, wire.PUBREC)
	if a.Type == wire.PUBREC && !Refuses(a) { // a server may pass it on when it is released
		pub.Send(wire.Ack{Type: wire.PUBREL, ID: 99})
		pub.Answer(wire.PUBCOMP)
	}
	return a
}

// AwaitIdentifierReuse publishes until a delivery has the Packet Identifier of an earlier
// one, which is done with: first in the same Session, then in a new one of the
// client. A server that numbers its deliveries up to 65535 comes to it in
// neither, unless it counts by Session.
func AwaitIdentifierReuse(b *probe.Broker, pub, sub *probe.Client, earlier wire.Publish) wire.Publish {
	const most = 20
	for range most {
		pub.Publish(wire.Publish{Topic: earlier.Topic, QoS: earlier.QoS, Payload: "in the same Session"})
		if p := sub.Delivery(); p.ID == earlier.ID {
			return p
		}
	}
	sub.Disconnect()
	anew := b.Connect("anew", probe.ID(sub.ID())).Subscribe(earlier.Topic, earlier.QoS)
	for range most {
		pub.Publish(wire.Publish{Topic: earlier.Topic, QoS: earlier.QoS, Payload: "in a new Session"})
		if p := anew.Delivery(); p.ID == earlier.ID {
			return p
		}
	}
	probe.Unsupported("the broker did not use the Packet Identifier %d again for %d messages, nor in a new Session", earlier.ID, most)
	return wire.Publish{}
}
