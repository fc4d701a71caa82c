package fields

import (
	"crypto/rand"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Run is the placeholder that each play replaces by other letters and digits, so that its topics and
// Client Identifiers are new. The replacement is as long as the placeholder: no length in a packet changes.
const Run = "{run}"

// NewRun returns a random replacement for Run.
func NewRun() string { return strings.ToLower(rand.Text()[:len(Run)]) }

// Placeholder matches the placeholders in any letter case.
var Placeholder = regexp.MustCompile(`(?i)\{(run|n)\}`)

// Close stands for the end of the connection in place of a packet type.
const Close wire.Type = 0

// Pattern describes the packets that a step waits for.
type Pattern struct {
	Type wire.Type // or Close
	// Fields must all be in the packet. A name that repeats lists all values of that name, in order.
	Fields List
	// Without are names that the packet must not have.
	Without []string
	// After, if not empty, is the payload of a message that must have arrived before the packet.
	After string
	// Times is how many such packets are meant; 0 means one.
	Times int
	// Within replaces the timeout, unless it is 0.
	Within time.Duration
}

const (
	mostTimes   = 10_000
	longestWait = time.Minute
)

var patternNames = []string{"times", "after", "without", "within"}

// Add checks a name and value, and makes them part of the pattern.
func (p *Pattern) Add(name, value string) (err error) {
	known := slices.Concat(names(p.Type), receivedNames)
	switch canonical := canonicalName(name); {
	case canonical == "within":
		if p.Within, err = time.ParseDuration(strings.ToLower(value)); err != nil || p.Within <= 0 || p.Within > longestWait {
			return fmt.Errorf("within=%.40q: write a time of up to 60s, such as 500ms", value)
		}
	case p.Type == Close:
		return fmt.Errorf("close has no field %.40q: it takes only within=", name)
	case canonical == "times":
		if p.Times, err = strconv.Atoi(value); err != nil || p.Times < 1 || p.Times > mostTimes {
			return fmt.Errorf("times=%.40q: write a number from 1 to %d", value, mostTimes)
		}
	case canonical == "after":
		p.After = value
	case canonical == "without":
		if !slices.Contains(known, canonicalName(value)) {
			return unknownName(p.Type, value, known)
		}
		p.Without = append(p.Without, canonicalName(value))
	default:
		f, err := newField(p.Type, name, value, known, patternNames)
		p.Fields = append(p.Fields, f)
		return err
	}
	return nil
}

// Possible returns an error if no packet on a connection of a version can match.
func (p Pattern) Possible(v wire.Version) error {
	for _, f := range p.Fields {
		switch {
		case f.IsProperty() && v != wire.V5:
			return fmt.Errorf("%s needs MQTT 5.0, so no packet can match: remove it, or connect with v=5", f.Name)
		case slices.Contains(p.Without, f.Name):
			return fmt.Errorf("no packet can have %s and lack it: remove the field or without=%[1]s", f.Name)
		case p.Type == wire.PUBLISH && !f.IsProperty() && len(p.Fields.Values(f.Name)) > 1:
			return fmt.Errorf("%s is given twice, so no packet can match: write a line for each value", f.Name)
		}
	}
	return nil
}

// Count returns how many packets are meant.
func (p Pattern) Count() int { return max(1, p.Times) }

// String returns the pattern as a script has it.
func (p Pattern) String() string {
	text := "close"
	if p.Type != Close {
		text = p.Type.String() + p.Fields.String()
	}
	for _, name := range p.Without {
		text += " without=" + name
	}
	if p.After != "" {
		text += " after=" + Quote(p.After)
	}
	if p.Times > 1 {
		text += fmt.Sprintf(" times=%d", p.Times)
	}
	if p.Within > 0 {
		text += " within=" + p.Within.String()
	}
	return text
}

// Mapped returns the pattern with each text changed.
func (p Pattern) Mapped(change func(Field) string) Pattern {
	p.Fields = p.Fields.Mapped(change)
	p.After = change(Field{"payload", p.After})
	return p
}

// Mapped returns the list with each text changed.
func (l List) Mapped(change func(Field) string) List {
	l = slices.Clone(l)
	for i, f := range l {
		if !f.IsNumber() {
			l[i].Value = change(f)
		}
	}
	return l
}

// Packet is a packet of the server, as patterns see it.
type Packet struct {
	Type   wire.Type
	Fields List
}

// Received describes a packet of the server. A Topic Alias is resolved.
func Received(r wire.Received) Packet {
	if p, ok := r.Packet.(wire.Publish); ok && p.Topic == "" {
		p.Topic = r.Topic
		r.Packet = p
	}
	frame := List{number("flags", r.Flags), number("size", len(r.Raw)), {"bytes", string(r.Raw)}}
	return Packet{r.Type, append(Of(r.Packet), frame...)}
}

// Payload returns the payload of a PUBLISH, or "".
func (p Packet) Payload() string { return p.Fields.Get("payload") }

// Find returns the indexes of the packets that match, among all that a connection has received.
func (p Pattern) Find(packets []Packet) (found []int) {
	due := p.After == ""
	for i, packet := range packets {
		if due && p.Matches(packet) {
			found = append(found, i)
		}
		due = due || packet.Payload() == p.After
	}
	return found
}

// Matches tells whether a packet has the type and the fields.
func (p Pattern) Matches(packet Packet) bool {
	if p.Type == Close || packet.Type != p.Type || slices.ContainsFunc(p.Without, packet.Fields.Has) {
		return false
	}
	differs := func(f Field) bool { return !slices.Equal(p.Fields.Values(f.Name), packet.Fields.Values(f.Name)) }
	return !slices.ContainsFunc(p.Fields, differs)
}

// Size returns the bytes of the pattern's values.
func (p Pattern) Size() int {
	n := len(p.After)
	for _, f := range p.Fields {
		n += len(f.Value)
	}
	return n
}
