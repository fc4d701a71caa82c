package fields

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// VersionName is how a script writes a protocol version.
func VersionName(v wire.Version) string {
	if v == wire.V5 {
		return "5"
	}
	return "3.1.1"
}

// ParseVersion reads a protocol version.
func ParseVersion(text string) (wire.Version, error) {
	switch text {
	case "5", "5.0":
		return wire.V5, nil
	case "3.1.1", "311", "4":
		return wire.V311, nil
	}
	return 0, fmt.Errorf("%.40q is not a protocol version: write 5 or 3.1.1", text)
}

func number[T byte | uint16 | int](name string, n T) Field { return Field{name, strconv.Itoa(int(n))} }

func flag(name string, set bool) Field {
	if set {
		return Field{name, "1"}
	}
	return Field{name, "0"}
}

func codes(list []byte) (l List) {
	for _, code := range list {
		l = append(l, number("code", code))
	}
	return l
}

// Of returns all fields of a packet.
func Of(packet wire.Packet) List {
	properties := ofProperties(wire.PropertiesOf(packet), false)
	var l List
	switch p := packet.(type) {
	case wire.Connect:
		return ofConnect(p)
	case wire.Connack:
		l = List{flag("session-present", p.SessionPresent()), number("code", p.Code)}
	case wire.Publish:
		l = List{{"topic", p.Topic}, number("qos", p.QoS), flag("dup", p.Dup), flag("retain", p.Retain)}
		if p.QoS > 0 {
			l = append(l, number("id", p.ID))
		}
		return slices.Concat(l, properties, List{{"payload", p.Payload}})
	case wire.Ack:
		l = List{number("id", p.ID), number("code", p.Code)}
	case wire.Subscribe:
		l, properties = List{number("id", p.ID)}, ofProperties(p.Properties, false)
		for _, s := range p.Subscriptions {
			l = append(l, Field{"filter", s.Filter}, number("qos", s.QoS), flag("no-local", s.NoLocal),
				flag("retain-as-published", s.RetainAsPublished), number("retain-handling", s.RetainHandling))
		}
	case wire.Suback:
		l = append(List{number("id", p.ID)}, codes(p.Codes)...)
	case wire.Unsubscribe:
		l, properties = List{number("id", p.ID)}, ofProperties(p.Properties, false)
		for _, filter := range p.Filters {
			l = append(l, Field{"filter", filter})
		}
	case wire.Unsuback:
		l = append(List{number("id", p.ID)}, codes(p.Codes)...)
	case wire.Disconnect:
		l = List{number("code", p.Code)}
	case wire.Auth:
		l = List{number("code", p.Code)}
	}
	return append(l, properties...)
}

func ofConnect(p wire.Connect) List {
	l := List{
		{"v", VersionName(wire.Version(p.Level))}, {"client-id", p.ClientID},
		flag("clean-start", p.CleanStart), number("keep-alive", p.KeepAlive),
	}
	l = append(l, ofProperties(p.Properties, false)...)
	if w := p.Will; w != nil {
		l = append(l, Field{"will-topic", w.Topic}, number("will-qos", w.QoS), flag("will-retain", w.Retain))
		l = append(append(l, ofProperties(w.Properties, true)...), Field{"will-payload", string(w.Payload)})
	}
	if p.Username != nil {
		l = append(l, Field{"username", *p.Username})
	}
	if p.Password != nil {
		l = append(l, Field{"password", string(p.Password)})
	}
	return l
}

// DefaultKeepAlive is that of a CONNECT without the field, in seconds.
const DefaultKeepAlive = 60

// defaults are the values that Build gives a field which is left out.
var defaults = map[string]string{
	"clean-start": "1", "keep-alive": strconv.Itoa(DefaultKeepAlive), "will-qos": "0", "will-retain": "0", "will-payload": "",
	"qos": "0", "dup": "0", "retain": "0", "payload": "", "code": "0",
	"no-local": "0", "retain-as-published": "0", "retain-handling": "0",
}

// Decode returns the type and fields from which Build makes exactly these bytes, without the fields
// that have their default. It fails for bytes that no fields describe, such as a malformed packet.
func Decode(raw []byte, v wire.Version) (t wire.Type, l List, ok bool) {
	if size, ok := wire.FrameSize(raw); !ok || size != len(raw) {
		return 0, nil, false
	}
	p, err := wire.Parse(raw[0], wire.Body(raw), v)
	if err != nil {
		return 0, nil, false
	}
	t = wire.Type(raw[0] >> 4)
	l = slices.DeleteFunc(Of(p), func(f Field) bool {
		value, has := defaults[f.Name]
		return has && value == f.Value
	})
	tooLong := func(f Field) bool { return !f.IsNumber() && uint64(len(f.Value)) > kindOf(f.Name).most }
	again, err := Build(t, v, l)
	return t, l, err == nil && bytes.Equal(again, raw) && !slices.ContainsFunc(l, tooLong)
}

// parts are the fields of a packet, sorted by where they go.
type parts struct {
	values           map[string]Field
	subscriptions    []wire.Subscription
	properties, will wire.Properties
}

func (p parts) text(name string) string   { return p.field(name).Value }
func (p parts) number(name string) uint32 { return p.field(name).number() }
func (p parts) isSet(name string) bool    { return p.number(name) == 1 }

func (p parts) field(name string) Field {
	if f, given := p.values[name]; given {
		return f
	}
	return Field{name, defaults[name]}
}

var onlyInV5 = []string{"code", "no-local", "retain-as-published", "retain-handling"}

func sortFields(t wire.Type, v wire.Version, l List) (p parts, err error) {
	p.values = map[string]Field{}
	for _, f := range l {
		property, isProperty := propertyByName[f.Name]
		_, repeated := p.values[f.Name]
		switch {
		case v != wire.V5 && (isProperty || slices.Contains(onlyInV5, f.Name)):
			return p, fmt.Errorf("%s needs MQTT 5.0: remove it, or connect with v=5", f.Name)
		case isProperty && property.will:
			p.will = append(p.will, property.with(f))
		case isProperty:
			p.properties = append(p.properties, property.with(f))
		case f.Name == "filter":
			p.subscriptions = append(p.subscriptions, wire.Subscription{Filter: f.Value})
		case t == wire.SUBSCRIBE && f.Name != "id":
			if len(p.subscriptions) == 0 {
				return p, fmt.Errorf("%s belongs to a Topic Filter: write it after filter=", f.Name)
			}
			setOption(&p.subscriptions[len(p.subscriptions)-1], f)
		case repeated:
			return p, fmt.Errorf("%s is given twice: remove one", f.Name)
		default:
			p.values[f.Name] = f
		}
	}
	return p, nil
}

func setOption(s *wire.Subscription, f Field) {
	switch f.Name {
	case "qos":
		s.QoS = byte(f.number())
	case "no-local":
		s.NoLocal = f.number() == 1
	case "retain-as-published":
		s.RetainAsPublished = f.number() == 1
	case "retain-handling":
		s.RetainHandling = byte(f.number())
	}
}

// Build returns the bytes of a packet that a client sends. The fields come from New or Decode.
func Build(t wire.Type, v wire.Version, l List) ([]byte, error) {
	p, err := sortFields(t, v, l)
	if err != nil {
		return nil, err
	}
	id, code := uint16(p.number("id")), byte(p.number("code"))
	var packet wire.Packet
	switch t {
	case wire.CONNECT:
		if packet, err = p.connect(v, l); err != nil {
			return nil, err
		}
	case wire.PUBLISH:
		if !l.Has("topic") && !l.Has("topic-alias") {
			return nil, errors.New("PUBLISH has no topic: add topic=")
		}
		if l.Has("id") && p.number("qos") == 0 {
			return nil, errors.New("a PUBLISH at QoS 0 has no Packet Identifier: remove id=, or add qos=1")
		}
		packet = wire.Publish{
			Dup: p.isSet("dup"), QoS: byte(p.number("qos")), Retain: p.isSet("retain"),
			Topic: p.text("topic"), ID: id, Properties: p.properties, Payload: p.text("payload"),
		}
	case wire.PUBACK, wire.PUBREC, wire.PUBREL, wire.PUBCOMP:
		packet = wire.Ack{Type: t, ID: id, Code: code, Properties: p.properties}
	case wire.SUBSCRIBE:
		packet = wire.Subscribe{ID: id, Properties: p.properties, Subscriptions: p.subscriptions}
	case wire.UNSUBSCRIBE:
		packet = wire.Unsubscribe{ID: id, Properties: p.properties, Filters: l.Values("filter")}
	case wire.PINGREQ:
		packet = wire.Pingreq{}
	case wire.DISCONNECT:
		packet = wire.Disconnect{Code: code, Properties: p.properties}
	case wire.AUTH:
		packet = wire.Auth{Code: code, Properties: p.properties}
	default:
		return nil, fmt.Errorf("only a server sends %s: write < to wait for it, or > bytes to send it anyway", t)
	}
	if (t == wire.SUBSCRIBE || t == wire.UNSUBSCRIBE) && len(p.subscriptions) == 0 {
		return nil, fmt.Errorf("%s has no Topic Filter: add filter=", t)
	}
	return wire.Bytes(v, packet), nil
}

func (p parts) connect(v wire.Version, l List) (wire.Connect, error) {
	c := wire.Connect{
		CleanStart: p.isSet("clean-start"), KeepAlive: uint16(p.number("keep-alive")),
		Properties: p.properties, ClientID: p.text("client-id"),
	}
	if l.Has("v") {
		if given, err := ParseVersion(p.text("v")); err != nil || given != v {
			return c, fmt.Errorf("the connection speaks MQTT %s: remove v=, or end the connection first", VersionName(v))
		}
	}
	if slices.ContainsFunc(l, func(f Field) bool { return strings.HasPrefix(f.Name, "will-") }) {
		if !l.Has("will-topic") {
			return c, errors.New("the will has no topic: add will-topic=")
		}
		c.Will = &wire.Will{
			Topic: p.text("will-topic"), Payload: []byte(p.text("will-payload")),
			QoS: byte(p.number("will-qos")), Retain: p.isSet("will-retain"), Properties: p.will,
		}
	}
	if name := p.text("username"); l.Has("username") {
		c.Username = &name
	}
	if l.Has("password") {
		c.Password = append([]byte{}, p.text("password")...)
	}
	return c, nil
}
