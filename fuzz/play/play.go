package play

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Options of a playing.
type Options struct {
	// Address is where the broker listens.
	Address wire.Address
	// Patience is how long the answer to a fence is awaited (default 2 s).
	Patience time.Duration
	// Login is put into each CONNECT; nil puts nothing.
	Login *Login
	// Trace receives every packet; nil keeps none.
	Trace *wire.Trace
	// Restart stops the broker and returns when it serves again. Where it is nil, steps that
	// restart the broker are left out.
	Restart func(context.Context) error
	// Kill is Restart for a stop without a warning.
	Kill func(context.Context) error

	// Run replaces {run} in the script, and has five letters and digits (default: random ones).
	Run string
	// Guard returns the guard of each connection; nil allows everything.
	Guard func(wire.Version) wire.Guard
	// Lenient, if set, replaces Patience for Expect and Answer, and the script goes on when they fail.
	Lenient time.Duration
	// Linger, if set, replaces the fences at the end. The connections stay open while it returns true.
	Linger func(since time.Duration) bool
}

// farewell is how long a connection whose half the player has ended may stay
// open before the player goes on.
const farewell = 250 * time.Millisecond

// Play runs a script. Connections that are open at its end are fenced
// and then dropped. It returns early when the context ends, and after a wait that fails.
func Play(ctx context.Context, s script.Script, o Options) *Log {
	if o.Patience <= 0 {
		o.Patience = 2 * time.Second
	}
	log := &Log{Script: s, TopicPrefix: o.Address.TopicPrefix, IDPrefix: o.Address.IDPrefix}
	budget := permit.BudgetOf(ctx)
	permits, err := budget.Reserve(ctx, connections(s))
	if err != nil {
		return log
	}
	defer budget.Release(permits)
	p := &player{o: o, permits: permits, log: log, now: map[int]*link{}, begun: time.Now(), arrived: make(chan struct{}, 1)}
	p.payloads = map[flow]string{}
	for i, st := range prefixed(renewed(s, cmp.Or(o.Run, fields.NewRun())), o.Address) {
		if ctx.Err() != nil || p.stopped {
			break
		}
		if p.step = i; o.Trace != nil {
			log.Began = append(log.Began, len(o.Trace.History().Steps))
		}
		if log.Truncated = st.Op == script.Open && !p.fits(); log.Truncated {
			break
		}
		p.carryOut(ctx, st)
	}
	p.step = len(s)
	if o.Linger != nil {
		p.linger(ctx)
	} else {
		p.finish(ctx)
	}
	for _, w := range p.late {
		met := w.met()
		log.Waits[w.index].Met = met
		log.Waits[w.index].Late = met
	}
	p.dropAll()
	return p.log
}

// player is the state of one playing.
type player struct {
	o     Options
	log   *Log
	step  int
	now   map[int]*link // the latest connection of each client
	links []*link

	permits *permit.Pool // nil without a limit

	begun        time.Time
	arrived      chan struct{} // something has happened on a connection
	stalledUntil time.Time     // when all stalls are over at the latest

	payloads map[flow]string // of the deliveries whose acknowledgements are held back
	late     []lateWait
	stopped  bool // by a wait that failed

	latest    wire.EventID // in the steps of the trace that latestEvent has read
	stepsRead int
}

// note appends an event to the log.
func (p *player) note(e Event) {
	e.Step, e.At = p.step, time.Since(p.begun)
	p.log.Events = append(p.log.Events, e)
}

// link is one connection.
type link struct {
	index  int
	client int
	conn   *wire.Conn
	seen   int // packets taken into the log
	inbox  inbox
	tail   peer.Tail
	pings  int  // PINGREQ sent
	pongs  int  // PINGRESP received
	cut    bool // ended by the player
	ended  bool // noted in the log

	holds  []wire.Type // acknowledgements that it keeps back
	held   peer.Held
	code   byte   // of its PUBACK and PUBREC
	resume func() // ends its stall

	misframed bool // it has sent frames after which the broker need not go on
	trusted   int  // packets that it had received by then
}

func (p *player) carryOut(ctx context.Context, st script.Step) {
	switch st.Op {
	case script.Pause:
		p.serve(ctx, time.Now().Add(st.Pause), func() bool { return false })
		return
	case script.Expect, script.Must, script.Never, script.Answer:
		p.await(ctx, p.now[st.Client], st)
		return
	case script.Restart:
		p.restart(ctx, p.o.Restart, func(t *wire.Trace) { t.RestartedDurably("the broker is stopped and started again") })
		return
	case script.Kill:
		p.restart(ctx, p.o.Kill, (*wire.Trace).Restarted)
		return
	case script.Open:
		p.open(ctx, st)
		return
	}
	l := p.now[st.Client]
	if l == nil || l.ended {
		return // its connection is gone: the rest of its script is void
	}
	switch st.Op {
	case script.Send:
		p.send(ctx, l, st)
	case script.Fence:
		p.fence(ctx, l)
	case script.Hold:
		l.holds = []wire.Type{wire.PUBACK, wire.PUBREC, wire.PUBCOMP}
	case script.HoldPubcomp:
		l.holds = []wire.Type{wire.PUBCOMP}
		p.release(l)
	case script.Acknowledge:
		l.holds, l.code = nil, st.Code
		p.release(l)
	case script.Stall:
		p.stall(ctx, l, st.Pause)
	case script.Finish:
		p.half(ctx, l)
	case script.Reset:
		p.pump(l)
		p.cut(l, l.conn.Reset)
		p.pump(l)
	}
}

func (p *player) open(ctx context.Context, st script.Step) {
	index := len(p.log.Conns)
	p.log.Conns = append(p.log.Conns, Conn{Client: st.Client, Version: st.Version, name: st.Name})
	o := wire.Options{Name: p.log.connName(index), Version: st.Version, Trace: p.o.Trace, Arrived: p.arrived}
	if p.o.Guard != nil {
		o.Guard = p.o.Guard(st.Version)
	}
	delete(p.now, st.Client)
	conn, short, err := dial(ctx, p.o.Address, o, p.o.Patience, p.awaitPermit)
	p.log.Short = p.log.Short || short
	if err != nil {
		if ctx.Err() == nil {
			p.note(Event{Kind: Refused, Conn: index})
		}
		return
	}
	l := &link{index: index, client: st.Client, conn: conn, resume: func() {}}
	p.links = append(p.links, l)
	p.now[st.Client] = l
	p.note(Event{Kind: Opened, Conn: index})
}

// send writes the bytes of a step, and notes them before: what they bring about comes
// after them in the log.
func (p *player) send(ctx context.Context, l *link, st script.Step) {
	framed := len(st.Frames) > 0 && strings.HasPrefix(p.o.Address.URL, "ws")
	misframed := framed && st.Misframed()
	if misframed && !l.misframed {
		l.misframed, l.trusted = true, l.seen
	}
	p.note(Event{Kind: Sent, Conn: l.index, Bytes: st.Bytes, Misframed: misframed})
	l.follow(st.Bytes)
	version := p.log.Conns[l.index].Version
	b, x := p.o.Login.begin(p.o.Login.into(st.Bytes, version), version)
	switch {
	case framed:
		_ = l.conn.SendFrames(st.Cut(b)...)
	case st.Split > 0:
		_ = l.conn.SendSplit(b, st.Split)
	default:
		_ = l.conn.SendBytes(b)
	}
	if x != nil && l.holds == nil && l.whole() {
		p.authenticate(ctx, l, x)
	}
}

// write sends a packet of the player's own.
func (p *player) write(l *link, packet wire.Packet) {
	b := packet.Append(nil, p.log.Conns[l.index].Version)
	p.note(Event{Kind: Sent, Conn: l.index, Bytes: b, Auto: true})
	l.follow(b)
	_ = l.conn.SendBytes(b)
}

// whole tells whether the broker will read what comes next as a new packet.
func (l *link) whole() bool { return len(l.tail) == 0 && !l.misframed }

// stall has a connection read nothing for a time. A broker may hold up the other clients
// meanwhile, so the time ends by itself.
func (p *player) stall(ctx context.Context, l *link, d time.Duration) {
	l.resume()
	p.note(Event{Kind: Stalled, Conn: l.index})
	ctx, l.resume = context.WithTimeout(ctx, d)
	l.conn.Stall(ctx)
	if until := time.Now().Add(d); until.After(p.stalledUntil) {
		p.stalledUntil = until
	}
}

// restart has the broker restarted, which ends all connections.
func (p *player) restart(ctx context.Context, restart func(context.Context) error, record func(*wire.Trace)) {
	if restart == nil {
		return
	}
	if p.pumpAll(); len(p.log.Conns) > 0 {
		p.note(Event{Kind: Restarted})
	}
	if p.o.Trace != nil {
		record(p.o.Trace)
	}
	_ = restart(ctx) // a broker that stays away refuses the next connection
	p.dropAll()
}

// follow keeps track of the borders of packets, and counts PINGREQ.
func (l *link) follow(b []byte) {
	for _, packet := range l.tail.Follow(b) {
		if wire.Type(packet[0]>>4) == wire.PINGREQ {
			l.pings++
		}
	}
}

// fence waits until the broker has dealt with all that the connection sent. A
// connection in the middle of a packet can only be ended.
func (p *player) fence(ctx context.Context, l *link) {
	p.pumpAll()
	if l.ended || l.cut {
		return
	}
	if l.resume(); !l.whole() {
		p.half(ctx, l)
		return
	}
	p.write(l, wire.Pingreq{})
	deadline := time.Now().Add(p.o.Patience + max(0, time.Until(p.stalledUntil)))
	for {
		arrived := p.pump(l)
		switch {
		case l.pongs >= l.pings:
			p.note(Event{Kind: Fenced, Conn: l.index})
			p.pumpAll()
			return
		case l.ended || ctx.Err() != nil:
			return
		case !sleepUntil(ctx, deadline, arrived, l.conn.Done()):
			p.log.Idle += p.o.Patience
			p.note(Event{Kind: Stuck, Conn: l.index})
			p.waited(p.o.Patience, l)
			p.cut(l, l.conn.Close)
			p.pump(l)
			return
		}
	}
}

// cut notes that the player ends a connection, or its half, and does so.
func (p *player) cut(l *link, end func() error) {
	l.cut = true
	p.note(Event{Kind: Cut, Conn: l.index})
	l.resume()
	_ = end()
}

// half ends the player's half of a connection, and waits a while until the
// broker has ended the other.
func (p *player) half(ctx context.Context, l *link) {
	p.cut(l, l.conn.CloseWrite)
	deadline := time.Now().Add(farewell)
	for !l.ended && ctx.Err() == nil {
		arrived := p.pump(l)
		if l.ended {
			break
		}
		if !sleepUntil(ctx, deadline, arrived, l.conn.Done()) {
			p.log.Idle += farewell
			break
		}
	}
	_ = l.conn.Close()
	p.pump(l)
}

func (p *player) pumpAll() {
	for _, l := range p.links {
		if !l.ended {
			p.pump(l)
		}
	}
}

// pump takes what has come into the log and acknowledges it. It returns a
// channel that is closed when more comes.
func (p *player) pump(l *link) <-chan struct{} {
	if l.ended {
		return nil
	}
	over := false
	select {
	case <-l.conn.Done():
		over = true // before the packets are taken: none is missed
	default:
	}
	got, arrived := l.conn.From(l.seen)
	for _, r := range got {
		l.seen++
		p.note(Event{Kind: Received, Conn: l.index, Packet: r})
		if r.Type == wire.PINGRESP {
			l.pongs++
		}
		if !l.cut && !over && l.whole() {
			p.acknowledge(l, r)
		}
	}
	if over {
		l.ended = true
		p.note(Event{Kind: Ended, Conn: l.index})
		l.resume()
		p.log.Conns[l.index].Violations = slices.DeleteFunc(l.conn.Violations(), func(v wire.Violation) bool {
			return l.misframed && v.Seq > l.trusted // it is not known what they answer
		})
	}
	return arrived
}

// acknowledge answers a delivery as a client has to.
func (p *player) acknowledge(l *link, r wire.Received) {
	if message, ok := r.Packet.(wire.Publish); ok && l.holds != nil {
		p.payloads[flow{l.client, message.ID}] = message.Payload
	}
	// A broker may retransmit what is held back.
	if answer, due := peer.Due(r.Packet); due && !l.held.Has(answer) {
		p.answer(l, answer)
	}
}

// answer sends an acknowledgement, or holds it back.
func (p *player) answer(l *link, a wire.Ack) {
	if slices.Contains(l.holds, a.Type) || l.cut || !l.whole() {
		l.held.Add(a)
		return
	}
	if a.Type != wire.PUBCOMP {
		a.Code = l.code
	}
	p.write(l, a)
}

// release sends the acknowledgements that need not be held back any longer.
func (p *player) release(l *link) {
	for _, a := range l.held.Release() {
		p.answer(l, a)
	}
}

// rounds is how often all connections are fenced at the end, at most.
const rounds = 100

// finish fences what is open until nothing new comes: what one round brought
// about, such as the next message that had to wait for an acknowledgement, is
// dealt with in the next.
func (p *player) finish(ctx context.Context) {
	for range rounds {
		before := p.substance()
		for _, l := range p.links {
			if !l.ended && !l.cut {
				p.fence(ctx, l)
			}
		}
		if p.substance() == before || ctx.Err() != nil {
			break
		}
	}
}

func (p *player) dropAll() {
	for _, l := range p.links {
		if l.ended {
			continue
		}
		p.pump(l)
		if !l.ended {
			p.cut(l, l.conn.Close)
			p.pump(l)
		}
	}
}

// substance counts the packets that have come, but for answers to fences.
func (p *player) substance() int {
	n := 0
	for _, l := range p.links {
		n += l.seen - l.pongs
	}
	return n
}

// sleepUntil waits for one of the channels; false when the time is over first.
func sleepUntil(ctx context.Context, deadline time.Time, arrived, done <-chan struct{}) bool {
	timer := time.NewTimer(time.Until(deadline))
	defer timer.Stop()
	select {
	case <-arrived:
		return true
	case <-done:
		return true
	case <-ctx.Done():
		return true
	case <-timer.C:
		return false
	}
}
