package shrink

import (
	"bytes"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/internal/trait"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// connections takes away a whole connection of a client, or joins it with the one before.
func (k *shrinker) connections() (changed bool) {
	for at := len(k.best) - 1; at >= 0; at-- {
		if at >= len(k.best) || k.best[at].Op != script.Open {
			continue
		}
		if k.try(withoutConnection(k.best, at, true)) || k.try(withoutConnection(k.best, at, false)) {
			changed = true
		}
	}
	return changed
}

// withoutConnection leaves out the connection that a step opens: all of it, or only its CONNECT
// and what ended the client's connection before.
func withoutConnection(s script.Script, open int, whole bool) (less script.Script) {
	sends := func(st script.Step, kind wire.Type) bool {
		return st.Op == script.Send && len(st.Bytes) > 0 && wire.Type(st.Bytes[0]>>4) == kind
	}
	own := func(st script.Step) bool { return st.OfClient() && st.Client == s[open].Client }
	opens := func(st script.Step) bool { return own(st) && st.Op == script.Open }
	from, to := open, len(s)
	if next := slices.IndexFunc(s[open+1:], opens); next >= 0 {
		to = open + 1 + next
	}
	for !whole && from > 0 && (from == open || !opens(s[from])) {
		from--
	}
	for i, st := range s {
		ends := st.Op == script.Finish || st.Op == script.Reset || sends(st, wire.DISCONNECT)
		switch {
		case !own(st) || i < from || i >= to:
		case whole, i == open, i < open && ends, i > open && sends(st, wire.CONNECT):
			continue
		}
		less = append(less, st)
	}
	return less
}

// features takes away what makes no packet shorter and yet says nothing about a finding:
// RETAIN, a high QoS, options, sharing and wildcards.
func (k *shrinker) features() (changed bool) {
	var topics, filters []string
	for _, f := range trait.Frames(k.best) {
		if _, subscribes := f.Packet.(wire.Subscribe); subscribes {
			filters = append(filters, f.Topics()...)
		} else {
			topics = append(topics, f.Topics()...)
		}
	}
	topics = slices.DeleteFunc(topics, func(t string) bool { return t == "" || strings.ContainsAny(t, "+#") || t[0] == '$' })
	for _, filter := range filters {
		if parts := strings.SplitN(filter, "/", 3); len(parts) == 3 && parts[0] == "$share" && k.try(rewritten(k.best, -1, refilter(filter, parts[2]))) {
			filter, changed = parts[2], true
		}
		for _, topic := range topics {
			if strings.ContainsAny(filter, "+#") && k.try(rewritten(k.best, -1, refilter(filter, shareOf(filter)+topic))) {
				changed = true
				break
			}
		}
	}
	for i := range k.best {
		for _, change := range plainer {
			changed = k.try(rewritten(k.best, i, change)) || changed
		}
	}
	return changed
}

// shareOf returns "$share/NAME/" of a shared filter, and "" of any other.
func shareOf(filter string) string {
	if parts := strings.SplitN(filter, "/", 3); len(parts) == 3 && parts[0] == "$share" {
		return strings.TrimSuffix(filter, parts[2])
	}
	return ""
}

// rewritten changes the well-formed packet of one step, or with -1 of every step. It returns
// nil if that changes nothing.
func rewritten(s script.Script, only int, change func(wire.Packet) wire.Packet) (changed script.Script) {
	versions := map[int]wire.Version{}
	for i, st := range s {
		v := spoken(st, versions[st.Client])
		if versions[st.Client] = v; st.Op != script.Send || only >= 0 && i != only || !wellFormed(st.Bytes, v) {
			continue
		}
		p, _ := wire.Parse(st.Bytes[0], wire.Body(st.Bytes), v)
		if b := wire.Bytes(v, change(p)); !bytes.Equal(b, st.Bytes) {
			if changed == nil {
				changed = slices.Clone(s)
			}
			changed[i].Bytes = b
		}
	}
	return changed
}

// changing applies a change to the packets of one type.
func changing[P wire.Packet](change func(*P)) func(wire.Packet) wire.Packet {
	return func(p wire.Packet) wire.Packet {
		if typed, ok := p.(P); ok {
			change(&typed)
			return typed
		}
		return p
	}
}

func subscriptions(change func(*wire.Subscription)) func(wire.Packet) wire.Packet {
	return changing(func(p *wire.Subscribe) {
		for i := range p.Subscriptions {
			change(&p.Subscriptions[i])
		}
	})
}

func will(change func(*wire.Will)) func(wire.Packet) wire.Packet {
	return changing(func(p *wire.Connect) {
		if p.Will != nil {
			change(p.Will)
		}
	})
}

// refilter replaces a filter in SUBSCRIBE and UNSUBSCRIBE.
func refilter(old, with string) func(wire.Packet) wire.Packet {
	replace := func(filter *string) {
		if *filter == old {
			*filter = with
		}
	}
	subscribe := subscriptions(func(s *wire.Subscription) { replace(&s.Filter) })
	unsubscribe := changing(func(p *wire.Unsubscribe) {
		for i := range p.Filters {
			replace(&p.Filters[i])
		}
	})
	return func(p wire.Packet) wire.Packet { return unsubscribe(subscribe(p)) }
}

// plainer are changes that each lead one way, so that trying them comes to an end.
var plainer = []func(wire.Packet) wire.Packet{
	changing(func(p *wire.Publish) { p.Retain = false }),
	changing(func(p *wire.Publish) { p.QoS = min(p.QoS, 1) }),
	changing(func(p *wire.Connect) { p.CleanStart = true }),
	will(func(w *wire.Will) { w.Retain = false }),
	will(func(w *wire.Will) { w.QoS -= min(w.QoS, 1) }),
	subscriptions(func(s *wire.Subscription) { s.NoLocal, s.RetainAsPublished, s.RetainHandling = false, false, 0 }),
}
