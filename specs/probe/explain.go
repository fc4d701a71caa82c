package probe

import (
	"cmp"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/onsi/gomega/matchers"
	"github.com/onsi/gomega/types"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// claim is an assertion without its value.
type claim struct {
	matcher types.GomegaMatcher
	want    bool // false for NotTo
	note    string
	fails   bool // it is more than a warning
}

// values says what the matcher of the claim asks for; "" where that cannot be said.
func (c claim) values() string {
	if contains, ok := c.matcher.(*matchers.ContainElementMatcher); ok && !c.want {
		return joined("none with ", phrase(contains.Element, ""))
	}
	if !c.want {
		return joined("not ", phrase(c.matcher, ""))
	}
	return phrase(c.matcher, "")
}

// longestAside bounds in bytes the values that follow a note.
const longestAside = 80

var (
	quotedOrNumber = regexp.MustCompile(`"[^"]*"|\b(0x[0-9A-Fa-f]{2}|[0-9]+)\b`)
	fieldOrText    = regexp.MustCompile(`"|[A-Z][A-Za-z]{2}|payload|code`)
)

// expected says what the claim asks for: its note, and the fields and texts that the note
// does not name. A number says nothing here; [claim.contrast] has it.
func (c claim) expected() string {
	values := c.values()
	_, plain := c.matcher.(worded)
	adds := slices.ContainsFunc(quotedOrNumber.FindAllString(values, -1), func(value string) bool {
		return !strings.Contains(c.note, strings.Trim(value, `"`)) || len(value) > len(`"0x00"`) || value[0] == '"' && !strings.HasPrefix(value, `"0x`)
	})
	switch named := fieldOrText.MatchString(values); {
	case c.note == "" && (named || plain):
		return values
	case c.note == "":
		return cmp.Or(joined("the value is ", values), "what the statement requires")
	case plain || !named || !adds || len(values) > longestAside:
		return c.note
	}
	return c.note + " (" + values + ")"
}

// contrast holds a value that a check has derived against the claim, before what was observed.
func (c claim) contrast(v any, p proof) proof {
	rule := record.ValueAssertion
	subject := "the value is "
	if list, ok := elements(v); ok && len(list) == 0 {
		p.rule = record.ListAssertion
		p.observed = "there is none; " + p.observed
		return p
	} else if len(list) > 1 {
		subject = "the values are "
		rule = record.ListAssertion
	} else if _, count := v.(int); count {
		subject = "the number is "
	} else if _, delay := v.(time.Duration); delay {
		subject = "the delay is "
	}
	if code := strings.Trim(show(v), `"`); strings.HasPrefix(code, "0x") && strings.Contains(p.observed, code) {
		return p
	}
	p.rule = rule
	p.observed = subject + show(v) + joined(" and should be ", strings.TrimPrefix(c.values(), "including ")) + "; " + p.observed
	return p
}

// explain makes the outcome of a claim that does not hold for a value. What cannot be
// pinned on a packet of the broker counts as an absence, and so is confirmed.
func (s *spec) explain(c claim, actual any) Outcome {
	e := s.evidence()
	var p proof
	switch v := actual.(type) {
	case Answer:
		p = e.ofAnswer(c, v)
	case *Client:
		p = e.ofClient(c, v)
	case wire.Received, wire.Packet, string:
		p = e.ofPacket(c, v)
	default:
		if r, ok := e.withCodes(v); ok {
			p = e.violation(r)
		} else if list, ok := elements(v); ok {
			p = e.ofList(c, list)
		} else {
			p = e.ofValue(c, v)
		}
	}
	excuse := e.excuse(p)
	if p.served && !c.fails { // a late close is worth a second run only where the check fails
		p.absence = false
	}
	return Outcome{
		Reason: cmp.Or(c.note, c.expected()), Expected: c.expected(), Observed: p.observed, Marks: &p.marks, Absence: p.absence,
		excuse:   excuse,
		Identity: e.identity(p),
	}
}

func (e evidence) ofAnswer(c claim, a Answer) proof {
	switch {
	case a.client == nil: // the check has made it up
		return e.latest()
	case a.Came:
		return e.ofRead(c, read{client: a.client, packet: a.Received})
	}
	p := e.missing(a.client, a.kinds, wantedPayload(c.matcher))
	p.observed, p.awaited = a.client.name+": "+a.GomegaString(), a.full
	return p
}

func (e evidence) ofClient(c claim, client *Client) proof {
	if w, _ := c.matcher.(worded); w.ends != c.want { // it should have been served
		return e.missing(client, []wire.Type{wire.PINGRESP}, "")
	}
	return e.stillOpen(client)
}

func (e evidence) ofPacket(c claim, v any) proof {
	if r, ok := e.find(v); ok && v != "" {
		return e.ofRead(c, r)
	}
	return e.ofValue(c, v)
}

// ofRead explains a packet that is not as claimed. Another message than the one that was
// due shows only that this one has not come yet.
func (e evidence) ofRead(c claim, r read) proof {
	p := e.violation(r)
	field, words := decidingField(c.matcher, r.packet.Packet)
	if field != "" {
		p.observed = fmt.Sprintf("%s received %s with %s: %s", r.client.name, r.packet.Type, words, r.packet.GomegaString())
	}
	p.absence = field == "Payload" && c.want
	return p
}

// ofList explains a list of packets, of their payloads, or of anything else.
func (e evidence) ofList(c claim, list []any) proof {
	surplus, lacking := c.differences(list)
	if len(lacking) == 0 {
		var reads []read
		for _, v := range surplus {
			if r, ok := e.find(v); ok && len(reads) < mostShown {
				reads = append(reads, r)
			} else if client := e.named(v); client != nil && len(reads) == 0 {
				return e.ofCases(client, surplus)
			}
		}
		if len(reads) > 0 {
			p := e.violation(reads...)
			if _, payloads := surplus[0].(string); payloads && len(list) > 1 {
				p.observed = reads[0].client.name + " received " + show(list)
			}
			return p
		}
	}
	p := e.latest()
	if client := e.lastReceiver(); client != nil && (len(lacking) > 0 || len(list) == 0) && ofMessages(list, lacking) {
		payload := ""
		if len(lacking) > 0 {
			payload = wantedPayload(lacking[0])
		}
		awaited := p.awaited
		p = e.missing(client, []wire.Type{wire.PUBLISH}, payload)
		p.observed, p.awaited = client.name+" received no such message", awaited
		if len(list) > 0 {
			p.observed = client.name + " received only " + show(list)
		}
		if r, ok := e.instead(c, surplus, list); ok {
			p.marks = slices.Insert(p.marks, len(p.marks)-1, wire.Mark{Event: r.packet.Event, Role: wire.RoleViolation})
		}
		return p
	}
	if len(list) > 0 {
		p = e.lastOf(list[0], p)
	}
	return c.contrast(list, p)
}

// instead returns a packet that came in the place of one that a list lacks: one that the
// claim rules out, or the only one.
func (e evidence) instead(c claim, surplus, list []any) (read, bool) {
	if _, open := c.matcher.(*matchers.ContainElementsMatcher); !open && len(surplus) > 0 {
		return e.find(surplus[0])
	}
	if len(list) == 1 {
		if p, ok := list[0].(wire.Publish); ok && wantedPayload(c.matcher) == "" {
			return e.find(p)
		}
	}
	return read{}, false
}

// ofCases explains a list of connections, each named after the fault that it sent, on which
// the broker did not react. first is the first of them.
func (e evidence) ofCases(first *Client, cases []any) proof {
	p := e.stillOpen(first)
	if _, closed := e.closedByBroker(first); closed {
		p.marks[len(p.marks)-1].Text = "a reaction to the error"
	}
	p.observed = "the broker accepts these cases: " + show(cases)
	return p
}

// ofMessages tells whether the elements of lists are messages or their payloads.
func ofMessages(lists ...[]any) bool {
	return !slices.ContainsFunc(slices.Concat(lists...), func(v any) bool {
		switch v.(type) {
		case string, wire.Publish, types.GomegaMatcher:
			return false
		}
		return true
	})
}

// ofValue explains a value that the check has taken from what it read last.
func (e evidence) ofValue(c claim, v any) proof {
	p := e.latest()
	switch v.(type) {
	case bool:
		return p
	case byte, uint16, uint32, string: // a field of that packet, and no count
		p.absence = p.marks == nil || slices.ContainsFunc(p.marks, func(m wire.Mark) bool { return m.Role == wire.RoleMissing })
	}
	return c.contrast(v, e.lastOf(v, p))
}

// lastOf corrects the proof by the wait that ends a collection of messages, if the value is no
// count but a field of one of them.
func (e evidence) lastOf(v any, p proof) proof {
	switch v.(type) {
	case byte, uint16, uint32, []uint32:
	default:
		return p
	}
	i := slices.IndexFunc(p.marks, func(m wire.Mark) bool { return m.Role == wire.RoleMissing && m.Text == wire.PUBLISH.String() })
	for _, r := range slices.Backward(e.reads) {
		if i >= 0 && r.client.name == p.marks[i].Client && r.packet.Type == wire.PUBLISH && !e.incidental(r) {
			found := e.violation(r)
			p.observed, p.marks = found.observed, found.marks
			break
		}
	}
	return p
}

// differences returns the elements of a list that contradict the claim, and what it asks
// for that the list lacks.
func (c claim) differences(list []any) (surplus, lacking []any) {
	those := func(expected any, is bool) []any {
		return slices.DeleteFunc(slices.Clone(list), func(v any) bool { return matches(expected, v) != is })
	}
	var wanted []any
	switch m := c.matcher.(type) {
	case *matchers.HaveEachMatcher:
		return those(m.Element, false), nil
	case *matchers.ContainElementMatcher:
		if !c.want {
			return those(m.Element, true), nil
		}
		return nil, []any{m.Element}
	case *matchers.BeEmptyMatcher:
		return list, nil
	case *matchers.HaveLenMatcher:
		return list[min(m.Count, len(list)):], nil
	case *matchers.ContainElementsMatcher:
		wanted = flat(m.Elements)
	case *matchers.ConsistOfMatcher:
		wanted = flat(m.Elements)
	case *matchers.HaveExactElementsMatcher:
		wanted = flat(m.Elements)
	case *matchers.EqualMatcher:
		wanted = flat([]any{m.Expected})
	default:
		return nil, nil
	}
	surplus = slices.Clone(list)
	for _, w := range wanted {
		if i := slices.IndexFunc(surplus, func(v any) bool { return matches(w, v) }); i >= 0 {
			surplus = slices.Delete(surplus, i, i+1)
		} else {
			lacking = append(lacking, w)
		}
	}
	if len(surplus)+len(lacking) == 0 { // the first that is out of order
		for i, w := range wanted {
			if !matches(w, list[i]) {
				return list[i : i+1], nil
			}
		}
	}
	return surplus, lacking
}

// wantedPayload returns the payload that a matcher, or a plain value, asks for; "" where
// it names none.
func wantedPayload(expected any) string {
	switch m := expected.(type) {
	case string:
		return m
	case packetMatcher:
		return wantedPayload(m.packet)
	case *matchers.HaveFieldMatcher:
		if payload, ok := m.Expected.(string); ok && m.Field == "Payload" {
			return payload
		}
	case *matchers.AndMatcher:
		for _, part := range m.Matchers {
			if payload := wantedPayload(part); payload != "" {
				return payload
			}
		}
	}
	return ""
}

// noElements tells whether a matcher asks something of each element of a list that has
// none. That holds, but Gomega takes it for a mistake.
func noElements(m types.GomegaMatcher, actual any) bool {
	_, each := m.(*matchers.HaveEachMatcher)
	list, isList := elements(actual)
	return each && isList && len(list) == 0
}

// unreadable tells whether a value is a packet that does not parse, and so has no fields.
// The rules of packet format judge it.
func unreadable(v any) bool {
	if a, ok := v.(Answer); ok {
		v = a.Packet
	}
	_, frame := v.(wire.Frame)
	return frame
}

// find returns the latest packet that the check has read and that is the value, or has it
// for its payload or the end of its Topic Name.
func (e evidence) find(v any) (read, bool) {
	if r, ok := v.(wire.Received); ok {
		i := slices.IndexFunc(e.reads, func(had read) bool { return had.packet.Event == r.Event })
		if i >= 0 {
			return e.reads[i], true
		}
		v = r.Packet
	}
	text, isText := v.(string)
	is := func(r read) bool {
		if p, ok := r.packet.Packet.(wire.Publish); ok && isText {
			return p.Payload == text || strings.Contains(text, "/") && strings.HasSuffix(r.packet.Topic, text)
		}
		return reflect.DeepEqual(r.packet.Packet, v)
	}
	var found []read
	for _, r := range slices.Backward(e.reads) {
		if is(r) {
			found = append(found, r)
		}
	}
	// Several clients may have got the same message, but each has a copy of its own.
	if message, ok := v.(wire.Publish); ok {
		text = message.Payload
	}
	if i := slices.IndexFunc(found, func(r read) bool {
		p, _ := r.packet.Packet.(wire.Publish)
		return len(text) > 1 && unsafe.StringData(p.Payload) == unsafe.StringData(text)
	}); i >= 0 {
		return found[i], true
	}
	// CONNACKs are much alike, and one that is judged is rarely that of a clean Session.
	if i := slices.IndexFunc(found, func(r read) bool { return r.packet.Type == wire.CONNACK && !r.client.connect.CleanStart }); i >= 0 {
		return found[i], true
	}
	if len(found) == 0 {
		return read{}, false
	}
	return found[0], true
}

// withCodes returns the latest SUBACK or UNSUBACK whose list of codes is the value itself.
func (e evidence) withCodes(v any) (read, bool) {
	codes, _ := v.([]byte)
	for _, r := range slices.Backward(e.reads) {
		if its := wire.Codes(r.packet.Packet); len(codes) > 0 && len(its) == len(codes) && &its[0] == &codes[0] {
			return r, true
		}
	}
	return read{}, false
}

// named returns the client that a value is, or is the name of.
func (e evidence) named(v any) *Client {
	for _, c := range slices.Backward(e.clients) {
		if name, _ := v.(string); v == any(c) || name == c.name || strings.HasPrefix(name, c.name+" (") {
			return c
		}
	}
	return nil
}
