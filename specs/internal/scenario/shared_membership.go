package scenario

import (
	"cmp"
	"slices"
	"strings"
	"time"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// EndSessionInFlight gives one of two members a message at QoS 1 that it does not
// acknowledge, ends its Session, and returns both.
func EndSessionInFlight(b *probe.Broker, one, two *probe.Client, topic string, e SessionEnd) (gone, stays *probe.Client) {
	b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "open"})
	gone, stays, p := ReceivedByOne(b, one, two)
	RequireInFlight(gone, p)
	e.Happens(b, gone)
	return gone, stays
}

// ExpectAlwaysAcknowledged asserts that publications are answered whether the group
// that they are for has a member or not.
func ExpectAlwaysAcknowledged(b *probe.Broker) {
	topic := b.Topic()
	pub := b.Connect("pub")
	expectAcknowledged(pub, topic, "without a member")
	member := Member(b, "member", SharedFilter("g", topic), probe.Persistent)
	expectAcknowledged(pub, topic, "with a member")
	member.Drop()
	expectAcknowledged(pub, topic, "with an offline member")
}

// expectAcknowledged asserts that publications at QoS 1 and 2 are answered.
func expectAcknowledged(pub *probe.Client, topic, when string) {
	for qos, answers := range [][]wire.Type{1: {wire.PUBACK}, 2: {wire.PUBREC, wire.PUBCOMP}} {
		if qos == 0 || byte(qos) > QoSUpTo(pub, 2) {
			continue
		}
		id := pub.NextID()
		pub.Send(wire.Publish{Topic: topic, QoS: byte(qos), ID: id, Payload: when})
		for i, want := range answers {
			if i > 0 {
				pub.Send(wire.Ack{Type: wire.PUBREL, ID: id})
			}
			Expect(pub.Answer(want)).To(probe.BeA(want), "%s, at QoS %d", when, qos)
		}
	}
}

// dropInFlight gives one of two members of stored Sessions a message at QoS 1, and
// breaks its connection.
func dropInFlight(b *probe.Broker) (pub, taker, other *probe.Client) {
	topic := b.Topic()
	one, two := Member(b, "one", SharedFilter("g", topic), probe.Persistent), Member(b, "two", SharedFilter("g", topic), probe.Persistent)
	pub = b.Connect("pub")
	pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "open"})
	taker, other, _ = ReceivedByOne(b, one, two)
	taker.Drop()
	return pub, taker, other
}

// InFlightReceiver returns who got the message of dropInFlight again: "the other member",
// "the same member", or both.
func InFlightReceiver(b *probe.Broker) (came []string) {
	pub, taker, other := dropInFlight(b)
	if got := CollectEach(b, pub, 0, other); got.Total() > 0 {
		came = append(came, "the other member")
	}
	again := Resume(b, "again", taker.ID())
	if got := CollectEach(b, pub, 1-len(came), again, other); len(got[0]) > 0 {
		came = append(came, "the same member")
	} else if len(got[1]) > 0 {
		came = append(came, "the other member")
	} else if len(came) == 0 && again.Within(sweepWait(b, 0), wire.PUBLISH).Came { // some look every fifteen seconds for what waits
		came = append(came, "the same member")
	} else if len(came) == 0 && other.WithinWhere(0, HasPayload("open"), wire.PUBLISH).Came {
		came = append(came, "the other member")
	}
	return came
}

// describeRedelivery tells who gets an unacknowledged message again: when the connection has
// broken, and where the other member does not get it then, when the Session ends.
func describeRedelivery(b *probe.Broker) Observed {
	b.Require(probe.QoS1)
	came := InFlightReceiver(b)
	same, other := slices.Contains(came, "the same member"), slices.Contains(came, "the other member")
	what := Observed{
		Either(same, Either(other, "both-members", "same-member"), Either(other, "other-member", "nobody")),
		"an unacknowledged message at QoS 1 is redelivered to " + cmp.Or(strings.Join(came, " and to "), "nobody"),
	}
	if other {
		return what
	}
	pub, taker, stays := dropInFlight(b)
	b.Connect("clean", probe.ID(taker.ID())).Disconnect()
	if CollectEach(b, pub, 1, stays).Total() > 0 {
		return what.Then(Observed{"then-reassigned", "to another when the Session ends"})
	}
	return what.Then(Observed{"then-discarded", "to no other when the Session ends"})
}

// describeQueuedQoS2 tells what becomes of a QoS 2 message that waited for a member
// whose Session ended: its delivery had not begun.
func describeQueuedQoS2(b *probe.Broker) Observed {
	topic := b.Topic()
	sole := b.Connect("sole", probe.Persistent).Subscribe(SharedFilter("g", topic), 2)
	sole.Disconnect()
	pub := b.Connect("pub")
	Barrier(b, pub, wire.Publish{Topic: topic, QoS: 2, Payload: "waits"})
	heir := b.Connect("heir").Subscribe(SharedFilter("g", topic), 2)
	if len(Collect(heir, Aside(pub))) > 0 {
		return Observed{"new-member", "a QoS 2 message that is queued for a member goes to one that joins"}
	}
	b.Connect("clean", probe.ID(sole.ID())).Disconnect()
	if len(Collect(heir, Aside(pub))) > 0 {
		return Observed{"reassigned", "a queued QoS 2 message goes to another member when the Session ends"}
	}
	return Observed{"discarded", "a queued QoS 2 message is lost with the Session"}
}

// describeOfflineQoS0 tells whether messages at QoS 0 are given to a member that is away.
func describeOfflineQoS0(b *probe.Broker) Observed {
	topic := b.Topic()
	away, here := Member(b, "away", SharedFilter("g", topic), probe.Persistent), Member(b, "here", SharedFilter("g", topic))
	away.Disconnect()
	pub := b.Connect("pub")
	PublishNumbered(pub, topic, 0, 20)
	pub.Ping()
	switch n := len(Collect(here, Aside(pub))); n {
	case 20:
		return Observed{"all", "all messages at QoS 0 go to the member that is connected"}
	case 0:
		return Observed{"none", "no message at QoS 0 goes to the member that is connected"}
	}
	return Observed{"some", "some messages at QoS 0 do not go to the member that is connected"}
}

// describeOtherUser tells whether a user gets messages of a group that another user has made.
func describeOtherUser(b *probe.Broker) Observed {
	guarded, second := SecondUser(b)
	topic := b.Topic()
	filter := SharedFilter("g", topic)
	owns, joins := Member(guarded, "owner", filter, probe.Persistent), guarded.Connect("stranger", second)
	if said, granted := RequestOutcome(joins, SubscribePacket(joins, filter, 1)); !granted {
		return Observed{"rejected-" + said.Choice, "a user may not join another user's group: " + said.Text}
	}
	owns.Disconnect()   // away: the group is still the owner's, and who of two gets a message is another matter
	for i := range 10 { // who gets a message may depend on its publisher
		PublishBurst(guarded.Connect("pub"), topic, 2*i, 2*i+2)
	}
	if CollectEach(b, guarded.Connect("end"), 20, joins).Total() == 0 {
		return Observed{"not-delivered", "a user that joins another user's group gets no messages"}
	}
	return Observed{"delivered", "a user that joins another user's group gets its messages"}
}

// describeSentQoS0 tells whether another member gets a message at QoS 0 that was sent
// to one that is gone.
func describeSentQoS0(b *probe.Broker) Observed {
	topic := b.Topic()
	one, two := Member(b, "one", SharedFilter("g", topic)), Member(b, "two", SharedFilter("g", topic))
	pub := b.Connect("pub")
	pub.Publish(wire.Publish{Topic: topic, QoS: 0, Payload: "once"})
	gone, stays, _ := ReceivedByOne(b, one, two)
	gone.Reset()
	pub.Ping()
	if len(Collect(stays, Aside(pub))) > 0 {
		return Observed{"reassigned", "a message at QoS 0 that was sent to a member is also delivered to another"}
	}
	return Observed{"not-reassigned", "a message at QoS 0 that was sent to a member is delivered to no other"}
}

// A SessionEnd is a way in which the Session of a client ends.
type SessionEnd struct {
	ID      string
	Name    string
	expiry  uint32 // of the Session while it lasts
	Waits   bool
	shown   bool // the server has said that it is over
	Happens func(b *probe.Broker, c *probe.Client)
}

// Member connects a client whose Session is to end so.
func (e SessionEnd) Member(b *probe.Broker, name, filter string, qos byte) *probe.Client {
	c, ack := ConnectWithConnack(b, name, probe.ID(b.ClientID()), WithSessionExpiry(e.expiry))
	if got := ExpiryInForce(ack, e.expiry); got != e.expiry && e.expiry < 3600 || got == 0 && e.expiry > 0 {
		probe.Unsupported("the server replaces the Session Expiry Interval %d by %d in CONNACK", e.expiry, got)
	}
	return c.Subscribe(filter, qos)
}

// Late tells whether a server that looks now and then for Sessions that are over may see
// the end of this one later than the spec does.
func (e SessionEnd) Late() bool { return e.expiry > 0 && !e.Waits && !e.shown }

// patience is how long what the end of the Session brings about may take.
func (e SessionEnd) patience(b *probe.Broker) time.Duration {
	if e.Waits {
		return LateWait(b, 0)
	}
	return b.Timeout
}

// PublishToRemaining publishes n messages to a group one of whose members is gone, and
// returns what the member that is left gets of them. A server may notice late
// that a connection was dropped, or look only now and then for Sessions that
// have expired: if messages are missing there will be others, until some were
// published after it has had the time for that. Only the last n count.
func (e SessionEnd) PublishToRemaining(b *probe.Broker, topic string, n int, stays *probe.Client) Distribution {
	pub, start := b.Connect("pub"), time.Now()
	for first := n + 1; ; first += n {
		last := e.shown && b.Settle == 0 || time.Since(start) > e.patience(b)
		PublishBurst(pub, topic, first, first+n)
		got := CollectEach(b, pub, n, stays).since(first)
		if len(got.Lost(n)) == 0 || last {
			return got
		}
	}
}

var SessionEnds = []SessionEnd{
	{"connection-close", "with its connection", 0, false, false, func(b *probe.Broker, c *probe.Client) { DropNoticed(b, c) }},
	{"disconnect-expiry-zero", "by DISCONNECT with Session Expiry Interval 0", 3600, false, false, func(_ *probe.Broker, c *probe.Client) {
		c.DisconnectWith(wire.Disconnect{Properties: wire.Properties{SessionExpiry(0)}})
	}},
	{"clean-start", "by a CONNECT with Clean Start", 3600, false, true, func(b *probe.Broker, c *probe.Client) {
		DropNoticed(b, c)
		clean, ack := ConnectWithConnack(b, "clean", probe.ID(c.ID()))
		RequireSessionEnded(ack)
		clean.Disconnect()
		Settle(b) // a server may still be about to tell the group
	}},
	{"expiry", "when it expires", 1, true, false, func(b *probe.Broker, c *probe.Client) {
		DropNoticed(b, c)
		twins := []ShortSession{ExpiringSession(b), ExpiringSession(b)} // they end behind it
		Sleep(b, 2.9)
		for i, twin := range twins {
			if _, ack := ConnectWithConnack(b, "twin", probe.ID(twin.ID), ResumeOption); !ack.SessionPresent() {
				return
			}
			Sleep(b, sweepSeconds[i])
		}
	}},
}
