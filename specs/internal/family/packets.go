package family

import "github.com/mqttcheck/mqttcheck/specs/wire"

// An option changes the CONNECT of an ordinary client. MQTT 3.1.1 leaves out the properties.
type option func(*wire.Connect)

// sessionSeconds is the Session Expiry Interval of a Session that no scenario outlasts.
const sessionSeconds = 600

// persistent resumes the Session, or begins one that outlives the connection.
func persistent(c *wire.Connect) {
	c.CleanStart = false
	expiring(sessionSeconds)(c)
}

// cleanStart discards the Session. After persistent, the new one still outlives the connection in MQTT 5.0.
func cleanStart(c *wire.Connect) { c.CleanStart = true }

// expiring sets the Session Expiry Interval.
func expiring(seconds uint32) option { return having(number(wire.SessionExpiryInterval, seconds)) }

// having sets a property.
func having(property wire.Property) option {
	return func(c *wire.Connect) { c.Properties = set(c.Properties, property) }
}

// withWill makes a message the Will Message.
func withWill(m wire.Publish) option {
	return func(c *wire.Connect) {
		c.Will = &wire.Will{Topic: m.Topic, Payload: []byte(m.Payload), QoS: m.QoS, Retain: m.Retain, Properties: m.Properties}
	}
}

func keepAlive(seconds uint16) option { return func(c *wire.Connect) { c.KeepAlive = seconds } }

func number(id wire.PropertyID, n uint32) wire.Property { return wire.Property{ID: id, Int: n} }

func text(id wire.PropertyID, s string) wire.Property { return wire.Property{ID: id, Str: s} }

func userProperty(name, value string) wire.Property {
	return wire.Property{ID: wire.UserProperty, Pair: [2]string{name, value}}
}

// set returns new properties in which one replaces those with its identifier.
func set(properties wire.Properties, property wire.Property) wire.Properties {
	var list wire.Properties
	for _, p := range properties {
		if p.ID != property.ID {
			list = append(list, p)
		}
	}
	return append(list, property)
}

// filter returns a subscription to a Topic Filter of the scenario.
func (p *play) filter(levels string, qos byte) wire.Subscription {
	return wire.Subscription{Filter: p.topic(levels), QoS: qos}
}

func subscribing(s wire.Subscription) wire.Subscribe {
	return wire.Subscribe{Subscriptions: []wire.Subscription{s}}
}

func (p *play) unsubscribing(levels string) wire.Unsubscribe {
	return wire.Unsubscribe{Filters: []string{p.topic(levels)}}
}

// shared returns the subscription as a Shared Subscription of a group.
func shared(group string, s wire.Subscription) wire.Subscription {
	s.Filter = "$share/" + group + "/" + s.Filter
	return s
}

// errorCode returns a Reason Code of failure that a client may send in an acknowledgement.
func errorCode(t wire.Type) byte {
	if t == wire.PUBCOMP {
		return 0x92 // Packet Identifier not found
	}
	return 0x80
}

// numbered returns the message with a Packet Identifier.
func numbered(m wire.Publish, id uint16) wire.Publish {
	m.ID = id
	return m
}

// retained returns the message with RETAIN 1.
func retained(m wire.Publish) wire.Publish {
	m.Retain = true
	return m
}
