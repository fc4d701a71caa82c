package probe

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A basic is a feature that checks use in passing, without declaring it. Where the broker lacks
// one, a check still runs, and loses only the violations that the lack may explain.
type basic struct {
	Feature
	// explains tells whether the lack may explain a violation in a check with these clients.
	explains func(Outcome, []*Client) bool
}

var basics = []basic{
	{OneCopy, func(o Outcome, clients []*Client) bool {
		return !slices.Contains(atMostOnce, o.Statement) && slices.ContainsFunc(clients, (*Client).gotCopies)
	}},
	{SeveralSubscriptions, func(_ Outcome, clients []*Client) bool { return severalFilters(clients) }},
	// Any two packets that are sent back to back may arrive in one read.
	{JoinedPackets, func(o Outcome, _ []*Client) bool { return o.Absence }},
}

// atMostOnce are the statements that rule out a second copy at QoS 0 or 2.
var atMostOnce = []string{"v311/MQTT-4.3.1-1", "v311/MQTT-4.3.3-2", "v5/MQTT-4.3.1-1", "v5/MQTT-4.3.3-10"}

// RequireBasics ends a family unless the broker has the features that all scenarios use.
func (b *Broker) RequireBasics() {
	for _, basic := range basics {
		switch s := b.Features[basic.Key(b.Version)]; s.State {
		case Absent:
			Unsupported("%s", basic.lacking(s))
		case Broken:
			Blocked(s.Statement, "%s", basic.lacking(s))
		}
	}
}

// excuseBasics replaces the violations that a missing basic feature may explain.
func (b *Broker) excuseBasics(outcomes []Outcome, clients []*Client) {
	for _, basic := range basics {
		if !b.missing(basic.Feature) {
			continue
		}
		s := b.support(basic.Feature)
		for i, o := range outcomes {
			o.Statement = cmp.Or(o.Statement, subject())
			switch {
			case !o.accuses(), o.Statement == s.Statement, !basic.explains(o, clients):
			case s.State == Absent:
				outcomes[i] = Outcome{Verdict: "unsupported", Reason: basic.lacking(s)}
			default:
				outcomes[i] = blocked(s.Statement, basic.lacking(s))
			}
		}
	}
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
