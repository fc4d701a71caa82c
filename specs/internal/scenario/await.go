package scenario

import (
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// AfterPing makes a round trip and returns the messages that have come.
func AfterPing(c *probe.Client) []wire.Publish {
	c.Ping()
	return c.Pending()
}

// AwaitNext waits for a message that the set-up needs.
func AwaitNext(c *probe.Client, want string) {
	if p := c.Delivery(); p.Payload != want {
		probe.Inconclusive("%s: the set-up needs the message %q, but got %s", c.Name(), want, p)
	}
}

// AwaitPayload waits for a message with a payload that the set-up needs, and returns
// it.
func AwaitPayload(c *probe.Client, payload string) wire.Publish {
	a := ArrivalOf(c, payload)
	if !a.Came {
		probe.Inconclusive("%s: the set-up needs the message %q, but %s", c.Name(), payload, a.GomegaString())
	}
	return a.Publish()
}

// ArrivalOf is Arrival for the message with a payload: copies of those before it may
// come at QoS 1.
func ArrivalOf(c *probe.Client, payload string) probe.Answer {
	a := c.AnswerWhere(HasPayload(payload), wire.PUBLISH)
	if p, ok := a.Packet.(wire.Publish); ok {
		c.Acknowledge(p)
	}
	return a
}

// Needed is the message of an answer without which there is nothing to judge.
func Needed(a probe.Answer, topic string) wire.Publish {
	if !a.Came {
		probe.Inconclusive("the set-up needs the message on %q, but %s", topic, a.GomegaString())
	}
	return a.Publish()
}

// ExpectNext asserts that the next message is the one with a payload, and sees its
// exchange to the end. What was acknowledged on a connection that was taken over may
// come again: PINGRESP does not tell that the server has dealt with a PUBACK.
func ExpectNext(c *probe.Client, payload, why string) {
	a := c.Answer(wire.PUBLISH)
	for p, ok := a.Packet.(wire.Publish); ok && p.Dup && p.Payload != payload; p, ok = a.Packet.(wire.Publish) {
		c.Acknowledge(p)
		a = c.Answer(wire.PUBLISH)
	}
	Expect(a).To(probe.BePacket(HaveField("Payload", payload)), why)
	c.Acknowledge(a.Publish())
	c.Ping()
}
