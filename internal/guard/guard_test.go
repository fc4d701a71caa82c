package guard_test

import (
	"crypto/rand"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The prefix has more levels than every server must accept.
const prefix = "a/b/c/d/e/f/g/h/run/"

var own = guard.Own{Topics: prefix, ClientIDs: "mcrun"}

// came marks a packet of the broker.
type came struct{ wire.Packet }

func number(id wire.PropertyID, n uint32) wire.Properties { return wire.Properties{{ID: id, Int: n}} }

func hello(change func(*wire.Connect)) []wire.Packet {
	p := wire.Connect{CleanStart: true, ClientID: "mcrun1"}
	change(&p)
	return []wire.Packet{p}
}

// after returns packets that follow a CONNECT which was accepted with properties.
func after(announced wire.Properties, packets ...wire.Packet) []wire.Packet {
	return append(append(hello(func(*wire.Connect) {}), came{wire.Connack{Properties: announced}}), packets...)
}

func subscribe(filters ...string) wire.Subscribe {
	p := wire.Subscribe{ID: 9}
	for _, f := range filters {
		p.Subscriptions = append(p.Subscriptions, wire.Subscription{Filter: f})
	}
	return p
}

type history struct {
	refusal string // of the last packet; "" if all are allowed
	packets []wire.Packet
}

func play(t *testing.T, rules guard.Rules, histories []history) {
	t.Helper()
	for _, h := range histories {
		g := guard.For(rules, wire.V5, own)
		for i, p := range h.packets {
			if p, ok := p.(came); ok {
				g.Received(p.Packet)
				continue
			}
			raw := p.Append(nil, wire.V5)
			foreseen, err := g.Check(raw, nil), g.Sending(raw, nil)
			refused := h.refusal != "" && i == len(h.packets)-1
			if refused != (err != nil) || refused != (foreseen != nil) || refused && !strings.Contains(err.Error(), h.refusal) {
				t.Errorf("packet %d of %.300v: %v, want %q at the last", i+1, h.packets, err, h.refusal)
			}
		}
	}
}

func TestSafe(t *testing.T) {
	user := "guess"
	message := func(qos byte, id uint16) wire.Publish { return wire.Publish{Topic: prefix + "t", QoS: qos, ID: id} }
	ack := func(t wire.Type, id uint16) wire.Ack { return wire.Ack{Type: t, ID: id} }
	aliased := func(topic string) wire.Publish {
		return wire.Publish{Topic: topic, Properties: number(wire.TopicAlias, 1)}
	}
	flood := after(nil)
	for range 501 {
		flood = append(flood, message(0, 0))
	}
	play(t, guard.Rules{Safe: true}, []history{
		{"", after(nil, subscribe(prefix+"#", "$share/g/"+prefix+"+"), message(2, 1), came{ack(wire.PUBREC, 1)}, ack(wire.PUBREL, 1),
			came{ack(wire.PUBCOMP, 1)}, message(1, 1), came{message(1, 7)}, ack(wire.PUBACK, 7), wire.Pingreq{}, wire.Disconnect{})},
		{"", after(number(wire.TopicAliasMaximum, 1), aliased(prefix+"t"), aliased(""))},
		{"", append(hello(func(p *wire.Connect) { p.CleanStart = false }), came{wire.Connack{Flags: 1}}, ack(wire.PUBREL, 3))},
		{"before CONNECT", []wire.Packet{wire.Pingreq{}}},
		{"invalid", hello(func(p *wire.Connect) { p.Level = 6 })},
		{"invalid", hello(func(p *wire.Connect) { p.ReservedFlag = true })},
		{"Client Identifier outside", hello(func(p *wire.Connect) { p.ClientID = "" })},
		{"other credentials", hello(func(p *wire.Connect) { p.Username = &user })},
		{"Will Message on a topic outside", hello(func(p *wire.Connect) { p.Will = &wire.Will{Topic: "alarm"} })},
		{"second CONNECT", after(nil, hello(func(*wire.Connect) {})...)},
		{"incomplete", after(nil, wire.Raw{0x30, 0x05, 0x00})},
		{"invalid", after(nil, wire.Publish{Topic: prefix + "#"})},
		{"invalid", after(nil, wire.Publish{Topic: prefix + strings.Repeat("/", 100)})},
		{"publish on a topic outside", after(nil, wire.Publish{Topic: "$SYS/a"})},
		{"outside", after(nil, subscribe(prefix+"t", "#"))},
		{"outside", after(nil, subscribe("$share/g/#"))},
		{"Topic Filter that is invalid", after(nil, subscribe(prefix+"#/x"))},
		{"answers no packet", after(nil, came{message(1, 7)}, ack(wire.PUBACK, 7), ack(wire.PUBACK, 7))},
		{"answers no packet", after(nil, ack(wire.PUBREL, 3))},
		{"still in use", after(nil, message(2, 1), came{ack(wire.PUBREC, 1)}, message(2, 1))},
		{"Receive Maximum", after(number(wire.ReceiveMaximum, 1), message(1, 1), message(1, 2))},
		{"does not offer", after(number(wire.MaximumQoS, 1), message(2, 1))},
		{"does not offer", after(number(wire.WildcardSubscriptionAvailable, 0), subscribe(prefix+"+"))},
		{"Maximum Packet Size", after(number(wire.MaximumPacketSize, 10), message(0, 0))},
		{"not set", after(number(wire.TopicAliasMaximum, 1), aliased(""))},
		{"Session Expiry", after(nil, wire.Disconnect{Properties: number(wire.SessionExpiryInterval, 1)})},
		{"after disconnecting", after(nil, wire.Disconnect{}, wire.Pingreq{})},
		{"more than 500 messages", flood},
	})
}

func TestService(t *testing.T) {
	limits := guard.Service{Preset: "x", TopicLevels: 2, FiltersPerPacket: 2, Filters: 3, KeepAlive: 60, NoQoS2: true, NoDollarTopics: true, NoUserProperties: true}
	play(t, guard.Rules{Service: limits}, []history{
		{"", after(nil, subscribe("#", "$share/g/a/b"), wire.Unsubscribe{ID: 1, Filters: []string{"#"}}, subscribe("c", "d"), wire.Raw{0xff}, wire.Raw{0})},
		{"--preset x", after(nil, wire.Publish{Topic: "a/b/c"})},
		{"QoS 2", hello(func(p *wire.Connect) { p.Will = &wire.Will{Topic: "a", QoS: 2} })},
		{"Keep Alive above 60", hello(func(p *wire.Connect) { p.KeepAlive = 61 })},
		{"begin with $", after(nil, subscribe("$SYS/#"))},
		{"2 Topic Filters", after(nil, subscribe("a", "b", "c"))},
		{"3 subscriptions", after(nil, subscribe("a", "b"), subscribe("c", "d"))},
		{"User Property", after(nil, wire.Disconnect{Properties: wire.Properties{{ID: wire.UserProperty}}})},
	})
}

func TestSafeWebSocketFrames(t *testing.T) {
	connect := wire.Bytes(wire.V5, hello(func(*wire.Connect) {})...)
	first, rest := wire.WSFrame{Op: wire.OpBinary, More: true}, wire.WSFrame{Op: wire.OpContinuation}
	for _, tc := range []struct {
		allowed bool
		frames  []wire.WSFrame
	}{
		{true, []wire.WSFrame{first, {Op: wire.OpPing}, rest, {Op: wire.OpClose}}},
		{false, []wire.WSFrame{{Op: wire.OpText}}},
		{false, []wire.WSFrame{{Op: wire.OpBinary, Unmasked: true}}},
		{false, []wire.WSFrame{first}},
		{false, []wire.WSFrame{rest}},
		{false, []wire.WSFrame{{Op: 3}}},
	} {
		if err := guard.For(guard.Rules{Safe: true}, wire.V5, own).Check(connect, tc.frames); (err == nil) != tc.allowed {
			t.Errorf("%v: %v", tc.frames, err)
		}
	}
}

func TestRetainedMessagesOnOneTopicAreSpacedAcrossConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		send := func(packets ...wire.Packet) error {
			g := guard.For(guard.Rules{Service: guard.Service{RetainGap: time.Second}}, wire.V5, own)
			return g.Sending(wire.Bytes(wire.V5, packets...), nil)
		}
		a, b := wire.Publish{Topic: rand.Text(), Retain: true}, wire.Publish{Topic: rand.Text(), Retain: true}
		for i, p := range []wire.Publish{a, b, {Topic: a.Topic}, a} {
			began := time.Now()
			if err := send(p); err != nil || (time.Since(began) >= time.Second) != (i == 3) {
				t.Errorf("message %d waited for %s of virtual time: %v", i, time.Since(began), err)
			}
		}
		if send(a, a) == nil {
			t.Error("two in one write are allowed")
		}
	})
}
