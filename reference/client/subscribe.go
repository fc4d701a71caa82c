package client

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// The Topic Filters of the echo contract and of the policy extras.
const (
	inputFilter  = inputPrefix + "#"
	extraFilter  = "extra/+/x"
	sharedFilter = "$share/g/extra"
)

// subscribe sends the requests that follow CONNACK. A SUBSCRIBE whose answer was lost is repeated.
func (c *connection) subscribe(sessionPresent bool) {
	needed := !sessionPresent || !c.session.subscribed || c.policy.alwaysSubscribe
	if needed && !c.policy.pipelineSubscribe {
		c.subscribeToInput()
	}
	if c.policy.extras {
		c.subscribeToExtras()
	}
}

func (c *connection) subscribeToInput() {
	if c.limits.wildcards { // [v5/3.2.2.3.11-wildcard-not-supported]
		c.sendSubscribe(inputFilter)
	}
}

// subscribeToExtras uses the packets that an echo has no need of.
func (c *connection) subscribeToExtras() {
	var filters []string
	if c.limits.wildcards {
		filters = append(filters, extraFilter)
	}
	if c.limits.shared { // [v5/3.2.2.3.13-shared-not-supported]
		filters = append(filters, sharedFilter)
	}
	// Each packet has at least one filter. [v5/MQTT-3.8.3-2] [v5/MQTT-3.10.3-2] [v311/MQTT-3.8.3-3] [v311/MQTT-3.10.3-2]
	if len(filters) > 0 {
		c.sendSubscribe(filters...)
		c.request(&packet.Unsubscribe{ID: c.newIdentifier(), Filters: filters})
	}
}

func (c *connection) sendSubscribe(filters ...string) {
	p := &packet.Subscribe{ID: c.newIdentifier()}
	for _, filter := range filters {
		p.Subscriptions = append(p.Subscriptions, packet.Subscription{Filter: filter, QoS: c.policy.highestQoS})
	}
	c.request(p)
}

func (c *connection) request(p packet.Packet) {
	c.requests = append(c.requests, p)
	c.send(p)
}

func requestID(p packet.Packet) uint16 {
	if subscribe, ok := p.(*packet.Subscribe); ok {
		return subscribe.ID
	}
	return p.(*packet.Unsubscribe).ID
}

// takeRequest removes and returns the request with an identifier, or nil.
func (c *connection) takeRequest(id uint16) packet.Packet {
	for i, p := range c.requests {
		if requestID(p) == id {
			c.requests = slices.Delete(c.requests, i, i+1)
			return p
		}
	}
	return nil
}

// onSuback ignores an answer to no request, for which the specification has no rule.
func (c *connection) onSuback(p *packet.Suback) {
	request, known := c.takeRequest(p.ID).(*packet.Subscribe)
	switch {
	case !known:
	case len(p.Codes) != len(request.Subscriptions):
		c.fail(packet.ProtocolError) // [v5/MQTT-3.8.4-6] [v311/MQTT-3.8.4-5]
	case len(p.Codes) > 0 && request.Subscriptions[0].Filter == inputFilter:
		c.session.subscribed = true
	}
}

func (c *connection) onUnsuback(p *packet.Unsuback) {
	request, known := c.takeRequest(p.ID).(*packet.Unsubscribe)
	if known && c.v5() && len(p.Codes) != len(request.Filters) {
		c.fail(packet.ProtocolError) // [v5/MQTT-3.11.3-1]
	}
}
