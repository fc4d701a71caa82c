package family

import (
	"math"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A form is a less plain variant of a carrier's packet, which a server may validate in other code.
type form struct {
	of        carrier
	id, words string
	needs     probe.Feature
	// answered tells that the server can refuse it with a Reason Code, unlike the plain packet.
	answered bool
	change   func(*play, wire.Packet) wire.Packet
}

// editing returns the change of a form whose packet has the type P.
func editing[P wire.Packet](edit func(*play, *P)) func(*play, wire.Packet) wire.Packet {
	return func(p *play, packet wire.Packet) wire.Packet {
		typed := packet.(P)
		edit(p, &typed)
		return typed
	}
}

var forms = []form{
	{inPublish, "qos1", "at QoS 1", probe.QoS1, true, editing(func(_ *play, m *wire.Publish) { m.QoS, m.ID = 1, 1 })},
	{inPublish, "qos2", "at QoS 2 with DUP 1", probe.QoS2, true, editing(func(_ *play, m *wire.Publish) {
		m.QoS, m.ID, m.Dup = 2, 1, true
	})},
	{inPublish, "retained", "empty and with RETAIN 1", probe.Retain, false, editing(func(_ *play, m *wire.Publish) {
		m.Retain, m.Payload = true, ""
	})},
	{inConnect, "will", "with Clean Start 0 and a will", probe.Wills, false, editing(func(p *play, c *wire.Connect) {
		c.CleanStart = false
		withWill(p.message("will", 0))(c)
	})},
	{inWill, "qos1", "at QoS 1", probe.QoS1, false, editing(func(_ *play, c *wire.Connect) { c.Will.QoS = 1 })},
	{inSubscribe, "shared", "for two Shared Subscriptions", probe.Shared, false, editing(func(p *play, s *wire.Subscribe) {
		s.Subscriptions = []wire.Subscription{shared("g", p.filter("a", 0)), shared("g", p.filter("b", 0))}
	})},
}

// inOtherForms repeats the first breach of each group in each form of its carrier.
func inOtherForms(breaches []breach) (list []breach) {
	seen := map[string]bool{}
	for _, first := range breaches {
		for _, f := range forms {
			if seen[first.group] || !strings.HasPrefix(first.group, f.of.id+".") {
				continue
			}
			b := first
			b.row = b.with(f.needs)
			b.id, b.words = b.id+"."+f.id, b.words+" ("+f.words+")"
			b.Packet, b.Refusable = b.words, b.Refusable || f.answered
			b.prepare = func(p *play) (*client, wire.Packet) {
				c, packet := first.prepare(p)
				return c, f.change(p, packet)
			}
			list = append(list, b)
		}
		seen[first.group] = true
	}
	return list
}

// oversizedPackets exceed the server's Maximum Packet Size by their properties, in each type of packet that
// can follow CONNACK [section 3.2.2.3.6].
func oversizedPackets() (list []breach) {
	for _, in := range slices.Concat([]carrier{inPublish, inSubscribe, inUnsubscribe}, inAcks) {
		words := in.name + " whose properties exceed the server's Maximum Packet Size"
		b := invalid("packet-size", in.id+".too-large", "", words, keys{v5: "MQTT-3.2.2-15"}, func(p *play) (*client, wire.Packet) {
			limit := p.connect("other").Limit(wire.MaximumPacketSize, math.MaxUint32)
			if limit > math.MaxUint16 {
				p.stop(unsupported, "the broker announces no Maximum Packet Size that one property can exceed")
			}
			return in.prepare(p, wire.Properties{userProperty("name", strings.Repeat("v", int(limit)))})
		})
		b.needs, b.conditional = in.needs, true
		list = append(list, b)
	}
	return list
}
