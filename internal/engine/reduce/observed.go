package reduce

import (
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/engine/replay"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// observed is what one broker has sent on each connection of a script, with the names of the script.
type observed []*received

// received is what a broker has sent on one connection.
type received struct {
	name     string
	packets  []fields.Packet
	arrivals []arrival // of each packet
	closed   *arrival  // nil unless the broker has ended the connection
}

type arrival struct {
	event wire.EventID
	// after is the time since the clients' last packet or close before it, apart from acknowledgements.
	after time.Duration
	taken bool // by a wait of the script
}

// observe reads a history. names turns the names in it into those of the script, and taken has the packets
// that waits have taken.
func observe(h wire.History, names *strings.Replacer, taken []wire.EventID) (o observed) {
	for _, c := range h.Conns {
		o = append(o, &received{name: c.Name})
	}
	var acted time.Duration
	cut := map[int]bool{}
	for _, s := range h.Steps {
		a := arrival{event: s.Event, after: s.At - acted, taken: slices.Contains(taken, s.Event)}
		switch s.Kind {
		case wire.StepSent:
			acted = s.At
		case wire.StepHalfClosed, wire.StepCut:
			acted, cut[s.Conn] = s.At, true
		case wire.StepEnded:
			if !cut[s.Conn] {
				o[s.Conn].closed = &a
			}
		case wire.StepReceived:
			p := fields.Received(s.Packet)
			p.Fields = p.Fields.Mapped(func(f fields.Field) string { return names.Replace(f.Value) })
			o[s.Conn].packets, o[s.Conn].arrivals = append(o[s.Conn].packets, p), append(o[s.Conn].arrivals, a)
		}
	}
	return o
}

func observePlay(p *replay.Played) observed {
	var taken []wire.EventID
	for _, w := range p.Log.Waits {
		if st := p.Script[w.Step]; w.Met && (st.Op == script.Answer || st.Op == script.Expect && st.Want.Type != fields.Close) {
			taken = append(taken, w.Event)
		}
	}
	return observe(p.Trace.History(), strings.NewReplacer(p.Run, fields.Run), taken)
}

// find returns the connection and the index of the packet with an event. The index is -1 for a close.
func (o observed) find(event wire.EventID) (conn, index int, found bool) {
	for conn, r := range o {
		if i := slices.IndexFunc(r.arrivals, func(a arrival) bool { return a.event == event }); i >= 0 {
			return conn, i, true
		}
		if r.closed != nil && r.closed.event == event {
			return conn, -1, true
		}
	}
	return 0, 0, false
}

// available returns the packets that match a pattern and that no wait has taken.
func (r *received) available(want fields.Pattern) []int {
	return slices.DeleteFunc(want.Find(r.packets), func(i int) bool { return r.arrivals[i].taken })
}

// meets returns the arrival that would meet a wait at the end of the script, or nil.
func (r *received) meets(want fields.Pattern) *arrival {
	if want.Type == fields.Close {
		return r.closed
	}
	if found := r.available(want); len(found) >= want.Count() {
		return &r.arrivals[found[want.Count()-1]]
	}
	return nil
}

// passes tells whether the connection would pass an assertion at the end of the script.
func (r *received) passes(assertion script.Step) bool {
	a := r.meets(*assertion.Want)
	met := a != nil && (assertion.Want.Within == 0 || a.after <= assertion.Want.Within)
	return met == (assertion.Op == script.Must)
}
