package probe

import (
	"reflect"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// welcome returns the CONNACK that the client got, the zero value without one.
func (c *Client) welcome() wire.Connack {
	r, _ := c.conn.Find(func(r wire.Received) bool {
		_, ok := r.Packet.(wire.Connack)
		return ok
	})
	ack, _ := r.Packet.(wire.Connack)
	return ack
}

// Announced returns the value of a property of the CONNACK that the client
// got, and whether it was given.
func (c *Client) Announced(id wire.PropertyID) (uint32, bool) {
	p, given := c.welcome().Properties.First(id)
	return p.Int, given
}

// Limit returns the number that a property of the CONNACK has, or what its
// absence stands for.
func (c *Client) Limit(id wire.PropertyID, absent uint32) uint32 {
	if n, given := c.Announced(id); given {
		return n
	}
	return absent
}

// MaximumQoS returns the highest QoS at which the client may publish
// [v5/MQTT-3.2.2-11], and can according to the profile.
func (c *Client) MaximumQoS() byte {
	most := c.announcedQoS()
	for most > 0 && c.b.missing(qosFeature(most)) {
		most--
	}
	return most
}

// announcedQoS returns the Maximum QoS of the CONNACK. MQTT 3.1.1 has none.
func (c *Client) announcedQoS() byte { return peer.MaximumQoS(c.welcome()) }

// qosFeature returns the feature of QoS 1 or 2.
func qosFeature(qos byte) Feature {
	if qos == 1 {
		return QoS1
	}
	return QoS2
}

// leastExpiry is the shortest Session Expiry Interval, in seconds, that no check outlasts.
const leastExpiry = 10

// Lasts ends the spec as unsupported where the client asked for a Session that
// outlives its connection, and CONNACK leaves it next to no time
// [v5/3.2.2.3.2-session-expiry-override].
func (c *Client) Lasts() {
	asked := c.connect.Properties.Number(wire.SessionExpiryInterval, 0)
	if left := c.Limit(wire.SessionExpiryInterval, asked); left < min(asked, leastExpiry) {
		Unsupported("CONNACK says Session Expiry Interval = %d", left)
	}
}

// honour ends the spec as unsupported where a packet asks for what the broker
// said in CONNACK that it does not offer, or showed in MQTT 3.1.1.
func (c *Client) honour(p wire.Packet) {
	switch p := p.(type) {
	case wire.Connect:
		if c.b.refusesKeepAlive(p) {
			Unsupported("the check needs Keep Alive %d, and in MQTT 3.1.1 the broker is only known to accept 1 to %d", p.KeepAlive, c.b.LongestKeepAlive)
		}
		c.plain = c.connect.ClientID == "" && c.b.isPlain(p)
	case wire.Ack:
		c.requireIdentifier(p)
		c.honourAck(p)
	}
	if !c.b.V5() {
		if p, ok := p.(wire.Publish); ok {
			c.b.require(publishFeatures(p)...)
		}
		return
	}
	lacks := func(id wire.PropertyID, name string) {
		if v, given := c.Announced(id); given && v == 0 {
			Unsupported("CONNACK says %s = 0", name)
		}
	}
	switch p := p.(type) {
	case wire.Connect:
		if p.Will == nil || c.url != c.b.Target.URL {
			return
		}
		if why, ok := c.b.Lacks["v5:retain"]; ok && p.Will.Retain {
			Unsupported("%s", why)
		}
		for qos := byte(1); qos <= p.Will.QoS; qos++ {
			if why, ok := c.b.Lacks["v5:qos"+string('0'+rune(qos))]; ok {
				Unsupported("%s", why)
			}
		}
	case wire.Publish:
		if most := c.announcedQoS(); p.QoS > most {
			Unsupported("CONNACK says Maximum QoS = %d", most)
		}
		if p.Retain {
			lacks(wire.RetainAvailable, "Retain Available")
		}
		c.fits(p)
	case wire.Subscribe:
		for _, s := range p.Subscriptions {
			if strings.HasPrefix(s.Filter, "$share/") {
				lacks(wire.SharedSubscriptionAvailable, "Shared Subscription Available")
			}
			if strings.ContainsAny(s.Filter, "#+") {
				lacks(wire.WildcardSubscriptionAvailable, "Wildcard Subscription Available")
			}
		}
		if _, given := p.Properties.First(wire.SubscriptionIdentifier); given {
			lacks(wire.SubscriptionIdentifierAvailable, "Subscription Identifiers Available")
		}
		c.fits(p)
	case wire.Unsubscribe:
		c.fits(p)
	}
}

// requireIdentifier blocks the check where it would acknowledge a delivery that has Packet
// Identifier 0. The broker may close the connection for that acknowledgement.
func (c *Client) requireIdentifier(p wire.Ack) {
	if p.ID != 0 {
		return
	}
	if r, found := c.conn.Find(func(r wire.Received) bool {
		p, _ := r.Packet.(wire.Publish)
		return p.QoS > 0 && p.ID == 0
	}); found {
		key := "v311/MQTT-2.3.1-1"
		if c.b.V5() {
			key = "v5/MQTT-2.2.1-4"
		}
		Blocked(key, "%s cannot acknowledge %s", c.name, r.Packet)
	}
}

// honourAck ends the spec where a packet of a QoS 2 flow goes to a broker without that
// QoS, which may close the connection for it (4.13.1), unless the broker has itself sent
// packets of such a flow.
func (c *Client) honourAck(p wire.Ack) {
	if p.Type == wire.PUBACK || c.MaximumQoS() == 2 {
		return
	}
	if _, inFlow := c.conn.Find(func(r wire.Received) bool {
		p, _ := r.Packet.(wire.Publish)
		return p.QoS == 2 || r.Type == wire.PUBREC || r.Type == wire.PUBREL
	}); inFlow {
		return
	}
	if most := c.announcedQoS(); most < 2 {
		Unsupported("the check sends %s, and CONNACK says Maximum QoS = %d", p.Type, most)
	}
	c.b.Require(QoS2)
}

// refusesKeepAlive tells whether a CONNECT exceeds a limit that MQTT 3.1.1 cannot announce.
// Keep Alive 0 is the longest of all.
func (b *Broker) refusesKeepAlive(p wire.Connect) bool {
	return !b.V5() && b.LongestKeepAlive > 0 && (p.KeepAlive == 0 || p.KeepAlive > b.LongestKeepAlive)
}

// isPlain tells whether a CONNECT is that of an ordinary client with a new Client
// Identifier.
func (b *Broker) isPlain(p wire.Connect) bool {
	return strings.HasPrefix(p.ClientID, b.clientIDs()) && len(p.ClientID)-len(b.IDPrefix) <= longestID &&
		strings.Trim(p.ClientID[len(b.clientIDs()):], "0123456789") == "" &&
		!b.spec.connectedAs(p.ClientID) && reflect.DeepEqual(p, b.plainConnect(p.ClientID))
}

// refusedPlain tells whether the broker has refused a CONNECT like those that it has
// accepted before. Whatever the code, it is then full.
func (c *Client) refusedPlain() bool {
	return c.plain && c.b.tookPlainConnect() && c.welcome().Code != 0
}

// fits ends the spec as unsupported where a packet is larger than the broker
// takes [v5/MQTT-3.2.2-15].
func (c *Client) fits(p wire.Packet) {
	most, given := c.Announced(wire.MaximumPacketSize)
	if !given {
		return
	}
	if size := len(p.Append(nil, c.b.Version)); uint64(size) > uint64(most) {
		Unsupported("the check sends %d bytes, and CONNACK says Maximum Packet Size = %d", size, most)
	}
}

// grantable ends the spec as unsupported where the set-up subscribes in MQTT
// 3.1.1 to what the broker has shown that it does not grant. A spec that is
// about the answer sends its SUBSCRIBE itself.
func (c *Client) grantable(p wire.Subscribe, lower bool) {
	if c.b.V5() {
		return // CONNACK says it [honour]
	}
	for _, s := range p.Subscriptions {
		if strings.ContainsAny(s.Filter, "#+") {
			c.b.Lacking("wildcard")
		}
		if s.QoS == 0 || lower || c.b.fallBack(s.QoS) {
			continue
		}
		if why, ok := c.b.Lacks[qosFeature(s.QoS).Key(c.b.Version)]; ok {
			Unsupported("%s", why)
		}
	}
}
