package probe

import (
	"fmt"

	"github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A Bystander is a client that has nothing to do with what a spec breaks.
type Bystander struct {
	client *Client
	topic  string
	qos    byte
	times  int // that it was asked
}

// Bystander connects a client that is to notice nothing.
func (b *Broker) Bystander() *Bystander {
	topic := b.Topic("bystander")
	client := b.Connect("bystander")
	// At QoS 0 a broker under load may shed what it likes.
	qos := min(1, client.MaximumQoS())
	client.subscribe(wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: topic, QoS: qos}}}, true)
	return &Bystander{client: client, topic: topic, qos: qos}
}

// OthersUnharmed returns assertions on what the error of one client is to others:
// MQTT 3.1.1 advises that it be nothing to them, and MQTT 5.0 states it.
func (b *Broker) OthersUnharmed() gomega.Gomega {
	if b.V5() {
		return For("v5/4.13.1-other-sessions-unharmed")
	}
	return Warns("v311/4.8-transient-error-others")
}

// Unharmed asserts that the bystander is still connected and still gets its
// messages.
func (y *Bystander) Unharmed() {
	judge := y.client.b.OthersUnharmed()
	judge.Expect(y.client).To(BeAlive(), "a client that did nothing wrong is served as before")
	if y.client.b.missing(OwnMessages) {
		return
	}
	y.times++
	still := wire.Publish{Topic: y.topic, QoS: y.qos, Payload: fmt.Sprintf("still here, %d", y.times)}
	if y.qos > 0 {
		still.ID = y.client.NextID()
		y.client.Send(still)
	} else {
		y.client.Send(still, still, still) // each comes at most once
	}
	a := y.client.AnswerWhere(func(r wire.Received) bool {
		p, ok := r.Packet.(wire.Publish)
		return ok && p.Payload == still.Payload
	}, wire.PUBLISH)
	if p, ok := a.Packet.(wire.Publish); ok {
		y.client.Acknowledge(p)
	} else if ack, ok := y.client.Within(0, wire.PUBACK).Packet.(wire.Ack); ok && ack.Code >= 0x80 {
		Inconclusive("%s: the broker refuses a message: %s", y.client.name, ack)
	}
	judge.Expect(a).To(BeA(wire.PUBLISH), "a client that did nothing wrong still gets its messages")
}
