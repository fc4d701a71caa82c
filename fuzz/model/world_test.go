package model

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/profile"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// world is the reference broker's core with some clients and a clock of its own. It
// records a history without a socket.
type world struct {
	server   *core.Server
	now      time.Duration
	history  wire.History
	peers    []*peer
	clients  [3]*peer // the latest connection of each
	queue    []core.Output
	sent     int
	lagging  bool // some connections are read late
	lastWait time.Duration
}

// peer is one connection of a client.
type peer struct {
	index   int
	version wire.Version
	over    bool
	holds   bool // keeps its acknowledgements back
	held    []wire.Ack
	rejects bool // acknowledges with a Reason Code of failure
	lags    bool // is read only when its client waits
	unread  []core.Output
	partial []byte
	nextID  uint16
	aliased string // the topic of its Topic Alias
}

// worldProfile is patient enough for the slowest policies.
var worldProfile = profile.ForJudge(Measured{Retains: true, ResumeDelay: 15 * time.Second}, profile.Use{
	Listeners: []string{""}, TopicPrefixes: []string{"mqttcheck/"},
	Patience: 9 * time.Second, Second: time.Second, Settle: 500 * time.Millisecond,
})

// live plays some moves, each derived from its number, and returns what happened.
func live(cfg core.Config, moves []uint64) (wire.History, error) {
	return (&world{}).play(cfg, moves)
}

func (w *world) play(cfg core.Config, moves []uint64) (wire.History, error) {
	server, err := core.New(cfg)
	if err != nil {
		return wire.History{}, err
	}
	w.server = server
	for _, n := range moves {
		w.move(rand.New(rand.NewPCG(n, 0)))
	}
	w.wait(max(time.Minute, w.lastWait), w.peers...)
	return w.history, nil
}

func oneOf[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

func someTopic(r *rand.Rand) string { return "mqttcheck/" + oneOf(r, "a", "a", "a", "a/b", "c") }

func someFilter(r *rand.Rand, v wire.Version) string {
	filter := "mqttcheck/" + oneOf(r, "a", "a", "a", "a/b", "+", "a/#")
	if v == wire.V5 && r.IntN(5) == 0 {
		return "$share/g/" + filter
	}
	return filter
}

// sometimes returns the properties that a die keeps, and none in MQTT 3.1.1.
func sometimes(r *rand.Rand, v wire.Version, ps ...wire.Property) (kept wire.Properties) {
	for _, p := range ps {
		if r.IntN(4) == 0 && v == wire.V5 {
			kept = append(kept, p)
		}
	}
	return kept
}

func (w *world) message(r *rand.Rand, v wire.Version) wire.Publish {
	w.sent++
	return wire.Publish{
		Topic: someTopic(r), Payload: fmt.Sprint("m", w.sent, oneOf(r, "", "", "", "", strings.Repeat(".", 200))), QoS: byte(r.IntN(3)), Retain: r.IntN(4) == 0,
		Properties: sometimes(r, v,
			wire.Property{ID: wire.MessageExpiryInterval, Int: oneOf[uint32](r, 3, 100)}, wire.Property{ID: wire.ContentType, Str: "t"},
			wire.Property{ID: wire.UserProperty, Pair: [2]string{"z", "1"}}, wire.Property{ID: wire.UserProperty, Pair: [2]string{"a", "2"}}),
	}
}

func (w *world) move(r *rand.Rand) {
	client := r.IntN(len(w.clients))
	p := w.clients[client]
	if p == nil || p.over {
		w.connect(r, client)
		return
	}
	p.nextID++
	switch n := r.IntN(22); {
	case n < 7:
		m := w.message(r, p.version)
		if m.Retain && r.IntN(4) == 0 {
			m.Payload = ""
		}
		if m.QoS > 0 {
			m.ID = p.nextID
		}
		if alias := sometimes(r, p.version, wire.Property{ID: wire.TopicAlias, Int: 1}); alias != nil {
			if m.Properties = append(m.Properties, alias...); p.aliased == m.Topic {
				m.Topic = ""
			} else {
				p.aliased = m.Topic
			}
		}
		w.send(p, m)
	case n < 12:
		s := wire.Subscription{Filter: someFilter(r, p.version), QoS: byte(r.IntN(3))}
		if p.version == wire.V5 && r.IntN(2) == 0 {
			s.NoLocal, s.RetainAsPublished, s.RetainHandling = r.IntN(2) == 0 && s.Filter[0] != '$', r.IntN(2) == 0, byte(r.IntN(3))
		}
		id := sometimes(r, p.version, wire.Property{ID: wire.SubscriptionIdentifier, Int: 1 + r.Uint32N(9)})
		list := []wire.Subscription{s, {Filter: someFilter(r, p.version), QoS: byte(r.IntN(3))}}
		w.send(p, wire.Subscribe{ID: p.nextID, Properties: id, Subscriptions: list[:oneOf(r, 1, 1, 1, 2)]})
	case n == 12:
		w.send(p, wire.Unsubscribe{ID: p.nextID, Filters: []string{someFilter(r, p.version)}})
	case n == 13:
		w.connect(r, client)
	case n == 14:
		w.leave(r, p)
	case n == 15:
		w.cut(p)
	case n == 16 || n == 19 && p.holds:
		p.holds = !p.holds && r.IntN(3) > 0
		for ; !p.holds && len(p.held) > 0; p.held = p.held[1:] {
			w.send(p, p.held[0])
		}
		p.rejects = !p.holds && r.IntN(2) == 0 && p.version == wire.V5
	case n == 17:
		w.send(p, wire.Pingreq{})
	case n == 18 && r.IntN(8) == 0:
		w.burst(r, p)
	default:
		w.wait(oneOf(r, time.Second, 10*time.Second, 30*time.Second), oneOf(r, w.peers, []*peer{p})...)
	}
	if other := oneOf(r, w.peers...); w.lagging && r.IntN(2) == 0 {
		w.catchUp(other)
		p.lags = true
		if r.IntN(4) == 0 { // a take-over, with a delivery that is not read yet
			m := w.message(r, p.version)
			m.ID = p.nextID + 50
			w.send(p, m)
			w.connect(r, client)
		}
	}
	w.pass(oneOf(r, 0, 50*time.Millisecond, 50*time.Millisecond, time.Second))
}

// leave ends a connection with DISCONNECT, or has the server end it.
func (w *world) leave(r *rand.Rand, p *peer) {
	var bye wire.Packet = wire.Disconnect{Properties: sometimes(r, p.version, wire.Property{ID: wire.SessionExpiryInterval})}
	switch n := r.IntN(6); {
	case n == 0:
		bye = wire.Raw{0, 0}
	case n == 1 && p.version == wire.V5:
		bye = wire.Disconnect{Code: 0x04}
	}
	w.send(p, bye)
	w.pass(oneOf(r, 0, time.Second))
	w.cut(p)
}

// burst publishes enough to fill a small queue.
func (w *world) burst(r *rand.Rand, p *peer) {
	m := w.message(r, p.version)
	for range oneOf(r, 12, 110) {
		w.sent++
		p.nextID++
		m.Payload, m.ID = fmt.Sprint("m", w.sent), p.nextID
		w.send(p, m)
		w.pass(10 * time.Millisecond)
	}
}

func (w *world) connect(r *rand.Rand, client int) {
	v := wire.V5
	if client == 0 || r.IntN(20) == 0 {
		v = wire.V311
	}
	name := fmt.Sprint("c", client)
	connect := wire.Connect{ClientID: name, CleanStart: r.IntN(4) == 0, KeepAlive: oneOf[uint16](r, 0, 0, 0, 10)}
	connect.Properties = sometimes(r, v, wire.Property{ID: wire.ReceiveMaximum, Int: 1}, wire.Property{ID: wire.TopicAliasMaximum, Int: 2})
	connect.Properties = append(connect.Properties, sometimes(r, v, wire.Property{ID: wire.MaximumPacketSize, Int: oneOf[uint32](r, 100, 200)})...)
	if v == wire.V5 {
		connect.Properties = append(connect.Properties, wire.Property{ID: wire.SessionExpiryInterval, Int: oneOf[uint32](r, 0, 5, 3600, 3600)})
	}
	if r.IntN(3) == 0 {
		m := w.message(r, v)
		delay := sometimes(r, v, wire.Property{ID: wire.WillDelayInterval, Int: 8})
		connect.Will = &wire.Will{Topic: m.Topic, Payload: []byte(m.Payload), QoS: m.QoS, Retain: m.Retain, Properties: append(m.Properties, delay...)}
	}
	p := &peer{index: len(w.peers), version: v, nextID: uint16(1000 * len(w.peers))}
	w.peers, w.clients[client] = append(w.peers, p), p
	w.history.Conns = append(w.history.Conns, wire.ConnInfo{Name: name, Version: v})
	w.note(p, wire.Step{Kind: wire.StepOpened})
	w.handle(core.Opened{Conn: core.ConnID(p.index + 1)})
	w.send(p, connect)
	w.pass(50 * time.Millisecond)
}

func (w *world) note(p *peer, s wire.Step) {
	s.Conn, s.At, s.Event = p.index, w.now, wire.EventID(len(w.history.Steps)+1)
	w.history.Steps = append(w.history.Steps, s)
}

func (w *world) send(p *peer, packet wire.Packet) {
	if !p.over {
		raw := packet.Append(nil, p.version)
		w.note(p, wire.Step{Kind: wire.StepSent, Bytes: raw})
		w.handle(core.Received{Conn: core.ConnID(p.index + 1), Bytes: raw})
	}
}

func (w *world) cut(p *peer) {
	if !p.over {
		p.over = true
		w.note(p, wire.Step{Kind: wire.StepCut})
		w.handle(core.Closed{Conn: core.ConnID(p.index + 1)})
	}
}

var epoch = time.Unix(1e9, 0)

func (w *world) handle(e core.Event) {
	w.queue = append(w.queue, w.server.Handle(epoch.Add(w.now), e)...)
}

// pass lets time go by, in which the clients read and acknowledge.
func (w *world) pass(d time.Duration) {
	for end := w.now + d; d > 0; {
		for len(w.queue) > 0 {
			out := w.queue[0]
			w.queue = w.queue[1:]
			w.carryOut(out)
		}
		due, ok := w.server.Deadline()
		if !ok || due.Sub(epoch) > end {
			w.now = end
			return
		}
		w.now = max(w.now, due.Sub(epoch))
		w.handle(core.Tick{})
	}
}

// catchUp reads what has come on a connection that lags.
func (w *world) catchUp(p *peer) {
	unread := p.unread
	p.lags, p.unread = false, nil
	for _, out := range unread {
		w.carryOut(out)
	}
}

func (w *world) wait(d time.Duration, waiting ...*peer) {
	for _, p := range slices.Backward(waiting) {
		w.catchUp(p)
	}
	w.pass(d)
	for _, p := range waiting {
		if !p.over {
			w.note(p, wire.Step{Kind: wire.StepWaited, Awaited: append([]wire.Type{wire.PINGRESP}, everything...), Wait: d})
		}
	}
}

func (w *world) carryOut(out core.Output) {
	switch out := out.(type) {
	case core.Close:
		if p := w.peers[out.Conn-1]; p.lags {
			p.unread = append(p.unread, out)
		} else if !p.over {
			p.over = true
			w.note(p, wire.Step{Kind: wire.StepEnded})
		}
	case core.Send:
		p := w.peers[out.Conn-1]
		if p.lags {
			p.unread = append(p.unread, out)
			return
		}
		p.partial = append(p.partial, out.Bytes...)
		for size, ok := wire.FrameSize(p.partial); ok && size <= len(p.partial) && !p.over; size, ok = wire.FrameSize(p.partial) {
			raw := p.partial[:size]
			p.partial = p.partial[size:]
			w.read(p, raw)
		}
	}
}

func (w *world) read(p *peer, raw []byte) {
	packet, err := wire.Parse(raw[0], wire.Body(raw), p.version)
	w.note(p, wire.Step{Kind: wire.StepReceived, Packet: wire.Received{Type: wire.Type(raw[0] >> 4), Raw: raw, Packet: packet, Err: err}})
	switch got := packet.(type) {
	case wire.Publish:
		if got.QoS > 0 {
			ack := wire.Ack{Type: wire.PUBACK + wire.Type(got.QoS-1), ID: got.ID}
			if p.rejects {
				ack.Code = 0x80
			}
			w.acknowledge(p, ack)
		}
	case wire.Ack:
		if next := (wire.Ack{Type: got.Type + 1, ID: got.ID}); got.Type == wire.PUBREL {
			w.acknowledge(p, next)
		} else if got.Type == wire.PUBREC && got.Code < 0x80 {
			w.send(p, next)
		}
	}
}

func (w *world) acknowledge(p *peer, ack wire.Ack) {
	if p.holds {
		p.held = append(p.held, ack)
	} else {
		w.send(p, ack)
	}
}

// describe lists the steps of a history.
func describe(h wire.History) string {
	var b strings.Builder
	for _, s := range h.Steps {
		var what any = map[wire.StepKind]string{wire.StepOpened: "opened", wire.StepWaited: "waited", wire.StepCut: "cut", wire.StepEnded: "ended"}[s.Kind]
		switch s.Kind {
		case wire.StepSent:
			p, _ := wire.Parse(s.Bytes[0], wire.Body(s.Bytes), h.Conns[s.Conn].Version)
			what = fmt.Sprint("> ", p)
		case wire.StepReceived:
			what = fmt.Sprint("< ", s.Packet.Packet)
		}
		fmt.Fprintf(&b, "%3d %s %s#%d %v\n", s.Event, s.At, h.Conns[s.Conn].Name, s.Conn, what)
	}
	return b.String()
}
