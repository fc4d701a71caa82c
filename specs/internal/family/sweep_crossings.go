package family

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// An ownRequest is a request about the topic that its client is subscribed to.
type ownRequest struct {
	id, name string
	needs    []probe.Feature
	packet   func(p *play, id uint16) wire.Packet
}

var ownRequests = []ownRequest{
	{"qos1", "a PUBLISH at QoS 1", nil, func(p *play, id uint16) wire.Packet { return numbered(p.message(kept, 1), id) }},
	{"qos2", "a PUBLISH at QoS 2", []probe.Feature{probe.QoS2}, func(p *play, id uint16) wire.Packet {
		return numbered(p.message(kept, 2), id)
	}},
	{"subscribe", "a SUBSCRIBE", nil, func(p *play, id uint16) wire.Packet {
		return wire.Subscribe{ID: id, Subscriptions: []wire.Subscription{p.filter(kept, 1)}}
	}},
	{"unsubscribe", "an UNSUBSCRIBE", nil, func(p *play, id uint16) wire.Packet {
		return wire.Unsubscribe{ID: id, Filters: []string{p.topic(kept)}}
	}},
}

// crossings have each request of a client meet a delivery to that client.
func crossings() (list []row) {
	for _, r := range ownRequests {
		add := func(group, words string, v wire.Version, cross func(*play, *client), options ...option) {
			list = append(list, newRow("crossing."+group, r.id, r.name+" "+words, func(p *play) {
				c := p.connectLasting("client", options...)
				cross(p, c)
				p.settle()
				c.release()
				c.publish(p.message(kept, 1))
			}).only(v).with(probe.Sessions).with(r.needs...))
		}
		add("own-message", "in one write after a message to the client itself", 0, func(p *play, c *client) {
			if c.Limit(wire.ReceiveMaximum, 2) < 2 {
				p.stop(unsupported, "the scenario needs more messages in flight than the broker's Receive Maximum")
			}
			c.request(p.message(kept, 1), r.packet(p, 0))
		})
		add("identifier", "with the Packet Identifier of a delivery in flight", 0, func(p *play, c *client) {
			c.hold(firstAcks...)
			p.connect("publisher").publish(p.message(kept, 1))
			if !p.await(wire.PUBLISH, prompt, func() bool { return len(c.deliveries) > 0 }) {
				return // the judge reports the loss
			}
			c.request(r.packet(p, c.deliveries[0].ID))
		})
		add("too-large", "and a PINGREQ after messages that are too large for the client", wire.V5, func(p *play, c *client) {
			var packets []wire.Packet
			for range 4 {
				m := p.message(kept, 0)
				m.Payload += strings.Repeat(".", padding)
				packets = append(packets, m)
			}
			c.request(append(packets, r.packet(p, 0), wire.Pingreq{})...)
		}, having(number(wire.MaximumPacketSize, padding)))
	}
	return append(list, newRow("crossing.version", "", "a CONNECT of the other version while deliveries are in flight", changeVersion).
		with(probe.Sessions))
}

// changeVersion resumes a Session in the other protocol version. The server need not keep the Session,
// but its packets have to be those of the new version.
func changeVersion(p *play) {
	c := p.connectLasting("subscriber", having(number(wire.TopicAliasMaximum, 1))).hold(firstAcks...)
	publisher := p.connect("publisher")
	publisher.publishEach(longLived(p.message(kept, 1)), p.message(kept, 1))
	p.settle()
	c.drop()
	next := p.dial("subscriber #2", p.otherVersion())
	next.nth, next.receives = 2, true
	next.hello(p.stage.ConnectPacket(), []option{persistent, identifiedAs(c.connect.ClientID)})
	next.admitted()
	publisher.publish(p.message(kept, 1))
}
