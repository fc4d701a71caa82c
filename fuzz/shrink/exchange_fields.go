package shrink

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// rewriting returns the edit that changes the fields of the packet at a place.
func (x exchange) rewriting(words string, at int, rewrite func(fields.List) fields.List) edit {
	version := x.packets[at].version
	return edit{words: words, changes: map[int]change{at: func(st script.Step) []script.Step {
		if t, list, named := fields.Decode(st.Bytes, version); named {
			if raw, err := fields.Build(t, version, rewrite(list)); err == nil {
				st.Bytes = raw
			}
		}
		return []script.Step{st}
	}}}
}

// replacing returns a function that puts some fields, or none, in place of the first that equals old.
func replacing(old fields.Field, with ...fields.Field) func(fields.List) fields.List {
	return func(l fields.List) fields.List {
		if i := slices.Index(l, old); i >= 0 {
			return slices.Concat(l[:i], with, l[i+1:])
		}
		return l
	}
}

// identifying are the fields that simplifyFields does not leave out on their own.
var identifying = []string{"v", "client-id", "id", "topic", "payload", "filter", "qos", "code", "will-topic", "will-payload", "will-qos"}

func (x exchange) simplifyFields() (edits []edit) {
	for at, p := range x.packets {
		for _, f := range p.fields[:min(len(p.fields), mostEdits)] {
			switch {
			case !slices.Contains(identifying, f.Name):
				edits = append(edits, x.rewriting(x.without(f, at), at, replacing(f)))
			case f.Name == "will-topic":
				edits = append(edits, x.rewriting("without the will in "+x.describe(at), at, withoutWill))
			case f.Name == "payload" && len(f.Value) > longPayload:
				edits = append(edits, x.shortenPayload(at, f))
			}
		}
		edits = append(edits, x.dropFilters(at)...)
	}
	return edits
}

// dropFilters leaves out each Topic Filter of a packet that has several; of many, each eighth.
func (x exchange) dropFilters(at int) (edits []edit) {
	filters := x.packets[at].fields.Values("filter")
	if len(filters) < 2 {
		return nil
	}
	for some := range slices.Chunk(filters, (len(filters)+7)/8) {
		words := x.without(fields.Field{Name: "filter", Value: some[0]}, at)
		if len(some) > 1 {
			words = ""
		}
		edits = append(edits, x.withoutFilters(words, at, some))
	}
	return edits
}

func (x exchange) withoutFilters(words string, at int, filters []string) edit {
	return x.rewriting(words, at, func(l fields.List) fields.List {
		for _, filter := range filters {
			l = withoutFilter(l, filter)
		}
		return l
	})
}

// without describes the edit that leaves a field out of the packet at a place.
func (x exchange) without(f fields.Field, at int) string {
	switch {
	case f.Name == "clean-start" && x.packets[at].version == wire.V311:
		return "with Clean Session 1 in " + x.describe(at)
	case f.Name == "clean-start":
		return "with Clean Start 1 in " + x.describe(at)
	}
	return "without " + inWords(f) + " in " + x.describe(at)
}

// specificationNames are the names of fields that are not just their words with capitals.
var specificationNames = map[string]string{
	"qos": "QoS", "will-qos": "Will QoS", "dup": "DUP", "retain": "RETAIN", "filter": "the Topic Filter", "username": "User Name",
}

// inWords returns a field in the terms of the specification, with its value unless that is long.
func inWords(f fields.Field) string {
	const longest = 60
	name, special := specificationNames[f.Name]
	if !special {
		words := strings.Split(f.Name, "-")
		for i, word := range words {
			words[i] = strings.ToUpper(word[:1]) + word[1:]
		}
		name = strings.Join(words, " ")
	}
	switch {
	case f.IsNumber():
		return name + " " + f.Value
	case len(f.Value) > longest:
		return name
	}
	return name + " " + strconv.QuoteToASCII(f.Value)
}

func withoutWill(l fields.List) fields.List {
	return slices.DeleteFunc(l, func(f fields.Field) bool { return strings.HasPrefix(f.Name, "will-") })
}

// withoutFilter leaves out a Topic Filter with the options that follow it, unless it is the last one.
func withoutFilter(l fields.List, filter string) fields.List {
	from := slices.Index(l, fields.Field{Name: "filter", Value: filter})
	if from < 0 || len(l.Values("filter")) == 1 {
		return l
	}
	to := from + 1
	for to < len(l) && l[to].Name != "filter" && !l[to].IsProperty() {
		to++
	}
	return slices.Delete(l, from, to)
}

const longPayload = 24

func (x exchange) shortenPayload(at int, payload fields.Field) edit {
	short := fields.Field{Name: "payload", Value: fmt.Sprintf("s%d", at)}
	e := x.rewriting("with a short payload in "+x.describe(at), at, replacing(payload, short))
	for _, place := range x.deliveries(at) {
		e.changes[place] = func(st script.Step) []script.Step {
			want := *st.Want
			want.Fields = replacing(payload, short)(want.Fields)
			st.Want = &want
			return []script.Step{st}
		}
	}
	return e
}

// lowerQoS lowers one QoS by one level.
func (x exchange) lowerQoS() (edits []edit) {
	for at, p := range x.packets {
		for _, f := range p.fields {
			if (f.Name == "qos" || f.Name == "will-qos") && f.Value != "3" {
				edits = append(edits, x.lowered(at, f))
			}
		}
	}
	return edits
}

// lowered returns the edit that lowers a QoS in the packet at a place by one level, and repairs the acknowledgements.
func (x exchange) lowered(at int, qos fields.Field) edit {
	isMessage := x.packets[at].kind == wire.PUBLISH
	lower := fields.Field{Name: qos.Name, Value: map[string]string{"2": "1", "1": "0"}[qos.Value]}
	e := x.rewriting(fmt.Sprintf("with %s in %s", inWords(lower), x.describe(at)), at, func(l fields.List) fields.List {
		if l = replacing(qos, lower)(l); isMessage && lower.Value == "0" {
			return l.Without("id", "dup")
		}
		return l
	})
	if isMessage {
		for _, place := range x.release(at) {
			e.changes[place] = leaveOut
		}
		for _, place := range slices.Concat(x.answerTo(at), x.deliveries(at)) {
			e.changes[place] = atQoS(lower.Value)
		}
	}
	return e
}

// lowerRuns sends all messages of QoS 2 at QoS 1, or halves or quarters of them.
func (x exchange) lowerRuns() []edit {
	atQoS2 := x.where(0, func(at int, _ script.Step) bool {
		return x.packets[at].kind == wire.PUBLISH && x.packets[at].fields.Get("qos") == "2"
	})
	var edits []edit
	for _, at := range atQoS2 {
		edits = append(edits, x.lowered(at, fields.Field{Name: "qos", Value: "2"}))
	}
	return inRuns(edits, 1, 4)
}

// atQoS changes a step that sends or waits for an acknowledgement to fit a lower QoS.
func atQoS(qos string) change {
	return func(st script.Step) []script.Step {
		kind := st.Want.Type
		if st.Op == script.Answer {
			kind = wire.Type(st.Bytes[0] >> 4)
		}
		switch {
		case kind == wire.PUBLISH:
		case qos == "0", kind == wire.PUBCOMP:
			return nil
		case st.Op == script.Answer:
			st.Bytes = append([]byte{byte(wire.PUBACK) << 4}, st.Bytes[1:]...)
		default:
			st.Want = &fields.Pattern{Type: wire.PUBACK, Fields: st.Want.Fields}
		}
		return []script.Step{st}
	}
}

// replaceEndings puts the ordinary way to end a flow or a connection in place of an unusual one.
func (x exchange) replaceEndings() (edits []edit) {
	for at, p := range x.packets {
		code := fields.Field{Name: "code", Value: p.fields.Get("code")}
		switch {
		case p.kind == wire.DISCONNECT && code.Value != "" && code.Value != "4":
			withWill := fields.Field{Name: "code", Value: "4"}
			edits = append(edits, x.rewriting("with DISCONNECT 0x04", at, replacing(code, withWill)))
		case x.Script[at].Op == script.Answer && code.Value != "" && len(x.actions()) <= manyActions:
			e := x.rewriting(fmt.Sprintf("with %s 0x00", p.kind), at, replacing(code))
			if succeed := e.changes[at]; p.kind == wire.PUBREC {
				e.changes[at] = func(st script.Step) []script.Step {
					complete := st
					complete.Bytes = wire.Bytes(p.version, wire.Ack{Type: wire.PUBCOMP})
					return append(succeed(st), complete)
				}
			}
			edits = append(edits, e)
		case p.kind != 0 && !p.opens && (!p.named || p.kind == wire.CONNECT || p.fields.Get("qos") == "3"):
			words := fmt.Sprintf("if %s closes the connection itself in place of the invalid packet", x.Script[at].ClientName())
			closes := x.onConnection(at, func(_ int, st script.Step) bool { return st.Op == script.Expect && st.Want.Type == fields.Close })
			e := leavingOut(words, closes...)
			e.changes[at] = func(st script.Step) []script.Step {
				return []script.Step{{Client: st.Client, Name: st.Name, Op: script.Finish}}
			}
			edits = append(edits, e)
		}
	}
	return edits
}

// narrowWindows gives a client Receive Maximum 1, and keeps only the first and the last message. A fault that
// needs a full window then shows after one message.
func (x exchange) narrowWindows() (edits []edit) {
	messages := x.messages()
	for at, p := range x.packets {
		answers := x.onConnection(at, func(_ int, st script.Step) bool { return st.Op == script.Answer })
		if p.kind != wire.CONNECT || !p.named || p.version != wire.V5 || len(answers) < 2 || len(messages) < 3 {
			continue
		}
		e := x.rewriting("", at, func(l fields.List) fields.List {
			return append(l.Without("receive-maximum"), fields.Field{Name: "receive-maximum", Value: "1"})
		})
		maps.Copy(e.changes, leavingOut("", x.withDependants(messages[1:len(messages)-1]...)...).changes)
		edits = append(edits, e)
	}
	return edits
}

// lowerPacketLimits leaves out half of the many Topic Filters in a request, and lowers the client's Maximum
// Packet Size by as much as the answer shrinks: a byte for each filter.
func (x exchange) lowerPacketLimits() (edits []edit) {
	const few = 16
	for connect, p := range x.packets {
		limit := fields.Field{Name: "maximum-packet-size", Value: p.fields.Get("maximum-packet-size")}
		size, _ := strconv.Atoi(limit.Value)
		for _, at := range x.onConnection(connect, func(at int, _ script.Step) bool { return size > 0 && x.packets[at].named }) {
			filters := x.packets[at].fields.Values("filter")
			if surplus := filters[len(filters)/2:]; len(filters) > few && len(surplus) < size {
				lower := fields.Field{Name: limit.Name, Value: strconv.Itoa(size - len(surplus))}
				e := x.withoutFilters("", at, surplus)
				maps.Copy(e.changes, x.rewriting("", connect, replacing(limit, lower)).changes)
				edits = append(edits, e)
			}
		}
	}
	return edits
}
