package transcript

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// parse decodes a packet of a client, and tells whether it is valid and means the same to
// every server.
func parse(raw []byte, v wire.Version) (p wire.Packet, legal bool) {
	p, err := wire.Parse(raw[0], wire.Body(raw), v)
	return p, err == nil && wellFormed(p, raw, v) && legalFields(p, v)
}

// onlyUnusual tells whether a packet that is not legal may still be valid: it has a very long or deep Topic Name,
// or belongs to enhanced authentication, whose rules depend on the method.
func (c *Conn) onlyUnusual(p wire.Packet, raw []byte) bool {
	v := c.Version
	authenticates := func(connect *wire.Connect) bool {
		_, namesMethod := connect.Properties.First(wire.AuthenticationMethod)
		return namesMethod
	}
	flattened := func(name string) string {
		if name != "" && legalText(name) && !strings.ContainsAny(name, "+#") {
			return "t"
		}
		return name
	}
	switch p := p.(type) {
	case wire.Auth:
		return wellFormed(p, raw, v) && c.Connect != nil && authenticates(c.Connect)
	case wire.Publish:
		whole := wellFormed(p, raw, v)
		p.Topic = flattened(p.Topic)
		return whole && legalFields(p, v)
	case wire.Connect:
		whole := wellFormed(p, raw, v)
		if p.Will != nil {
			will := *p.Will
			will.Topic = flattened(will.Topic)
			p.Will = &will
		}
		return whole && (authenticates(&p) || legalFields(p, v))
	}
	return false
}

// wellFormed tells whether flags and lengths are as an encoder writes them.
func wellFormed(p wire.Packet, raw []byte, v wire.Version) bool {
	canonical := p.Append(nil, v)
	if bytes.Equal(canonical, raw) {
		return true
	}
	switch p.(type) {
	case wire.Ack, wire.Disconnect: // a Reason Code of 0 and a Property Length of 0 may be written out
		body := wire.Body(raw)
		rest, ok := bytes.CutPrefix(body, wire.Body(canonical))
		return ok && raw[0] == canonical[0] && len(raw) == 2+len(body) && len(rest) <= 2 && len(bytes.Trim(rest, "\x00")) == 0 && len(canonical) <= 5
	}
	return false
}

func legalFields(p wire.Packet, v wire.Version) bool {
	switch p := p.(type) {
	case wire.Connect:
		return legalConnect(p, v)
	case wire.Publish:
		_, aliased := p.Properties.First(wire.TopicAlias)
		return p.QoS <= 2 && (p.QoS == 0 && !p.Dup || p.QoS > 0 && p.ID != 0) &&
			(legalTopic(p.Topic) || p.Topic == "" && aliased) && legalProperties(p.Properties, inPublish)
	case wire.Ack:
		return p.ID != 0 && strings.IndexByte(clientCodes[p.Type], p.Code) >= 0 && legalProperties(p.Properties, inAck)
	case wire.Subscribe:
		return p.ID != 0 && len(p.Subscriptions) > 0 && legalProperties(p.Properties, inSubscribe) &&
			!slices.ContainsFunc(p.Subscriptions, func(s wire.Subscription) bool { return !legalOptions(s, v) })
	case wire.Unsubscribe:
		return p.ID != 0 && len(p.Filters) > 0 && legalProperties(p.Properties, nil)
	case wire.Disconnect:
		return strings.IndexByte(clientCodes[wire.DISCONNECT], p.Code) >= 0 && legalProperties(p.Properties, inDisconnect)
	case wire.Pingreq:
		return true
	}
	return false // AUTH too: what it brings about depends on the method
}

func legalConnect(p wire.Connect, v wire.Version) bool {
	if w := p.Will; w != nil && (w.QoS > 2 || !legalTopic(w.Topic) || !legalProperties(w.Properties, inWill)) {
		return false
	}
	if v != wire.V5 && (p.Password != nil && p.Username == nil || p.ClientID == "" && !p.CleanStart) {
		return false
	}
	return p.ProtocolName == "MQTT" && p.Level == byte(v) && !p.ReservedFlag && legalText(p.ClientID) &&
		(p.Username == nil || legalText(*p.Username)) && legalProperties(p.Properties, inConnect)
}

func legalOptions(s wire.Subscription, v wire.Version) bool {
	if v != wire.V5 && (s.NoLocal || s.RetainAsPublished || s.RetainHandling != 0) {
		return false
	}
	return s.QoS <= 2 && s.RetainHandling <= 2 && s.Reserved == 0
}

// clientCodes are the Reason Codes that a client may send.
var clientCodes = map[wire.Type]string{
	wire.PUBACK:     "\x00\x80\x83\x87\x90\x91\x97\x99",
	wire.PUBREC:     "\x00\x80\x83\x87\x90\x91\x97\x99",
	wire.PUBREL:     "\x00\x92",
	wire.PUBCOMP:    "\x00\x92",
	wire.DISCONNECT: "\x00\x04\x80\x81\x82\x83\x90\x93\x94\x95\x96\x97\x98\x99",
}

// The properties that a client may send once in a packet, beside User Properties.
var (
	inMessage    = []wire.PropertyID{wire.PayloadFormatIndicator, wire.MessageExpiryInterval, wire.ContentType, wire.ResponseTopic, wire.CorrelationData}
	inPublish    = slices.Concat(inMessage, []wire.PropertyID{wire.TopicAlias})
	inWill       = slices.Concat(inMessage, []wire.PropertyID{wire.WillDelayInterval})
	inAck        = []wire.PropertyID{wire.ReasonString}
	inSubscribe  = []wire.PropertyID{wire.SubscriptionIdentifier}
	inDisconnect = []wire.PropertyID{wire.SessionExpiryInterval, wire.ReasonString}
	inConnect    = []wire.PropertyID{
		wire.SessionExpiryInterval, wire.ReceiveMaximum, wire.MaximumPacketSize, wire.TopicAliasMaximum,
		wire.RequestResponseInformation, wire.RequestProblemInformation,
	}
)

func legalProperties(ps wire.Properties, allowed []wire.PropertyID) bool {
	var seen uint
	for _, p := range ps {
		if p.ID != wire.UserProperty {
			i := slices.Index(allowed, p.ID)
			if i < 0 || seen>>i&1 == 1 {
				return false
			}
			seen |= 1 << i
		}
		if !legalValue(p) {
			return false
		}
	}
	return true
}

func legalValue(p wire.Property) bool {
	switch p.ID {
	case wire.PayloadFormatIndicator, wire.RequestResponseInformation, wire.RequestProblemInformation:
		return p.Int <= 1
	case wire.ReceiveMaximum, wire.MaximumPacketSize, wire.TopicAlias, wire.SubscriptionIdentifier:
		return p.Int != 0
	case wire.ResponseTopic:
		return legalTopic(p.Str)
	}
	return legalText(p.Str) && legalText(p.Pair[0]) && legalText(p.Pair[1])
}

// legalText tells whether a string is UTF-8 without the code points that a receiver may
// refuse [section 1.5.4 of MQTT 5.0, 1.5.3 of 3.1.1].
func legalText(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool {
		return r < ' ' || r >= 0x7f && r < 0xa0 || r >= 0xfdd0 && r <= 0xfdef || r&0xfffe == 0xfffe
	})
}

// modest tells whether every server takes a topic or filter of this length and depth.
func modest(name string) bool {
	return name != "" && len(name) <= 256 && strings.Count(name, "/") <= 7 && legalText(name)
}

func legalTopic(name string) bool { return modest(name) && !strings.ContainsAny(name, "+#") }

// sharingPrefixes begin filters that some servers treat as Shared Subscriptions [section 4.7.2].
var sharingPrefixes = []string{"$share", "$SHARE", "$queue", "$$"}

// parseFilter takes a Topic Filter apart [sections 4.7.1 and 4.8.2]. It is not ok if it is
// invalid, or if its meaning is implementation-defined.
func parseFilter(text string, v wire.Version) (pattern string, shared, ok bool) {
	pattern, shared, valid := splitFilter(text, v)
	group := strings.TrimSuffix(strings.TrimPrefix(text, "$share/"), "/"+pattern)
	mayBeShared := slices.ContainsFunc(sharingPrefixes, func(prefix string) bool { return strings.HasPrefix(pattern, prefix) })
	return pattern, shared, valid && modest(pattern) && !mayBeShared && (!shared || modest(group))
}

// splitFilter is parseFilter for every filter that the specification permits.
func splitFilter(text string, v wire.Version) (pattern string, shared, valid bool) {
	pattern = text
	if rest, found := strings.CutPrefix(text, "$share/"); found && v == wire.V5 {
		var group string
		group, pattern, _ = strings.Cut(rest, "/")
		shared = true
		if group == "" || strings.ContainsAny(group, "+#") {
			return pattern, true, false
		}
	}
	levels := strings.Split(pattern, "/")
	for i, level := range levels {
		if level != "+" && strings.ContainsAny(level, "+#") && (level != "#" || i < len(levels)-1) {
			return pattern, shared, false
		}
	}
	return pattern, shared, pattern != "" && legalText(text)
}
