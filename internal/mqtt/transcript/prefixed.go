package transcript

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Legal decodes a packet of a client, and tells whether it is valid and means the same to every
// server. In the length and depth of a topic, a prefix that the server is known to accept
// counts as one short level. Topic Filters are left to Pattern.
func Legal(raw []byte, v wire.Version, prefix string) (wire.Packet, bool) {
	p, err := wire.Parse(raw[0], wire.Body(raw), v)
	short := p
	switch p := p.(type) {
	case wire.Publish:
		p.Topic, p.Properties = shorten(p.Topic, prefix), shortenResponse(p.Properties, prefix)
		short = p
	case wire.Connect:
		if p.Will != nil {
			will := *p.Will
			will.Topic, will.Properties = shorten(will.Topic, prefix), shortenResponse(will.Properties, prefix)
			p.Will = &will
		}
		short = p
	}
	return p, err == nil && wellFormed(p, raw, v) && legalFields(short, v)
}

// Pattern returns what a Topic Filter matches topics with, and is Legal for the filter.
func Pattern(filter string, v wire.Version, prefix string) (pattern string, legal bool) {
	pattern, _, _ = parseFilter(filter, v)
	_, _, legal = parseFilter(strings.TrimSuffix(filter, pattern)+shorten(pattern, prefix), v)
	return pattern, legal
}

func shorten(topic, prefix string) string {
	if rest, found := strings.CutPrefix(topic, prefix); found {
		return "p/" + rest
	}
	return topic
}

func shortenResponse(ps wire.Properties, prefix string) (short wire.Properties) {
	for _, p := range ps {
		if p.ID == wire.ResponseTopic {
			p.Str = shorten(p.Str, prefix)
		}
		short = append(short, p)
	}
	return short
}
