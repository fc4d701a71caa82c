package family

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// turns is more often than the usual limits on messages in flight, of 10, 20 and 32.
const turns = 36

// cycles repeat something that has to leave a Session as it was, so that a leak uses up a limit.
func cycles() (list []row) {
	for qos := byte(1); qos <= 2; qos++ {
		add := func(id, words string, connect []option, turn func(*play, *pair)) *row {
			list = append(list, newRow("cycle", id+"-qos"+strconv.Itoa(int(qos)), fmt.Sprintf("%d times %s at QoS %d", turns, words, qos), func(p *play) {
				if p.target.ReconnectPause > 0 {
					p.stop(unsupported, "the broker is too slow to resume a Session dozens of times")
				}
				c := pair{p.connect("subscriber", append(connect, persistent)...), p.connect("publisher")}
				c.client.subscribe(p.filter("a", qos))
				for range turns {
					turn(p, &c)
				}
				c.other.publish(p.message("a", qos))
			}).with(probe.Sessions, []probe.Feature{1: probe.QoS1, 2: probe.QoS2}[qos]))
			return &list[len(list)-1]
		}
		deliver := func(p *play, c *pair) {
			c.other.publish(p.message("a", qos))
			p.settle()
		}
		add("resumed", "a reconnection after a delivery", nil, func(p *play, c *pair) {
			deliver(p, c)
			c.client.disconnect()
			c.reconnect(nil, persistent)
		})
		add("retransmitted", "a reconnection during a delivery", nil, func(p *play, c *pair) {
			c.client.hold(wire.PUBACK, wire.PUBCOMP)
			deliver(p, c)
			c.client.drop()
			c.reconnect(nil, persistent)
			p.settle()
		})
		refused := add("refused", "a message that the subscriber refuses", nil, func(p *play, c *pair) {
			c.client.amend = func(ack *wire.Ack) { ack.Code = 0x80 }
			deliver(p, c)
		})
		*refused = refused.only(wire.V5).about(keys{v5: []string{1: "4.9-quota-puback-error", 2: "4.9-quota-pubrec-error"}[qos]})
		tooLarge := add("too-large", "a message too large for the subscriber", []option{having(number(wire.MaximumPacketSize, padding))}, func(p *play, c *pair) {
			m := p.message("a", qos)
			m.Payload += strings.Repeat(".", padding)
			c.other.publish(m)
		})
		*tooLarge = tooLarge.only(wire.V5).about(keys{v5: "MQTT-3.1.2-25"})
		list = append(list, discardedOnEachRoute(qos)...)
	}
	return list
}

// discardedOnEachRoute gives a subscriber with a Receive Maximum of 1 a message that is too large for it, and
// then a small one. A broker that keeps the quota of the first message never sends the second.
func discardedOnEachRoute(qos byte) (list []row) {
	narrow := []option{persistent, having(number(wire.MaximumPacketSize, padding)), having(number(wire.ReceiveMaximum, 1))}
	add := func(id, what string, feature probe.Feature, send func(p *play, c *pair, large wire.Publish)) {
		words := fmt.Sprintf("a message at QoS %d after %s that is too large for the subscriber", qos, what)
		r := newRow("discarded", fmt.Sprintf("%s-qos%d", id, qos), words, func(p *play) {
			c := pair{p.connect("subscriber", narrow...), p.connect("publisher")}
			c.client.subscribe(p.filter(kept, 1))
			large := p.message("a", qos)
			large.Payload += strings.Repeat(".", padding)
			send(p, &c, large)
			p.settle()
			c.other.publish(p.message("a", qos))
		})
		r = r.with(probe.Sessions, feature, []probe.Feature{1: probe.QoS1, 2: probe.QoS2}[qos])
		list = append(list, r.only(wire.V5).about(keys{v5: "MQTT-3.1.2-25"}))
	}
	add("retained", "a retained message", probe.Retain, func(p *play, c *pair, large wire.Publish) {
		c.other.publish(retained(large))
		p.settle()
		c.client.subscribe(p.filter("a", qos))
	})
	add("queued", "a queued message", probe.Sessions, func(p *play, c *pair, large wire.Publish) {
		c.client.subscribe(p.filter("a", qos))
		c.client.disconnect()
		c.other.publish(large)
		c.reconnect(nil, narrow...)
	})
	add("will", "a will", probe.Wills, func(p *play, c *pair, large wire.Publish) {
		c.client.subscribe(p.filter("a", qos))
		p.connect("owner", withWill(large)).drop()
	})
	return list
}
