package probe

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// gate ends the check before it sends a packet that uses a broken feature, whether it has
// declared that premise or not. Whatever the broker did next would be blamed on the
// wrong statement, and a close or a silence would pass for the wrong reason.
func (c *Client) gate(p wire.Packet) {
	c.keepToPrefixes(p)
	if c.b.stage != "" { // a scenario asks Actor.Offered
		if connect, ok := p.(wire.Connect); ok {
			c.pace(connect.ClientID)
		}
		return
	}
	c.gateNode(p)
	c.b.requireUnbroken(c.situationalFeatures(p)...)
	switch p := p.(type) {
	case wire.Connect:
		if !p.CleanStart && c.b.missing(Sessions) && c.b.spec.connectedAs(p.ClientID) {
			c.b.requireUnbroken(Sessions)
		}
		if p.Will != nil {
			c.b.requireUnbroken(publishFeatures(wire.Publish{Retain: p.Will.Retain})...)
		}
		c.gateWill(p.Will, nil)
		c.pace(p.ClientID)
	case wire.Publish:
		c.b.requireUnbroken(publishFeatures(p)...)
	case wire.Subscribe:
		c.b.requireUnbroken(subscribeFeatures(p)...)
		for _, s := range p.Subscriptions {
			c.gateWill(nil, []string{s.Filter})
		}
	}
}

// situationalFeatures returns those that a packet uses because of what the clients have sent before.
func (c *Client) situationalFeatures(p wire.Packet) (used []Feature) {
	switch p := p.(type) {
	case wire.Connect:
		if p.Will != nil && p.Will.Retain { // a subscription may still follow
			used = append(used, RetainForwarded)
		}
	case wire.Publish:
		if c.subscribedTo(p.Topic) {
			used = append(used, OwnMessages)
		}
		if p.Retain && slices.ContainsFunc(c.b.spec.enlisted(), func(other *Client) bool { return other.subscribedTo(p.Topic) }) {
			used = append(used, RetainForwarded)
		}
	case wire.Unsubscribe:
		filters := slices.Clone(p.Filters)
		for _, other := range c.b.spec.enlisted() {
			if other.ID() == c.ID() {
				filters = append(filters, other.filters...)
			}
		}
		if len(slices.Compact(filters)) > 1 {
			used = append(used, SelectiveUnsubscribe)
		}
	}
	return used
}

// subscribedTo tells whether a subscription of the client may match a topic.
func (c *Client) subscribedTo(topic string) bool {
	return slices.ContainsFunc(c.filters, func(f string) bool { return hasWildcard(f) || strings.HasSuffix(f, topic) })
}

// gateWill is gate for a Will Message, which a check uses only once it also has a
// subscription that could show it. The will or the filters are about to be sent.
func (c *Client) gateWill(will *wire.Will, filters []string) {
	if !c.b.missing(Wills) {
		return
	}
	wills := []*wire.Will{will}
	for _, other := range c.b.spec.enlisted() {
		wills, filters = append(wills, other.connect.Will), append(filters, other.filters...)
	}
	for _, w := range wills {
		if w != nil && slices.ContainsFunc(filters, func(f string) bool { return hasWildcard(f) || strings.HasSuffix(f, w.Topic) }) {
			c.b.requireUnbroken(Wills)
		}
	}
}

func publishFeatures(p wire.Publish) (used []Feature) {
	if p.QoS == 1 || p.QoS == 2 {
		used = append(used, qosFeature(p.QoS))
	}
	if p.Retain {
		used = append(used, Retain)
	}
	if _, given := p.Properties.First(wire.TopicAlias); given {
		used = append(used, TopicAliases)
	}
	return used
}

func subscribeFeatures(p wire.Subscribe) (used []Feature) {
	use := func(f Feature, uses bool) {
		if uses {
			used = append(used, f)
		}
	}
	_, identified := p.Properties.First(wire.SubscriptionIdentifier)
	use(SubscriptionIDs, identified)
	for _, s := range p.Subscriptions {
		use(Shared, strings.HasPrefix(s.Filter, "$share/"))
		use(Wildcards, hasWildcard(s.Filter))
		use(PlusWildcard, strings.Contains(s.Filter, "+"))
		use(HashWildcard, strings.Contains(s.Filter, "#"))
		use(NoLocal, s.NoLocal)
		use(RetainAsPublished, s.RetainAsPublished)
		use(RetainHandling1, s.RetainHandling == 1)
		// A client that only watches, at QoS 0, asks for 2 to save traffic and does not rely on it.
		use(RetainHandling2, s.RetainHandling == 2 && s.QoS > 0)
	}
	return used
}

func hasWildcard(filter string) bool { return strings.ContainsAny(filter, "#+") }

// enlisted returns the clients that the check has opened so far.
func (s *spec) enlisted() []*Client {
	s.enter()
	defer s.mu.Unlock()
	return slices.Clone(s.clients)
}

// connectedAs tells whether the check has sent a CONNECT with a Client Identifier.
func (s *spec) connectedAs(id string) bool {
	s.enter()
	defer s.mu.Unlock()
	return id != "" && slices.ContainsFunc(s.clients, func(c *Client) bool { return c.connect.ClientID == id })
}
