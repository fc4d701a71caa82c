package family

import (
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// journeyWidth is how many choices a generated journey combines.
const journeyWidth = 6

// journeys follow messages from their origin to a subscriber, a family for each route.
func journeys() []*Family {
	route := func(choices [][]choice[journey], travel func(*travel)) generator {
		return covering(journeyWidth, plainJourney(travel), slices.Concat(choices...), travelling)
	}
	message := slices.Concat(origins(), qualities(), contents(), subscriptions(), audiences(), receivers(), sequels())
	return []*Family{{
		ID: "journey/live", Name: "A message reaches a connected subscriber", Long: true,
		Statements: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		generator:  route([][]choice[journey]{message, streams(), ownMessages(), liveSessions()}, (*travel).live),
	}, {
		ID: "journey/queued", Name: "A message is queued for an offline subscriber", Long: true,
		Statements: []string{"v311/MQTT-3.1.2-5", "v5/MQTT-4.5.0-1"}, Needs: []probe.Feature{probe.QoS1, probe.Sessions},
		generator: route([][]choice[journey]{message, streams(), returns()}, (*travel).queued),
	}, {
		ID: "journey/in-flight", Name: "A message in flight is retransmitted when the Session is resumed", Long: true,
		Statements: []string{"v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1"}, Needs: []probe.Feature{probe.QoS1, probe.Sessions},
		generator: route([][]choice[journey]{message, streams(), ownMessages(), returns(), interruptions()}, (*travel).inFlight),
	}, {
		ID: "journey/retained", Name: "A retained message reaches a new subscription", Long: true,
		Statements: []string{"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"}, Needs: []probe.Feature{probe.Retain},
		generator: route([][]choice[journey]{message, stores(), ownMessages(), liveSessions()}, (*travel).fromStore),
	}}
}

// A journey is the parameters of one. The choices that set them are in journey_choices.go.
type journey struct {
	route        func(*travel)
	origin       origin
	crossVersion bool // of the publisher
	pipelined    bool
	identifier   uint16 // of every PUBLISH; 0 counts up

	published, granted byte
	mixedQoS, retain   bool
	count              int
	spread             bool   // each message has a topic of its own
	levels             string // of the topic; * stands for the number of a spread one
	body               func(unique string) string
	properties         wire.Properties
	// excess is by how many bytes the messages exceed the subscriber's Maximum Packet Size, if limited.
	limited bool
	excess  int

	filters    func(topic string) []string // nil: the topic itself
	options    []func(*wire.Subscription)
	identified uint32                                 // the Subscription Identifier
	subscribe  func(*travel, *client, wire.Subscribe) // nil: send it once
	group      string
	others     func(*travel) // further subscribers

	connecting []option // of the subscriber
	persistent bool
	resumed    bool // the subscriber is on the second connection of its Session
	amend      func(*wire.Ack)
	slow       bool // it acknowledges only when no more arrives

	leave    exit // nil: the connection stays until it is taken over
	holds    []wire.Type
	away     func(*travel) // before the subscriber leaves
	back     func(*travel) // nil: it resumes its Session
	previous func(*travel) // before the retained messages
	sequel   func(*travel)
}

// A travel is a journey under way.
type travel struct {
	journey
	*play
	messages   []wire.Publish
	subscriber *client
	sender     *client // nil until needed
}

// padding makes a message large enough that a Maximum Packet Size near its size admits CONNACK.
const padding = 300

// plainJourney is one message at QoS 1 from a publisher to a subscriber.
func plainJourney(route func(*travel)) journey {
	return journey{route: route, published: 1, granted: 1, count: 1, levels: "a/b*", origin: published, leave: (*client).disconnect}
}

func travelling(p *play, j journey) { j.route(&travel{journey: j, play: p}) }

// prepare makes the messages and connects the subscriber.
func (t *travel) prepare() {
	for i := range t.count {
		m := t.next(i)
		if t.mixedQoS {
			m.QoS = byte((i + 2) % 3)
		}
		if t.limited {
			m.Payload += strings.Repeat(".", padding+2-min(padding, len(m.Payload)))
		}
		if m.Retain, m.Properties = t.retain, t.properties; t.body != nil {
			m.Payload = t.body(m.Payload)
		}
		t.messages = append(t.messages, m)
	}
	if t.limited {
		t.connecting = append(slices.Clip(t.connecting), having(number(wire.MaximumPacketSize, uint32(t.deliveredSize()-t.excess))))
	}
	t.subscriber = t.connect("subscriber", t.session()...)
	t.subscriber.amend = t.amend
}

// next returns a new plain message on the topic of the journey's message with an index.
func (t *travel) next(i int) wire.Publish {
	number := ""
	if t.spread && t.count > 1 {
		number = strconv.Itoa(i%mostTopics + 1)
	}
	return t.message(strings.ReplaceAll(t.levels, "*", number), t.published)
}

// mostTopics is how many topics a journey uses. A retained store may be small.
const mostTopics = 6

// deliveredSize returns the size of the first message as the subscriber should get it.
func (t *travel) deliveredSize() int {
	m := t.messages[0]
	m.QoS, m.ID = min(m.QoS, t.granted), 1
	if t.crossVersion {
		m.Properties = nil
	}
	if t.identified > 0 {
		m.Properties = set(m.Properties, number(wire.SubscriptionIdentifier, t.identified))
	}
	return len(m.Append(nil, t.v))
}

// session returns the options of the subscriber's CONNECT.
func (t *travel) session() []option {
	if t.persistent {
		return append(slices.Clip(t.connecting), persistent)
	}
	return t.connecting
}

// wanted returns the subscriptions that bring the messages.
func (t *travel) wanted(group string) (list []wire.Subscription) {
	for _, m := range t.messages {
		filters := []string{m.Topic}
		if t.filters != nil {
			filters = t.filters(m.Topic)
		}
		for i, filter := range filters {
			s := wire.Subscription{Filter: filter, QoS: t.granted}
			if i < len(filters)-1 {
				s.QoS = 0 // overlapping subscriptions differ in their QoS
			}
			for _, option := range t.options {
				option(&s)
			}
			if group != "" {
				s.NoLocal = false // a Protocol Error
				s = shared(group, s)
			}
			if !slices.Contains(list, s) {
				list = append(list, s)
			}
		}
	}
	return list
}

// request returns the subscriber's SUBSCRIBE.
func (t *travel) request() wire.Subscribe {
	packet := wire.Subscribe{Subscriptions: t.wanted(t.group)}
	if t.identified > 0 {
		packet.Properties = wire.Properties{number(wire.SubscriptionIdentifier, t.identified)}
	}
	return packet
}

// listen subscribes the subscriber and the others.
func (t *travel) listen() {
	if t.others != nil {
		t.others(t)
	}
	if t.subscribe != nil {
		t.subscribe(t, t.subscriber, t.request())
	} else {
		t.subscriber.subscribeWith(t.request())
	}
}

// publisher returns the client that sends ordinary messages.
func (t *travel) publisher() *client {
	if t.sender == nil || !t.sender.open() {
		t.sender = t.connectIn(t.publisherVersion(), "publisher")
	}
	return t.sender
}

func (t *travel) publisherVersion() wire.Version {
	if t.crossVersion {
		return t.otherVersion()
	}
	return t.v
}

// send has the origin send the messages. Those that may be too large are followed by a small one.
func (t *travel) send() {
	t.origin(t)
	if t.limited && t.excess > 0 {
		t.barrier()
		t.publisher().publish(t.next(0))
	}
}

// resume opens the subscriber's next connection, which holds back acknowledgements of the types.
func (t *travel) resume(options []option, holds ...wire.Type) {
	before := t.subscriber
	t.subscriber = before.redial(slices.Concat(t.session(), options)...).hold(holds...)
	t.subscriber.amend = t.amend
	t.subscriber.answered()
	before.replaced()
}

// firstAcks are the acknowledgements of a PUBLISH.
var firstAcks = []wire.Type{wire.PUBACK, wire.PUBREC}

// pace returns what the subscriber holds back until no more arrives.
func (t *travel) pace() []wire.Type {
	if t.slow {
		return firstAcks
	}
	return nil
}

// arrive lets the subscriber take what it is owed, and plays the sequel.
func (t *travel) arrive() {
	t.settle()
	if len(t.subscriber.holds) > 0 {
		t.subscriber.release()
		t.settle()
	}
	if t.sequel != nil {
		t.sequel(t)
	}
}

func (t *travel) live() {
	t.prepare()
	t.listen()
	if t.resumed {
		t.subscriber.disconnect()
		t.resume(nil)
	}
	t.subscriber.hold(t.pace()...)
	t.send()
	t.arrive()
}

func (t *travel) queued() {
	t.persistent = true
	t.prepare()
	t.listen()
	t.depart()
	t.send()
	t.settle()
	t.comeBack()
}

func (t *travel) inFlight() {
	t.persistent = true
	t.prepare()
	t.listen()
	if t.subscriber.hold(t.holds...); t.holds == nil {
		t.subscriber.hold(firstAcks...)
	}
	t.send()
	t.settle()
	t.depart()
	t.comeBack()
}

func (t *travel) depart() {
	if t.away != nil {
		t.away(t)
	}
	if t.leave != nil {
		t.leave(t.subscriber)
	}
}

func (t *travel) comeBack() {
	if t.back != nil {
		t.back(t)
	} else {
		t.resume(nil, t.pace()...)
	}
	t.arrive()
}

func (t *travel) fromStore() {
	t.retain, t.spread = true, true
	t.prepare()
	if t.resumed {
		t.subscriber.disconnect()
		t.resume(nil)
	}
	if t.previous != nil {
		t.previous(t)
	}
	t.send()
	t.settle()
	t.subscriber.hold(t.pace()...)
	t.listen()
	t.arrive()
}
