package shrink

import (
	"fmt"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// exchange is a script with the fields of its packets.
type exchange struct {
	script.Script
	packets []packet // for each step
}

// packet is what a step sends. Its type is 0 for any other step.
type packet struct {
	kind    wire.Type
	fields  fields.List
	named   bool // the fields describe it
	version wire.Version
	opens   bool // it is the first of its connection
}

func newExchange(s script.Script) exchange {
	x := exchange{s, make([]packet, len(s))}
	versions, silent := map[int]wire.Version{}, map[int]bool{}
	for at, st := range s {
		switch {
		case st.Op == script.Open:
			versions[st.Client], silent[st.Client] = st.Version, true
		case (st.Op == script.Send || st.Op == script.Answer) && len(st.Bytes) > 0:
			p := packet{kind: wire.Type(st.Bytes[0] >> 4), version: versions[st.Client], opens: silent[st.Client]}
			if _, list, named := fields.Decode(st.Bytes, p.version); named {
				p.fields, p.named = list, true
			}
			x.packets[at], silent[st.Client] = p, false
		}
	}
	return x
}

// exchangeEdits returns the edits of a script. Those whose words say most about a fault come first.
func exchangeEdits(s script.Script, o Oracle) []edit {
	x := newExchange(s)
	all := slices.Concat(x.dropConnections(), x.dropShortPauses(), x.dropPings())
	if !o.Careful {
		many := len(x.actions()) > manyActions
		if many { // the bound on edits must not cut these off
			all = slices.Concat(all, x.dropRuns(), x.lowerRuns(), x.narrowWindows(), x.acknowledgeAtOnce())
		}
		all = slices.Concat(x.replaceEndings(), all, x.lowerPacketLimits(), x.simplifyFields(), x.lowerQoS(), x.dropActions())
		if !many {
			all = append(all, x.acknowledgeAtOnce()...)
		}
	}
	racing := races(s)
	return slices.DeleteFunc(all, func(e edit) bool {
		for at := range e.changes {
			if o.Keeps != nil && o.Keeps(s[at]) {
				return true
			}
		}
		return len(e.changes) == 0 || races(edited(s, e)) > racing
	})
}

// races counts the places where a client acts although the broker may not have read another client's last request.
// A script with more of them would show its fault only by chance.
func races(s script.Script) (n int) {
	pending := -1 // the client whose request has had no wait
	for _, st := range s {
		switch {
		case st.Op == script.Open, st.Op == script.Hold:
		case st.Op == script.Send || st.Op == script.Answer || st.Op == script.Finish || st.Op == script.Reset:
			if pending >= 0 && pending != st.Client {
				n++
			}
			if pending = -1; st.Op == script.Send {
				pending = st.Client
			}
		default:
			pending = -1
		}
	}
	return n
}

// manyActions is the length from which a script is first reduced in large steps.
const manyActions = 16

// where returns the places from one on whose steps have a property.
func (x exchange) where(from int, has func(at int, st script.Step) bool) (places []int) {
	for at := from; at < len(x.Script); at++ {
		if has(at, x.Script[at]) {
			places = append(places, at)
		}
	}
	return places
}

// onConnection is where for the steps of the connection on which the step at a place is.
func (x exchange) onConnection(from int, has func(at int, st script.Step) bool) []int {
	client, over := x.Script[from].Client, false
	return x.where(from, func(at int, st script.Step) bool {
		own := st.OfClient() && st.Client == client
		over = over || own && st.Op == script.Open && at > from
		return own && !over && has(at, st)
	})
}

// actions returns the places of the steps that can be left out on their own.
func (x exchange) actions() []int {
	return x.where(0, func(at int, st script.Step) bool {
		sends := x.packets[at].kind != 0 || st.Op == script.Send
		closes := st.Op == script.Finish || st.Op == script.Reset
		// Without the close, a reconnect would become a take-over.
		reconnects := func(later script.Step) bool { return later.Op == script.Open && later.Client == st.Client }
		return sends && !x.packets[at].opens || st.Op == script.Pause || closes && !slices.ContainsFunc(x.Script[at:], reconnects)
	})
}

// answers are the packets that a request obliges the broker to send.
var answers = map[wire.Type][]wire.Type{
	wire.PUBLISH: {wire.PUBACK, wire.PUBREC}, wire.PUBREL: {wire.PUBCOMP}, wire.PINGREQ: {wire.PINGRESP},
	wire.SUBSCRIBE: {wire.SUBACK}, wire.UNSUBSCRIBE: {wire.UNSUBACK},
}

// answerTo returns the place of the wait for the answer to a request, if there is one.
func (x exchange) answerTo(at int) []int {
	request := x.packets[at]
	places := x.onConnection(at, func(_ int, st script.Step) bool {
		return st.Op == script.Expect && slices.Contains(answers[request.kind], st.Want.Type) &&
			st.Want.Fields.Get("id") == request.fields.Get("id")
	})
	return places[:min(1, len(places))]
}

// release returns the places of the PUBREL for a PUBLISH at QoS 2, and of the wait for its PUBCOMP. It returns
// none if the script sends that PUBLISH twice.
func (x exchange) release(at int) []int {
	id, client := x.packets[at].fields.Get("id"), x.Script[at].Client
	flow := func(kind wire.Type) func(int, script.Step) bool {
		return func(at int, st script.Step) bool {
			return st.Op == script.Send && st.Client == client && x.packets[at].kind == kind && x.packets[at].fields.Get("id") == id
		}
	}
	releases := x.where(at, flow(wire.PUBREL))
	if x.packets[at].kind != wire.PUBLISH || x.packets[at].fields.Get("qos") != "2" || len(releases) == 0 || len(x.sameMessage(at)) > 1 {
		return nil
	}
	return append(x.answerTo(releases[0]), releases[0])
}

// payloadOf returns that of the message or will in the packet at a place.
func (x exchange) payloadOf(at int) (payload string, has bool) {
	p := x.packets[at]
	return p.fields.Get("payload") + p.fields.Get("will-payload"), p.named && p.kind == wire.PUBLISH || p.fields.Has("will-topic")
}

// sameMessage returns the places of all packets with the payload of the one at a place.
func (x exchange) sameMessage(at int) []int {
	payload, _ := x.payloadOf(at)
	return x.where(0, func(other int, _ script.Step) bool {
		p, has := x.payloadOf(other)
		return has && p == payload
	})
}

// deliveries returns the places of the steps that wait for the message at a place, or acknowledge it.
func (x exchange) deliveries(at int) []int {
	payload, has := x.payloadOf(at)
	if !has || len(x.sameMessage(at)) > 1 {
		return nil
	}
	return x.where(at, func(_ int, st script.Step) bool {
		setUp := st.Op == script.Expect || st.Op == script.Answer
		return setUp && st.Want != nil && st.Want.Fields.Has("payload") && st.Want.Fields.Get("payload") == payload
	})
}

// withDependants returns some places, and those of the steps that make no sense without them.
func (x exchange) withDependants(places ...int) []int {
	all := slices.Clone(places)
	for _, at := range places {
		if x.Script[at].Op == script.Send {
			all = slices.Concat(all, x.answerTo(at), x.release(at), x.deliveries(at))
		}
	}
	return all
}

func (x exchange) dropConnections() (edits []edit) {
	for _, client := range x.Clients() {
		own := x.where(0, func(_ int, st script.Step) bool { return st.OfClient() && st.Client == client })
		edits = append(edits, leavingOut("", x.withDependants(own...)...))
	}
	for _, at := range x.where(0, func(_ int, st script.Step) bool { return st.Op == script.Open }) {
		edits = append(edits, leavingOut("", x.withDependants(x.onConnection(at, func(int, script.Step) bool { return true })...)...))
	}
	return edits
}

func (x exchange) dropPings() []edit {
	pings := x.where(0, func(at int, _ script.Step) bool { return x.packets[at].named && x.packets[at].kind == wire.PINGREQ })
	return []edit{leavingOut("", x.withDependants(pings...)...)}
}

// dropShortPauses leaves out the pauses that are too short for a timer of the protocol.
func (x exchange) dropShortPauses() []edit {
	short := x.where(0, func(_ int, st script.Step) bool { return st.Op == script.Pause && st.Pause < time.Second/2 })
	return []edit{leavingOut("", short...)}
}

// messages returns the places of the PUBLISH packets.
func (x exchange) messages() []int {
	return x.where(0, func(at int, _ script.Step) bool { return x.packets[at].kind == wire.PUBLISH })
}

// dropRuns leaves out halves, quarters and eighths of the messages, and halves and quarters of the acknowledgements.
func (x exchange) dropRuns() []edit {
	each := func(places []int) (edits []edit) {
		for _, at := range places {
			edits = append(edits, leavingOut("", x.withDependants(at)...))
		}
		return edits
	}
	acknowledgements := x.where(0, func(_ int, st script.Step) bool { return st.Op == script.Answer })
	return slices.Concat(inRuns(each(x.messages()), 2, 8), inRuns(each(acknowledgements), 2, 4))
}

func (x exchange) dropActions() (edits []edit) {
	for _, at := range x.actions() {
		words := "without " + x.describe(at)
		if x.Script[at].Op == script.Answer { // the player may send it all the same, on a later connection
			words = ""
		}
		edits = append(edits, leavingOut(words, x.withDependants(at)...))
	}
	return edits
}

// acknowledgeAtOnce leaves the acknowledgements of a connection to the player.
func (x exchange) acknowledgeAtOnce() (edits []edit) {
	for _, at := range x.where(0, func(_ int, st script.Step) bool { return st.Op == script.Hold }) {
		places := x.onConnection(at, func(_ int, st script.Step) bool { return st.Op == script.Hold || st.Op == script.Answer })
		byID := x.onConnection(at, func(at int, st script.Step) bool {
			return st.Op == script.Send && slices.Contains([]wire.Type{wire.PUBACK, wire.PUBREC, wire.PUBCOMP}, x.packets[at].kind)
		})
		if len(byID) == 0 {
			edits = append(edits, leavingOut("if "+x.Script[at].ClientName()+" acknowledges each message at once", places...))
		}
	}
	return edits
}

// describe names a step for a reader, such as "the second PUBLISH of pub".
func (x exchange) describe(at int) string {
	st, p := x.Script[at], x.packets[at]
	switch {
	case st.Op == script.Pause:
		return fmt.Sprintf("the pause of %s", st.Pause)
	case st.Op == script.Finish || st.Op == script.Reset:
		return "the close by " + st.ClientName()
	case !p.named:
		return "the raw bytes of " + st.ClientName()
	}
	alike := x.where(0, func(other int, o script.Step) bool { return o.Client == st.Client && x.packets[other].kind == p.kind })
	ordinals := []string{"first", "second", "third", "fourth", "fifth"}
	switch n := slices.Index(alike, at); {
	case len(alike) == 1:
		return fmt.Sprintf("the %s of %s", p.kind, st.ClientName())
	case n < len(ordinals):
		return fmt.Sprintf("the %s %s of %s", ordinals[n], p.kind, st.ClientName())
	default:
		return fmt.Sprintf("%s number %d of %s", p.kind, n+1, st.ClientName())
	}
}
