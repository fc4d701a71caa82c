package specs

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A path is a way in which a message comes to a subscriber. What the text says
// of deliveries holds along all of them: the spec of such a rule is written
// once and run along each path to which it applies.
type path struct {
	id    string // its level in the id of a check
	name  string // ends the name of a spec
	only5 bool   // subscribers of MQTT 3.1.1 have no such path
	will  bool   // the message is a will, which may come late
	bring func(j journey) *probe.Client
}

// A journey is a message and the two sides between which it goes.
type journey struct {
	from, to     *probe.Broker     // the broker in the version of each side
	message      wire.Publish      // with a Topic Name of its own, at QoS 1 or 2
	subscription wire.Subscription // its options; the path has the filter
	asked        *byte             // the QoS of the subscription; nil for that of the message
	identifier   uint32            // the Subscription Identifier; 0 for none
	announces    []probe.Option    // of the connection on which the delivery comes
	twice        bool              // a second such message follows; not where it replaces the first
	meanwhile    func()            // runs while the message lies in the server, on the paths where it does
}

// The paths by name, for rules that hold along some of them only.
var (
	pathLive     = path{id: "live", name: "that is delivered at once", bring: bringLive}
	pathRetained = path{id: "retained", name: "that was retained", bring: bringRetained}
	pathQueued   = path{id: "queued", name: "that waited for an absent client", bring: bringQueued}
	pathRepeated = path{id: "retransmitted", name: "that is sent again", bring: bringRepeated}
	pathWill     = path{id: "will", name: "that is a will", bring: bringWill, will: true}
	pathShared   = path{id: "shared", name: "for a shared subscription", bring: bringShared, only5: true}
)

// These are two ways one behind the other, for rules that may hold on each and not on both.
var (
	pathRetainedWill = path{id: "retained-will", name: "that is a will and was retained", bring: bringRetainedWill, will: true}
	pathQueuedWill   = path{id: "queued-will", name: "that is a will and waited for an absent client", bring: bringQueuedWill, will: true}
)

// pathQueuedShared may bring nothing: a server need not keep messages for a group of
// which nobody is there.
var pathQueuedShared = path{id: "queued-shared", name: "that waited in a shared subscription whose member was absent", bring: bringQueuedShared, only5: true}

// paths are the single ways.
var paths = []path{pathLive, pathRetained, pathQueued, pathRepeated, pathWill, pathShared}

// pathsTo returns the paths to a subscriber of a version, but for some.
func pathsTo(v version, but ...path) []path {
	var list []path
	for _, p := range paths {
		left := p.only5 && !v.is5() || slices.ContainsFunc(but, func(x path) bool { return x.name == p.name })
		if !left {
			list = append(list, p)
		}
	}
	return list
}

// carry brings a message on its way and returns the subscriber: the next
// PUBLISH that it gets is the delivery.
func (p path) carry(j journey) *probe.Client {
	GinkgoHelper()
	if j.message.QoS > 0 {
		j.from.Lacking("qos" + digit(j.message.QoS))
	}
	return p.bring(j)
}

// witnessed is carry up to where an onlooker has got the message: for rules by which the
// subscriber may get nothing, or not yet.
func (p path) witnessed(j journey) *probe.Client {
	GinkgoHelper()
	looks := onlooker(j.to, j.message.Topic)
	sub := p.carry(j)
	if !p.will {
		sees(j.to, looks, slices.Repeat([]string{j.message.Payload}, j.messages())...)
		return sub
	}
	for range j.messages() { // that a will comes promptly is only advised
		needed(looks.WithinWhere(j.to.Seconds(late)+j.to.Timeout, hasPayload(j.message.Payload), wire.PUBLISH), j.message.Topic)
	}
	looks.Drop()
	return sub
}

// patience returns the labels of a spec in which a message is witnessed on the path.
func (p path) patience() Labels {
	if p.will {
		return Patient
	}
	return Labels{}
}

// along is carry for a publisher and a subscriber of one version, and returns
// the delivery: it is known by its topic, which no other message has.
func (p path) along(b *probe.Broker, message wire.Publish) wire.Publish {
	GinkgoHelper()
	return p.brings(b, b, message)
}

// brings is along for a publisher and a subscriber of any versions.
func (p path) brings(from, to *probe.Broker, message wire.Publish) wire.Publish {
	GinkgoHelper()
	sub := p.carry(journey{from: from, to: to, message: message})
	a := sub.WithinWhere(to.Timeout/8, onTopic(message.Topic), wire.PUBLISH)
	if !a.Came {
		to.KeepsToFilters()
		a = sub.AnswerWhere(onTopic(message.Topic), wire.PUBLISH)
	}
	got := needed(a, message.Topic)
	sub.Acknowledge(got)
	return got
}

// needed is the message of an answer without which there is nothing to judge.
func needed(a probe.Answer, topic string) wire.Publish {
	GinkgoHelper()
	if !a.Came {
		probe.Inconclusive("the set-up needs the message on %q, but %s", topic, a.GomegaString())
	}
	return a.Publish()
}

// subscribed connects the subscriber and subscribes.
func (j journey) subscribed(filter string, options ...probe.Option) *probe.Client {
	GinkgoHelper()
	s := j.subscription
	s.Filter, s.QoS = filter, j.message.QoS
	if j.asked != nil {
		s.QoS = *j.asked
	}
	c := j.to.Connect("sub", options...)
	request := identified(j.identifier)
	request.Subscriptions = []wire.Subscription{s}
	c.SubscribeWith(request)
	return c
}

// published connects the publisher and publishes the message.
func (j journey) published() {
	GinkgoHelper()
	pub := j.from.Connect("pub")
	for range j.messages() {
		pub.Publish(j.message)
	}
}

// messages is how often the message is published.
func (j journey) messages() int {
	if j.twice {
		return 2
	}
	return 1
}

func (j journey) lies() {
	if j.meanwhile != nil {
		j.meanwhile()
	}
}

func bringLive(j journey) *probe.Client {
	GinkgoHelper()
	sub := j.subscribed(j.message.Topic, j.announces...)
	j.published()
	return sub
}

func bringRetained(j journey) *probe.Client {
	GinkgoHelper()
	j.from.Lacking("retain")
	j.to.Lacking("retain")
	j.message.Retain = true
	settled(j.from, j.from.Connect("pub"), j.message)
	j.lies()
	return j.subscribed(j.message.Topic, j.announces...)
}

func bringQueued(j journey) *probe.Client {
	GinkgoHelper()
	return j.queuedFor(j.message.Topic)
}

// queuedFor has the message published while the subscriber of a filter is away.
func (j journey) queuedFor(filter string) *probe.Client {
	GinkgoHelper()
	id := j.to.ClientID()
	j.subscribed(filter, probe.ID(id), probe.Persistent).Disconnect()
	j.published()
	j.lies()
	return resumed(j.to, "again", id, j.announces...)
}

func bringRepeated(j journey) *probe.Client {
	GinkgoHelper()
	id := j.to.ClientID()
	sub := j.subscribed(j.message.Topic, probe.ID(id), probe.Persistent)
	j.published()
	sub.Unacknowledged()
	if j.twice {
		sub.Ping() // time for the second, which a server may as well hold back behind the first
	}
	sub.Drop()
	j.lies()
	return resumed(j.to, "again", id, j.announces...)
}

func bringWill(j journey) *probe.Client {
	GinkgoHelper()
	sub := j.subscribed(j.message.Topic, j.announces...)
	j.left()
	return sub
}

// left has the message published as the will of a client.
func (j journey) left() {
	GinkgoHelper()
	m := j.message
	for range j.messages() {
		j.from.Connect("client", probe.WithWill(wire.Will{
			Topic: m.Topic, Payload: []byte(m.Payload), QoS: m.QoS, Retain: m.Retain, Properties: m.Properties,
		})).Drop()
	}
}

func bringRetainedWill(j journey) *probe.Client {
	GinkgoHelper()
	j.from.Lacking("retain")
	j.message.Retain = true
	looks := onlooker(j.from, j.message.Topic)
	j.left()
	sees(j.from, looks, j.message.Payload)
	findable(j.from, j.message)
	j.lies()
	return j.subscribed(j.message.Topic, j.announces...)
}

func bringQueuedWill(j journey) *probe.Client {
	GinkgoHelper()
	id := j.to.ClientID()
	j.subscribed(j.message.Topic, probe.ID(id), probe.Persistent).Disconnect()
	looks := onlooker(j.from, j.message.Topic)
	j.left()
	sees(j.from, looks, j.message.Payload)
	j.lies()
	return resumed(j.to, "again", id, j.announces...)
}

func bringShared(j journey) *probe.Client {
	GinkgoHelper()
	j.to.Lacking("shared")
	sub := j.subscribed(group("g", j.message.Topic), j.announces...)
	j.published()
	return sub
}

func bringQueuedShared(j journey) *probe.Client {
	GinkgoHelper()
	j.to.Lacking("shared")
	return j.queuedFor(group("g", j.message.Topic))
}

// inOther returns the broker spoken to in the other version; the spec is
// unsupported where the broker does not offer that.
func inOther(b *probe.Broker) *probe.Broker {
	GinkgoHelper()
	other := b.In(wire.V5)
	if b.V5() {
		other = b.In(wire.V311)
	}
	if b.Offered != nil && !b.Offered[probe.Prefix(other.Version)] {
		probe.Unsupported("the broker does not offer the other version of MQTT")
	}
	return other
}

// side returns the broker as a publisher of its own or the other version speaks to it, to
// be called in a spec, and what then ends the name of the spec.
func side(b *probe.Broker, other bool) (from func() *probe.Broker, name string) {
	if other {
		return func() *probe.Broker { return inOther(b) }, ", from a publisher of the other version"
	}
	return func() *probe.Broker { return b }, ""
}

// tries is how often a message is published of which one is to come: at QoS 0 each may be
// lost.
func tries(qos byte) int {
	if qos == 0 {
		return 3
	}
	return 1
}
