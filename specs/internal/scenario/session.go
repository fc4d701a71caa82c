package scenario

import (
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ResumeOption asks for the Session that is stored, in MQTT 5.0 without a Session
// Expiry Interval, so that it ends with the connection.
func ResumeOption(_ *probe.Broker, p *wire.Connect) { p.CleanStart = false }

// WithSessionExpiry sets the Session Expiry Interval in seconds.
func WithSessionExpiry(seconds uint32) probe.Option { return probe.Properties(SessionExpiry(seconds)) }

func SessionExpiry(seconds uint32) wire.Property {
	return wire.Property{ID: wire.SessionExpiryInterval, Int: seconds}
}

// ExpiryInForce returns the Session Expiry Interval that a CONNACK leaves of the one
// that was asked for.
func ExpiryInForce(ack wire.Connack, asked uint32) uint32 {
	return ack.Properties.Number(wire.SessionExpiryInterval, asked)
}

// RequireSessionEnded ends the spec where a Session for which the client asks no time outlives
// its connection: a server may have it so, and says so in CONNACK.
func RequireSessionEnded(ack wire.Connack) {
	if ExpiryInForce(ack, 0) > 0 {
		probe.Unsupported("the server keeps the Session without being asked to, and says so in CONNACK")
	}
}

// LongExpiry is a Session Expiry Interval that no check outlasts. What a server
// leaves of it has to be more than what the longest check waits.
const (
	LongExpiry        = 7200
	LongExpiryMinimum = 10
)

// LongSession connects a client whose Session is to outlive its connection by the
// long interval, and subscribes it.
func LongSession(b *probe.Broker, id, topic string, options ...probe.Option) *probe.Client {
	return StoredSession(b, LongExpiry, id, topic, options...)
}

// StoredSession connects a client with a Session Expiry Interval and subscribes it. A
// server may choose another interval: the premise is lost then.
func StoredSession(b *probe.Broker, seconds uint32, id, topic string, options ...probe.Option) *probe.Client {
	c, ack := ConnectWithConnack(b, "first", append([]probe.Option{probe.ID(id), WithSessionExpiry(seconds)}, options...)...)
	if got := ExpiryInForce(ack, seconds); got != seconds && min(got, seconds) < LongExpiryMinimum {
		probe.Unsupported("the server replaces the Session Expiry Interval %d by %d in CONNACK", seconds, got)
	}
	return c.Subscribe(topic, 1)
}

// ExpectSessionKept asserts that a Session is still there: its subscription delivers to the
// connection that resumes it.
func ExpectSessionKept(b *probe.Broker, judge Gomega, id, topic, why string) {
	judge.Expect(deliveryAfterResume(b, id, topic)).To(probe.BeA(wire.PUBLISH), why)
}

// deliveryAfterResume resumes a Session and waits for a new message for its subscription.
func deliveryAfterResume(b *probe.Broker, id, topic string) probe.Answer {
	again, _ := ConnectWithConnack(b, "again", probe.ID(id), ResumeOption)
	b.Connect("later").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "later"})
	return again.AnswerWhere(HasPayload("later"), wire.PUBLISH)
}

// ExpectDroppedSessionKept is ExpectSessionKept for a check in which the connection was
// dropped, but which is about something else.
func ExpectDroppedSessionKept(b *probe.Broker, key, id, topic, why string) {
	ExpectDeliveryAfterDrop(b, key, deliveryAfterResume(b, id, topic), why)
}

// ExpectDeliveryAfterDrop asserts that a message came for a Session whose earlier connection
// was dropped. The check is blocked if an ordinary Session does not survive that either.
func ExpectDeliveryAfterDrop(b *probe.Broker, key string, a probe.Answer, why string) {
	if !a.Came {
		id, topic := b.ClientID(), b.Topic("control")
		DropNoticed(b, LongSession(b, id, topic, ResumeOption))
		if !deliveryAfterResume(b, id, topic).Came {
			probe.Blocked("v5/MQTT-3.1.2-23", "the broker keeps no subscription of a Session whose connection is dropped")
		}
	}
	probe.For(key).Expect(a).To(probe.BeA(wire.PUBLISH), why)
}

// ExpectSessionEmpty asserts that a client which has come back has nothing of its old Session:
// neither the subscription nor what was published meanwhile.
func ExpectSessionEmpty(b *probe.Broker, judge Gomega, again *probe.Client, topic, why string) {
	pub := b.Connect("later")
	end := pub.SentinelAside(again) // by then all nodes know of the new Session
	pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "later"})
	judge.Expect(Collect(again, UpTo(end))).To(BeEmpty(), why)
}

// DropNoticed drops a connection, gives the server time to know of it, since how
// soon it does is left to it, and tells whether it has shown that it does.
func DropNoticed(b *probe.Broker, c *probe.Client) bool {
	c.CloseWrite()
	ended, _ := probe.BeEnded(b.Timeout).Match(c)
	c.Drop()
	return ended
}

// MustDrop is DropNoticed where a server that does not notice cannot be judged.
func MustDrop(b *probe.Broker, c *probe.Client) {
	if !DropNoticed(b, c) {
		probe.Inconclusive("the server does not detect that the connection was dropped")
	}
}

// LongControlSession stores a Session that has long to live. The function that it
// returns ends the spec as inconclusive when the broker has not kept that one:
// then the end of another proves nothing.
func LongControlSession(b *probe.Broker) func() {
	id := b.ClientID()
	StoredSession(b, 3600, id, b.Topic(), ResumeOption).Drop()
	return func() {
		if _, ack := ConnectWithConnack(b, "twin", probe.ID(id), ResumeOption); !ack.SessionPresent() && !resumesUnannounced(b) {
			probe.Inconclusive("the broker keeps no Session, not even one with an interval of an hour")
		}
	}
}

// A ShortSession is a Session that is over, or soon will be.
type ShortSession struct{ ID, Topic string }

// ShortSessions returns three brief Sessions, each of which make is to store and end.
func ShortSessions(b *probe.Broker, make func(s ShortSession)) (sessions [3]ShortSession) {
	for i := range sessions {
		sessions[i] = ShortSession{b.ClientID(), b.Topic()}
		make(sessions[i])
	}
	return sessions
}

// ExpiringSession stores a brief Session whose client has gone.
func ExpiringSession(b *probe.Broker) ShortSession {
	s := ShortSession{b.ClientID(), b.Topic()}
	DropNoticed(b, StoredSession(b, 1, s.ID, s.Topic, ResumeOption))
	b.Connect("pub").Publish(wire.Publish{Topic: s.Topic, QoS: 1, Payload: "meanwhile"})
	return s
}

// ExpectSessionsExpire asserts that brief Sessions are gone. A server may look only now and
// then for what has expired: one that still has the first Session is given more
// time for the next, and a warning.
func ExpectSessionsExpire(b *probe.Broker, key string, sessions [3]ShortSession) {
	expectExpiry(b, key, sessions, func(seconds float64) { Sleep(b, seconds) })
}

// ExpectBusySessionsExpire waits for brief Sessions to expire while each gets a message twice a second.
func ExpectBusySessionsExpire(b *probe.Broker, key string, sessions [3]ShortSession) {
	const interval = 0.5
	pub := b.Connect("pub")
	busy := func(seconds float64) {
		for range int(seconds / interval) {
			for _, s := range sessions {
				pub.Publish(wire.Publish{Topic: s.Topic, QoS: 1, Payload: "meanwhile"})
			}
			pub.Within(b.Seconds(interval), wire.DISCONNECT)
		}
	}
	busy(3)
	expectExpiry(b, key, sessions, busy)
}

func expectExpiry(b *probe.Broker, key string, sessions [3]ShortSession, wait func(seconds float64)) {
	var resumed *probe.Client // the last that found its Session after the interval
	var late float64
	for i, session := range sessions {
		again, ack := ConnectWithConnack(b, "again", probe.ID(session.ID), ResumeOption)
		if ack.SessionPresent() && i < len(sweepSeconds) {
			wait(sweepSeconds[i])
			resumed, late = again, late+sweepSeconds[i]
			continue
		}
		judge := probe.For(key)
		if !ack.SessionPresent() { // the interval was kept, whatever is left behind
			judge = probe.For("v5/MQTT-4.1.0-2")
		}
		ExpectSessionEmpty(b, judge, again, session.Topic, "nothing is left of a Session that expired long ago")
		if ack.SessionPresent() {
			probe.Blocked("v5/MQTT-3.2.2-3", "Session Present is 1 for a Session of which nothing is left, so it does not show when the Session ended")
		}
		if resumed != nil {
			resumed.Recall(wire.CONNACK)
		}
		probe.Warns(key).Expect(b.Seconds(late)).To(BeZero(), "the server discards the Session soon after it expires")
		return
	}
}

// ConnectWithConnack returns the Session Present flag of the CONNACK that a new
// connection gets, together with the client.
func ConnectWithConnack(b *probe.Broker, name string, options ...probe.Option) (*probe.Client, wire.Connack) {
	c := b.Open(name)
	c.Send(b.ConnectPacket(options...))
	ack := c.Connack()
	if ack.Code != 0 {
		probe.Inconclusive("%s: the set-up needs an accepted CONNECT, but CONNACK has code 0x%02x", name, ack.Code)
	}
	return c, ack
}

// ControlSession stores a Session that holds something, since some brokers keep no
// other. The function that it returns ends the spec as inconclusive when the broker
// has not kept it: then nothing is shown by another that is gone.
func ControlSession(b *probe.Broker) func() {
	id := b.ClientID()
	b.Connect("stored", probe.ID(id), probe.Persistent).Subscribe(b.Topic("twin"), 1).Disconnect()
	return func() {
		Resume(b, "stored control", id)
	}
}

// Offline opens a persistent subscription at a QoS and returns how to resume it.
func Offline(b *probe.Broker, topic string, qos byte) (sub *probe.Client, resume func(name string) *probe.Client) {
	id := b.ClientID()
	sub = b.Connect("sub", probe.ID(id), probe.Persistent).Subscribe(topic, qos)
	return sub, func(name string) *probe.Client {
		return Resume(b, name, id)
	}
}

// Resumable connects a client whose Session is stored, and gives it a subscription:
// some servers forget a Session that has none, which is the matter of other checks.
func Resumable(b *probe.Broker, name, id string, options ...probe.Option) *probe.Client {
	return b.Connect(name, append(options, probe.ID(id), probe.Persistent)...).Subscribe(b.Topic(), 0)
}

// Resume connects again under a Client Identifier whose Session is stored. A
// Session that is not there is the matter of other checks.
func Resume(b *probe.Broker, name, id string, options ...probe.Option) *probe.Client {
	c, ack := ConnectWithConnack(b, name, append(options, probe.ID(id), probe.Persistent)...)
	if !ack.SessionPresent() && !resumesUnannounced(b) {
		probe.Inconclusive("%s: the set-up needs a Session that is resumed, but Session Present is 0", name)
	}
	return c
}

// resumesUnannounced tells whether the broker says Session Present 0 also for a Session
// that it does resume. The flag then says nothing, and checks that need only the Session
// go on.
func resumesUnannounced(b *probe.Broker) bool {
	b.Require(probe.Sessions)
	id, topic := b.ClientID(), b.Topic("control")
	b.Connect("control", probe.ID(id), probe.Persistent).Subscribe(topic, 1).Disconnect() // some keep no subscription at QoS 0
	again, ack := ConnectWithConnack(b, "control again", probe.ID(id), probe.Persistent)
	defer again.Disconnect()
	if ack.SessionPresent() {
		return false
	}
	b.Connect("control pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "control"})
	return again.Within(resumeWait(b), wire.PUBLISH).Came
}

// RequireInFlight ends the check if a delivery that it leaves unacknowledged has QoS 0.
func RequireInFlight(c *probe.Client, p wire.Publish) {
	if p.QoS == 0 {
		probe.Inconclusive("%s: the set-up needs a message in flight, but got %s", c.Name(), p)
	}
}

// AwaitRetransmission waits for a packet that was in flight when the Session of the client
// was resumed. It is for checks about what a Session keeps. A broker that retransmits not
// even the plainest delivery in time may keep it all the same, so the check is blocked then.
func AwaitRetransmission(b *probe.Broker, c *probe.Client, kinds ...wire.Type) probe.Answer {
	a := c.Answer(kinds...)
	if a.Came || a.Closed {
		return a
	}
	topic, id := b.Topic("control"), b.ClientID()
	control := b.Connect("control", probe.ID(id), probe.Persistent).Subscribe(topic, 1)
	b.Connect("control pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "control"})
	control.Unacknowledged()
	control.Drop()
	if !Resume(b, "control again", id).Within(b.Timeout+b.ResumeDelay, wire.PUBLISH).Came {
		probe.Blocked(b.Key("MQTT-4.4.0-1"), "the broker retransmits no unacknowledged message when a Session is resumed")
	}
	return a
}

// Retransmissions returns the types of packet that a server retransmits. The type that is due comes
// first, because a finding names the first type of a wait as missing.
func Retransmissions(due wire.Type) []wire.Type {
	return []wire.Type{due, Either(due == wire.PUBLISH, wire.PUBREL, wire.PUBLISH)}
}

// ForwardsQoS2Duplicates tells whether a PUBLISH at QoS 2 that is repeated on one connection
// arrives twice. A server of MQTT 5.0 may close that connection instead.
func ForwardsQoS2Duplicates(b *probe.Broker) bool {
	topic := b.Topic("control")
	sub, pub := b.Connect("control").Subscribe(topic, 2), b.Connect("control pub")
	first := wire.Publish{Topic: topic, QoS: 2, ID: 1, Payload: "control"}
	again := first
	again.Dup = true
	pub.Send(first, again)
	pub.Answer(wire.PUBREC)
	pub.Answer(wire.PUBREC)
	pub.Send(wire.Ack{Type: wire.PUBREL, ID: first.ID})
	pub.Answer(wire.PUBCOMP)
	return len(Collect(sub, Aside(b.Connect("control end")))) > 1
}

// DropBeforePubrel publishes at QoS 2 in a Session that is stored, and drops the
// connection before PUBREL.
func DropBeforePubrel(b *probe.Broker, id string, p wire.Publish) {
	c := Resumable(b, "first", id)
	c.Send(p)
	a := c.Answer(wire.PUBREC)
	if rec, ok := a.Packet.(wire.Ack); !a.Came || ok && rec.Code >= 0x80 {
		probe.Inconclusive("the set-up needs PUBREC without an error, but %s", a.GomegaString())
	}
	if a.Ack().ID != p.ID {
		probe.Blocked(b.Key(Either(b.V5(), "MQTT-4.3.3-8", "MQTT-4.3.3-2")), "PUBREC has another Packet Identifier than the PUBLISH")
	}
	c.Drop()
}

// RaiseExpiry sends a DISCONNECT with a Session Expiry Interval for a client
// that had none in its CONNECT. It returns the client, who watches its will,
// its Client Identifier and the topic it is subscribed to.
func RaiseExpiry(b *probe.Broker) (c, sub *probe.Client, id, topic string) {
	id, topic = b.ClientID(), b.Topic()
	sub = b.Connect("sub").Subscribe(topic+"/will", 1)
	c, ack := ConnectWithConnack(b, "client", probe.ID(id), ResumeOption, probe.WithWill(wire.Will{Topic: topic + "/will", QoS: 1, Payload: []byte("gone")}))
	RequireSessionEnded(ack)
	c.Subscribe(topic, 1)
	c.Send(wire.Disconnect{Properties: wire.Properties{SessionExpiry(LongExpiry)}})
	return c, sub, id, topic
}

// RequireSessionOver makes sure that the Session of a client has ended, which is the matter
// of other checks, and returns the client with a new one.
func RequireSessionOver(b *probe.Broker, gone *probe.Client) *probe.Client {
	Settle(b)
	back, ack := ConnectWithConnack(b, "back", probe.ID(gone.ID()), ResumeOption)
	if ack.SessionPresent() {
		probe.Inconclusive("the set-up needs a Session that has ended, but Session Present is 1")
	}
	return back
}
