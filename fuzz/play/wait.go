package play

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Wait is the result of a step that waits for packets: Expect, Must, Never or Answer.
type Wait struct {
	Step int // index in the script
	// Met tells that the packets or the close arrived. Never has failed then, and any other step has passed.
	Met bool
	// Late tells that a lenient wait was met only after the script had gone on.
	Late bool
	// Event shows, in Options.Trace, the packet that met the wait, or else the moment at which it ended.
	Event wire.EventID
	// Closed tells that the broker had ended the connection by then, or had not accepted it.
	Closed bool
	// Took is how long the step has waited.
	Took time.Duration
}

// Failed returns the wait that has ended the script early, or has failed at its end.
func (l *Log) Failed() (Wait, bool) {
	for _, w := range l.Waits {
		if w.Met == (l.Script[w.Step].Op == script.Never) {
			return w, true
		}
	}
	return Wait{}, false
}

// take takes the first packets that match, if there are enough that no earlier wait has taken.
func (l *link) take(want fields.Pattern) (last wire.EventID, met bool) {
	if want.Type == fields.Close {
		return 0, l.ended && !l.cut
	}
	return l.readInbox().take(want)
}

func (l *link) readInbox() *inbox {
	got, _ := l.conn.From(len(l.inbox.packets))
	for _, r := range got[:l.seen-len(l.inbox.packets)] {
		l.inbox.add(r)
	}
	return &l.inbox
}

// takeHeld takes the oldest acknowledgement of a type that is due for a message, or for any if that is nil.
// It also takes the packet that is acknowledged, unless a wait has.
func (p *player) takeHeld(l *link, kind wire.Type, message *fields.Pattern) (id uint16, event wire.EventID, met bool) {
	i := slices.IndexFunc(l.held, func(a wire.Ack) bool {
		return a.Type == kind && (message == nil || p.payloads[flow{l.client, a.ID}] == message.Fields.Get("payload"))
	})
	if i < 0 {
		return 0, 0, false
	}
	id = l.held[i].ID
	l.held = slices.Delete(l.held, i, i+1)
	acknowledged := wire.PUBLISH
	if kind == wire.PUBCOMP {
		acknowledged = wire.PUBREL
	}
	return id, l.readInbox().takeLatest(acknowledged, id), true
}

// flow is a delivery to a client. It may go on after a reconnect.
type flow struct {
	client int
	id     uint16
}

// await carries out a step that waits. l is nil if no connection could be made.
func (p *player) await(ctx context.Context, l *link, st script.Step) {
	w := Wait{Step: p.step}
	var id uint16
	met := func() bool {
		switch {
		case l == nil:
			w.Met = st.Want != nil && st.Want.Type == fields.Close
		case st.Op == script.Answer:
			id, w.Event, w.Met = p.takeHeld(l, wire.Type(st.Bytes[0]>>4), st.Want)
		default:
			w.Event, w.Met = l.take(*st.Want)
		}
		return w.Met
	}
	setUp := st.Op == script.Expect || st.Op == script.Answer
	lenient, limit := setUp && p.o.Lenient > 0, p.o.Patience
	if lenient {
		limit = p.o.Lenient / time.Duration(1+len(p.late)) // after one packet is missing, many often are
	}
	if st.Want != nil {
		limit = cmp.Or(st.Want.Within, limit)
	}
	if l != nil {
		l.resume()
	}
	began := time.Now()
	p.serve(ctx, began.Add(limit), func() bool { return met() || l == nil || l.ended })
	w.Closed, w.Took = l == nil || l.ended, time.Since(began)
	switch {
	case w.Met && st.Op == script.Answer && !l.ended:
		body := wire.Body(st.Bytes)
		binary.BigEndian.PutUint16(body, id)
		st.Bytes = wire.WithBody(st.Bytes, body)
		p.send(ctx, l, st)
	case w.Met:
	case lenient:
		p.late = append(p.late, lateWait{len(p.log.Waits), met})
	case !w.Closed && st.Op != script.Never:
		p.waited(w.Took, l)
	}
	if w.Event == 0 {
		w.Event = p.latestEvent()
	}
	p.log.Waits = append(p.log.Waits, w)
	p.stopped = !lenient && w.Met == (st.Op == script.Never)
}

// lateWait is a lenient wait that has run out. It counts as met if its packet arrives before the end.
type lateWait struct {
	index int // in Log.Waits
	met   func() bool
}

func (p *player) latestEvent() wire.EventID {
	if p.o.Trace != nil {
		for _, s := range p.o.Trace.History().Steps[p.stepsRead:] {
			p.latest = max(p.latest, s.Event)
			p.stepsRead++
		}
	}
	return p.latest
}

// serve acknowledges what arrives on all connections, until done returns true or a time is reached.
func (p *player) serve(ctx context.Context, until time.Time, done func() bool) {
	for p.pumpAll(); !done() && time.Now().Before(until) && ctx.Err() == nil; p.pumpAll() {
		sleepUntil(ctx, until, p.arrived, nil)
	}
}

// lingerTick is how often Options.Linger is asked.
const lingerTick = 25 * time.Millisecond

// linger keeps the connections open after the last step, for as long as the caller wants to see what arrives.
func (p *player) linger(ctx context.Context) {
	began := time.Now()
	for p.pumpAll(); ctx.Err() == nil && p.o.Linger(time.Since(began)); {
		p.serve(ctx, time.Now().Add(lingerTick), func() bool { return false })
	}
	if ctx.Err() == nil {
		p.waited(time.Since(began), p.links...)
	}
}

// waited tells the trace that clients have waited in vain.
func (p *player) waited(d time.Duration, links ...*link) {
	if p.o.Trace == nil {
		return
	}
	p.o.Trace.Note("", "no further packet arrives")
	for _, l := range links {
		if !l.ended && !l.cut {
			l.conn.Waited(d, peer.ServerTypes...)
		}
	}
}

// renewed returns a script with a value in place of fields.Run.
func renewed(s script.Script, run string) script.Script {
	s = slices.Clone(s)
	for i, st := range s {
		if bytes.Contains(st.Bytes, []byte(fields.Run)) {
			s[i].Bytes = bytes.ReplaceAll(st.Bytes, []byte(fields.Run), []byte(run))
		}
		if st.Want != nil {
			want := st.Want.Mapped(func(f fields.Field) string { return strings.ReplaceAll(f.Value, fields.Run, run) })
			s[i].Want = &want
		}
	}
	return s
}
