package ledger

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Conn is a network connection.
type Conn struct {
	Client  string // the name of its client, as in Member
	Name    string
	Version wire.Version
	Opening []Event       // CONNECT and CONNACK
	End     Event         // why it ended, once it has
	Ending  wire.NoteKind // the kind of End
}

// Kind is what an Event is.
type Kind byte

// The kinds of events. The zero Event is none, and is never recorded.
const (
	Sent     Kind = iota + 1 // Bytes were sent to the broker
	Received                 // Bytes are a packet of the broker
	Note                     // Bytes are a text
	Missing                  // Bytes name what did not arrive
)

// Fault is something that is done to a connection or to the broker.
type Fault string

// The faults.
const (
	Cut      Fault = "cut"
	TakeOver Fault = "takeover"
	Stall    Fault = "stall"
	Move     Fault = "move"
	Restart  Fault = "restart"
	Kill     Fault = "kill"
)

// Event is a packet, or something that happened. No two have the same time.
type Event struct {
	At      time.Duration
	Conn    *Conn // nil for what happened to the broker
	Bytes   []byte
	Kind    Kind
	Awaited wire.Type // of a Missing event
	Fault   Fault     // of a note
	Role    wire.Role
}

func (e Event) as(role wire.Role) Event {
	e.Role = role
	return e
}

func (e Event) is(kind Kind, packet wire.Type) bool {
	return e.Kind == kind && wire.Type(e.Bytes[0]>>4) == packet
}

// The events of one message: at most, and without faults.
const (
	maxEvents   = 48
	usualEvents = 32
)

// Record keeps a packet with its message. Whether that is lost is known only much later.
func (t *Topic) Record(id ID, e Event) {
	if id.N > 0 {
		t.find(id).record(e)
	}
}

// Packets returns what is kept of a message at its publisher.
func (t *Topic) Packets(id ID) []Event {
	return t.evidence(t.find(id), nil, math.MaxInt64)
}

// InFlight returns the PUBLISH packets that a member has got and whose flows are not complete.
// The packet that p repeats on a connection, or whose Packet Identifier it takes, is marked as a trigger.
func (t *Topic) InFlight(s Seat, conn *Conn, p wire.Publish) []Event {
	to := t.member(s)
	var used Event
	var events []Event
	for _, stream := range t.streams {
		for _, m := range slices.Concat(stream.recent, stream.open) {
			first := m.first[s.Audience]
			if first.member != to || first.n != m.N {
				continue
			}
			related := to.pending[p.ID] == m.ID || first.Conn == conn && m.payload == p.Payload
			if related && first.packetID == p.ID && first.At > used.At {
				used = first.as(wire.RoleTrigger)
			}
			for _, e := range m.events {
				if e.is(Received, wire.PUBLISH) && e.Conn.Client == to.Name && to.pending[first.packetID] == m.ID {
					events = append(events, e)
				}
			}
		}
	}
	return append([]Event{used}, events...)
}

func (m *message) record(e Event) {
	if m != nil && e.Kind != 0 && len(m.events) < maxEvents {
		m.events = append(m.events, e)
	}
}

// Happened keeps an event of a connection or of the broker with each message that it may concern.
func (t *Topic) Happened(e Event) {
	if e.Conn == nil {
		e.Role = wire.RoleTrigger
		t.restart = e
		for _, a := range t.audiences {
			for i, since := range a.silentSince {
				if e.Fault != "" && since.Kind == 0 {
					a.silentSince[i] = e
				}
			}
		}
	}
	for _, s := range t.streams {
		for _, m := range s.open {
			m.record(e)
		}
		for _, m := range s.recent[max(0, len(s.recent)-t.credit):] {
			m.record(e)
		}
	}
}

// interrupted reports whether a connection met a fault while the ledger had the message.
func (m *message) interrupted(c *Conn) bool {
	return slices.ContainsFunc(m.events, func(e Event) bool { return e.Conn == c && e.Kind == Note && e.Fault != Stall })
}

// circumstance returns the first fault that met the message on its way to some members.
func (m *message) circumstance(to []*member, until time.Duration) Fault {
	for _, e := range m.events {
		if e.Fault != "" && e.At <= until && (e.Conn == nil || among(to, e.Conn)) {
			return e.Fault
		}
	}
	return ""
}

func among(members []*member, c *Conn) bool {
	return slices.ContainsFunc(members, func(m *member) bool { return m.Name == c.Client })
}

// publication returns the first PUBLISH of a message, marked as a trigger.
func (m *message) publication() []Event {
	if m == nil {
		return nil
	}
	for _, e := range m.events {
		if e.is(Sent, wire.PUBLISH) {
			return []Event{e.as(wire.RoleTrigger)}
		}
	}
	return nil
}

// acknowledgement returns the PUBACK or PUBCOMP that the publisher has got, marked as a trigger.
func (m *message) acknowledgement() Event {
	for _, e := range m.events {
		if e.is(Received, wire.PUBACK) || e.is(Received, wire.PUBCOMP) {
			return e.as(wire.RoleTrigger)
		}
	}
	return Event{}
}

// afterRestart is for how long the traces of new messages show a restart.
const afterRestart = 5 * time.Second

// release returns the PUBREL that a connection's client has got for a message, marked as a trigger.
func (m *message) release(c *Conn) Event {
	for _, e := range m.events {
		if e.is(Received, wire.PUBREL) && e.Conn.Client == c.Client {
			return e.as(wire.RoleTrigger)
		}
	}
	return Event{}
}

// evidence returns the trace of a violation: the marked events, the subscriptions of some
// members, and what happened to the message at its publisher and, up to a time, at those members.
func (t *Topic) evidence(m *message, to []*member, until time.Duration, marked ...Event) []Event {
	publication := m.publication()
	events := slices.Concat(marked, publication)
	for _, member := range to {
		events = append(events, member.suback...)
		if at := t.restart.At; at > member.suback[0].At && at <= until && m != nil && at+afterRestart > m.at {
			events = append(events, t.restart)
		}
	}
	if m != nil {
		settled := m.acknowledgement().At
		for _, e := range m.events {
			publishes := e.Conn != nil && len(publication) > 0 && e.Conn.Client == publication[0].Conn.Client
			if publishes && e.At <= max(settled, until) || e.At <= until && (e.Conn == nil || among(to, e.Conn)) {
				events = append(events, e)
			}
		}
	}
	return Trace(events...)
}

// Trace puts events in order, each once, and adds how their connections began, and how a
// connection ended that has a successor. Of two events that are the same the first counts.
func Trace(events ...Event) []Event {
	events = slices.DeleteFunc(slices.Clone(events), func(e Event) bool { return e.Kind == 0 })
	latest := map[string]time.Duration{} // by client
	for _, e := range events {
		if e.Conn != nil {
			latest[e.Conn.Client] = max(latest[e.Conn.Client], e.At)
		}
	}
	for _, e := range slices.Clone(events) {
		if e.Conn == nil {
			continue
		}
		events = append(events, e.Conn.Opening...)
		if end := e.Conn.End; end.Kind != 0 && end.At < latest[e.Conn.Client] {
			events = append(events, end)
		}
	}
	slices.SortStableFunc(events, func(a, b Event) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Kind, b.Kind)) })
	return slices.CompactFunc(events, func(a, b Event) bool { return a.At == b.At && a.Kind == b.Kind })
}

// NoteKind returns what a note stands for, or "" for any other event.
func (e Event) NoteKind() wire.NoteKind {
	switch {
	case e.Kind != Note:
		return ""
	case e.Conn == nil:
		return wire.NoteRestart
	case e.At == e.Conn.End.At:
		return e.Conn.Ending
	}
	return wire.NoteRemark
}
