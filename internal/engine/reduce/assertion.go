package reduce

import (
	"bytes"
	"slices"
	"strconv"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// An assertion lets a script tell by itself whether the fault shows. The judge or a check has decided that
// the marked behaviour is wrong. The reference brokers only help to put that into a pattern: a candidate
// counts if the broker fails it and every reference broker passes it.

// fault is a violation in one play of a script, beside plays of that script on the reference brokers.
type fault struct {
	script     script.Script
	marks      []wire.Mark
	triggers   [][]byte // the marked packets of the clients
	broker     observed
	references []observed // first the one with the default policies
	// counts tells that the rule is about a packet as such or about their number, and not about one message.
	counts bool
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
			missing = append(missing, candidates(conn, script.Must, f.missing(conn, m.Awaited))...)
		case m.Role != wire.RoleViolation || !found:
		case index >= 0 && f.broker[conn].packets[index].Type == wire.PINGRESP && !f.counts:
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

// missing returns the candidates for a packet that the broker has not sent: what the reference broker has
// sent instead, the marked messages first.
func (f fault) missing(conn int, awaited wire.Type) []fields.Pattern {
	healthy := f.references[0][conn]
	marked, others := []fields.Pattern{{Type: fields.Close}}, []fields.Pattern(nil)
	if awaited != 0 && awaited != wire.DISCONNECT {
		marked = nil
	}
	for i, p := range healthy.packets {
		if healthy.arrivals[i].taken || p.Type == wire.DISCONNECT && awaited != wire.DISCONNECT {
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
		if p.Type == wire.PUBLISH && slices.ContainsFunc(f.triggers, carries) {
			marked = append(marked, patterns...)
		} else if awaited == 0 || p.Type == awaited {
			others = append(others, patterns...)
		}
	}
	return append(marked, others...)
}

func only(l fields.List, name string) fields.List {
	return slices.DeleteFunc(slices.Clone(l), func(f fields.Field) bool { return f.Name != name })
}

// unwanted returns the candidates for a packet that the broker should not have sent so. An index of -1 is a close.
func (f fault) unwanted(conn, index int) []fields.Pattern {
	if index < 0 {
		return f.orTooEarly(conn, fields.Pattern{Type: fields.Close})
	}
	r := f.broker[conn]
	p := r.packets[index]
	if r.arrivals[index].malformed {
		return []fields.Pattern{{Type: p.Type, Fields: only(p.Fields, "bytes")}}
	}
	same := identity(p)
	surplus := same
	if p.Type != wire.PUBLISH && p.Fields.Has("code") && len(p.Fields.Values("code")) <= mostCodes {
		surplus.Fields = slices.Concat(same.Fields, only(p.Fields, "code")) // a refusal may be correct
	}
	if p.Fields.Get("retain") == "1" { // a slow broker may forward the message to a later subscription, with RETAIN 0
		surplus.Fields = slices.Concat(same.Fields, only(p.Fields, "retain"))
	}
	patterns := f.wrongFields(conn, p, same)
	if count := upTo(fields.Pattern{Type: p.Type}, r, index); f.counts && count.Times > 1 {
		patterns = append(patterns, count)
	}
	if f.counts {
		sized := fields.Pattern{Type: p.Type, Fields: only(p.Fields, "size")}
		patterns = append(patterns, f.ifUnanswered(conn, same, sized)...)
		for _, field := range p.Fields { // a packet rule may be about a field that is incidental otherwise
			if field == (fields.Field{Name: "id", Value: "0"}) || field.Name == "topic-alias" && !f.allowsAlias(conn, field) {
				patterns = append(patterns, fields.Pattern{Type: p.Type, Fields: only(p.Fields, field.Name)})
			}
		}
	}
	patterns = append(patterns, upTo(surplus, r, index))
	for _, earlier := range slices.Backward(r.packets[:index]) {
		if late := same; earlier.Payload() != "" {
			late.After = earlier.Payload()
			patterns = append(patterns, late)
		}
	}
	return append(patterns, f.orTooEarly(conn, upTo(surplus, r, index))...)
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

// allowsAlias tells whether a Topic Alias is within the range that the client of a connection has allowed.
func (f fault) allowsAlias(conn int, alias fields.Field) bool {
	n, _ := strconv.Atoi(alias.Value)
	most, _ := strconv.Atoi(f.connect(conn).Get("topic-alias-maximum"))
	return 1 <= n && n <= most
}

// ifUnanswered returns a candidate only for a client that has set a Maximum Packet Size and gets no such packet
// from the reference broker.
func (f fault) ifUnanswered(conn int, same, want fields.Pattern) []fields.Pattern {
	if !f.connect(conn).Has("maximum-packet-size") || len(same.Find(f.references[0][conn].packets)) > 0 {
		return nil
	}
	return []fields.Pattern{want}
}

// orTooEarly returns a candidate, and the same for half of the time after which the reference broker meets it.
func (f fault) orTooEarly(conn int, want fields.Pattern) []fields.Pattern {
	early := want
	if a := f.references[0][conn].meets(want); a != nil && a.after >= time.Second/2 {
		early.Within = (a.after / 2).Truncate(100 * time.Millisecond)
	}
	return []fields.Pattern{want, early}
}

// incidental are the fields that differ between conforming brokers, or follow from other fields.
var incidental = []string{"id", "size", "bytes", "topic-alias", "reason-string"}

// wrongFields returns the candidates in which a packet has values that no reference broker gives it. Those of
// the fixed and variable header go first: brokers differ in their properties.
func (f fault) wrongFields(conn int, p fields.Packet, same fields.Pattern) (patterns []fields.Pattern) {
	var counterparts []fields.Packet
	for _, o := range f.references {
		for _, i := range o[conn].available(same) {
			counterparts = append(counterparts, o[conn].packets[i])
		}
	}
	if len(counterparts) == 0 {
		return nil
	}
	header, properties := same, same
	var names []string
	for _, field := range slices.Concat(p.Fields, counterparts[0].Fields) {
		equal := func(other fields.Packet) bool {
			return slices.Equal(other.Fields.Values(field.Name), p.Fields.Values(field.Name))
		}
		telling := !slices.Contains(incidental, field.Name) && (field.Name != "flags" || p.Type != wire.PUBLISH)
		if slices.Contains(names, field.Name) || !telling || slices.ContainsFunc(counterparts, equal) {
			continue
		}
		names = append(names, field.Name)
		want := &header
		if field.IsProperty() {
			want = &properties
		}
		if want.Fields = slices.Concat(want.Fields, only(p.Fields, field.Name)); !p.Fields.Has(field.Name) {
			want.Without = append(slices.Clone(want.Without), field.Name)
		}
	}
	for _, want := range []fields.Pattern{header, properties} {
		if len(want.Fields)+len(want.Without) > len(same.Fields) {
			patterns = append(patterns, want)
		}
	}
	return patterns
}
