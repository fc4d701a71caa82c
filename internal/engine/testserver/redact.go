package testserver

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

const mask = "***"

// learnSecrets notes the credentials in a packet.
func (p *peerState) learnSecrets(packet wire.Packet) {
	const most = 100
	properties := wire.PropertiesOf(packet)
	var secrets []string
	if connect, ok := packet.(wire.Connect); ok {
		properties, secrets = connect.Properties, []string{string(connect.Password)}
		if connect.Username != nil {
			secrets = append(secrets, *connect.Username)
		}
	}
	data, _ := properties.First(wire.AuthenticationData)
	for _, secret := range append(secrets, string(data.Bin)) {
		if secret != "" && !slices.Contains(p.secrets, secret) {
			p.secrets = append(p.secrets[max(0, len(p.secrets)-most):], secret)
		}
	}
}

// redactor decides what a trace shows. It shows only what the check or the echo contract has chosen, and the first
// level of other topics. Of any other string it keeps the length and the characters that a rule may be about.
type redactor struct {
	version wire.Version
	token   string
	secrets []string
	device  bool // its Client Identifier may be a credential
}

func (s *Server) redactor() redactor {
	r := redactor{s.Version, "-" + s.token, slices.Clone(s.peer.secrets), s.Device()}
	if r.device && s.peer.clientID != "" {
		r.secrets = append(r.secrets, s.peer.clientID)
	}
	slices.SortFunc(r.secrets, func(a, b string) int { return len(b) - len(a) }) // one may contain another
	return r
}

// word matches what a very short credential has to fill. It is part of other words by chance.
var word = regexp.MustCompile(`[[:alnum:]]+`)

// text returns a text without the credentials.
func (r redactor) text(text string) string {
	const short = 4
	for _, secret := range r.secrets {
		if len(secret) >= short || word.FindString(secret) != secret {
			text = strings.ReplaceAll(text, secret, mask)
			continue
		}
		text = word.ReplaceAllStringFunc(text, func(w string) string {
			if w == secret {
				return mask
			}
			return w
		})
	}
	return text
}

// outline replaces each character by an asterisk, but for separators, wildcards and invalid ones.
func (r redactor) outline(s string) string {
	if r.text(s) != s {
		s = strings.ReplaceAll(r.text(s), mask, "...") // its length would tell something too
	}
	var shown strings.Builder
	for len(s) > 0 {
		c, size := utf8.DecodeRuneInString(s)
		switch {
		case c == utf8.RuneError && size == 1:
			shown.WriteByte(0xff)
		case strings.ContainsRune("/+#\x00", c):
			shown.WriteRune(c)
		default:
			shown.WriteString(strings.Repeat("*", size))
		}
		s = s[size:]
	}
	return shown.String()
}

// ownTopic matches the topics that the checks and the echo contract use, with the characters that checks add.
var ownTopic = regexp.MustCompile(`^((x|\x{feff})?in|out)/(#|\x{feff}?t[0-9\x00\x{fffd}]*(/\+)?)$|^` + OtherTopic + `$`)

// OtherTopic is a topic that no client is expected to subscribe to.
const OtherTopic = "mqttcheck/other"

func (r redactor) topic(s string) string {
	garbledEcho := !r.device && strings.HasPrefix(s, "out/") && r.text(s) == s
	if garbledEcho || ownTopic.MatchString(s) {
		return s
	}
	first, rest, nested := strings.Cut(s, "/")
	if !nested || !strings.HasPrefix(r.text(s), first+"/") { // the latter if a credential begins in the first level
		return r.outline(s)
	}
	return first + "/" + r.outline(rest)
}

// payload shows one of the check. An application may have put data of its own around it.
func (r redactor) payload(s string) string {
	const slack = len(sentinelPrefix) + 8 // for the number of a message, and for a misplaced Packet Identifier
	if before, padding, ok := strings.Cut(s, r.token); ok && len(before) <= slack && strings.Trim(padding, Padding) == "" {
		return s
	}
	return strings.Repeat("*", len(s))
}

// Padding makes a payload longer.
const Padding = "."

func (r redactor) properties(list wire.Properties) wire.Properties {
	list = slices.Clone(list)
	for i, p := range list {
		list[i].Str, list[i].Pair = r.outline(p.Str), [2]string{r.outline(p.Pair[0]), r.outline(p.Pair[1])}
		if list[i].Bin = bytes.Repeat([]byte("*"), len(p.Bin)); p.ID == wire.AuthenticationData {
			list[i].Bin = []byte(mask)
		}
	}
	return list
}

// packet returns the bytes that are shown of a packet that parses.
func (r redactor) packet(e Event) []byte {
	shown := r.fields(e).Append(nil, r.version)
	if bytes.Equal(shown, e.Packet.Append(nil, r.version)) {
		return e.Raw
	}
	shown[0] = e.Raw[0]
	if !bytes.Equal(wire.WithBody(e.Raw, wire.Body(e.Raw)), e.Raw) {
		return wire.Overlong(shown)
	}
	return shown
}

func (r redactor) fields(e Event) wire.Packet {
	switch p := e.Packet.(type) {
	case wire.Connect:
		return r.connect(p, clientjudge.ConnectFlags(e.Raw))
	case wire.Connack:
		p.Properties = r.properties(p.Properties)
		return p
	case wire.Publish:
		p.Topic, p.Payload, p.Properties = r.topic(p.Topic), r.payload(p.Payload), r.properties(p.Properties)
		return p
	case wire.Subscribe:
		p.Subscriptions, p.Properties = slices.Clone(p.Subscriptions), r.properties(p.Properties)
		for i, s := range p.Subscriptions {
			p.Subscriptions[i].Filter = r.topic(s.Filter)
		}
		return p
	case wire.Unsubscribe:
		p.Filters, p.Properties = slices.Clone(p.Filters), r.properties(p.Properties)
		for i, filter := range p.Filters {
			p.Filters[i] = r.topic(filter)
		}
		return p
	case wire.Ack:
		p.Properties = r.properties(p.Properties)
		return p
	case wire.Disconnect:
		p.Properties = r.properties(p.Properties)
		return p
	case wire.Auth:
		p.Properties = r.properties(p.Properties)
		return p
	}
	if e.Kind == clientjudge.FromClient && len(wire.Body(e.Raw)) > 0 { // a packet that only servers send
		return wire.Frame{Type: e.Type(), Body: []byte(mask)}
	}
	return e.Packet
}

func (r redactor) connect(p wire.Connect, flags byte) wire.Connect {
	p.FlagsOverride, p.NoName, p.Properties = &flags, p.ProtocolName == "", r.properties(p.Properties)
	p.ProtocolName = r.text(p.ProtocolName)
	if r.device || r.text(p.ClientID) != p.ClientID {
		p.ClientID = r.outline(p.ClientID)
	}
	if w := p.Will; w != nil {
		p.Will = &wire.Will{
			Topic: r.topic(w.Topic), Payload: []byte(r.payload(string(w.Payload))), Properties: r.properties(w.Properties),
		}
	}
	if p.Username != nil {
		p.Username = new(string)
		*p.Username = mask
	}
	if p.Password != nil {
		p.Password = []byte(mask)
	}
	return p
}

// unreadable returns the beginning that is shown of a packet that does not parse. Its fields are not known, so that
// is only its headers, or a very short packet.
func (r redactor) unreadable(e Event) []byte {
	const harmless, connectHeader = 4, 10
	body := wire.Body(e.Raw)
	header := len(e.Raw) - len(body)
	switch {
	case len(body) <= harmless && e.Type() != wire.PUBLISH:
		return e.Raw
	case e.Type() == wire.CONNECT && bytes.HasPrefix(body, wire.AppendString(nil, "MQTT")):
		return e.Raw[:header+min(len(body), connectHeader)]
	}
	return e.Raw[:header]
}
