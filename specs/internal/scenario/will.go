package scenario

import (
	"time"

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
	{"malformed-packet", "the client violates the protocol", func(c *probe.Client) { c.SendBytes([]byte{0xf0 | 0x0f, 0}) },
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

// AwaitWill waits for a will without a Will Delay Interval, or for one that is due in
// some seconds from now. One that is more than two seconds late gets a warning. After an
// invalid packet, wait for the close first: some servers put it off.
func AwaitWill(b *probe.Broker, sub *probe.Client, due float64) probe.Answer {
	if due > 0 {
		return timeWill(b, due, func() probe.Answer { return sub.Within(sweepWait(b, due), wire.PUBLISH) })
	}
	// Some servers publish the wills of persistent Sessions later than others.
	return awaitDueWill(b, sub, promptWait(b, 0), probe.Persistent)
}

// AwaitWillAtSessionEnd waits for a delayed will whose Session has just ended. A server
// may look for those less often than for other wills.
func AwaitWillAtSessionEnd(b *probe.Broker, sub *probe.Client) probe.Answer {
	return awaitDueWill(b, sub, OptionalWait(b), func(b *probe.Broker, p *wire.Connect) {
		WithSessionExpiry(1)(b, p)
		p.Will.Properties = wire.Properties{WillDelay(LongExpiry)}
	})
}

// awaitDueWill waits for a will that is due now. After the first wait it has a later will
// of the same kind published, and gives up soon after that one has come.
func awaitDueWill(b *probe.Broker, sub *probe.Client, first time.Duration, kind probe.Option) probe.Answer {
	return timeWill(b, 0, func() probe.Answer {
		deadline := time.Now().Add(LateWait(b, 0))
		if a := sub.Within(first, wire.PUBLISH); a.Came || a.Closed {
			return a
		}
		if laterWillComes(b, deadline, kind) {
			return sub.Within(ShortWait(b), wire.PUBLISH)
		}
		return sub.Within(max(time.Until(deadline), ShortWait(b)), wire.PUBLISH)
	})
}

// timeWill warns of a will that is late. A tester that stands still reads the will late,
// and hears its own alarm late, too.
func timeWill(b *probe.Broker, due float64, await func() probe.Answer) probe.Answer {
	start, rang := time.Now(), make(chan time.Duration, 1)
	alarm := time.AfterFunc(promptWait(b, due), func() { rang <- time.Since(start) })
	a := await()
	if !alarm.Stop() && a.Came {
		promptly := keyOf(b, "v311/3.1.2.5-will-promptly", "v5/3.1.2.5-will-promptly")
		probe.Advice(promptly).Expect(a.At.Sub(start)).To(BeNumerically("<", <-rang+GlanceWait(b)), "the server should publish the will promptly")
	}
	return a
}

// laterWillComes is a sentinel for wills: it tells whether the will of a connection that
// ends now is published by the deadline. Then the server has dealt with earlier ones.
func laterWillComes(b *probe.Broker, deadline time.Time, kind probe.Option) bool {
	topic := b.Topic("control")
	observer, c := b.Connect("control observer").Subscribe(topic, 0), b.Open("control")
	c.Send(b.ConnectPacket(probe.WithWill(wire.Will{Topic: topic, Payload: []byte("control")}), kind))
	if !IsSuccess(c.Answer(wire.CONNACK)) {
		return false
	}
	c.Drop()
	return observer.Within(time.Until(deadline), wire.PUBLISH).Came
}

// ExpectLegalWillAccepted connects a client with a will that the specification allows.
// A server may refuse it for a reason of its own (3.1.4), and should then say so: a close
// without CONNACK, or a code that calls the packet invalid, is a warning.
func ExpectLegalWillAccepted(b *probe.Broker, key, what string, w wire.Will) *probe.Client {
	b.Connect("twin", probe.WithWill(wire.Will{Topic: b.Topic("twin"), QoS: w.QoS, Payload: []byte("twin")})).Disconnect()
	c := b.Open("client")
	c.Send(b.ConnectPacket(probe.WithWill(w)))
	a := c.Answer(wire.CONNACK)
	if !a.Came && !a.Closed { // MQTT-3.1.4-4 of MQTT 3.1.1 and MQTT-3.1.4-5 of MQTT 5.0 judge that
		probe.Inconclusive("the CONNECT is neither answered nor refused: %s", a.GomegaString())
	}
	why := "the server accepts a will with " + what + ", or gives the reason for refusing it in CONNACK"
	probe.Warns(key).Expect(a).To(probe.BeA(wire.CONNACK), why)
	ExpectNotMalformed(b, key, a, why)
	return c
}

// FindRetained returns what new subscriptions to a topic get: the first message that comes
// to one of several clients. Whether every client gets it is left to section 3.3.1.3.
func FindRetained(b *probe.Broker, topic string) probe.Answer {
	for range 4 {
		if a := b.Connect("later").Subscribe(topic, 1).Within(GlanceWait(b), wire.PUBLISH); a.Came {
			return a
		}
	}
	return b.Connect("later").Subscribe(topic, 1).Answer(wire.PUBLISH)
}

// BeWill succeeds for an Answer that is the will of WithWill.
func BeWill() OmegaMatcher { return probe.BePacket(HaveField("Payload", "gone")) }

// DelayedWillClient connects a client whose Session lasts and whose will has a delay,
// and who watches the will.
func DelayedWillClient(b *probe.Broker, id string, seconds uint32, options ...probe.Option) (c, sub *probe.Client, topic string) {
	topic = b.Topic("will")
	sub = b.Connect("sub").Subscribe(topic, 1)
	c = LongSession(b, id, topic+"/none", append(options, ResumeOption, WithWill(topic, WillDelay(seconds)))...)
	return c, sub, topic
}

// ResumeBeforeWill resumes a Session whose will is put off by two seconds, in time.
func ResumeBeforeWill(b *probe.Broker, id string, start time.Time) *probe.Client {
	c := Resume(b, "again", id)
	if time.Since(start) > b.Seconds(1) {
		probe.Inconclusive("mqttcheck missed its own deadline: this machine is too busy")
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
	topic := b.Topic("will")
	watcher = b.Connect("sub").Subscribe(topic, 1)
	return watcher, b.Connect("client", append(options, probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte(will)}))...)
}

// ExpectWillPublished asserts that a will comes after the end of its connection.
func ExpectWillPublished(b *probe.Broker, watcher, client *probe.Client, will string) {
	RequireClosed(client)
	Expect(AwaitWill(b, watcher, 0)).To(probe.BePacket(HaveField("Payload", will)), "the server publishes the will when the connection ends without DISCONNECT")
}

// RequireWills ends the spec where a will cannot show how a DISCONNECT was understood.
func RequireWills(b *probe.Broker) {
	watcher, breaker := WillClient(b, "broken")
	breaker.SendBytes(wire.Bytes(b.Version, wire.Publish{Topic: b.Topic(), QoS: 3, ID: 1}))
	probe.StillOpen(breaker) // some put the close off, and the will with it
	if !AwaitWill(b, watcher, 0).Came {
		probe.Inconclusive("the will cannot show how a DISCONNECT was understood: none is published after other malformed packets either")
	}
}

// DisconnectWithBytes connects a client with a will and lets it send the bytes of a
// DISCONNECT and end the connection. It returns who watches the will.
func DisconnectWithBytes(b *probe.Broker, topic string, raw []byte) *probe.Client {
	sub := b.Connect("sub").Subscribe(topic, 1)
	c := b.Connect("client", WithWill(topic))
	c.SendBytes(raw)
	c.Drop()
	return sub
}

// DiscardsWill tells whether a DISCONNECT leaves no will. A server may look only now and
// then for wills that are due: one that is in any case tells when it has.
func DiscardsWill(b *probe.Broker, raw []byte) bool {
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
