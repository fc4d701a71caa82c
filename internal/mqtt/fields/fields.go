// Package fields describes MQTT packets as lists of named values, such as qos=1. Scripts use these
// names to build the packets that they send and to match the packets that they receive.
package fields

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/nearest"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Field is one value of a packet. A number is in decimal, and text is as it is on the wire.
type Field struct{ Name, Value string }

// List has the fields of a packet in their order. A name may repeat.
type List []Field

// Values returns the values of all fields with a name.
func (l List) Values(name string) (values []string) {
	for _, f := range l {
		if f.Name == name {
			values = append(values, f.Value)
		}
	}
	return values
}

// Get returns the first value of a name, or "".
func (l List) Get(name string) string {
	if i := slices.IndexFunc(l, func(f Field) bool { return f.Name == name }); i >= 0 {
		return l[i].Value
	}
	return ""
}

// Has tells whether the list has a field with the name.
func (l List) Has(name string) bool {
	return slices.ContainsFunc(l, func(f Field) bool { return f.Name == name })
}

// Without returns the list without the fields of some names.
func (l List) Without(names ...string) List {
	return slices.DeleteFunc(slices.Clone(l), func(f Field) bool { return slices.Contains(names, f.Name) })
}

// kind is the type of a value: a number up to a maximum, or text up to a length in bytes.
type kind struct {
	text bool
	most uint64
}

var (
	bit       = kind{most: 1}
	twoBits   = kind{most: 3}
	oneByte   = kind{most: math.MaxUint8}
	twoBytes  = kind{most: math.MaxUint16}
	fourBytes = kind{most: math.MaxUint32}
	varint    = kind{most: 1<<28 - 1}
	shortText = kind{text: true, most: math.MaxUint16}
	longText  = kind{text: true, most: varint.most}
)

var kinds = map[string]kind{
	"v": shortText, "client-id": shortText, "clean-start": bit, "keep-alive": twoBytes,
	"username": shortText, "password": shortText,
	"will-topic": shortText, "will-payload": shortText, "will-qos": twoBits, "will-retain": bit,
	"session-present": bit, "code": oneByte, "id": twoBytes,
	"topic": shortText, "qos": twoBits, "dup": bit, "retain": bit, "payload": longText,
	"filter": shortText, "no-local": bit, "retain-as-published": bit, "retain-handling": twoBits,
	"flags": {most: 15}, "size": fourBytes, "bytes": longText,
}

var acknowledgement = []string{"id", "code"}

// ownNames are the fields of each packet type, apart from properties.
var ownNames = map[wire.Type][]string{
	wire.CONNECT: {
		"v", "client-id", "clean-start", "keep-alive", "username", "password",
		"will-topic", "will-payload", "will-qos", "will-retain",
	},
	wire.CONNACK:     {"session-present", "code"},
	wire.PUBLISH:     {"topic", "qos", "dup", "retain", "id", "payload"},
	wire.PUBACK:      acknowledgement,
	wire.PUBREC:      acknowledgement,
	wire.PUBREL:      acknowledgement,
	wire.PUBCOMP:     acknowledgement,
	wire.SUBSCRIBE:   {"id", "filter", "qos", "no-local", "retain-as-published", "retain-handling"},
	wire.SUBACK:      acknowledgement,
	wire.UNSUBSCRIBE: {"id", "filter"},
	wire.UNSUBACK:    acknowledgement,
	wire.DISCONNECT:  {"code"},
	wire.AUTH:        {"code"},
}

// receivedNames are the fields that every received packet has.
var receivedNames = []string{"flags", "size", "bytes"}

// aliases are other spellings of names.
var aliases = map[string]string{"clean-session": "clean-start", "version": "v"}

// TypeOf returns the packet type with a name, in any letter case.
func TypeOf(name string) (wire.Type, bool) {
	for t := wire.CONNECT; t <= wire.AUTH; t++ {
		if strings.EqualFold(name, t.String()) {
			return t, true
		}
	}
	return 0, false
}

// TypeNames returns the names of all packet types.
func TypeNames() (names []string) {
	for t := wire.CONNECT; t <= wire.AUTH; t++ {
		names = append(names, t.String())
	}
	return names
}

// Suggest returns the known name that is nearest to a misspelt one.
func Suggest(name string, known []string) string {
	const longest = 40 // the distance takes quadratic time
	lower := make([]string, len(known))
	for i, k := range known {
		lower[i] = strings.ToLower(k)
	}
	return known[slices.Index(lower, nearest.Names(name[:min(len(name), longest)], lower)[0])]
}

// names returns the fields that a packet type may have. A property is not limited to the types that
// the specification allows it in, since a script may want to violate that.
func names(t wire.Type) []string {
	switch t {
	case wire.PINGREQ, wire.PINGRESP:
		return nil
	case wire.CONNECT:
		return slices.Concat(ownNames[t], propertyNames, willPropertyNames)
	}
	return slices.Concat(ownNames[t], propertyNames)
}

func kindOf(name string) kind {
	if p, ok := propertyByName[name]; ok {
		return p.kind
	}
	return kinds[name]
}

// canonicalName returns a name as the tables have it.
func canonicalName(name string) string {
	name = strings.ToLower(strings.ReplaceAll(name, "_", "-"))
	if alias, ok := aliases[name]; ok {
		return alias
	}
	return name
}

func unknownName(t wire.Type, name string, known []string) error {
	if len(known) == 0 {
		return fmt.Errorf("%s has no fields: remove %.40q", t, name)
	}
	meant := Suggest(name, known)
	if strings.HasPrefix(canonicalName(name), "topic") && slices.Contains(known, "filter") {
		meant = "filter"
	}
	return fmt.Errorf("%s has no field %.40q: did you mean %s?", t, name, meant)
}

// New checks the name and value of a field in a packet that a client sends. others are further names
// that the caller accepts, for the suggestion after a mistake.
func New(t wire.Type, name, value string, others ...string) (Field, error) {
	return newField(t, name, value, names(t), others)
}

func newField(t wire.Type, name, value string, known, others []string) (Field, error) {
	f := Field{canonicalName(name), value}
	if !slices.Contains(known, f.Name) {
		return f, unknownName(t, name, slices.Concat(known, others))
	}
	k := kindOf(f.Name)
	if k.text {
		if uint64(len(value)) > k.most {
			return f, fmt.Errorf("%s has %d bytes: shorten it to %d", f.Name, len(value), k.most)
		}
		if f.Name == userProperty && !strings.Contains(value, ":") {
			return f, fmt.Errorf("%s=%.40q has no colon: write NAME:VALUE", f.Name, value)
		}
		return f, nil
	}
	digits, hex := strings.CutPrefix(strings.ToLower(value), "0x")
	base := 10
	if hex {
		base = 16
	}
	n, err := strconv.ParseUint(digits, base, 64)
	if err != nil || n > k.most {
		return f, fmt.Errorf("%s=%.40q: write a number from 0 to %d", f.Name, value, k.most)
	}
	f.Value = strconv.FormatUint(n, 10)
	return f, nil
}

// IsNumber tells whether the value is a number.
func (f Field) IsNumber() bool { return !kindOf(f.Name).text }

func (f Field) number() uint32 {
	n, _ := strconv.ParseUint(f.Value, 10, 32) // New has checked it
	return uint32(n)
}

// String returns the field as a script has it.
func (f Field) String() string {
	switch {
	case f.Name == "code":
		return fmt.Sprintf("code=0x%02x", f.number())
	case f.IsNumber():
		return f.Name + "=" + f.Value
	}
	return f.Name + "=" + Quote(f.Value)
}

// String returns the fields, each after a space.
func (l List) String() string {
	var b strings.Builder
	for _, f := range l {
		b.WriteString(" " + f.String())
	}
	return b.String()
}
