package family

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A client is one connection of a play. Unless it is told to hold back, it completes every
// exchange that the broker begins or answers.
type client struct {
	*probe.Actor
	p       *play
	name    string
	v       wire.Version
	connect wire.Connect // as sent
	connack wire.Connack
	// nth counts the connections of its Client Identifier, from 1.
	nth int

	// holds are the types of acknowledgement that it keeps back until release.
	holds []wire.Type
	held  peer.Held
	// postponed are the acknowledgements that wait for a round trip: see afterRoundTrip.
	postponed []wire.Packet
	// amend changes each acknowledgement of a delivery before it is sent.
	amend func(*wire.Ack)
	// write sends the bytes of its packets, if not all in one write, and observe sees what it reads.
	write   func([]byte)
	observe func(wire.Received)
	// deliveries are the PUBLISH packets that it has read.
	deliveries []wire.Publish

	lastID      uint16
	awaited     []answer // what the broker owes to its requests, oldest first
	unfinished  int      // its QoS 1 and 2 messages that count against the server's Receive Maximum
	plain       bool     // its CONNECT is that of an ordinary client
	accepted    bool
	receives    bool   // it may have subscriptions
	unconfirmed bool   // no answer shows that the broker has read its last packet
	refusal     string // what the broker has refused, as it may
	packets     int
}

type answer struct {
	wire.Type
	id uint16
}

// open tells whether the broker has accepted the connection, and it has not ended.
func (c *client) open() bool { return c.accepted && c.Open() }

// dial opens a connection and sends nothing.
func (p *play) dial(name string, v wire.Version) *client {
	return p.dialAt(p.urlFor(name, false), name, v)
}

func (p *play) dialAt(url, name string, v wire.Version) *client {
	if !p.target.Has(v) {
		p.stop(unsupported, "the broker does not offer the other version of the protocol")
	}
	actor, err := p.stage.Open(p.ctx, url, name, v)
	if sockerr.Exhausted(err) {
		p.stop(exhausted, "this machine is out of ports or file descriptors: %v", err)
	}
	if err != nil {
		p.stop(noRoom, "no connection to the broker: %v", err)
	}
	c := &client{Actor: actor, p: p, name: name, v: v, nth: 1}
	p.clients = append(p.clients, c)
	return c
}

// connect returns a new client that the broker has accepted.
func (p *play) connect(name string, options ...option) *client {
	return p.connectIn(p.v, name, options...)
}

func (p *play) connectIn(v wire.Version, name string, options ...option) *client {
	c := p.dial(name, v)
	c.hello(p.stage.ConnectPacket(), options)
	c.answered()
	return c
}

// kept is a filter that gives a Session content: some brokers end an empty one with its connection.
const kept = "kept"

// connectLasting returns a new client with a persistent Session and a subscription to kept.
func (p *play) connectLasting(name string, options ...option) *client {
	c := p.connect(name, append([]option{persistent}, options...)...)
	c.subscribe(p.filter(kept, 1))
	return c
}

// again returns the next connection with the Client Identifier of a client. Its CONNECT is an
// ordinary one with the options, and nothing else of the one before.
func (c *client) again(options ...option) *client {
	next := c.redial(options...)
	next.answered()
	return next
}

// redial is again without the wait for CONNACK, so that the new connection can be told to hold back.
func (c *client) redial(options ...option) *client { return c.redialWith(options) }

// redialWith is redial with further packets in the same write as CONNECT.
func (c *client) redialWith(options []option, behind ...wire.Packet) *client {
	next := c.p.dialAt(c.p.urlFor(c.name, true), c.name+" #"+strconv.Itoa(c.nth+1), c.v)
	next.name, next.nth, next.lastID, next.receives = c.name, c.nth+1, c.lastID, c.receives
	packet := c.p.stage.ConnectPacket()
	packet.ClientID = c.connect.ClientID
	next.hello(packet, options, behind...)
	return next
}

// hello sends a CONNECT, and any packets behind it.
func (c *client) hello(packet wire.Connect, options []option, behind ...wire.Packet) {
	for _, o := range options {
		o(&packet)
	}
	// Such a broker may also take that long for each further message.
	if c.p.target.ResumeDelay > 0 && c.nth > 1 && !packet.CleanStart {
		c.p.stop(unsupported, "a resumed Session of the broker delivers too late for generated scenarios")
	}
	c.connect = packet
	c.plain = c.nth == 1 && len(options)+len(behind) == 0 && c.write == nil
	c.ask(append([]wire.Packet{packet}, behind...)...)
}

// nextID returns a Packet Identifier that the Session has not used, until they wrap around.
func (c *client) nextID() uint16 { return peer.NextID(&c.lastID) }

// ask sends packets in one write, and notes the answers that they are owed. It gives a Packet
// Identifier to those that lack one, and ends the play at what the broker does not offer.
func (c *client) ask(packets ...wire.Packet) {
	c.p.paceBefore(packets)
	packets = slices.Clone(packets)
	for i, packet := range packets {
		if !c.Offered(packet) {
			c.p.stop(unsupported, "the scenario needs a feature or a size that the broker does not offer")
		}
		owed := len(c.awaited)
		packets[i] = c.note(packet)
		// A server may acknowledge a message before it routes it.
		_, message := packet.(wire.Publish)
		c.unconfirmed = message || len(c.awaited) == owed
	}
	c.p.settled = false
	if c.write != nil {
		c.write(wire.Bytes(c.v, packets...))
	} else {
		c.Send(packets...)
	}
}

func (c *client) note(packet wire.Packet) wire.Packet {
	await := func(t wire.Type, id *uint16) {
		if id != nil && *id == 0 {
			*id = c.nextID()
		}
		c.awaited = append(c.awaited, answer{t, *cmp.Or(id, new(uint16))})
	}
	switch q := packet.(type) {
	case wire.Connect:
		await(wire.CONNACK, nil)
	case wire.Pingreq:
		await(wire.PINGRESP, nil)
	case wire.Subscribe:
		await(wire.SUBACK, &q.ID)
		c.receives = true
		return q
	case wire.Unsubscribe:
		await(wire.UNSUBACK, &q.ID)
		return q
	case wire.Publish:
		if q.QoS > 0 {
			await([]wire.Type{1: wire.PUBACK, 2: wire.PUBREC}[q.QoS], &q.ID)
			c.unfinished++
		}
		return q
	case wire.Ack:
		if q.Type == wire.PUBREL {
			await(wire.PUBCOMP, &q.ID)
		}
	}
	return packet
}

// answered waits for the answers to all requests of the client.
func (c *client) answered() {
	c.awaitUntil(func() bool { return len(c.awaited) == 0 })
	if c.refusal != "" {
		c.p.stop(unsupported, "%s", c.refusal)
	}
}

// awaitUntil reads answers until done holds. The timeout is for each of them.
func (c *client) awaitUntil(done func() bool) {
	for !done() {
		if len(c.awaited) == 0 {
			c.p.stop(unsupported, "the scenario needs more messages in flight than the broker's Receive Maximum")
		}
		next, before := c.awaited[0], c.packets
		if !c.p.await(next.Type, c.p.target.Timeout/2, func() bool { return c.packets > before || !c.Open() }) {
			c.Waited(c.p.target.Timeout, next.Type)
			if next.Type == wire.CONNACK {
				c.p.unanswered = c
			}
			c.p.stop(blocked, "%s: no %s arrived within %s", c.name, next.Type, c.p.target.Timeout)
		}
		if !c.Open() && !c.read() && !done() {
			c.p.stop(c.endingWithout(next.Type), "%s: the broker closed the connection before %s", c.name, next.Type)
		}
	}
	if c.connack.Code != 0 {
		c.p.stop(noRoom, "%s: CONNACK has code 0x%02x", c.name, c.connack.Code)
	}
}

func (c *client) endingWithout(t wire.Type) ending {
	if t == wire.CONNACK {
		return noRoom
	}
	return blocked
}

// read deals with the packets that have arrived, and tells whether there were any.
func (c *client) read() bool {
	arrived := c.Read()
	c.packets += len(arrived)
	var acks []wire.Ack
	for _, r := range arrived {
		if c.observe != nil {
			c.observe(r)
		}
		if ack, due := c.receive(r); due {
			acks = append(acks, ack)
		}
	}
	c.acknowledge(acks)
	return len(arrived) > 0
}

// receive notes a packet, and returns the acknowledgement that is due for it.
func (c *client) receive(r wire.Received) (ack wire.Ack, due bool) {
	got := answer{Type: r.Type}
	switch q := r.Packet.(type) {
	case wire.Connack:
		c.connack, c.accepted = q, q.Code == 0
	case wire.Suback:
		if got.id = q.ID; slices.ContainsFunc(q.Codes, failure) {
			c.refusal = "the broker refuses a Topic Filter of the scenario"
		}
	case wire.Unsuback:
		got.id = q.ID
	case wire.Publish:
		c.deliveries = append(c.deliveries, q)
		c.p.settled = false
		return peer.Due(q)
	case wire.Ack:
		got.id = q.ID
		switch {
		case q.Type == wire.PUBREL:
			return peer.Due(q)
		case q.Type == wire.PUBREC && !failure(q.Code):
			ack, due = wire.Ack{Type: wire.PUBREL, ID: q.ID}, true
		default:
			c.unfinished = max(0, c.unfinished-1)
		}
	}
	i := slices.Index(c.awaited, got)
	if i < 0 {
		return ack, false
	}
	c.awaited = slices.Delete(c.awaited, i, i+1)
	return ack, due
}

func failure(code byte) bool { return code >= 0x80 }

// acknowledge sends acknowledgements, but for those that the client holds back.
func (c *client) acknowledge(acks []wire.Ack) {
	var packets []wire.Packet
	for _, ack := range acks {
		if slices.Contains(c.holds, ack.Type) {
			c.held.Add(ack)
			continue
		}
		if c.amend != nil && ack.Type != wire.PUBREL {
			c.amend(&ack)
		}
		packets = append(packets, ack)
	}
	if packets = c.afterRoundTrip(packets); len(packets) > 0 && c.Open() {
		c.ask(packets...)
	}
}

// afterRoundTrip returns the packets to send now in place of some acknowledgements. A client with a Receive
// Maximum first reads all that the broker has sent. Otherwise an acknowledgement could cross a message
// that exceeds the maximum, and hide it by chance.
func (c *client) afterRoundTrip(acks []wire.Packet) []wire.Packet {
	if _, limited := c.connect.Properties.First(wire.ReceiveMaximum); !limited {
		return acks
	}
	first := len(c.postponed) == 0 && len(acks) > 0
	c.postponed = append(c.postponed, acks...)
	switch {
	case first:
		return []wire.Packet{wire.Pingreq{}}
	case slices.Contains(c.awaited, answer{Type: wire.PINGRESP}):
		return nil
	}
	acks, c.postponed = c.postponed, nil
	return acks
}

// hold has the client keep back acknowledgements of these types, and of no others.
func (c *client) hold(types ...wire.Type) *client {
	c.holds = types
	return c
}

// release sends what was held back, in the order of c.held, and holds nothing any more.
func (c *client) release() {
	c.holds = nil
	c.acknowledge(c.held.Release())
	c.answered()
}

// releaseOne sends the oldest acknowledgement that was held back, if there is one.
func (c *client) releaseOne() {
	if len(c.held) > 0 {
		ack := c.held[0]
		c.held = c.held[1:]
		c.request(ack)
	}
}

// request sends packets in one write, and waits until their exchanges are complete.
func (c *client) request(packets ...wire.Packet) {
	c.ask(packets...)
	c.answered()
}

// subscribe sends one SUBSCRIBE, and waits until the subscriptions are active.
func (c *client) subscribe(subscriptions ...wire.Subscription) {
	c.subscribeWith(wire.Subscribe{Subscriptions: subscriptions})
}

func (c *client) subscribeWith(packet wire.Subscribe) {
	c.request(packet)
	c.p.propagate()
}

func (c *client) unsubscribe(filters ...string) {
	c.request(wire.Unsubscribe{Filters: filters})
	c.p.propagate()
}

// propagate gives a broker of several nodes the time that the user has asked for.
func (p *play) propagate() {
	if p.target.Settle > 0 && len(p.target.Nodes) == 0 { // package probe waits between known nodes
		p.sleep(float64(p.target.Settle) / float64(p.target.Second))
	}
}

// mostInFlight is how many messages a client sends ahead of their acknowledgements where the
// server states no Receive Maximum. MQTT 3.1.1 servers have such limits without saying so.
const mostInFlight = 10

// publish sends messages in as few writes as the server's Receive Maximum permits, and waits
// until their exchanges are complete or held back.
func (c *client) publish(messages ...wire.Publish) {
	most := int(c.Limit(wire.ReceiveMaximum, mostInFlight))
	for len(messages) > 0 {
		c.awaitUntil(func() bool { return c.unfinished < most })
		var packets []wire.Packet
		for room := most - c.unfinished; room > 0 && len(messages) > 0; messages = messages[1:] {
			packets = append(packets, messages[0])
			room -= int(min(1, messages[0].QoS))
		}
		c.ask(packets...)
	}
	c.answered()
}

// publishEach completes the exchange of each message before it sends the next. A server of MQTT 3.1.1 may
// discard messages that exceed a limit on those in flight.
func (c *client) publishEach(messages ...wire.Publish) {
	for _, m := range messages {
		c.publish(m)
	}
}

// sendLast sends any packets in one write. The client acknowledges nothing afterwards.
func (c *client) sendLast(packets ...wire.Packet) {
	c.hold(wire.PUBACK, wire.PUBREC, wire.PUBREL, wire.PUBCOMP)
	if c.postponed = nil; len(packets) > 0 {
		c.ask(packets...)
	}
}

// freeze makes the client look like a stopped process: it sends nothing more, and keeps its socket open after
// the broker has closed its side. Packets that would wait in the socket's buffer are still recorded.
func (c *client) freeze() {
	c.sendLast()
	c.KeepOpen()
	c.accepted = false
}

// An exit is a way in which a client ends its connection.
type exit func(*client)

// exitBy returns the exit of an ending.
func exitBy(e grammar.Ending) exit {
	switch e.By {
	case grammar.ByDisconnect:
		return func(c *client) { c.disconnectWith(e.Disconnect) }
	case grammar.ByReset:
		return (*client).reset
	case grammar.ByViolation:
		return secondConnect
	case grammar.ByTakeOver:
		return func(c *client) {
			c.again()
			c.replaced()
		}
	}
	return (*client).drop
}

// disconnect sends a normal DISCONNECT.
func (c *client) disconnect() { c.disconnectWith(wire.Disconnect{}) }

func (c *client) disconnectWith(packet wire.Disconnect) {
	c.p.pause()
	c.p.settled = false
	c.Disconnect(packet)
}

// drop closes the connection without DISCONNECT.
func (c *client) drop() {
	c.p.pause()
	c.p.settled = false
	c.Drop()
}

// reset ends the connection with a TCP reset.
func (c *client) reset() {
	c.p.pause()
	c.p.settled = false
	c.Reset()
}

// closed waits until the broker closes the connection, and tells whether it has.
func (c *client) closed(wait time.Duration) bool {
	c.p.settled = false
	gone := func() bool { return !c.Open() }
	if c.p.until(min(wait, prompt), gone) {
		return true
	}
	defer c.p.turn.pause()()
	return c.p.until(wait-prompt, gone)
}

// replaced waits a moment for the broker to close a connection that was taken over. From then
// on the client does not use it.
func (c *client) replaced() {
	c.accepted = false
	c.closed(c.p.target.Timeout / 8)
}
