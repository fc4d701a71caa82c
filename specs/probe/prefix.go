package probe

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Checks with a small Maximum Packet Size leave room for a topic prefix of roomyPrefix bytes.
const (
	smallPackets = 512
	roomyPrefix  = 48
)

// keepToPrefixes skips the check or scenario before it sends a packet that the prefixes rule
// out. The broker's access rules may deny it, and what they do would be blamed on a statement.
func (c *Client) keepToPrefixes(p wire.Packet) {
	if r := c.b.beyondPrefixes(p); r != nil {
		c.b.refuse(r)
	}
	connect, _ := p.(wire.Connect)
	size := connect.Properties.Number(wire.MaximumPacketSize, 0)
	// A scenario is judged by the sizes that its packets have.
	if c.b.stage == "" && size > 0 && size < smallPackets && len(c.b.TopicPrefix) > roomyPrefix {
		SkipFor("needs topics that fit into a small Maximum Packet Size: %s to at most %d bytes", setup.Change("shorten", "topic-prefix"), roomyPrefix)
	}
}

// WithinPrefixes tells whether a packet, valid or not, keeps to the user's prefixes. A
// check asks that of a packet which it can do without: sending one that does not skips the check.
func (b *Broker) WithinPrefixes(raw []byte) bool {
	size, ok := wire.FrameSize(raw)
	if !ok || size > len(raw) || b.TopicPrefix == "" && b.IDPrefix == "" {
		return true
	}
	p, _ := wire.Parse(raw[0], wire.Body(raw[:size]), b.Version)
	return b.beyondPrefixes(p) == nil
}

// beyondPrefixes says what a packet needs that the prefixes rule out, or returns nil.
func (b *Broker) beyondPrefixes(p wire.Packet) *guard.Refusal {
	var names, filters []string
	switch p := p.(type) {
	case wire.Frame: // a lenient broker may take a PUBLISH that is malformed after its Topic Name
		if p.Type == wire.PUBLISH {
			if readable, err := wire.Parse(byte(wire.PUBLISH)<<4, p.Body, wire.V311); err == nil {
				return b.beyondPrefixes(readable)
			}
		}
	case wire.Connect:
		if p.Level != 0 && p.Level != byte(b.Version) { // its fields cannot be told
			return nil
		}
		if r := b.beyondIDPrefix(p.ClientID); r != nil {
			return r
		}
		if p.Will != nil {
			names = append(names, p.Will.Topic)
		}
	case wire.Publish:
		names = append(names, p.Topic)
	case wire.Subscribe:
		for _, s := range p.Subscriptions {
			filters = append(filters, s.Filter)
		}
	case wire.Unsubscribe:
		filters = p.Filters
	}
	for _, filter := range filters {
		if group, shared := strings.CutPrefix(filter, "$share/"); shared {
			_, filter, _ = strings.Cut(group, "/")
		}
		names = append(names, filter)
	}
	for _, name := range names {
		// An empty one names no topic.
		if name != "" && !strings.HasPrefix(name, b.TopicPrefix) && !b.Users.denies(name) {
			return &guard.Refusal{Reason: fmt.Sprintf("needs %s, outside the prefix %s: %s, as a user who may use all topics", kindOfTopic(name), b.TopicPrefix, setup.Without("topic-prefix"))}
		}
	}
	return nil
}

// denies tells whether the user has named a topic or filter for the checks of authorization.
func (u *Users) denies(name string) bool {
	return u != nil && (slices.Contains(u.DeniedPublish, name) || slices.Contains(u.DeniedSubscribe, name))
}

func kindOfTopic(name string) string {
	switch name[0] {
	case '$':
		return "topics that begin with $"
	case '#', '+':
		return "a filter that begins with a wildcard"
	case '/':
		return "topics that begin with /"
	}
	return "other topics"
}

func (b *Broker) beyondIDPrefix(id string) *guard.Refusal {
	number, ordinary := strings.CutPrefix(id, b.clientIDs())
	switch {
	case !strings.HasPrefix(id, b.IDPrefix):
		kind := "a Client Identifier"
		if id == "" {
			kind = "an empty Client Identifier,"
		}
		return &guard.Refusal{Reason: fmt.Sprintf("needs %s without the prefix %s: %s, as a user who may choose any", kind, b.IDPrefix, setup.Without("id-prefix"))}
	case b.LongestID > 0 && len(id) > b.LongestID && ordinary && strings.Trim(number, "0123456789s") == "":
		return &guard.Refusal{Reason: fmt.Sprintf("needs Client Identifiers of more than %d bytes, which the broker may refuse: %s", b.LongestID, setup.Change("shorten", "id-prefix"))}
	}
	return nil
}
