package probe

import (
	"hash/fnv"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// spread is how the connections of a check or scenario lie on the nodes of a cluster. Nodes
// are numbered from 1. It is guarded by the mutex of its spec.
type spread struct {
	next int // counts the connections, from a number that the id decides
	// pinned is the node of all further connections, and local the feature that asks for that.
	pinned int
	local  Feature
	// changed has the nodes that know of something that the others may not know yet.
	changed map[int]bool
	crossed bool // a client had to wait for that
}

// Spread has the connections of the running check take turns on the nodes of a cluster. Its
// id decides where they begin. They stay on one node if the check needs a feature that the
// nodes do not share, measures times that the waits between nodes would distort, or is
// disruptive: a client harms those on its own node first.
func (b *Broker) Spread(id string, timed, disruptive bool, needs ...Feature) {
	if len(b.Nodes) == 0 {
		return
	}
	sum := fnv.New32a()
	sum.Write([]byte(id))
	s := &b.spec.spread
	s.next = int(sum.Sum32() % uint32(len(b.Nodes)))
	if slices.ContainsFunc(needs, func(f Feature) bool { return f == RetainAsPublished || f == RetainHandling1 || f == RetainHandling2 }) {
		needs = append(slices.Clip(needs), Retain)
	}
	local := func(f Feature) bool { return slices.Contains(b.NodeLocal, f) }
	if disruptive || local(Sessions) || slices.ContainsFunc(needs, local) || timed && b.Settle > b.Second/4 {
		s.pinned = s.next + 1
	}
}

// Spread is that of a Broker, for a scenario.
func (s *Stage) Spread(id string, timed bool, needs ...Feature) {
	s.b.spec.exposure.scenario = id
	s.b.Spread(id, timed, false, needs...)
}

// nodeFor returns the node for a new connection to an address, and 0 if that is none of a cluster.
func (b *Broker) nodeFor(url string, ofCheck bool) int {
	node := slices.Index(b.Nodes, url) + 1
	if node != 1 || b.direct || !ofCheck {
		return node
	}
	b.spec.mu.Lock()
	defer b.spec.mu.Unlock()
	s := &b.spec.spread
	if s.pinned > 0 {
		return s.pinned
	}
	s.next++
	return (s.next-1)%len(b.Nodes) + 1
}

// nodeURL returns the address that the client is connected to.
func (c *Client) nodeURL() string {
	if c.node == 0 {
		return c.url
	}
	return c.b.Nodes[c.node-1]
}

// keepsLocal tells whether the client can send a packet without relying on state that stays
// on another node. The first use of such a feature brings all later connections to its node.
func (c *Client) keepsLocal(p wire.Packet) bool {
	if c.node == 0 || c.b.direct || len(c.b.NodeLocal) == 0 {
		return true
	}
	var used []Feature
	relies := false
	switch p := p.(type) {
	case wire.Connect:
		if p.Will != nil && p.Will.Retain {
			used = []Feature{Retain}
		}
	case wire.Publish:
		used = publishFeatures(p)
	case wire.Subscribe:
		used, relies = subscribeFeatures(p), true
	}
	c.b.spec.mu.Lock()
	defer c.b.spec.mu.Unlock()
	s := &c.b.spec.spread
	for _, f := range used {
		if slices.Contains(c.b.NodeLocal, f) {
			if relies = true; s.pinned == 0 {
				s.pinned, s.local = c.node, f
			}
		}
	}
	return !relies || s.pinned == 0 || s.pinned == c.node
}

// gateNode is gate for what the nodes of a cluster do not share.
func (c *Client) gateNode(p wire.Packet) {
	if c.keepsLocal(p) {
		return
	}
	f, key := c.b.spec.spread.local, "v5/4.8.2-one-member-gets-it"
	if f == Retain {
		key = map[wire.Version]string{wire.V311: "v311/MQTT-3.3.1-6", wire.V5: "v5/MQTT-3.3.1-9"}[c.b.Version]
	}
	Blocked(key, "the check needs %s on several nodes, but each node has its own", f.Title())
}

// propagate waits, before a packet is sent, until the client's node knows what the check has
// done on the others. So each step follows the one before, and a round trip is a barrier, as
// on a single broker.
func (c *Client) propagate(p wire.Packet) {
	if c.node == 0 {
		return
	}
	switch p := p.(type) {
	case wire.Connect:
		if c.b.spec.connectedAs(p.ClientID) || !p.CleanStart {
			c.markHolders(p.ClientID)
			c.step(true, true)
		}
	case wire.Ack:
		c.step(false, p.Type == wire.PUBREL)
	case wire.Pingreq:
		c.step(true, false)
	default:
		c.step(true, true)
	}
}

// markHolders notes the nodes that know of a Client Identifier. A CONNECT with a new one
// concerns no other node until then.
func (c *Client) markHolders(id string) {
	for _, other := range c.b.spec.enlisted() {
		if other.connect.ClientID == id && other.node > 0 {
			other.step(false, true)
		}
	}
}

// step is something that a client does, which follows what was done on other nodes, or
// changes what they have to know.
func (c *Client) step(follows, changes bool) {
	if c.node == 0 {
		return
	}
	spec, s := c.b.spec, &c.b.spec.spread
	spec.mu.Lock()
	defer spec.mu.Unlock()
	if follows && (len(s.changed) > 1 || len(s.changed) == 1 && !s.changed[c.node]) {
		spec.mu.Unlock()
		<-time.After(c.b.Settle)
		spec.mu.Lock()
		s.changed, s.crossed = nil, true
	}
	if changes {
		if s.changed == nil {
			s.changed = map[int]bool{}
		}
		s.changed[c.node] = true
	}
}

// spansNodes tells whether a client has relied on what was done on another node.
func (s *spec) spansNodes() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.spread.crossed
}
