package soak

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// publisher sends a stream of messages at each QoS.
type publisher struct {
	*client
	streams      []stream
	turn         int // of the streams
	packetID     uint16
	lastPacketID uint16 // after which they begin again

	// anchored tells that it has subscribed to a topic without messages: some brokers keep no
	// Session that has no subscription.
	anchored bool

	flights  []*flight // in the order of their first PUBLISH
	window   int       // of the connection
	releases int
	// doubled is how many more messages at QoS 1 it takes until the copies from the last
	// retransmission have left the queues.
	doubled int

	offset    time.Duration // of its first message
	notBefore time.Duration // its next message
	alarm     *time.Timer
}

type stream struct {
	index int // in the ledger
	qos   byte
	topic string
}

// flight is a message whose flow is not complete.
type flight struct {
	id       ledger.ID
	packet   wire.Publish
	released int          // the place of its PUBREC among all; 0 before that
	sent     bool         // on this connection
	last     ledger.Event // its latest PUBLISH or PUBREL
}

const (
	// maxWindow is the most messages in flight. MQTT 3.1.1 cannot announce a limit, and common
	// brokers have one of 16 or 20.
	maxWindow = 16
	// anchorID is the Packet Identifier of its SUBSCRIBE, which no PUBLISH has.
	anchorID = 65535
	// refusalPause is how long a publisher waits after the broker has refused a message.
	refusalPause = 50 * time.Millisecond
	// rateSlack is how much of --rate a publisher that was held up may catch up on.
	rateSlack = 20 * time.Millisecond
)

// forget gives up the messages in flight. The broker may still hold their Packet Identifiers,
// and would take later messages for retransmissions.
func (p *publisher) forget() bool {
	for _, f := range p.flights {
		p.cell.ledger.Settled(f.id, false)
	}
	p.flights, p.anchored = nil, false
	return true
}

// resume retransmits each PUBREL, and leaves each PUBLISH to pump [v5/MQTT-4.4.0-1].
func (p *publisher) resume() {
	if p.persistent && !p.anchored {
		p.send(p.subscription())
	}
	p.window = int(min(maxWindow, max(1, p.link.connack.Properties.Number(wire.ReceiveMaximum, maxWindow))))
	for _, f := range slices.SortedFunc(slices.Values(p.flights), func(a, b *flight) int { return cmp.Compare(a.released, b.released) }) {
		if f.sent = f.released > 0; f.sent {
			p.transmit(f, wire.Ack{Type: wire.PUBREL, ID: f.packet.ID})
		}
	}
}

func (p *publisher) subscription() wire.Subscribe {
	return wire.Subscribe{ID: anchorID, Subscriptions: []wire.Subscription{{Filter: p.cell.topics[0] + "/idle", QoS: 1}}}
}

func (p *publisher) suspend() {}

func (p *publisher) transmit(f *flight, packet wire.Packet) {
	f.sent, f.last = true, p.send(packet)
	p.cell.ledger.Record(f.id, f.last)
}

func (p *publisher) pump() {
	free := p.window
	for _, f := range p.flights {
		if f.sent {
			free--
		}
	}
	for _, f := range p.flights {
		if !f.sent && free > 0 {
			free--
			f.packet.Dup, p.doubled = true, 2*p.cell.credit
			p.cell.ledger.Retransmitted(f.id)
			p.transmit(f, f.packet)
		}
	}
	if p.cell.holds > 0 || !p.run.loading.Load() {
		return
	}
	for idle := 0; free > 0 && idle < len(p.streams); p.turn++ {
		s := p.streams[p.turn%len(p.streams)]
		switch {
		case !p.cell.ledger.Ready(s.index):
			idle++
		case !p.mayPublish():
			return
		default:
			p.publish(s)
			free, idle = free-1, 0
		}
	}
}

// mayPublish keeps to the rate. If it is too early, it has the client woken in time.
func (p *publisher) mayPublish() bool {
	now := p.cell.clock
	if p.offset > 0 {
		p.notBefore, p.offset = now+p.offset, 0
	}
	if wait := p.notBefore - now; wait > 0 {
		if p.alarm == nil {
			p.alarm = time.AfterFunc(wait, p.poke)
		}
		p.alarm.Reset(wait)
		return false
	}
	if p.run.interval > 0 {
		p.notBefore = max(p.notBefore, now-rateSlack) + p.run.interval
	}
	return true
}

func (p *publisher) publish(s stream) {
	for taken := true; taken; taken = p.flight(p.packetID) != nil {
		p.packetID = p.packetID%p.lastPacketID + 1
	}
	f := &flight{packet: wire.Publish{Topic: s.topic, QoS: s.qos, ID: p.packetID}}
	f.id, f.packet.Payload = p.cell.ledger.Publish(s.index, p.version, p.cell.clock)
	p.flights = append(p.flights, f)
	if s.qos == 1 {
		p.doubled = max(0, p.doubled-1)
	}
	p.transmit(f, f.packet)
}

func (p *publisher) flight(packetID uint16) *flight {
	for _, f := range p.flights {
		if f.packet.ID == packetID {
			return f
		}
	}
	return nil
}

// awaits returns the type of the next acknowledgement.
func (f *flight) awaits() wire.Type {
	switch {
	case f.packet.QoS == 1:
		return wire.PUBACK
	case f.released == 0:
		return wire.PUBREC
	}
	return wire.PUBCOMP
}

// packetIdentifierInUse is a Reason Code.
const packetIdentifierInUse = 0x91

func (p *publisher) handle(r wire.Received, e ledger.Event) {
	p.anchored = p.anchored || r.Type == wire.SUBACK
	ack, ok := r.Packet.(wire.Ack)
	if !ok || ack.Type == wire.PUBREL {
		p.acknowledge(ledger.ID{}, r.Packet)
		return
	}
	f := p.flight(ack.ID)
	if f == nil || f.awaits() != ack.Type {
		return // some brokers repeat PUBREC when the Session is resumed
	}
	book := p.cell.ledger
	book.Record(f.id, e)
	p.cell.steps++
	// PUBCOMP 0x92 answers a PUBREL that the broker has already processed.
	refused := ack.Code >= 0x80 && ack.Type != wire.PUBCOMP
	if ack.Type == wire.PUBREC && !refused {
		p.release(f)
		return
	}
	if refused {
		p.refused(f, ack, e)
	}
	p.flights = slices.DeleteFunc(p.flights, func(other *flight) bool { return other == f })
	book.Settled(f.id, !refused)
}

// release answers PUBREC. A broker may forward a message only now.
func (p *publisher) release(f *flight) {
	for _, earlier := range p.flights[:slices.Index(p.flights, f)] {
		if earlier.awaits() == wire.PUBREC {
			p.cell.ledger.Unordered(earlier.id)
		}
	}
	p.releases++
	f.released = p.releases
	p.transmit(f, wire.Ack{Type: wire.PUBREL, ID: f.packet.ID})
}

func (p *publisher) refused(f *flight, ack wire.Ack, e ledger.Event) {
	code := words.Code(ack.Type.String(), ack.Code, true)
	p.notBefore = max(p.notBefore, e.At+refusalPause)
	p.run.count(&p.run.refusals, code)
	if ack.Type == wire.PUBREC && ack.Code == packetIdentifierInUse && f.packet.Dup {
		again := f.last
		again.Role, e.Role = wire.RoleTrigger, wire.RoleViolation
		p.run.add(&ledger.Violation{
			Statement: "v5/MQTT-4.3.3-10", Cause: causes.RetransmissionRefused, Times: 1,
			Expected: "a retransmitted PUBLISH at QoS 2 is acknowledged like the first", Observed: "PUBREC has " + code,
			Trace: ledger.Trace(append([]ledger.Event{again, e}, p.cell.ledger.Packets(f.id)...)...),
		})
	}
}

// steady lets no fault strike while retransmitted messages are in flight or queued.
func (p *publisher) steady() bool {
	return p.doubled == 0 && (p.anchored || !p.persistent) && !slices.ContainsFunc(p.flights, func(f *flight) bool { return f.packet.Dup || !f.sent })
}

func (p *publisher) targets() []wire.Type {
	return []wire.Type{wire.PUBACK, wire.PUBREC, wire.PUBCOMP}[:2*len(p.streams)-1]
}

// unanswered returns the violation that the oldest flight on the last connection is.
func (p *publisher) unanswered(now time.Duration) *ledger.Violation {
	i := slices.IndexFunc(p.flights, func(f *flight) bool { return f.sent && f.last.Kind != 0 })
	if i < 0 {
		return nil
	}
	f := p.flights[i]
	statement, cause, request := "MQTT-3.3.4-1", causes.UnansweredPuback, wire.PUBLISH
	switch f.awaits() {
	case wire.PUBREC:
		cause = causes.UnansweredPubrec
	case wire.PUBCOMP:
		statement, cause, request = "MQTT-4.3.3-2", causes.UnansweredPubcomp, wire.PUBREL
		if p.version == wire.V5 {
			statement = "MQTT-4.3.3-11"
		}
	}
	asked := f.last
	asked.Role = wire.RoleTrigger
	missing := ledger.Event{At: now, Conn: asked.Conn, Kind: ledger.Missing, Role: wire.RoleMissing, Bytes: fmt.Appendf(nil, "%s with Packet Identifier %d", f.awaits(), f.packet.ID)}
	missing.Awaited = f.awaits()
	return &ledger.Violation{
		Statement: probe.Prefix(p.version) + "/" + statement, Cause: cause, Times: 1,
		Expected: fmt.Sprintf("%s is answered with %s", request, f.awaits()),
		Observed: fmt.Sprintf("nothing arrived in %s, although PINGREQ was answered", (now - asked.At).Round(time.Second)),
		Trace:    ledger.Trace(asked, missing),
	}
}
