package scenario

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// An ProblemCase is an answer in which a server may say why, and how to get it.
type ProblemCase struct {
	ID           string
	Section      string
	Kind         wire.Type
	when         string // where one kind is provoked in several ways
	Reason, User string // the statements on its Reason String and User Property
	Answered     string // the statement that demands the answer, if one does
	Provoke      func(b *probe.Broker, room int, options ...probe.Option) *probe.Client
}

func (a ProblemCase) Name() string { return strings.TrimSpace(a.Kind.String() + " " + a.when) }

// Answers returns the packets of the kind that the client got.
func (a ProblemCase) Answers(c *probe.Client) []wire.Received {
	var list []wire.Received
	for _, r := range c.History() {
		if r.Type == a.Kind {
			list = append(list, r)
		}
	}
	return list
}

// Explains returns an answer that has the property, or else one that says that
// something failed and does not say why: a broker is free to send neither. The
// spec ends as unsupported where there is no such answer.
func (a ProblemCase) Explains(b *probe.Broker, room int, id wire.PropertyID) wire.Received {
	answers := a.Answers(a.Provoke(b, room))
	for _, good := range []func(wire.Received) bool{
		func(r wire.Received) bool { return HasProperty(r, id) },
		func(r wire.Received) bool { return wire.Failure(r.Packet) },
	} {
		if i := slices.IndexFunc(answers, good); i >= 0 {
			return answers[i]
		}
	}
	probe.Unsupported("the broker sends no %s in %s, nor any with a failure code", id, a.Kind)
	return wire.Received{}
}

// ProblemCases are the answers of a server but AUTH. Those with a list of codes
// are provoked with so many filters that they are larger than room, the size
// of CONNACK.
var ProblemCases = []ProblemCase{
	{"connack", "3.2.2", wire.CONNACK, "", "v5/MQTT-3.2.2-19", "v5/MQTT-3.2.2-20", "",
		func(b *probe.Broker, _ int, options ...probe.Option) *probe.Client {
			method := probe.Properties(wire.Property{ID: wire.AuthenticationMethod, Str: "mqttcheck-unknown"})
			c := b.Open("client")
			c.Send(b.ConnectPacket(append(options, method)...))
			c.Answer(wire.CONNACK)
			return c
		}},
	{"puback", "3.4.2", wire.PUBACK, "", "v5/MQTT-3.4.2-2", "v5/MQTT-3.4.2-3", "v5/MQTT-3.3.4-1",
		provoking(wire.PUBACK, func(b *probe.Broker) wire.Packet { return wire.Publish{Topic: b.Topic(), QoS: 1, ID: 7} })},
	{"pubrec", "3.5.2", wire.PUBREC, "", "v5/MQTT-3.5.2-2", "v5/MQTT-3.5.2-3", "v5/MQTT-3.3.4-1",
		provoking(wire.PUBREC, func(b *probe.Broker) wire.Packet { return wire.Publish{Topic: b.Topic(), QoS: 2, ID: 7} })},
	{"pubrel", "3.6.2", wire.PUBREL, "", "v5/MQTT-3.6.2-2", "v5/MQTT-3.6.2-3", "",
		provoking(wire.PUBREL, func(*probe.Broker) wire.Packet { return wire.Ack{Type: wire.PUBREC, ID: 7} })},
	{"pubcomp", "3.7.2", wire.PUBCOMP, "", "v5/MQTT-3.7.2-2", "v5/MQTT-3.7.2-3", "v5/MQTT-4.3.3-11",
		provoking(wire.PUBCOMP, func(*probe.Broker) wire.Packet { return wire.Ack{Type: wire.PUBREL, ID: 7} })},
	{"suback", "3.9.2", wire.SUBACK, "", "v5/MQTT-3.9.2-1", "v5/MQTT-3.9.2-2", "",
		func(b *probe.Broker, room int, options ...probe.Option) *probe.Client {
			p := wire.Subscribe{ID: 7, Subscriptions: []wire.Subscription{{Filter: b.Topic("a#")}}}
			for _, f := range FiltersBelow(b.Topic(), room) {
				p.Subscriptions = append(p.Subscriptions, wire.Subscription{Filter: f})
			}
			return provoking(wire.SUBACK, func(*probe.Broker) wire.Packet { return p })(b, room, options...)
		}},
	{"unsuback", "3.11.2", wire.UNSUBACK, "", "v5/MQTT-3.11.2-1", "v5/MQTT-3.11.2-2", "v5/MQTT-3.10.4-4",
		func(b *probe.Broker, room int, options ...probe.Option) *probe.Client {
			return provoking(wire.UNSUBACK, func(*probe.Broker) wire.Packet {
				return wire.Unsubscribe{ID: 7, Filters: FiltersBelow(b.Topic(), room)}
			})(b, room, options...)
		}},
	{"disconnect-second-connect", "3.14.2", wire.DISCONNECT, "after a second CONNECT", "v5/MQTT-3.14.2-3", "v5/MQTT-3.14.2-4", "",
		provoking(wire.DISCONNECT, func(b *probe.Broker) wire.Packet { return b.ConnectPacket() })},
	{"disconnect-malformed-packet", "3.14.2", wire.DISCONNECT, "after a malformed packet", "v5/MQTT-3.14.2-3", "v5/MQTT-3.14.2-4", "",
		provoking(wire.DISCONNECT, func(b *probe.Broker) wire.Packet {
			return wire.Raw(wire.Bytes(b.Version, wire.Publish{Topic: b.Topic(), QoS: 3, ID: 7}))
		})},
	{"disconnect-takeover", "3.14.2", wire.DISCONNECT, "after a take-over", "v5/MQTT-3.14.2-3", "v5/MQTT-3.14.2-4", "",
		func(b *probe.Broker, _ int, options ...probe.Option) *probe.Client {
			c := b.Connect("client", options...)
			b.Connect("other", probe.ID(c.ID()))
			c.Answer(wire.DISCONNECT)
			return c
		}},
}

// provoking gets an answer by one packet.
func provoking(kind wire.Type, packet func(b *probe.Broker) wire.Packet) func(*probe.Broker, int, ...probe.Option) *probe.Client {
	return func(b *probe.Broker, _ int, options ...probe.Option) *probe.Client {
		c := b.Connect("client", options...)
		c.Send(packet(b))
		c.Answer(kind)
		return c
	}
}

// ConnackSize returns the size of the CONNACK of an ordinary client.
func ConnackSize(b *probe.Broker) int { return SizeOf(b.Connect("asking"), wire.CONNACK) }

// usualReasonSize is the size in bytes of a Reason String as brokers send it.
const usualReasonSize = 32

// LimitsAround returns Maximum Packet Sizes for an answer: one that it fits in,
// one that it just exceeds, and one that has room for nothing but the rest of
// it, or for CONNACK, which has to come first. For an answer without the
// property there is the last one only: it comes, without the property, where
// there is no room for that.
func LimitsAround(full wire.Received, id wire.PropertyID, connack int, kind wire.Type) []int {
	size, bare := len(full.Raw), len(full.Raw)
	for _, p := range wire.PropertiesOf(full.Packet) {
		if p.ID == wire.ReasonString || p.ID == wire.UserProperty {
			bare -= p.Size()
		}
	}
	tight := max(bare, connack+1) // some take a limit for one that may not be reached
	if kind == wire.CONNACK {
		tight = bare
	}
	switch says := HasProperty(full, id); {
	case says && size <= tight, !says && tight-size >= usualReasonSize:
		probe.Unsupported("%s is smaller than CONNACK, so it fits any Maximum Packet Size that CONNACK fits", kind)
	case !says:
		return []int{tight}
	}
	return []int{size, size - 1, tight}
}

// ProblemInformation returns the Reason Strings and User Properties of an answer.
func ProblemInformation(p wire.Packet) wire.Properties {
	ps := wire.PropertiesOf(p)
	return append(ps.Every(wire.ReasonString), ps.Every(wire.UserProperty)...)
}
