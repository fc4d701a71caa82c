package probe

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/profile"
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
	c.b.requireUnbroken(c.lacksInContext(p)...)
	switch p := p.(type) {
	case wire.Connect:
		if p.Will != nil {
			c.b.requireUnbroken(publishFeatures(wire.Publish{Retain: p.Will.Retain})...)
		}
		c.pace(p.ClientID)
	case wire.Publish:
		c.b.requireUnbroken(publishFeatures(p)...)
	case wire.Subscribe:
		c.b.requireUnbroken(subscribeFeatures(p)...)
	}
}

// lacksInContext returns the missing or unmeasured features that a packet uses because of what the clients
// have sent before.
func (c *Client) lacksInContext(p wire.Packet) (lacks []Feature) {
	need := func(f Feature, used func() bool) {
		deferred := c.b.Features[f.Key(c.b.Version)].State == profile.Deferred
		if (deferred || !c.b.Has(c.b.Version, f)) && used() {
			lacks = append(lacks, f)
		}
	}
	switch p := p.(type) {
	case wire.Connect:
		need(RetainForwarded, func() bool { return p.Will != nil && p.Will.Retain }) // a subscription may still follow
		need(Sessions, func() bool { return !p.CleanStart && c.b.spec.connectedAs(p.ClientID) })
		need(Wills, func() bool { return c.showsWill(p.Will, nil) })
	case wire.Publish:
		subscribed := func(other *Client) bool { return mayMatch(other.filters, p.Topic) }
		need(OwnMessages, func() bool { return subscribed(c) })
		need(RetainForwarded, func() bool { return p.Retain && slices.ContainsFunc(c.b.spec.enlisted(), subscribed) })
	case wire.Subscribe:
		need(Wills, func() bool { return c.showsWill(nil, p.Subscriptions) })
	case wire.Unsubscribe:
		need(SelectiveUnsubscribe, func() bool { return c.hasSeveralFilters(p) })
	}
	return lacks
}

// showsWill tells whether the check has a Will Message and a subscription that could show it,
// with the will or the subscriptions that are about to be sent.
func (c *Client) showsWill(will *wire.Will, subscriptions []wire.Subscription) bool {
	wills, filters := []*wire.Will{will}, []string(nil)
	for _, s := range subscriptions {
		filters = append(filters, s.Filter)
	}
	for _, other := range c.b.spec.enlisted() {
		wills, filters = append(wills, other.connect.Will), append(filters, other.filters...)
	}
	return slices.ContainsFunc(wills, func(w *wire.Will) bool { return w != nil && mayMatch(filters, w.Topic) })
}

// hasSeveralFilters tells whether an UNSUBSCRIBE and the Session of the client have more than one filter.
func (c *Client) hasSeveralFilters(p wire.Unsubscribe) bool {
	filters := slices.Clone(p.Filters)
	for _, other := range c.b.spec.enlisted() {
		if other.ID() == c.ID() {
			filters = append(filters, other.filters...)
		}
	}
	return len(slices.Compact(filters)) > 1
}

func mayMatch(filters []string, topic string) bool {
	return slices.ContainsFunc(filters, func(f string) bool { return hasWildcard(f) || strings.HasSuffix(f, topic) })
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
