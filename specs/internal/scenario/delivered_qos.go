package scenario

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// RequireGranted ends the check where SUBACK granted more than the client asked for: the
// server may then deliver at that QoS.
func RequireGranted(b *probe.Broker, c *probe.Client, filter string, requested byte) {
	if granted := c.Granted(filter); granted > requested {
		probe.Blocked(keyOf(b, "v311/MQTT-3.8.4-5", "v5/MQTT-3.8.4-7"), "the check asks for QoS %d, but SUBACK grants QoS %d", requested, granted)
	}
}

// RequireDowngrade is for a client whose subscription was replaced by one at QoS 0. If it
// got a message at a higher QoS, the check ends unless a new subscription at QoS 0 does not.
func RequireDowngrade(b *probe.Broker, replaced *probe.Client) {
	if !slices.ContainsFunc(Delivered(replaced), func(p wire.Publish) bool { return p.QoS > 0 }) {
		return
	}
	topic := b.Topic("control")
	control, pub := b.Connect("control").Subscribe(topic, 0), b.Connect("control-pub")
	PublishThrice(pub, wire.Publish{Topic: topic, QoS: 1, Payload: "control"})
	if p := AwaitPayload(control, "control"); p.QoS > 0 {
		probe.Blocked(keyOf(b, "v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"), "a new subscription at QoS 0 gets a message at QoS %d as well", p.QoS)
	}
}

// AwaitAtQoS0 is AwaitPayload for a check about deliveries at QoS 0. The judge reports a higher QoS.
func AwaitAtQoS0(c *probe.Client, payload string) wire.Publish {
	p := AwaitPayload(c, payload)
	if p.QoS > 0 {
		probe.Inconclusive("%s: the set-up needs a delivery at QoS 0, but got %s", c.Name(), p)
	}
	return p
}
