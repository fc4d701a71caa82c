package family

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A breach is a row in which a client violates a statement.
type breach struct {
	row
	judge.Breach
	violates keys
	// strict tells that the server has to detect it, whatever the basis of the statement.
	strict bool
	// conditional tells that it needs a limit which only some brokers announce.
	conditional bool
	// prepare returns a client that is ready to send the invalid packet, and that packet.
	prepare func(*play) (*client, wire.Packet)
}

// invalid returns a breach of a kind. Its words describe the packet.
func invalid(kind, group, value, words string, violates keys, prepare func(*play) (*client, wire.Packet)) breach {
	return breach{
		row: newRow(group, value, words, nil).only(violates.version()), Breach: judge.Breach{Kind: kind, Packet: words},
		violates: violates, prepare: prepare,
	}
}

// invalidSweep returns the family of some breaches. It cites the statements that every broker is
// tried on, and others that an answer can violate.
func invalidSweep(id, name string, breaches []breach, others ...string) *Family {
	f := &Family{ID: id, Name: name, Statements: others}
	rows := make([]row, len(breaches))
	for i := range breaches {
		b := &breaches[i]
		rows[i], rows[i].run = b.row, b.commit
		everywhere := len(b.needs) == 0 && !b.conditional
		for _, v := range []wire.Version{wire.V311, wire.V5} {
			if key := b.violates.in(v); key != "" && b.in(v) && everywhere && !slices.Contains(f.Statements, key) {
				f.Statements = append(f.Statements, key)
			}
		}
	}
	f.generator = table(nil, rows)
	f.repeats = repeatedBreach(breaches)
	return f
}

const (
	// closeAtOnce is how long a broker has to close before a PINGREQ asks whether it still serves.
	closeAtOnce = 25 * time.Millisecond
	// closeAfterServing is how long it has after it has answered that PINGREQ.
	closeAfterServing = 500 * time.Millisecond
	// closeTimeouts is how many timeouts it has if it answers nothing. Before CONNACK it has
	// twice as many, since some brokers refuse late on purpose.
	closeTimeouts = 3
)

// commit sends the invalid packet, and waits until the history shows how the broker reacts.
func (b *breach) commit(p *play) {
	declared := b.Breach
	declared.Statement = b.violates.in(p.v)
	c, packet := b.prepare(p)
	connected := c.accepted
	var decided bool
	var pongs int
	c.observe = func(r wire.Received) {
		decided = decided || declared.RefusedBy(r.Packet) || declared.GrantedBy(r.Packet)
		// A broker may answer a PINGREQ ahead of the packet before it, so a second one follows.
		if r.Type == wire.PINGRESP {
			if pongs++; pongs == 1 {
				c.Send(wire.Pingreq{})
			}
		}
	}
	defer func() { c.accepted, p.settled = false, false }() // no barrier uses it again
	reacted := func() bool { return decided || !c.Open() }
	known := func() bool { return pongs > 1 || reacted() }

	p.stage.Violate(c.Actor, declared, b.strict, packet.Append(nil, p.v))

	if declared.Statement == "" || declared.Ignorable { // any reaction will do that keeps to the packet rules
		c.Send(wire.Pingreq{})
		p.until(p.target.Timeout, known)
		return
	}
	if p.until(closeAtOnce, reacted) {
		return
	}
	wait := 2 * closeTimeouts * p.target.Timeout
	if connected {
		c.Send(wire.Pingreq{})
		wait = closeTimeouts * p.target.Timeout
	}
	began := time.Now()
	defer p.turn.pause()()
	p.until(wait, known)
	if p.until(max(min(closeAfterServing, p.target.Timeout), p.target.Timeout/4), reacted) {
		return
	}
	c.Waited(time.Since(began).Round(100*time.Millisecond), judge.Close)
}

// A carrier is a packet of a client, or the Will Properties, in a state in which it is expected.
// DISCONNECT is none: the connection ends either way.
type carrier struct {
	id, name string
	kind     wire.Type
	needs    []probe.Feature
	// prepare returns a client and its valid next packet, with the properties.
	prepare func(*play, wire.Properties) (*client, wire.Packet)
}

var (
	inConnect = carrier{"connect", "a CONNECT", wire.CONNECT, nil, func(p *play, ps wire.Properties) (*client, wire.Packet) {
		return p.beforeConnect(func(c *wire.Connect) { c.Properties = ps })
	}}
	inWill = carrier{"will", "a will", wire.CONNECT, nil, func(p *play, ps wire.Properties) (*client, wire.Packet) {
		return p.beforeConnect(withWill(wire.Publish{Topic: p.topic("will"), Payload: p.payload(), Properties: ps}))
	}}
	inPublish = carrier{"publish", "a PUBLISH", wire.PUBLISH, nil, func(p *play, ps wire.Properties) (*client, wire.Packet) {
		return p.connect("client"), wire.Publish{Topic: p.topic("a"), Payload: p.payload(), Properties: ps}
	}}
	inSubscribe = carrier{"subscribe", "a SUBSCRIBE", wire.SUBSCRIBE, nil, func(p *play, ps wire.Properties) (*client, wire.Packet) {
		return p.connect("client"), wire.Subscribe{ID: 1, Properties: ps, Subscriptions: []wire.Subscription{p.filter("a", 0)}}
	}}
	inUnsubscribe = carrier{"unsubscribe", "an UNSUBSCRIBE", wire.UNSUBSCRIBE, nil, func(p *play, ps wire.Properties) (*client, wire.Packet) {
		return p.connect("client"), wire.Unsubscribe{ID: 1, Properties: ps, Filters: []string{p.topic("a")}}
	}}
	inAcks   = []carrier{inAck(wire.PUBACK, 1), inAck(wire.PUBREC, 2), inAck(wire.PUBREL, 2), inAck(wire.PUBCOMP, 2)}
	carriers = append([]carrier{inConnect, inWill, inPublish, inSubscribe, inUnsubscribe}, inAcks...)
)

// inAck has a client send itself a message, and stop before one acknowledgement.
func inAck(kind wire.Type, qos byte) carrier {
	needs := []probe.Feature{probe.QoS1, probe.QoS2}[:qos]
	return carrier{slug(kind.String()), "a " + kind.String(), kind, needs, func(p *play, ps wire.Properties) (*client, wire.Packet) {
		c := p.connect("client").hold(kind)
		if kind != wire.PUBREL {
			c.subscribe(p.filter("a", qos))
		}
		c.publish(p.message("a", qos))
		due := func() bool { return len(c.held) > 0 }
		if !p.until(prompt, due) {
			p.settle()
		}
		if !due() {
			p.stop(unsupported, "the broker does not deliver at QoS %d", qos)
		}
		ack := c.held[0]
		ack.Properties, c.holds, c.held = ps, nil, nil
		return c, ack
	}}
}

// beforeConnect returns a new connection, and the CONNECT that it has not sent yet.
func (p *play) beforeConnect(options ...option) (*client, wire.Packet) {
	packet := p.stage.ConnectPacket()
	for _, o := range options {
		o(&packet)
	}
	return p.dial("client", p.v), packet
}

// invalid returns the breach of a packet with the properties. The words follow its name.
func (in carrier) invalid(kind, group, value, words string, violates keys, ps ...wire.Property) breach {
	b := invalid(kind, in.id+"."+group, value, in.name+" "+words, violates, func(p *play) (*client, wire.Packet) { return in.prepare(p, ps) })
	b.needs = in.needs
	return b
}

// changing returns the breach with a change to the bytes of its packet.
func (b breach) changing(change func([]byte) []byte) breach {
	prepare := b.prepare
	b.prepare = func(p *play) (*client, wire.Packet) {
		c, packet := prepare(p)
		return c, wire.Raw(change(packet.Append(nil, p.v)))
	}
	return b
}

// sending returns the preparation of a packet that any connected client can send.
func sending(packet func(*play) wire.Packet) func(*play) (*client, wire.Packet) {
	return func(p *play) (*client, wire.Packet) { return p.connect("client"), packet(p) }
}

// A position is the place of a Topic Filter among valid ones.
type position struct {
	id, words string
	index, of int
}

var positions = []position{{"only", "only", 0, 1}, {"first", "first", 0, 3}, {"second", "second", 1, 3}, {"last", "last", 2, 3}}

func (at position) subscribe(p *play, s wire.Subscription) wire.Packet {
	list := []wire.Subscription{p.filter("x", 0), p.filter("y", 0), p.filter("z", 0)}[:at.of]
	list[at.index] = s
	return wire.Subscribe{ID: 1, Subscriptions: list}
}

func (at position) unsubscribe(p *play, filter string) wire.Packet {
	list := []string{p.topic("x"), p.topic("y"), p.topic("z")}[:at.of]
	list[at.index] = filter
	return wire.Unsubscribe{ID: 1, Filters: list}
}
