package probe

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	g "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// echoing sends each message back as it came, and never closes.
func echoing(p wire.Packet) ([]wire.Packet, bool) {
	if m, ok := p.(wire.Publish); ok {
		return []wire.Packet{m}, true
	}
	return healthy(p)
}

// marked returns the marks as "role text of the event".
func marked(b *Broker, marks []wire.Mark) (list []string) {
	events := b.spec.trace.Events()
	for _, m := range marks {
		text := m.Text
		if m.Role != wire.RoleMissing {
			e := events[slices.IndexFunc(events, func(e wire.Event) bool { return e.ID == m.Event })]
			text = e.Dir + " " + e.Type
			if i := strings.LastIndex(e.Text, " "); i >= 0 {
				text += e.Text[i:]
			}
		}
		list = append(list, fmt.Sprintf("%s %s", m.Role, text))
	}
	return list
}

func TestAFailureHasValuesAndMarkedEvents(t *testing.T) {
	two := func(c *Client) []wire.Publish { return []wire.Publish{c.Delivery(), c.Delivery()} }
	payloads := func(c *Client) any { got := two(c); return []string{got[0].Payload, got[1].Payload} }
	next := func(c *Client) any { return c.Answer(wire.PUBLISH) }
	first := []string{`trigger send PUBLISH "a"`, `violation recv PUBLISH "a"`}
	second := []string{`trigger send PUBLISH "b"`, `violation recv PUBLISH "b"`}
	for name, tc := range map[string]struct {
		actual             func(*Client) any
		claim              claim
		expected, observed string
		marks              []string
		absence            bool
	}{
		"a field of an answer": {
			next, claim{BePacket(g.And(g.HaveField("Payload", "a"), g.HaveField("Dup", true))), true, "it is retransmitted", true},
			`it is retransmitted (a packet with payload "a" and DUP 1)`, "sub received PUBLISH with DUP 0", first, false,
		},
		"another message than the one that is due": {
			next, claim{BePacket(g.HaveField("Payload", "b")), true, "", true}, `a packet with payload "b"`, `with payload "a"`, first, true,
		},
		"a packet that does not come": {
			func(c *Client) any { return c.Within(1, wire.PUBREL) }, claim{BeA(wire.PUBREL), true, "PUBREL follows", true},
			"PUBREL follows", "sub: no PUBREL arrived within", []string{`trigger send PUBLISH "b"`, "missing PUBREL"}, true,
		},
		"a message that must not come": {
			func(c *Client) any { return two(c) }, claim{g.ContainElement(g.HaveField("Payload", "a")), false, "it is discarded", true},
			`it is discarded (none with payload "a")`, `sub received PUBLISH QoS 0`, first, false,
		},
		"payloads out of order": {
			payloads, claim{g.Equal([]string{"b", "a"}), true, "in order", true}, `in order ("b", "a")`, `sub received "a", "b"`, first, false,
		},
		"a payload too many": {
			payloads, claim{g.ConsistOf("a"), true, "one", true}, `one (in any order "a")`, `sub received "a", "b"`, second, false,
		},
		"a payload that is missing": {
			payloads, claim{g.ContainElements("a", "c"), true, "both", true}, `both (including "a", "c")`, `sub received only "a", "b"`,
			[]string{`trigger send PUBLISH "b"`, `missing PUBLISH with payload "c"`}, true,
		},
		"a value taken from a packet": {
			func(c *Client) any { return two(c)[1].QoS }, claim{g.BeNumerically(">=", 1), true, "QoS is kept", true},
			"QoS is kept", `the value is 0 and should be at least 1; sub received PUBLISH QoS 0`, second, false,
		},
		"values of messages that were collected until none came": {
			func(c *Client) any { got := two(c); c.Within(1, wire.PUBLISH); return []byte{got[1].QoS} }, claim{g.ContainElement(byte(2)), true, "one has QoS 2", true},
			"one has QoS 2", `the value is 0 and should be 2; sub received PUBLISH QoS 0`, second, true,
		},
		"a truth": {
			func(c *Client) any { return c.Delivery().Retain }, claim{g.BeTrue(), true, "RETAIN is 1", true}, "RETAIN is 1", `sub received PUBLISH QoS 0`, first, true,
		},
		"a connection that stays open": {
			func(c *Client) any { c.Ping(); return c }, claim{BeClosed(), true, "the server closes", true}, "the server closes",
			"the connection of sub stays open after the broker has sent PINGRESP", []string{`trigger send PUBLISH "b"`, "missing the broker closes the connection"}, true,
		},
	} {
		b := begin(t, wire.V311, echoing)
		c, topic := b.Connect("sub"), b.Topic()
		c.Send(wire.Publish{Topic: topic, Payload: "a"}, wire.Publish{Topic: topic, Payload: "b"})

		o := b.spec.explain(tc.claim, tc.actual(c))

		if o.Expected != tc.expected || !strings.Contains(o.Observed, tc.observed) || o.Absence != tc.absence {
			t.Errorf("%s: expected %q, observed %q, absence %v", name, o.Expected, o.Observed, o.Absence)
		}
		if got := marked(b, o.Marked()); !slices.Equal(got, tc.marks) {
			t.Errorf("%s: marks %q, want %q", name, got, tc.marks)
		}
	}
}

func TestTheVeryPacketIsMarkedThatAValueComesFrom(t *testing.T) {
	b := begin(t, wire.V311, func(p wire.Packet) ([]wire.Packet, bool) {
		if s, ok := p.(wire.Subscribe); ok {
			return []wire.Packet{wire.Suback{ID: s.ID, Codes: []byte{0}}, wire.Publish{Topic: s.Subscriptions[0].Filter, Payload: "same"}}, true
		}
		return healthy(p)
	})
	var codes [][]byte
	var messages []wire.Publish
	subscribe := wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: b.Topic()}}}
	for range 2 {
		c := b.Connect("sub")
		c.Send(subscribe)
		codes, messages = append(codes, wire.Codes(c.Answer(wire.SUBACK).Packet)), append(messages, c.Delivery())
	}
	for want, actual := range map[string]any{
		"sub received SUBACK": codes[0], "sub #2 received SUBACK": codes[1], "sub received PUBLISH": messages[:1], "sub #2 received PUBLISH": messages[1:],
	} {
		if got := b.spec.explain(claim{g.BeEmpty(), true, "nothing", true}, actual).Observed; !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheTriggerOfADeliveryHasItsTopic(t *testing.T) {
	topics := make(chan string, 2)
	b := begin(t, wire.V311, func(p wire.Packet) ([]wire.Packet, bool) {
		m, ok := p.(wire.Publish)
		if !ok {
			return healthy(p)
		}
		if topics <- m.Topic; len(topics) < 2 {
			return nil, true
		}
		return []wire.Packet{wire.Publish{Topic: <-topics, Payload: m.Payload}}, true
	})
	c, topic := b.Connect("client"), b.Topic()
	c.Send(wire.Publish{Topic: topic, Payload: "same"}, wire.Publish{Topic: topic + "/below", Payload: "same"})

	marks := b.spec.explain(claim{g.BeEmpty(), true, "nothing", true}, []wire.Publish{c.Delivery()}).Marked()

	events := b.spec.trace.Events()
	trigger := events[slices.IndexFunc(events, func(e wire.Event) bool { return e.ID == marks[0].Event })]
	if marks[0].Role != wire.RoleTrigger || trigger.Type != "PUBLISH" || strings.Contains(trigger.Text, "/below") {
		t.Errorf("the first mark is %s: %s", marks[0].Role, trigger.Text)
	}
}

func TestEachOfNoElementsHolds(t *testing.T) {
	if !(assertion{actual: []byte{}}).To(g.HaveEach(g.BeNumerically(">=", 0x80))) {
		t.Error("a SUBACK without codes grants something")
	}
}

func TestACheckSeesOnlyItsOwnMessages(t *testing.T) {
	var strays []wire.Packet
	made := make(chan bool)
	b := begin(t, wire.V311, func(p wire.Packet) ([]wire.Packet, bool) {
		<-made
		if m, ok := p.(wire.Publish); ok {
			m.Topic = ""
			return append(strays, m), true
		}
		return healthy(p)
	})
	strays = []wire.Packet{wire.Publish{Topic: b.Topic("a"), Payload: "earlier"}, wire.Publish{Payload: "no topic"}, wire.Publish{Topic: "other"}}
	b.spec.earlier = span{0, *b.count}
	strays = append(strays, wire.Publish{Topic: b.Topic("placeholder"), Retain: true})
	close(made)
	c := b.Connect("client")

	c.Send(wire.Publish{Topic: b.Topic(), Payload: "own"})

	if got := c.Delivery(); got.Payload != "own" || len(c.Unasked()) != len(strays) {
		t.Errorf("it got %s, and set %d of %d aside", got, len(c.Unasked()), len(strays))
	}
}
