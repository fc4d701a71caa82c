package preflight

import (
	"context"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// versionFilters are where brokers say by retained messages what they are, for
// want of a rule: the first is that of most, the second of those that cluster.
var versionFilters = []wire.Subscription{{Filter: "$SYS/broker/version"}, {Filter: "$SYS/brokers/+/version"}}

// longestName is the most that is kept of what a broker says of itself, in bytes.
const longestName = 200

// introduce asks the broker what it is. One that does not say so, or not at
// once, has no name in the reports. $SYS is outside any topic prefix.
func introduce(ctx context.Context, t probe.Target, v wire.Version) string {
	if t.TopicPrefix != "" {
		return ""
	}
	c := admit(ctx, t, v, plainConnect(t))
	if c == nil {
		return ""
	}
	defer c.leave()
	c.send(wire.Subscribe{ID: 1, Subscriptions: versionFilters})
	c.ping(max(t.Timeout, probe.DefaultTimeout))
	for _, r := range c.conn.All() {
		if p, ok := r.Packet.(wire.Publish); ok && p.Payload != "" && strings.HasPrefix(p.Topic, "$SYS/broker") {
			name := Redact(t, p.Payload)
			return strings.ToValidUTF8(name[:min(len(name), longestName)], "")
		}
	}
	return ""
}

// Redact masks the credentials in a text of the broker, which may repeat what it was sent.
func Redact(t probe.Target, text string) string {
	return wire.NewPrivateTrace(t.Privacy()).Redact(text)
}
