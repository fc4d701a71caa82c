package client

import (
	"math"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// sessionExpiry is the Session Expiry Interval of the echo contract, in seconds.
const sessionExpiry = 300

// limits are what the server has announced in CONNACK.
type limits struct {
	receiveMaximum, packetSize int
	qos                        byte
	aliasMaximum               uint16
	retain, wildcards, shared  bool
}

// limitsOf applies the defaults of absent properties, which are also the limits of MQTT 3.1.1.
func limitsOf(p packet.Properties) limits {
	return limits{
		receiveMaximum: int(valueOr(p.ReceiveMaximum, math.MaxUint16)),                       // [v5/MQTT-4.9.0-1]
		packetSize:     int(min(valueOr(p.MaximumPacketSize, math.MaxInt32), math.MaxInt32)), // fits any int
		qos:            valueOr(p.MaximumQoS, 2),
		aliasMaximum:   valueOr(p.TopicAliasMaximum, 0), // [v5/MQTT-3.2.2-18]
		retain:         valueOr(p.RetainAvailable, 1) == 1,
		wildcards:      valueOr(p.WildcardSubscriptionAvailable, 1) == 1,
		shared:         valueOr(p.SharedSubscriptionAvailable, 1) == 1,
	}
}

// limitsBeforeConnack assumes the lowest Receive Maximum that a server can announce.
func limitsBeforeConnack(v packet.Version) limits {
	if v == packet.V5 {
		return limitsOf(packet.Properties{ReceiveMaximum: ptr[uint16](1)})
	}
	return limitsOf(packet.Properties{})
}

// connect sends CONNECT as the first packet. [v5/MQTT-3.1.0-1] [v311/MQTT-3.1.0-1] Other packets
// need not wait for CONNACK. [v5/3.1.4-pipelining] [v311/3.1.4-pipelining]
func (c *connection) connect() {
	c.send(c.connectPacket())
	c.after(answerTimeout, func() {
		if !c.established { // [v5/3.2-connack-timeout] [v311/3.2-connack-timeout]
			c.giveUp()
		}
	})
	if c.policy.pipelineRetransmissions && c.session.exists && !c.clean {
		c.retransmit()
	}
	if c.policy.pipelineSubscribe {
		c.subscribeToInput()
	}
}

func (c *connection) connectPacket() *packet.Connect {
	p := &packet.Connect{Version: c.version, CleanStart: c.clean, KeepAlive: c.keepAliveSeconds, ClientID: c.id}
	if !c.policy.alwaysClean {
		p.Properties.SessionExpiryInterval = ptr[uint32](sessionExpiry)
	}
	if c.policy.aliasMaximum > 0 {
		p.Properties.TopicAliasMaximum = ptr(c.policy.aliasMaximum)
	}
	if c.policy.receiveMaximum > 0 {
		p.Properties.ReceiveMaximum = ptr(c.policy.receiveMaximum)
	}
	if c.policy.will {
		p.Will = &packet.Will{Topic: "status/will", Payload: []byte("gone"), QoS: min(1, c.policy.highestQoS)}
		p.Will.Properties = extraProperties()
		p.Will.Properties.WillDelayInterval = ptr[uint32](5)
	}
	if c.policy.userName {
		p.Username = ptr("echo")
	}
	if c.policy.password {
		p.Password = []byte("any\xff\xfebytes") // [v5/3.1.3.6-password-binary] [v311/3.1.3.5-password-binary]
	}
	return p
}

func (c *connection) onConnack(p *packet.Connack) {
	if p.Code != packet.Success {
		c.end = refused // [v5/MQTT-4.13.2-1]
		return
	}
	c.limits = limitsOf(p.Properties)
	if seconds := p.Properties.ServerKeepAlive; seconds != nil { // [v5/MQTT-3.1.2-21] [v5/MQTT-3.2.2-21]
		c.keepAlive = time.Duration(*seconds) * time.Second
	}
	if c.id == "" {
		if c.id = valueOr(p.Properties.AssignedClientIdentifier, ""); c.id == "" {
			c.fail(packet.ProtocolError) // [v5/MQTT-3.2.2-16]
			return
		}
	}
	if !c.settleSession(p.SessionPresent) {
		return
	}
	c.established, c.startClean, c.session.exists = true, false, true
	if c.v5() { // [v5/MQTT-3.1.2-23]
		asked := valueOr(c.connectPacket().Properties.SessionExpiryInterval, 0)
		c.transient = valueOr(p.Properties.SessionExpiryInterval, asked) == 0
	} else { // [v311/MQTT-3.1.2-4] [v311/MQTT-3.1.2-6]
		c.transient = c.clean
	}
	c.faults.established.call(c)
	c.transmit()
	c.subscribe(p.SessionPresent)
}

// settleSession makes the client's state agree with Session Present. It returns false if it has
// ended the connection instead.
func (c *connection) settleSession(present bool) bool {
	expected := c.session.exists && !c.clean
	switch {
	case present && expected:
	case present && (c.v5() || c.clean) && !c.faults.acceptsUnknownSession: // [v5/MQTT-3.2.2-4] [v311/MQTT-3.2.2-1]
		c.startClean = true // or the server would offer that Session for ever
		c.leave(packet.ProtocolError)
		return false
	case !expected: // [v5/MQTT-3.1.2-4] [v311/MQTT-3.1.2-6]
		c.discardSession()
	case c.policy.keepLost: // MQTT 3.1.1 has no rule for a Session that the server has lost
	case c.policy.reconnectClean && c.session.hasMessages():
		c.startClean = true
		c.leave(packet.NormalDisconnection)
		return false
	case c.policy.republishLost: // the application publishes them again, as new messages
		messages := c.session.undelivered()
		c.discardSession()
		c.session.queue = messages
	default: // [v5/MQTT-3.2.2-5]
		c.discardSession()
	}
	return true
}

// discardSession begins a new Session. The packets that were sent before CONNACK belong to it,
// because the server will answer them.
func (c *connection) discardSession() {
	old := c.session
	c.session = newSession()
	for _, f := range old.flights {
		if f.active() {
			c.session.flights = append(c.session.flights, f)
		}
	}
	c.faults.discarded.pass(c, &old)
}
