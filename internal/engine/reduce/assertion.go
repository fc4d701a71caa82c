package reduce

import (
	"bytes"
	"slices"
	"strconv"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/verdict/findings"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// An assertion lets a script tell by itself whether the fault shows. The violated rule says in which respect the
// marked behaviour is wrong, and only that is asserted. A candidate counts if the broker fails it and every
// reference broker passes it. That the broker differs from the reference brokers in another respect is no fault.

// fault is a violation in one play of a script, beside plays of that script on the reference brokers.
type fault struct {
	script     script.Script
	marks      []wire.Mark
	triggers   [][]byte // the marked packets of the clients
	broker     observed
	references []observed // first the one with the default policies
	aspects    []string   // as in findings.Claim
}

// assertion returns the step that the broker fails at the end of the script.
func (f fault) assertion() (script.Step, bool) {
	var granted, missing, unwanted []candidate
	for _, m := range f.marks {
		conn, index, found := f.broker.find(m.Event)
		if m.Role == wire.RoleMissing {
			conn = slices.IndexFunc(f.broker, func(r *received) bool { return r.name == m.Client })
		}
		switch {
		case !f.played(conn):
		case m.Role == wire.RoleMissing:
			missing = append(missing, candidates(conn, script.Must, f.missing(conn, m))...)
		case m.Role != wire.RoleViolation || !found:
		case index >= 0 && f.broker[conn].packets[index].Type == wire.PINGRESP && slices.Equal(f.aspects, []string{findings.Presence}):
			// It only shows that the connection is open. A broker may answer some packets before it closes.
			missing = append(missing, candidate{conn, script.Must, fields.Pattern{Type: fields.Close}})
		case index >= 0 && grants(f.broker[conn].packets[index]):
			// A refusal may be as good as the close that is missing.
			granted = append(granted, candidates(conn, script.Never, f.unwanted(conn, index))...)
		default:
			unwanted = append(unwanted, candidates(conn, script.Never, f.unwanted(conn, index))...)
		}
	}
	for _, c := range slices.Concat(granted, missing, unwanted) {
		if st, latest := f.step(c.conn, c.op, c.want); latest && f.tellsApart(c.conn, st) {
			return st, true
		}
	}
	return script.Step{}, false
}

// candidate is a possible assertion on a connection.
type candidate struct {
	conn int
	op   script.Op
	want fields.Pattern
}

func candidates(conn int, op script.Op, patterns []fields.Pattern) (list []candidate) {
	for _, want := range patterns {
		list = append(list, candidate{conn, op, want})
	}
	return list
}

// grants tells whether a packet accepts a connection or a subscription.
func grants(p fields.Packet) bool {
	code, _ := strconv.Atoi(p.Fields.Get("code"))
	return p.Type == wire.CONNACK && code == 0 || p.Type == wire.SUBACK && code < 0x80
}

// played tells whether a connection of the history is one of the script.
func (f fault) played(conn int) bool {
	return conn >= 0 && conn < len(f.references[0])
}

// step returns the assertion for a connection. It can be written only for the latest one of a client.
func (f fault) step(conn int, op script.Op, want fields.Pattern) (st script.Step, latest bool) {
	opens := slices.DeleteFunc(slices.Clone(f.script), func(st script.Step) bool { return st.Op != script.Open })
	open := opens[conn]
	latest = !slices.ContainsFunc(opens[conn+1:], func(later script.Step) bool { return later.Client == open.Client })
	if a := f.references[0][conn].meets(want); op == script.Must && a != nil && a.after > time.Second {
		const margin = 5 * time.Second // a timer of the broker has to run out first
		want.Within = a.after.Round(time.Second) + margin
	}
	return script.Step{Client: open.Client, Name: open.Name, Op: op, Want: &want}, latest
}

func (f fault) tellsApart(conn int, st script.Step) bool {
	return !f.broker[conn].passes(st) && !slices.ContainsFunc(f.references, func(o observed) bool { return !o[conn].passes(st) })
}

// identity returns the pattern for the message or flow that a packet belongs to.
func identity(p fields.Packet) fields.Pattern {
	want := fields.Pattern{Type: p.Type}
	switch {
	case p.Type == wire.PUBLISH:
		want.Fields = fields.List{{Name: "payload", Value: p.Payload()}}
	case p.Type != wire.PUBREL && p.Fields.Has("id"): // the client has chosen the identifier
		want.Fields = fields.List{{Name: "id", Value: p.Fields.Get("id")}}
	}
	return want
}

// upTo returns a pattern with the count at which a packet of a connection meets it.
func upTo(want fields.Pattern, r *received, index int) fields.Pattern {
	want.Times = slices.Index(r.available(want), index) + 1
	return want
}

// missing returns the candidates for a packet or close that the broker has left out, as the reference broker has
// sent it. If the marks name a message, no other message counts.
func (f fault) missing(conn int, gap wire.Mark) []fields.Pattern {
	if gap.AwaitsClose {
		return []fields.Pattern{{Type: fields.Close}}
	}
	healthy, awaited := f.references[0][conn], gap.Awaited
	var marked, others []fields.Pattern
	for i, p := range healthy.packets {
		if healthy.arrivals[i].taken {
			continue
		}
		plain := identity(p)
		patterns := []fields.Pattern{upTo(plain, healthy, i)}
		for _, name := range []string{"topic", "qos", "subscription-identifier"} { // another copy may have arrived
			if narrow := plain; p.Type == wire.PUBLISH && p.Fields.Has(name) {
				narrow.Fields = slices.Concat(plain.Fields, only(p.Fields, name))
				patterns = append(patterns, narrow)
			}
		}
		carries := func(raw []byte) bool { return p.Payload() != "" && bytes.Contains(raw, []byte(p.Payload())) }
		if p.Type == wire.PUBLISH && awaited == wire.PUBLISH && slices.ContainsFunc(f.triggers, carries) {
			marked = append(marked, patterns...)
		} else if p.Type == awaited {
			others = append(others, patterns...)
		}
	}
	if marked != nil {
		return marked
	}
	return others
}

func only(l fields.List, name string) fields.List {
	return slices.DeleteFunc(slices.Clone(l), func(f fields.Field) bool { return f.Name != name })
}

// unwanted returns the candidates for a packet that the broker should not have sent so. An index of -1 is a close.
func (f fault) unwanted(conn, index int) (patterns []fields.Pattern) {
	if index < 0 {
		return f.orTooEarly(conn, fields.Pattern{Type: fields.Close})
	}
	r := f.broker[conn]
	p := r.packets[index]
	for _, aspect := range f.aspects {
		switch aspect {
		case findings.Presence:
			patterns = append(patterns, f.orTooEarly(conn, upTo(surplus(p), r, index))...)
		case findings.Count:
			patterns = append(patterns, upTo(fields.Pattern{Type: p.Type}, r, index))
		case findings.Order:
			for _, earlier := range slices.Backward(r.packets[:index]) {
				if late := identity(p); earlier.Payload() != "" {
					late.After = earlier.Payload()
					patterns = append(patterns, late)
				}
			}
		default:
			patterns = append(patterns, f.wrongField(conn, p, aspect)...)
		}
	}
	return patterns
}

// surplus returns the pattern for a packet that was not due.
func surplus(p fields.Packet) fields.Pattern {
	want := identity(p)
	if len(p.Fields.Values("code")) <= mostCodes { // a refusal may be correct
		want.Fields = slices.Concat(want.Fields, only(p.Fields, "code"))
	}
	if p.Fields.Get("retain") == "1" { // a slow broker may forward the message to a later subscription, with RETAIN 0
		want.Fields = slices.Concat(want.Fields, only(p.Fields, "retain"))
	}
	return want
}

// wrongField returns the candidate for a packet in which a field has a wrong value or is missing, if there is one.
func (f fault) wrongField(conn int, p fields.Packet, name string) []fields.Pattern {
	want, value := identity(p), only(p.Fields, name)
	switch name {
	case findings.Encoding, "size", "flags": // the value is wrong in any packet of the type
		return []fields.Pattern{{Type: p.Type, Fields: value}}
	case "id", "topic-alias": // the broker may choose any valid value
		if len(value) == 0 || f.isValidChoice(conn, value[0]) {
			return nil
		}
		return []fields.Pattern{{Type: p.Type, Fields: value}}
	}
	if name == "topic" && p.Fields.Get(name) == "" { // no Topic Alias of the connection resolves it
		return []fields.Pattern{{Type: p.Type, Fields: fields.List{{Name: name}}}}
	}
	healthy := f.references[0][conn]
	counterparts := healthy.available(want)
	switch {
	case len(counterparts) == 0:
		return nil
	case len(value) > 0:
		want.Fields = slices.Concat(want.Fields, value)
	case healthy.packets[counterparts[0]].Fields.Has(name):
		want.Without = []string{name}
	default:
		return nil
	}
	return []fields.Pattern{want}
}

const mostCodes = 8

// connect returns the fields of the CONNECT on a connection.
func (f fault) connect(conn int) fields.List {
	opened := -1
	for at, open := range f.script {
		if open.Op != script.Open {
			continue
		}
		if opened++; opened != conn {
			continue
		}
		for _, st := range f.script[at:] {
			if st.Op == script.Send && st.Client == open.Client {
				_, list, _ := fields.Decode(st.Bytes, open.Version)
				return list
			}
		}
	}
	return nil
}

// isValidChoice tells whether a Packet Identifier or Topic Alias is within the range that a connection allows.
func (f fault) isValidChoice(conn int, choice fields.Field) bool {
	n, _ := strconv.Atoi(choice.Value)
	most, _ := strconv.Atoi(f.connect(conn).Get("topic-alias-maximum"))
	return n >= 1 && (choice.Name == "id" || n <= most)
}

// orTooEarly returns a candidate, and the same for half of the time after which the reference broker meets it.
func (f fault) orTooEarly(conn int, want fields.Pattern) []fields.Pattern {
	early := want
	if a := f.references[0][conn].meets(want); a != nil && a.after >= time.Second/2 {
		early.Within = (a.after / 2).Truncate(100 * time.Millisecond)
	}
	return []fields.Pattern{want, early}
}
