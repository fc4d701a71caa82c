package scenario

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A Path is a way in which a message comes to a subscriber. What the text says
// of deliveries holds along all of them: the spec of such a rule is written
// once and run along each path to which it applies.
type Path struct {
	ID          string          // its level in the id of a check
	Name        string          // ends the name of a spec
	only5       bool            // subscribers of MQTT 3.1.1 have no such path
	Will        bool            // the message is a will, which may come late
	Needs       []probe.Feature // the premises of a check along it
	deliverFunc func(j Transfer) *probe.Client
}

// Deliver brings a message on its way and returns the subscriber: the next
// PUBLISH that it gets is the delivery.
func (p Path) Deliver(j Transfer) *probe.Client {
	if j.Message.QoS == 2 {
		j.From.Require(probe.QoS2)
	}
	if slices.Contains(p.Needs, probe.QoS1) {
		j.From.Require(probe.QoS1)
		j.To.Require(probe.QoS1)
	}
	return p.deliverFunc(j)
}

// DeliverObserved is Deliver up to where an observer has got the message: for rules by which the
// subscriber may get nothing, or not yet.
func (p Path) DeliverObserved(j Transfer) *probe.Client {
	observer := Observer(j.To, j.Message.Topic)
	sub := p.Deliver(j)
	if !p.Will {
		AwaitRouted(j.To, observer, j.Message.Payload)
		return sub
	}
	// That a will comes promptly is only advised.
	Needed(observer.WithinWhere(LateWait(j.To, 0), HasPayload(j.Message.Payload), wire.PUBLISH), j.Message.Topic)
	observer.Drop()
	return sub
}

// Delivery is Deliver for a publisher and a subscriber of one version, and returns
// the delivery: it is known by its topic, which no other message has.
func (p Path) Delivery(b *probe.Broker, message wire.Publish) wire.Publish {
	return p.DeliveryBetween(b, b, message)
}

// DeliveryBetween is Delivery for a publisher and a subscriber of any versions.
func (p Path) DeliveryBetween(from, to *probe.Broker, message wire.Publish) wire.Publish {
	sub := p.Deliver(Transfer{From: from, To: to, Message: message})
	a := sub.WithinWhere(GlanceWait(to), OnTopic(message.Topic), wire.PUBLISH)
	if !a.Came {
		to.KeepsToFilters()
		a = sub.AnswerWhere(OnTopic(message.Topic), wire.PUBLISH)
	}
	got := Needed(a, message.Topic)
	sub.Acknowledge(got)
	return got
}

// A Transfer is a message and the two sides between which it goes.
type Transfer struct {
	From, To       *probe.Broker     // the broker in the version of each side
	Message        wire.Publish      // with a Topic Name of its own, at QoS 1 or 2
	Subscription   wire.Subscription // its options; the path has the filter
	Identifier     uint32            // the Subscription Identifier; 0 for none
	ConnectOptions []probe.Option    // of the connection on which the delivery comes
	meanwhile      func()            // runs while the message lies in the server, on the paths where it does
}

// subscribe connects the subscriber and subscribes.
func (j Transfer) subscribe(filter string, options ...probe.Option) *probe.Client {
	s := j.Subscription
	s.Filter, s.QoS = filter, j.Message.QoS
	c := j.To.Connect("sub", options...)
	request := SubscribeWithID(j.Identifier)
	request.Subscriptions = []wire.Subscription{s}
	c.SubscribeWith(request)
	return c
}

// publish connects the publisher and publishes the message.
func (j Transfer) publish() { j.From.Connect("pub").Publish(j.Message) }

func (j Transfer) whileStored() {
	if j.meanwhile != nil {
		j.meanwhile()
	}
}

// queuedFor has the message published while the subscriber of a filter is away.
func (j Transfer) queuedFor(filter string) *probe.Client {
	id := j.To.ClientID()
	j.subscribe(filter, probe.ID(id), probe.Persistent).Disconnect()
	j.publish()
	j.whileStored()
	return Resume(j.To, "again", id, j.ConnectOptions...)
}

// PublishAsWill has the message published as the will of a client.
func (j Transfer) PublishAsWill() {
	m := j.Message
	j.From.Connect("client", probe.WithWill(wire.Will{
		Topic: m.Topic, Payload: []byte(m.Payload), QoS: m.QoS, Retain: m.Retain, Properties: m.Properties,
	})).Drop()
}

// The paths by name, for rules that hold along some of them only.
var (
	PathLive          = Path{ID: "live", Name: "that is delivered at once", deliverFunc: deliverLive}
	PathRetained      = Path{ID: "retained", Name: "that was retained", Needs: []probe.Feature{probe.Retain}, deliverFunc: deliverRetained}
	PathQueued        = Path{ID: "queued", Name: "that was queued for an offline client", Needs: []probe.Feature{probe.Sessions, probe.QoS1}, deliverFunc: deliverQueued}
	PathRetransmitted = Path{ID: "retransmitted", Name: "that is retransmitted", Needs: []probe.Feature{probe.Sessions, probe.QoS1}, deliverFunc: deliverRetransmitted}
	PathWill          = Path{ID: "will", Name: "that is a will", Needs: []probe.Feature{probe.Wills}, deliverFunc: deliverWill, Will: true}
	PathShared        = Path{ID: "shared", Name: "that goes through a Shared Subscription", Needs: []probe.Feature{probe.Shared}, deliverFunc: deliverShared, only5: true}
)

// These are two ways one behind the other, for rules that may hold on each and not on both.
var (
	PathRetainedWill = Path{ID: "retained-will", Name: "that is a retained will", Needs: []probe.Feature{probe.Wills, probe.Retain}, deliverFunc: deliverRetainedWill, Will: true}
	PathQueuedWill   = Path{ID: "queued-will", Name: "that is a will queued for an offline client", Needs: []probe.Feature{probe.Wills, probe.Sessions, probe.QoS1}, deliverFunc: deliverQueuedWill, Will: true}
)

// PathQueuedShared may bring nothing: a server need not keep messages for a group of
// which nobody is there.
var PathQueuedShared = Path{ID: "queued-shared", Name: "that was queued for an offline member of a Shared Subscription", Needs: []probe.Feature{probe.Shared, probe.Sessions, probe.QoS1}, deliverFunc: deliverQueuedShared, only5: true}

// SinglePaths are the single ways.
var SinglePaths = []Path{PathLive, PathRetained, PathQueued, PathRetransmitted, PathWill, PathShared}

// Paths returns the paths to a subscriber of a version, but for some.
func Paths(b *probe.Broker, but ...Path) []Path {
	var list []Path
	for _, p := range SinglePaths {
		left := p.only5 && !b.V5() || slices.ContainsFunc(but, func(x Path) bool { return x.Name == p.Name })
		if !left {
			list = append(list, p)
		}
	}
	return list
}

func deliverLive(j Transfer) *probe.Client {
	sub := j.subscribe(j.Message.Topic, j.ConnectOptions...)
	j.publish()
	return sub
}

func deliverRetained(j Transfer) *probe.Client {
	j.From.Require(probe.Retain)
	j.To.Require(probe.Retain)
	j.Message.Retain = true
	Barrier(j.From, j.From.Connect("pub"), j.Message)
	j.whileStored()
	return j.subscribe(j.Message.Topic, j.ConnectOptions...)
}

func deliverQueued(j Transfer) *probe.Client {
	return j.queuedFor(j.Message.Topic)
}

func deliverRetransmitted(j Transfer) *probe.Client {
	id := j.To.ClientID()
	sub := j.subscribe(j.Message.Topic, probe.ID(id), probe.Persistent)
	j.publish()
	sub.Unacknowledged()
	sub.Drop()
	j.whileStored()
	return Resume(j.To, "again", id, j.ConnectOptions...)
}

func deliverWill(j Transfer) *probe.Client {
	sub := j.subscribe(j.Message.Topic, j.ConnectOptions...)
	j.PublishAsWill()
	return sub
}

func deliverRetainedWill(j Transfer) *probe.Client {
	j.From.Require(probe.Retain)
	j.Message.Retain = true
	observer := Observer(j.From, j.Message.Topic)
	j.PublishAsWill()
	AwaitRouted(j.From, observer, j.Message.Payload)
	requireStored(j.From, j.Message)
	j.whileStored()
	return j.subscribe(j.Message.Topic, j.ConnectOptions...)
}

func deliverQueuedWill(j Transfer) *probe.Client {
	id := j.To.ClientID()
	j.subscribe(j.Message.Topic, probe.ID(id), probe.Persistent).Disconnect()
	observer := Observer(j.From, j.Message.Topic)
	j.PublishAsWill()
	AwaitRouted(j.From, observer, j.Message.Payload)
	j.whileStored()
	return Resume(j.To, "again", id, j.ConnectOptions...)
}

func deliverShared(j Transfer) *probe.Client {
	j.To.Require(probe.Shared)
	sub := j.subscribe(SharedFilter("g", j.Message.Topic), j.ConnectOptions...)
	j.publish()
	return sub
}

func deliverQueuedShared(j Transfer) *probe.Client {
	j.To.Require(probe.Shared)
	return j.queuedFor(SharedFilter("g", j.Message.Topic))
}

// InOtherVersion returns the broker spoken to in the other version; the spec is
// unsupported where the broker does not offer that.
func InOtherVersion(b *probe.Broker) *probe.Broker {
	other := b.In(wire.V5)
	if b.V5() {
		other = b.In(wire.V311)
	}
	if b.Offered != nil && !b.Offered[probe.Prefix(other.Version)] {
		probe.Unsupported("the broker does not offer the other version of MQTT")
	}
	return other
}

// Publisher returns the broker as a publisher of its own or the other version speaks to it, to
// be called in a spec, and what then ends the name of the spec.
func Publisher(b *probe.Broker, other bool) (from func() *probe.Broker, name string) {
	if other {
		return func() *probe.Broker { return InOtherVersion(b) }, ", from a publisher of the other MQTT version"
	}
	return func() *probe.Broker { return b }, ""
}
