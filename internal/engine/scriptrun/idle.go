package scriptrun

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// idleAssertions returns each never that has passed, but probably tests nothing. A script proves nothing
// if none of its assertions could have failed.
func (t *test) idleAssertions(p *played) []gap {
	var impossible, unlikely []gap
	tested := false
	for _, w := range p.Log.Waits {
		st := p.Script[w.Step]
		if st.Op != script.Never || w.Met {
			tested = tested || isAssertion(st)
			continue
		}
		if why := t.cannotFail(st, w); why != "" {
			impossible = append(impossible, gap{line: st.Line, why: "this assertion could not fail: " + why})
			continue
		}
		tested = true
		if why := t.hardlyFails(p, w); why != "" {
			unlikely = append(unlikely, gap{line: st.Line, why: "this assertion could hardly fail: " + why})
		}
	}
	for i := range impossible {
		impossible[i].essential = !tested
	}
	return append(impossible, unlikely...)
}

// cannotFail says why a never is in a place where it tests nothing, or returns "".
func (t *test) cannotFail(st script.Step, w play.Wait) string {
	if w.Closed && st.Want.Type == fields.Close {
		return "the script had ended the connection"
	}
	i := slices.IndexFunc(t.packets, func(p sentPacket) bool { return p.publishes(*st.Want) })
	if i >= 0 && t.packets[i].step > w.Step {
		return fmt.Sprintf("it ends before line %d publishes the message, so move it after that line", t.packets[i].line)
	}
	return ""
}

// publishes tells whether a packet has a message or a will with the topic and the payload of a pattern.
func (p sentPacket) publishes(want fields.Pattern) bool {
	prefix := ""
	if p.Fields.Has("will-topic") {
		prefix = "will-"
	} else if p.Type != wire.PUBLISH {
		return false
	}
	fits := func(name string) bool {
		return !want.Fields.Has(name) || want.Fields.Get(name) == p.Fields.Get(prefix+name)
	}
	return want.Type == wire.PUBLISH && fits("payload") && (fits("topic") || p.Fields.Has("topic-alias"))
}

// ignoredOrder returns each must whose packet had arrived before the packet of the client's previous wait
// for the same type.
func (p *played) ignoredOrder() (list []gap) {
	type stream struct {
		client int
		kind   wire.Type
	}
	previous := map[stream]play.Wait{}
	for _, w := range p.Log.Waits {
		st := p.Script[w.Step]
		if !w.Met || st.Op != script.Must && st.Op != script.Expect {
			continue
		}
		s := stream{st.Client, st.Want.Type}
		if st.Op == script.Must && w.Event < previous[s].Event {
			why := fmt.Sprintf("this packet arrived before that of line %d: successive waits do not assert an order, "+
				"but after=PAYLOAD does", p.Script[previous[s].Step].Line)
			list = append(list, gap{line: st.Line, why: why})
		}
		previous[s] = w
	}
	return list
}

// hasReceived tells whether the client of a wait had received a message with a payload when the wait ended.
func (p *played) hasReceived(w play.Wait, payload string) bool {
	c := p.connAt(w.Step)
	payload = strings.ReplaceAll(payload, fields.Run, p.Run)
	return c != nil && slices.ContainsFunc(c.Deliveries, func(d *transcript.Delivery) bool {
		return d.Payload == payload && p.read.Steps[d.At].Event <= w.Event
	})
}

// onlyFromClients are the packets that no server sends.
var onlyFromClients = []wire.Type{wire.CONNECT, wire.SUBSCRIBE, wire.UNSUBSCRIBE, wire.PINGREQ}

// hardlyFails says why a never that has passed is probably a mistake, or returns "".
func (t *test) hardlyFails(p *played, w play.Wait) string {
	st := p.Script[w.Step]
	unpublished := func(name string, sentAs ...string) bool {
		value := st.Want.Fields.Get(name)
		return value != "" && !slices.Contains(t.values(sentAs...), value)
	}
	switch topic := st.Want.Fields.Get("topic"); {
	case st.Want.After != "" && !p.hasReceived(w, st.Want.After):
		return "the message that after= names did not arrive"
	case w.Closed && st.Want.Type == wire.PUBLISH:
		return "the connection of " + st.ClientName() + " had ended"
	case slices.Contains(onlyFromClients, st.Want.Type):
		return "only clients send " + st.Want.Type.String()
	case unpublished("topic", "topic", "will-topic") && strings.ContainsAny(topic, "+#"):
		return "topic= is compared as it is, without wildcards"
	case unpublished("topic", "topic", "will-topic") && !strings.HasPrefix(topic, "$"):
		return "the script publishes nothing on that topic"
	case unpublished("payload", "payload", "will-payload"):
		return "the script publishes no message with that payload"
	}
	return ""
}
