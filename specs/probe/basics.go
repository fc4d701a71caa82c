package probe

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/assess"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A basic is a feature that checks use in passing, without declaring it. Where the broker lacks
// one, a check still runs, and loses only the violations that the lack may explain.
type basic struct {
	Feature
	// explains tells whether the lack may explain a violation in a check with these clients.
	explains func(record.Outcome, []*Client) bool
}

var basics = []basic{
	{OneCopy, func(o record.Outcome, clients []*Client) bool {
		return !slices.Contains(atMostOnce, o.Statement) && slices.ContainsFunc(clients, (*Client).gotCopies)
	}},
	{SeveralSubscriptions, func(_ record.Outcome, clients []*Client) bool { return severalFilters(clients) }},
	// Any two packets that are sent back to back may arrive in one read.
	{JoinedPackets, func(o record.Outcome, _ []*Client) bool { return o.Absence }},
}

// atMostOnce are the statements that rule out a second copy at QoS 0 or 2.
var atMostOnce = []string{"v311/MQTT-4.3.1-1", "v311/MQTT-4.3.3-2", "v5/MQTT-4.3.1-1", "v5/MQTT-4.3.3-10"}

// RequireBasics ends a family unless the broker has the features that all scenarios use.
func (b *Broker) RequireBasics() {
	if b.spec.hasDeclared(QoS1) {
		b.Lacking(string(QoS1))
	}
	if !b.Has(b.Version, QoS1) && b.spec.hasDeclared(Retain) {
		b.requireRetainAtQoS0()
	}
	for _, basic := range basics {
		switch s := b.Features[basic.Key(b.Version)]; s.State {
		case Absent:
			Unsupported("%s", basic.lacking(s))
		case Broken:
			Blocked(s.Statement, "%s", basic.lacking(s))
		}
	}
}

// missingBasics returns the basic features that the broker lacks, for a check with these clients.
func (b *Broker) missingBasics(clients []*Client) (lacks []assess.Lack) {
	for _, basic := range basics {
		if s := b.support(basic.Feature); b.missing(basic.Feature) {
			explains := func(o record.Outcome) bool { return basic.explains(o, clients) }
			lacks = append(lacks, assess.Lack{Statement: s.Statement, Why: basic.lacking(s), Explains: explains})
		}
	}
	return lacks
}

// gotCopies tells whether the client has received two messages with the same topic and payload.
func (c *Client) gotCopies() bool {
	seen := map[[2]string]bool{}
	return slices.ContainsFunc(c.conn.All(), func(r wire.Received) bool {
		p, isMessage := r.Packet.(wire.Publish)
		key := [2]string{p.Topic, p.Payload}
		again := seen[key]
		seen[key] = isMessage || again
		return isMessage && again
	})
}

// severalFilters tells whether the connections of one Client Identifier have asked for different filters.
func severalFilters(clients []*Client) bool {
	first := map[string]string{}
	for _, c := range clients {
		id := c.connect.ClientID
		for _, filter := range c.filters {
			if first[id] = cmp.Or(first[id], filter); first[id] != filter {
				return true
			}
		}
	}
	return false
}
