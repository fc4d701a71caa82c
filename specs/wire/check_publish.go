package wire

import (
	"cmp"
	"hash/maphash"
	"strings"
	"unicode/utf8"
)

func (c *checker) publish(r Received, p Publish) {
	c.judge(ruleQoS, r, p.QoS < 3, "a PUBLISH has QoS 0, 1 or 2")
	switch p.QoS {
	case 0:
		c.judge(ruleDupQoS0, r, !p.Dup, "a PUBLISH at QoS 0 has DUP 0")
	case 1, 2:
		c.identifier(r, p)
	}
	c.text(r, "the Topic Name", p.Topic)
	c.judge(ruleNoWildcard, r, !strings.ContainsAny(p.Topic, "+#"), "a Topic Name has no wildcard")
	_, aliased := p.Properties.First(TopicAlias)
	c.judge(ruleTopicEmpty, r, p.Topic != "" || aliased, "a Topic Name is not empty")
	c.alias(r, p)
	if utf8.ValidString(p.Topic) { // else its length may be wrong, and what follows misread
		c.properties(r, PUBLISH, p.Properties)
	}
}

// delivery is a message at QoS 1 or 2 on its way to the client.
type delivery struct {
	qos     byte
	message uint64 // a hash of its Topic Name and payload: those may be large
}

var same = maphash.MakeSeed()

// deliveryOf resolves a Topic Alias, which a retransmission may use.
func deliveryOf(r Received, p Publish) delivery {
	return delivery{p.QoS, maphash.Comparable(same, [2]string{cmp.Or(p.Topic, r.Topic), p.Payload})}
}

// repeats tells whether a message is sent again on its connection, which MQTT 3.1.1
// leaves to the server and MQTT 5.0 forbids (4.4). The acknowledgement may have crossed it.
func (c *checker) repeats(r Received) bool {
	p, ok := r.Packet.(Publish)
	if !ok || p.QoS == 0 {
		return false
	}
	now := deliveryOf(r, p)
	again := p.Dup && c.latest[p.ID] == now
	c.latest[p.ID] = now
	return again
}

// identifier judges the Packet Identifier of a delivery, and how many
// deliveries are open.
func (c *checker) identifier(r Received, p Publish) {
	c.judge(ruleNoZeroID, r, p.ID != 0, "a delivery at QoS %d has a Packet Identifier that is not 0", p.QoS)
	if p.QoS == 2 {
		c.delivered[p.ID] = true
	}
	if p.ID == 0 {
		return
	}
	if r.Again && c.version != V5 {
		return
	}
	now := deliveryOf(r, p)
	before, again := c.open[p.ID]
	c.open[p.ID] = now
	if c.broke {
		return // whether an identifier is free is no longer certain
	}
	switch {
	case again && before == now && (r.twin || !p.Dup && c.asks > 1):
		// It is a retransmission, or else a second message or copy with the same identifier.
	case again && !p.Dup && before == now:
		c.judge(ruleDupAgain, r, false, "a retransmitted message has DUP 1")
		fallthrough // with DUP 1 it would still be a breach
	case p.Dup && (!again || before == now):
		c.judge(ruleNoLiveResend, r, !again, "a message in flight is not retransmitted on the same connection")
	default:
		c.judge(ruleFreeID, r, !again, "a new delivery has a Packet Identifier that is free")
	}
	if most, ok := c.announced(ReceiveMaximum); ok && most > 0 {
		c.judge(ruleReceiveMaximum, r, len(c.open) <= int(most), "no more messages are in flight than the client's Receive Maximum of %d", most)
	}
}

// alias judges the Topic Alias [section 3.3.2.3.4 of MQTT 5.0].
func (c *checker) alias(r Received, p Publish) {
	alias, aliased := p.Properties.First(TopicAlias)
	if c.connect != nil {
		most, _ := c.announced(TopicAliasMaximum)
		if most == 0 {
			c.judge(ruleNoAlias, r, !aliased, "a PUBLISH has no Topic Alias, since the client allows none")
		} else if aliased && (alias.Int > most || c.filters[p.Topic]) {
			// One within the maximum is evidence where the client has asked for
			// its topic: what a broker copies to everybody shows nothing.
			c.judge(ruleAliasMaximum, r, alias.Int <= most, "no Topic Alias is above the client's maximum of %d", most)
		}
	}
	if !aliased {
		return
	}
	c.judge(ruleAliasZero, r, alias.Int != 0, "a Topic Alias is not 0")
	if p.Topic != "" {
		c.aliases[alias.Int] = p.Topic
	} else if alias.Int != 0 && !c.unread {
		_, known := c.aliases[alias.Int]
		c.judge(ruleAliasUnknown, r, known, "a Topic Alias without a Topic Name has been set on this connection")
	}
}

// topicOf returns the Topic Name of a PUBLISH, also by its Topic Alias.
func (c *checker) topicOf(r Received) string {
	p, ok := r.Packet.(Publish)
	if !ok || p.Topic != "" {
		return p.Topic
	}
	alias, _ := p.Properties.First(TopicAlias)
	return c.aliases[alias.Int]
}
