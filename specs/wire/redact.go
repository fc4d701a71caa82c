package wire

import (
	"bytes"
	"fmt"
	"slices"
	"sync"
)

// Privacy says what a Trace must not show, beyond the credential fields of packets.
type Privacy struct {
	// Secrets are user names, passwords and tokens. They are masked in malformed packets
	// too, and a string or payload of the broker that has one is masked as a whole.
	Secrets []string
	// Own are parts of Topic Names by which the messages of the run are known. Of other
	// messages only the first topic level is shown. Without any, all are shown.
	Own []string
}

// redactor decides what a trace shows of each packet, and remembers what it has hidden,
// so that the same can be hidden in texts. It is safe for concurrent use.
type redactor struct {
	secrets []string

	mu      sync.Mutex
	needles []needle
	own     ownership
	hidden  hidden
}

func newRedactor(p Privacy) *redactor {
	secrets := slices.DeleteFunc(slices.Clone(p.Secrets), func(s string) bool { return s == "" })
	slices.Sort(secrets)
	secrets = slices.Compact(secrets)
	d := &redactor{secrets: secrets, needles: needlesOf(secrets), own: newOwnership(p.Own), hidden: hidden{secrets: secrets}}
	d.said(p.Own...)
	return d
}

// sent returns what is shown of one write of the tester.
func (d *redactor) sent(raw []byte, v Version) []byte {
	shown := masked(raw, v, d.secrets)
	d.mu.Lock()
	defer d.mu.Unlock()
	if !bytes.Equal(shown, raw) {
		d.hidden.write(raw, shown)
	}
	for rest := shown; ; {
		size, ok := FrameSize(rest)
		if !ok || size > len(rest) {
			return shown
		}
		if t := Type(rest[0] >> 4); t == CONNECT || t == PUBLISH || t == SUBSCRIBE {
			d.learn(receive(rest[:size], v).Packet)
		}
		rest = rest[size:]
	}
}

// sentTwice tells whether the payload of a PUBLISH is that of several that the tester has sent.
func (d *redactor) sentTwice(packet Packet) bool {
	p, ok := packet.(Publish)
	d.mu.Lock()
	defer d.mu.Unlock()
	return ok && d.own.repeated[p.Payload]
}

// learn takes note of what the broker may send back.
func (d *redactor) learn(p Packet) {
	switch p := p.(type) {
	case Connect:
		if w := p.Will; w != nil {
			d.learn(Publish{Topic: w.Topic, Payload: string(w.Payload), Retain: w.Retain, Properties: w.Properties})
		}
	case Publish:
		d.own.published(p.Topic, p.Payload, p.Retain)
		if len(d.needles) > 0 {
			d.said(texts(p)...)
		}
	case Subscribe:
		for _, s := range p.Subscriptions {
			d.own.topics[s.Filter] = true
		}
	}
}

// said takes note of secrets that are also in the check's own messages, such as the
// password "a" in the topic a/b. Masking those would hide the evidence, and show the
// password to whoever knows the check.
func (d *redactor) said(texts ...string) {
	for i, n := range d.needles {
		d.needles[i].sent = n.sent || slices.ContainsFunc(texts, n.in)
	}
}

// holdsSecret tells whether a text that the broker sent in a packet of a type has one.
func (d *redactor) holdsSecret(t Type, text string) bool {
	return slices.ContainsFunc(d.needles, func(n needle) bool { return !(n.sent && t == PUBLISH) && n.in(text) })
}

// received returns what is shown of a packet of the broker, and whether it is another
// client's message or holds a secret. After another client's message, bytes that do
// not parse may be the rest of it.
func (d *redactor) received(r Received, v Version, afterForeign bool) (shown []byte, foreign, secret bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	shown = r.Raw
	switch p := r.Packet; {
	case r.Err != nil || r.Type == CONNECT || r.Type == SUBSCRIBE || r.Type == UNSUBSCRIBE || afterForeign && garbled(r):
		shown, foreign, secret = d.unreadable(r.Raw, afterForeign)
	default:
		if message, ok := p.(Publish); ok && !d.own.owns(r.Topic, message) {
			p, foreign = d.own.anonymous(message), true
		}
		if len(d.needles) > 0 {
			p = withTexts(p, func(text string) string {
				if !d.holdsSecret(r.Type, text) {
					return text
				}
				secret = true
				return mask
			})
		}
		if foreign || secret {
			shown = reframed(r.Raw, Body(p.Append(nil, v)))
		}
	}
	if hidden := masked(shown, v, nil); !bytes.Equal(hidden, shown) {
		shown, secret = hidden, true
	}
	if !bytes.Equal(shown, r.Raw) {
		d.hidden.packet(hiddenPacket{r.Packet, receiveShown(shown, v).Packet, foreign})
	}
	return shown, foreign, secret
}

// garbled tells whether bytes are likely to parse as a packet only by chance.
func garbled(r Received) bool {
	unknown := func(p Property) bool { return kindOf(p.ID) == kindUnknown }
	return r.Type != PUBLISH && (r.Flags != fixedFlags(r.Type) || slices.ContainsFunc(PropertiesOf(r.Packet), unknown))
}

// concealed is a packet of which only the fixed header is shown.
type concealed struct{ Frame }

func (p concealed) String() string { return fmt.Sprintf("%s flags 0x%x %s", p.Type, p.Flags, mask) }

// receiveShown is receive for what the redactor has returned.
func receiveShown(shown []byte, v Version) Received {
	r := receive(shown, v)
	if string(Body(shown)) == mask {
		r.Packet, r.Err = concealed{Frame{r.Type, r.Flags, []byte(mask)}}, nil
	}
	return r
}

// torn is received for the beginning of a packet with which a connection ended.
func (d *redactor) torn(raw []byte, v Version, afterForeign bool) []byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	shown, _, _ := d.unreadable(raw, afterForeign)
	return masked(shown, v, nil)
}

// unreadable is received for bytes whose fields are not known: if they have to be
// hidden, only the fixed header remains.
func (d *redactor) unreadable(raw []byte, afterForeign bool) (shown []byte, foreign, secret bool) {
	t, body := Type(raw[0]>>4), string(Body(raw))
	foreign = (t == PUBLISH || afterForeign) && len(body) > telltale && !d.own.ownsBytes(body)
	// The bytes of a length may be letters, and the first two may be part of a secret.
	secret = slices.ContainsFunc(d.needles, func(n needle) bool {
		return !(n.sent && t == PUBLISH) && (n.in(string(raw)) || n.in(body))
	})
	if !foreign && !secret {
		return raw, false, false
	}
	shown = reframed(raw, []byte(mask))
	if size, ok := FrameSize(raw); !ok || size > len(raw) {
		shown = WithBody(raw, []byte(mask+"*"))
		shown = shown[:len(shown)-1]
	}
	return shown, foreign, secret
}

// reframed is WithBody that keeps a Remaining Length overlong.
func reframed(raw, body []byte) []byte {
	if n, used, _ := Varint(raw[1:]); used > varintSize(n) {
		return Overlong(WithBody(raw, body))
	}
	return WithBody(raw, body)
}

// outside takes note of a text that the broker sent outside of MQTT packets.
func (d *redactor) outside(text string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.holdsSecret(0, text) {
		d.hidden.value(text, mask)
	}
}

func (d *redactor) text(text string) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.hidden.redact(text, d.own.topics)
}

// withTexts returns a packet of a server with each string, binary value and payload
// replaced.
func withTexts(p Packet, replace func(string) string) Packet {
	ps := slices.Clone(PropertiesOf(p))
	for i, q := range ps {
		switch kindOf(q.ID) {
		case kindString:
			ps[i].Str = replace(q.Str)
		case kindPair:
			ps[i].Pair = [2]string{replace(q.Pair[0]), replace(q.Pair[1])}
		case kindBinary, kindUnknown:
			ps[i].Bin = []byte(replace(string(q.Bin)))
		}
	}
	codes := func(list []byte) []byte {
		if len(list) < telltale {
			return list
		}
		return []byte(replace(string(list)))
	}
	switch p := p.(type) {
	case Connack:
		p.Properties = ps
		return p
	case Publish:
		p.Topic, p.Properties, p.Payload = replace(p.Topic), ps, replace(p.Payload)
		return p
	case Ack:
		p.Properties = ps
		return p
	case Suback:
		p.Properties, p.Codes = ps, codes(p.Codes)
		return p
	case Unsuback:
		p.Properties, p.Codes = ps, codes(p.Codes)
		return p
	case Disconnect:
		p.Properties = ps
		return p
	case Auth:
		p.Properties = ps
		return p
	}
	return p
}

// texts returns what withTexts replaces.
func texts(p Packet) (list []string) {
	withTexts(p, func(text string) string {
		list = append(list, text)
		return text
	})
	return list
}

// measure is a size in the text of a violation. That of a packet with a secret would
// tell the length of the secret.
type measure struct {
	size   any
	secret bool
}

func (m measure) String() string {
	if m.secret {
		return mask
	}
	return fmt.Sprint(m.size)
}
