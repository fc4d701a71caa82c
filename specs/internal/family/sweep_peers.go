package family

import (
	"fmt"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// frozenPeers have a client in each role that stops answering and never closes its socket. The ending journeys
// have the take-over of such a client at each step.
func frozenPeers() []row {
	frozen := func(id, words string, prepare func(*play)) row {
		return newRow("frozen-"+id, "", "a client freezes "+words, func(p *play) {
			subscriber := p.connect("subscriber")
			subscriber.subscribe(p.filter("a", p.highestQoS()))
			prepare(p)
			p.connect("publisher").publishEach(p.message("a", 1), p.message("a", p.highestQoS()), p.message("a", 1))
		})
	}
	// The server may close the connection late. Other checks judge whether it does so at all.
	rejected := func(c *client, packets ...wire.Packet) {
		c.freeze()
		c.Send(packets...)
		if !c.closed(c.p.target.Timeout) {
			c.drop()
		}
	}
	refused := func(id, words string, change option) row {
		return frozen("refused-"+id, "after requests that follow a CONNECT with "+words, func(p *play) {
			c, connect := p.beforeConnect(change)
			request := subscribing(p.filter("b", 0))
			request.ID = 2
			rejected(c, connect, numbered(p.message("c", 1), 1), request)
		})
	}
	narrow := having(number(wire.ReceiveMaximum, 1))
	return []row{
		frozen("subscriber", "with a subscription", func(p *play) {
			c := p.connect("client", narrow)
			c.subscribe(p.filter("a", p.highestQoS()))
			c.freeze()
		}),
		frozen("publisher", "before PUBREL", func(p *play) {
			c := p.connect("client").hold(wire.PUBREL)
			c.publish(p.message("a", 2))
			c.freeze()
		}).with(probe.QoS2),
		frozen("member", "in a Shared Subscription, and its Session is discarded", func(p *play) {
			c := pair{p.connect("client"), p.connect("member")}
			c.client.subscribe(shared("g", p.filter("a", 1)))
			c.other.subscribe(shared("g", p.filter("a", 1)))
			c.client.freeze()
			c.reconnect(nil)
		}).only(wire.V5).with(probe.Shared),
		frozen("repeatedly", "on three connections, which close only after a fourth has taken over", func(p *play) {
			c := pair{client: p.connect("client", persistent)}
			c.client.subscribe(p.filter("a", 1))
			var former []*client
			for range 3 {
				former = append(former, c.client)
				c.client.freeze()
				c.reconnect(nil, persistent)
			}
			for _, old := range former {
				old.drop()
			}
		}).with(probe.Sessions),
		frozen("violator", "after a packet of a reserved type, and has a will", func(p *play) {
			c := p.connect("client", withWill(p.message("a", 1)))
			rejected(c, wire.Raw{0, 0})
			p.settle()
			c.again()
		}).with(probe.Wills),
		refused("level", "an unknown protocol level", func(c *wire.Connect) { c.Level = 0x7f }),
		refused("method", "an unknown Authentication Method", having(text(wire.AuthenticationMethod, "mqttcheck-unknown"))).
			only(wire.V5),
		refused("identifier", "no Client Identifier and Clean Session 0", func(c *wire.Connect) {
			c.ClientID, c.CleanStart = "", false
		}).only(wire.V311),
	}
}

// absentPeers publish while no subscription matches. A server may take a short cut then, which an
// observing subscriber would hide. A subscriber comes only afterwards.
func absentPeers() (list []row) {
	for i, needs := range []probe.Feature{probe.QoS1, probe.QoS2} {
		qos := byte(i + 1)
		unheard := func(id, words string, act func(*play, *pair)) row {
			words = fmt.Sprintf("nobody is subscribed %s, at QoS %d", words, qos)
			return newRow("nobody-"+id, fmt.Sprintf("qos%d", qos), words, func(p *play) {
				c := pair{client: p.connect("publisher")}
				act(p, &c)
				p.barrier()
				p.connect("subscriber").subscribe(p.filter("a", qos))
				c.client.release()
				c.client.publish(numbered(p.message("a", qos), 1))
			}).with(needs)
		}
		left := func(id, words string, leave func(*client, wire.Subscription)) row {
			return unheard(id, words, func(p *play, c *pair) {
				leave(p.connect("former"), p.filter("a", qos))
				c.client.publish(p.message("a", qos))
			})
		}
		list = append(list,
			unheard("once", "to a message whose Packet Identifier is then reused", func(p *play, c *pair) {
				c.client.publish(p.message("a", qos))
			}),
			unheard("often", fmt.Sprintf("to %d messages", turns), func(p *play, c *pair) {
				for range turns {
					c.client.publish(p.message("a", qos))
				}
			}),
			unheard("resumed", "until the publisher has resumed its Session", func(p *play, c *pair) {
				c.client = p.connectLasting("client").hold(wire.PUBREL)
				c.client.publish(numbered(p.message("a", qos), 1))
				c.client.drop()
				unreleased := c.client.held
				if c.reconnect(nil, persistent); c.client.connack.SessionPresent() {
					c.client.held = unreleased
				}
			}).with(probe.Sessions),
			left("unsubscribed", "after the last UNSUBSCRIBE", func(c *client, s wire.Subscription) {
				c.subscribe(s)
				c.unsubscribe(s.Filter)
			}),
			left("gone", "after the last subscriber has left", func(c *client, s wire.Subscription) {
				c.subscribe(s)
				c.drop()
			}),
			left("group-gone", "after the last member of a group has left", func(c *client, s wire.Subscription) {
				c.subscribe(shared("g", s))
				c.disconnect()
			}).only(wire.V5).with(probe.Shared),
		)
	}
	return append(list, newRow("nobody-will", "", "nobody is subscribed to a will until its client has connected", func(p *play) {
		owner := p.connect("owner", withWill(p.message("will", 1)))
		p.connect("subscriber").subscribe(p.filter("will", 1))
		owner.drop()
	}).with(probe.Wills))
}
