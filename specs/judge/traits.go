package judge

import (
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Traits returns the versions that the clients of a history use, and the things they do that
// nobody does in passing. A fault that needs a trait cannot explain a history without it.
func Traits(h wire.History) []string {
	t := transcript.Read(h, func(string) string { return underTest })
	has := map[string]bool{}
	note := func(trait string, used bool) {
		if used {
			has[trait] = true
		}
	}
	for _, c := range t.Conns {
		note("v5", c.V5())
		note("v311", !c.V5())
		note("invalid", c.Doubt < never)
		note("packet-limit", c.Connect != nil && hasPacketLimit(c))
	}
	for _, m := range t.Messages {
		_, aliased := m.Packet.Properties.First(wire.TopicAlias)
		note("will", m.Will)
		note("expiry", m.Expires())
		note("alias", aliased)
	}
	for _, s := range t.Subscriptions {
		note("shared", s.Of.Shared)
	}
	return slices.Sorted(maps.Keys(has))
}
