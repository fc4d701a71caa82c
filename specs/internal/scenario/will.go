package scenario

import (
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ConnectionEnd is a way in which a connection ends.
type ConnectionEnd struct {
	ID   string
	What string
	End  func(c *probe.Client)
	Keys []string // of the rule that it brings the will about
}

// ConnectionEnds are the ways in which a connection ends without a DISCONNECT.
var ConnectionEnds = []ConnectionEnd{
	{"tcp-close", "the client closes without DISCONNECT", func(c *probe.Client) { c.Drop() }, networkDropKeys},
	{"tcp-reset", "the client resets the connection", func(c *probe.Client) { c.Reset() }, networkDropKeys},
	{"malformed-packet", "the client breaks the protocol", func(c *probe.Client) { c.SendBytes([]byte{0xf0 | 0x0f, 0}) },
		[]string{"v311/3.1.2.5-will-on-protocol-error", "v5/3.1.2.5-will-on-server-close"}},
}

var networkDropKeys = []string{"v311/3.1.2.5-will-on-network-drop", "v5/3.1.2.5-will-on-network-drop"}

// WithWill is a will at QoS 1, in MQTT 5.0 with these properties.
func WithWill(topic string, properties ...wire.Property) probe.Option {
	return probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("gone"), Properties: properties})
}

func WillDelay(seconds uint32) wire.Property {
	return wire.Property{ID: wire.WillDelayInterval, Int: seconds}
}

// AwaitWill waits for a will that is due in some seconds from now. One that
// is more than two seconds late earns a warning. A tester that stands still reads the
// will late, and hears its own alarm late, too.
func AwaitWill(b *probe.Broker, sub *probe.Client, due float64) probe.Answer {
	GinkgoHelper()
	start, rang := time.Now(), make(chan time.Duration, 1)
	alarm := time.AfterFunc(promptWait(b, due), func() { rang <- time.Since(start) })
	a := sub.Within(Either(due > 0, sweepWait(b, due), LateWait(b, 0)), wire.PUBLISH)
	if a.Came && !alarm.Stop() {
		promptly := keyOf(b, "v311/3.1.2.5-will-promptly", "v5/3.1.2.5-will-promptly")
		probe.Advice(promptly).Expect(a.At.Sub(start)).To(BeNumerically("<", <-rang+GlanceWait(b)), "the will comes promptly")
	}
	return a
}

// BeWill succeeds for an Answer that is the will of WithWill.
func BeWill() OmegaMatcher { return probe.BePacket(HaveField("Payload", "gone")) }

// RejectedWithWill sends a CONNECT that has to be refused and ends its connection.
func RejectedWithWill(b *probe.Broker, p wire.Connect) {
	GinkgoHelper()
	c := b.Open("client")
	c.Send(p)
	if IsSuccess(c.Answer(wire.CONNACK)) {
		probe.Inconclusive("the CONNECT that should be refused was accepted")
	}
	c.Drop()
}

// DelayedWillClient connects a client whose Session lasts and whose will has a delay,
// and who watches the will.
func DelayedWillClient(b *probe.Broker, id string, seconds uint32, options ...probe.Option) (c, sub *probe.Client, topic string) {
	GinkgoHelper()
	topic = b.Topic("will")
	sub = b.Connect("sub").Subscribe(topic, 1)
	c = LongSession(b, id, topic+"/none", append(options, ResumeOption, WithWill(topic, WillDelay(seconds)))...)
	return c, sub, topic
}

// ResumeBeforeWill resumes a Session whose will is put off by two seconds, in time.
func ResumeBeforeWill(b *probe.Broker, id string, start time.Time) *probe.Client {
	GinkgoHelper()
	c, ack := ConnectWithConnack(b, "again", probe.ID(id), ResumeOption, WithSessionExpiry(LongExpiry))
	if !ack.SessionPresent() {
		probe.Inconclusive("the set-up needs the Session that has the will, but Session Present is 0")
	}
	if time.Since(start) > b.Seconds(1) {
		probe.Inconclusive("the tester was late: the machine is too busy")
	}
	return c
}

// Violation is what a client does that it may not do.
type Violation struct {
	ID     string
	What   string
	Commit func(b *probe.Broker, c *probe.Client)
}

// ClosingViolations end a connection in any case: the receiver has to close it.
var ClosingViolations = []Violation{
	{"second-connect", "a second CONNECT", func(b *probe.Broker, c *probe.Client) {
		c.SendBytes(wire.Bytes(b.Version, b.ConnectPacket(probe.ID(c.ID()))))
	}},
	{"subscribe-reserved-flags", "a SUBSCRIBE with wrong flag bits", func(b *probe.Broker, c *probe.Client) {
		c.SendBytes(wire.WithFlags(SubscribeBytes(b, b.Topic(), 0), 0))
	}},
	{"five-byte-length", "a Remaining Length of five bytes", func(_ *probe.Broker, c *probe.Client) {
		c.SendBytes([]byte{0x30, 0xff, 0xff, 0xff, 0xff, 0x01}, TwoPings)
	}},
	{"publish-qos3", "a PUBLISH at QoS 3", func(b *probe.Broker, c *probe.Client) {
		c.SendBytes(wire.Bytes(b.Version, wire.Publish{Topic: b.Topic(), QoS: 3, ID: 1}))
	}},
}

// WillClient connects a client with a will and one that watches for it.
func WillClient(b *probe.Broker, will string, options ...probe.Option) (watcher, client *probe.Client) {
	GinkgoHelper()
	topic := b.Topic("will")
	watcher = b.Connect("sub").Subscribe(topic, 1)
	return watcher, b.Connect("client", append(options, probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte(will)}))...)
}

// ExpectWillPublished asserts that a will comes after the end of its connection.
func ExpectWillPublished(b *probe.Broker, watcher, client *probe.Client, will string) {
	GinkgoHelper()
	if ended, _ := probe.BeClosed().Match(client); !ended {
		probe.Inconclusive("the connection has not ended")
	}
	Expect(AwaitWill(b, watcher, 0)).To(probe.BePacket(HaveField("Payload", will)), "the will is published")
}

// RequireWills ends the spec where a will cannot show how a DISCONNECT was understood.
func RequireWills(b *probe.Broker) {
	GinkgoHelper()
	watcher, breaker := WillClient(b, "broken")
	breaker.SendBytes(wire.Bytes(b.Version, wire.Publish{Topic: b.Topic(), QoS: 3, ID: 1}))
	if !AwaitWill(b, watcher, 0).Came {
		probe.Inconclusive("the will cannot show how a DISCONNECT was understood: none is published after other malformed packets either")
	}
}

// watchedWill returns a client with a will, who watches for it, and its topic.
func watchedWill(b *probe.Broker) (client, sub *probe.Client, topic string) {
	GinkgoHelper()
	topic = b.Topic("will")
	sub = b.Connect("sub").Subscribe(topic, 1)
	client = b.Connect("client", probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("gone")}))
	return client, sub, topic
}

// DisconnectWithBytes connects a client with a will and lets it send the bytes of a
// DISCONNECT and end the connection. It returns who watches the will.
func DisconnectWithBytes(b *probe.Broker, topic string, raw []byte) *probe.Client {
	GinkgoHelper()
	sub := b.Connect("sub").Subscribe(topic, 1)
	c := b.Connect("client", WithWill(topic))
	c.SendBytes(raw)
	c.Drop()
	return sub
}

// DiscardsWill tells whether a DISCONNECT leaves no will. A server may look only now and
// then for wills that are due: one that is in any case tells when it has.
func DiscardsWill(b *probe.Broker, raw []byte) bool {
	GinkgoHelper()
	topic := b.Topic("will")
	sub := DisconnectWithBytes(b, topic, raw)
	b.Connect("control", probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("control")})).Drop()
	control, ok := sub.WithinWhere(LateWait(b, 0), HasPayload("control"), wire.PUBLISH).Packet.(wire.Publish)
	if !ok {
		probe.Inconclusive("the will of a client that leaves without DISCONNECT is not published")
	}
	sub.Acknowledge(control)
	return len(Collect(sub, After(b.Connect("pub"), topic, 1))) == 0
}
