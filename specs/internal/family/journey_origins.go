package family

import (
	"slices"
	"strconv"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// An origin hands the messages of a journey to the broker.
type origin func(*travel)

func origins() []choice[journey] {
	from := func(factors, id, words string, o origin) choice[journey] {
		return choose("origin "+factors, id, words, func(j *journey) { j.origin = o })
	}
	atQoS2 := func(id, words string, o origin) choice[journey] {
		return choose("origin published many", id, words, func(j *journey) {
			j.origin, j.published, j.granted = o, 2, max(j.granted, 2)
		}).with(probe.QoS2)
	}
	will := func(id, words string, first, last func(*travel, wire.Publish) *client, end exit) choice[journey] {
		return from("many writes identifier", id, words, wills(first, last, end)).with(probe.Wills)
	}
	resumeOver := func(c *client) {
		c.again(persistent)
		c.replaced()
	}
	return []choice[journey]{
		choose("version", "other-version", "the publisher uses the other protocol version", func(j *journey) { j.crossVersion = true }),
		choose("writes", "one-write", "the messages are sent in one write", func(j *journey) { j.pipelined = true }),
		choose("identifier writes", "id-65535", "each PUBLISH has Packet Identifier 65535", func(j *journey) { j.identifier = 65535 }),
		from("many", "with-connect", "PUBLISH follows CONNECT without waiting for CONNACK", early),
		from("", "publisher-gone", "the publisher disconnects afterwards", func(t *travel) { published(t); t.sender.disconnect() }),
		from("", "dup", "PUBLISH has DUP 1", withDup),
		from("version", "alias", "the publisher uses a Topic Alias", aliased(false)).v5().with(probe.TopicAliases),
		from("version", "alias-remapped", "the publisher uses a Topic Alias that had another topic", aliased(true)).v5().with(probe.TopicAliases),
		atQoS2("repeated", "a QoS 2 PUBLISH is retransmitted on two further connections", interruptedAtQoS2(2)).with(probe.Sessions),
		atQoS2("released-later", "PUBREL is sent on the publisher's next connection", interruptedAtQoS2(0)).with(probe.Sessions),
		will("will", "it is the will of a connection that is closed", nil, owner(), (*client).drop),
		will("will-reset", "it is the will of a connection that is reset", nil, owner(), exitBy(grammar.Reset)),
		will("will-error", "it is the will of a client that violates the protocol", nil, owner(), exitBy(grammar.Violation)),
		will("will-takeover", "it is the will of a connection that is taken over", nil, owner(), exitBy(grammar.TakeOver)),
		will("will-persistent", "it is the will of a persistent Session", nil, owner(persistent), (*client).drop).with(probe.Sessions),
		will("will-resumed-over", "it is the will of a connection whose Session is resumed by another", nil, owner(persistent), resumeOver).with(probe.Sessions),
		will("will-second", "it is the will of a Session's second connection", owner(persistent), owner(persistent), (*client).drop).with(probe.Sessions),
		will("will-discarded", "it is a will that DISCONNECT discards", nil, owner(), (*client).disconnect).masking(),
		will("will-not-inherited", "it is the will of a Session's first connection, and the second has none", nil, owner(persistent), func(c *client) {
			c.disconnect()
			c.again(persistent).drop()
		}).with(probe.Sessions).masking(),
		from("many writes identifier version", "will-requested", "it is a will that DISCONNECT 0x04 asks for", wills(nil, owner(), exitBy(grammar.WithWill))).v5().with(probe.Wills),
		from("many writes identifier version", "will-delay-cut", "it is a delayed will whose Session ends with the connection", delayedWills((*client).drop)).v5().with(probe.Wills),
	}
}

func published(t *travel) { t.publish(t.publisher(), t.messages) }

func (t *travel) publish(c *client, messages []wire.Publish) {
	if t.pipelined {
		c.publish(messages...)
		return
	}
	for _, m := range messages {
		m.ID = t.identifier
		c.publish(m)
	}
}

// early sends the first message before CONNACK has told the server's limits. The profile has
// its QoS and RETAIN; a large one might exceed its Maximum Packet Size.
func early(t *travel) {
	if len(t.messages[0].Payload) > 2*padding {
		t.stop(unsupported, "a large message cannot be sent before CONNACK")
	}
	t.sender = t.dial("publisher", t.publisherVersion())
	t.sender.connect = t.stage.ConnectPacket()
	t.sender.request(t.sender.connect, t.messages[0])
	t.publish(t.sender, t.messages[1:])
}

func withDup(t *travel) {
	messages := slices.Clone(t.messages)
	for i, m := range messages {
		messages[i].Dup = m.QoS > 0
	}
	t.publish(t.publisher(), messages)
}

// aliased names each topic once, and then only its Topic Alias.
func aliased(remapped bool) origin {
	return func(t *travel) {
		list := append([]wire.Publish{t.next(0)}, t.messages...)
		if remapped {
			list = append([]wire.Publish{t.message("elsewhere", t.published)}, list...)
		}
		var current string
		for i, m := range list {
			list[i].Properties = set(m.Properties, number(wire.TopicAlias, 1))
			if m.Topic == current {
				list[i].Topic = ""
			}
			current = m.Topic
		}
		t.publish(t.publisher(), list)
	}
}

// interruptedAtQoS2 breaks the publisher's connection before PUBREL, and retransmits the
// PUBLISH packets on a number of further connections.
func interruptedAtQoS2(repeats int) origin {
	return func(t *travel) {
		c := t.connectIn(t.publisherVersion(), "publisher", persistent).hold(wire.PUBREL)
		messages := slices.Clone(t.messages)
		for i := range messages {
			messages[i].QoS, messages[i].ID = 2, uint16(i+1)
		}
		for nth := 0; nth <= repeats; nth++ {
			if nth > 0 {
				c = c.again(persistent).hold(wire.PUBREL)
			}
			c.publish(messages...)
			c.drop()
			for i := range messages {
				messages[i].Dup = true
			}
		}
		held := c.held
		c = c.again(persistent)
		c.held = held
		c.release()
	}
}

// owner returns how a client connects with a will. It is the next connection of t.sender, if that is set.
func owner(options ...option) func(*travel, wire.Publish) *client {
	return func(t *travel, will wire.Publish) *client {
		options := append(slices.Clip(options), withWill(will))
		if t.sender != nil {
			return t.sender.again(options...)
		}
		return t.connectIn(t.publisherVersion(), "owner"+t.ordinal(will), options...)
	}
}

// ordinal tells the owners of several wills apart.
func (t *travel) ordinal(will wire.Publish) string {
	if len(t.messages) == 1 {
		return ""
	}
	return " " + strconv.Itoa(1+slices.IndexFunc(t.messages, func(m wire.Publish) bool { return m.Payload == will.Payload }))
}

// wills makes each message the will of a client, and then ends their connections. Where first is
// set, each has had another will on a connection that it ended normally.
func wills(first, last func(*travel, wire.Publish) *client, end exit) origin {
	return func(t *travel) {
		t.watch()
		publisher := t.sender
		var owners []*client
		for i, m := range t.messages {
			if t.sender = nil; first != nil {
				t.sender = first(t, t.next(i))
				t.sender.disconnect()
			}
			owners = append(owners, last(t, m))
		}
		t.sender = publisher
		for _, c := range owners {
			end(c)
		}
	}
}

func delayedWills(end exit) origin {
	return wills(nil, func(t *travel, will wire.Publish) *client {
		will.Properties = set(will.Properties, number(wire.WillDelayInterval, sessionSeconds))
		return owner()(t, will)
	}, end)
}

// watch subscribes a further client to the wills where the subscriber cannot show that they
// have been published: the scenario would go on too early.
func (t *travel) watch() {
	if t.subscriber.open() && t.subscriber.receives {
		return
	}
	var topics []wire.Subscription
	for _, m := range t.messages {
		if s := (wire.Subscription{Filter: m.Topic, QoS: 1}); !slices.Contains(topics, s) {
			topics = append(topics, s)
		}
	}
	t.connect("watcher").subscribe(topics...)
}

// secondConnect violates the protocol, and closes the connection if the broker does not.
func secondConnect(c *client) {
	again := c.connect
	again.Will = nil
	c.Send(again)
	if c.replaced(); c.Open() {
		c.drop()
	}
}
