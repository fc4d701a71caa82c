package wire

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Limits of what a trace shows: a hostile broker must not make a report grow
// without end.
const (
	maxEvents     = 300    // events shown of the beginning and the end; what lies between is counted
	maxKept       = 50_000 // events kept at all
	aroundMark    = 10     // events shown on each side of a marked one
	maxEventBytes = 1024   // bytes of one packet
	maxEventText  = 400    // bytes of its description
)

// Trace is the packet log of one spec, shared by all its connections. It is
// safe for concurrent use.
type Trace struct {
	start    time.Time
	redactor *redactor
	enduring atomic.Bool

	mu     sync.Mutex
	events []entry
	last   EventID
	marked []EventID
	places []placement

	history   History
	sentBytes int
	asks      map[string]int // Topic Filters of each Session, by Client Identifier
}

// subscribed adds Topic Filters to those of a Session, which may be new, and returns how many it has had.
func (t *Trace) subscribed(clientID string, filters int, clean bool) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.asks == nil {
		t.asks = map[string]int{}
	}
	if clean {
		delete(t.asks, clientID)
	}
	t.asks[clientID] += filters
	return t.asks[clientID]
}

// Event is one packet, or one thing that happened, on one connection.
type Event struct {
	ID     EventID       // 0 for the note that stands for events left out
	At     time.Duration // since the trace began
	Client string
	Node   int    // of the connection in a cluster, from 1
	Dir    string // "send" to the broker, "recv" from it, "note"
	Type   string // packet type, or ""
	Text   string
	Bytes  []byte
	Size   int // size of the packet as it is shown; Bytes may be only its beginning

	Note NoteKind // empty for a packet
}

// NoteKind says what an event is that is not a packet.
type NoteKind string

// The kinds of notes.
const (
	NoteRemark      NoteKind = "remark" // only a text for the reader
	NoteClientClose NoteKind = "client-close"
	NoteClientReset NoteKind = "client-reset"
	NoteServerClose NoteKind = "server-close"
	NoteServerReset NoteKind = "server-reset" // or the connection broke in another way
	NoteRestart     NoteKind = "restart"
)

// NewTrace returns an empty trace that begins now.
func NewTrace() *Trace { return NewPrivateTrace(Privacy{}) }

// NewPrivateTrace is NewTrace for a broker that has credentials or other clients.
func NewPrivateTrace(p Privacy) *Trace { return &Trace{start: time.Now(), redactor: newRedactor(p)} }

// Redact returns a text about the packets of the trace without what the trace hides of
// them.
func (t *Trace) Redact(text string) string { return t.redactor.text(text) }

// entry is an event that is put into words only when it is shown: most traces never are.
type entry struct {
	id    EventID
	at    time.Duration
	event func() Event
}

// bounded returns the event with no more than is shown of it.
func (e Event) bounded() Event {
	e.Size = len(e.Bytes)
	e.Bytes = bytes.Clone(e.Bytes[:min(e.Size, maxEventBytes)])
	e.Text = short(e.Text, maxEventText)
	return e
}

func (t *Trace) add(e Event) EventID {
	if t == nil {
		return 0
	}
	e = e.bounded()
	return t.enter(func() Event { return e })
}

// packet adds the bytes that are shown of a packet, of which describe makes the event. A long one is
// described at once, so that it need not be kept.
func (t *Trace) packet(client string, raw []byte, v Version, describe func(string, []byte, Version) Event) EventID {
	switch {
	case t == nil:
		return 0
	case len(raw) > maxEventBytes:
		return t.add(describe(client, raw, v))
	default:
		kept := bytes.Clone(raw)
		return t.enter(func() Event { return describe(client, kept, v).bounded() })
	}
}

func (t *Trace) enter(event func() Event) EventID {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.events) >= maxKept {
		t.events = t.worthShowing()
	}
	t.last++
	t.events = append(t.events, entry{t.last, time.Since(t.start), event})
	return t.last
}

// Note adds a remark, such as that nothing came for a while.
func (t *Trace) Note(client, format string, args ...any) { t.note(NoteRemark, client, format, args...) }

func (t *Trace) note(kind NoteKind, client, format string, args ...any) EventID {
	if t == nil {
		return 0
	}
	// It is cut only when it has been redacted: a part of a secret is not recognised.
	text := short(fmt.Sprintf(format, args...), maxEventBytes)
	return t.enter(func() Event { return Event{Client: client, Dir: "note", Note: kind, Text: t.Redact(text)}.bounded() })
}

// Keep has the marked events shown, with those around them, however long the trace is.
func (t *Trace) Keep(marks ...Mark) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range marks {
		if len(t.marked) < maxEvents && !slices.Contains(t.marked, m.Event) {
			t.marked = append(t.marked, m.Event)
		}
	}
}

// worthShowing returns the beginning, the end, and what is near a marked event.
func (t *Trace) worthShowing() []entry {
	var list []entry
	for i, e := range t.events {
		near := func(id EventID) bool { return id-aroundMark <= e.id && e.id <= id+aroundMark }
		if i < maxEvents/2 || i >= len(t.events)-maxEvents/2 || slices.ContainsFunc(t.marked, near) {
			list = append(list, e)
		}
	}
	return list
}

// placement says on which node the connection with a name is after an event.
type placement struct {
	client string
	after  EventID
	node   int
}

func (t *Trace) placed(client string, node int) {
	if t == nil || node == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.places = append(t.places, placement{client, t.last, node})
}

func (t *Trace) nodeOf(client string, event EventID) int {
	for _, p := range slices.Backward(t.places) {
		if p.client == client && p.after < event {
			return p.node
		}
	}
	return 0
}

// Events returns the events so far. Of very many, each run that is left out is replaced
// by a note.
func (t *Trace) Events() []Event {
	t.mu.Lock()
	defer t.mu.Unlock()
	list := []Event{}
	var before EventID
	for _, e := range t.worthShowing() {
		if n := e.id - before - 1; n > 0 {
			list = append(list, Event{At: e.at, Dir: "note", Note: NoteRemark, Text: fmt.Sprintf("%d more events", n)})
		}
		shown := e.event()
		shown.Node = t.nodeOf(shown.Client, e.id)
		shown.ID, shown.At, shown.Client = e.id, e.at, t.Redact(shown.Client)
		list, before = append(list, shown), e.id
	}
	return list
}

// MarshalJSON writes the events as a list.
func (t *Trace) MarshalJSON() ([]byte, error) {
	type event struct {
		N      EventID `json:"n"`
		Ms     float64 `json:"ms"`
		Client string  `json:"client"`
		Node   int     `json:"node,omitempty"`
		Dir    string  `json:"dir"`
		Type   string  `json:"type"`
		Text   string  `json:"text"`
		Hex    string  `json:"hex"`
		Size   int     `json:"size"`

		Note NoteKind `json:"note,omitempty"`
	}
	list := []event{}
	for _, e := range t.Events() {
		list = append(list, event{
			N: e.ID, Ms: float64(e.At.Microseconds()) / 1000, Client: e.Client, Node: e.Node, Dir: e.Dir,
			Type: e.Type, Text: e.Text, Hex: hex.EncodeToString(e.Bytes), Size: e.Size, Note: e.Note,
		})
	}
	return json.Marshal(list)
}

// String returns the trace as lines of text.
func (t *Trace) String() string {
	var b strings.Builder
	for _, e := range t.Events() {
		arrow := map[string]string{"send": "->", "recv": "<-", "note": "--"}[e.Dir]
		fmt.Fprintf(&b, "%8.1f ms  %-10s %s %s\n", float64(e.At.Microseconds())/1000, e.Client, arrow, e.Text)
	}
	return b.String()
}

// came describes a whole packet of the broker.
func came(client string, raw []byte, v Version) Event {
	r := receiveShown(raw, v)
	return Event{Client: client, Dir: "recv", Type: r.Type.String(), Text: r.words(), Bytes: raw}
}

// sent is came for whatever bytes the tester sends.
func sent(client string, raw []byte, v Version) Event {
	e := Event{Client: client, Dir: "send", Bytes: raw}
	if size, ok := FrameSize(raw); !ok || size != len(raw) {
		e.Text = partOfPacket(raw)
		return e
	}
	r := receive(raw, v)
	e.Type, e.Text = r.Type.String(), r.words()
	if r.Type != PUBLISH && r.Flags != fixedFlags(r.Type) {
		e.Text += fmt.Sprintf(" (flags 0x%x)", r.Flags)
	}
	if r.padded {
		e.Text += " (a length with more bytes than it needs)"
	}
	return e
}

// partOfPacket describes bytes that are not a whole packet.
func partOfPacket(raw []byte) string {
	if len(raw) == 1 {
		return "1 byte that is not a whole packet"
	}
	return fmt.Sprintf("%d bytes that are not a whole packet", len(raw))
}

// words returns the packet on one line, with what is wrong with it.
func (r Received) words() string {
	if r.Err != nil {
		return brief(r.Packet) + " (" + r.Err.Error() + ")"
	}
	return brief(r.Packet)
}
