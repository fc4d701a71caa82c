package generate

import (
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// client is what the generator knows of one client: enough to send what is
// legal at the moment.
type client struct {
	index   int
	w       *writer
	version wire.Version
	state   State
	filters []string
	nextID  uint16
	unacked []wire.Publish // QoS 1 and 2 publications that are not known to be acknowledged
	connection
}

// connection is what ends with one.
type connection struct {
	connect wire.Connect
	open2   []uint16 // QoS 2 publications sent, PUBREL not
	hold    bool
	quota   int               // QoS 1 and 2 publications that may be in flight
	aliases map[uint32]string // the Topic Names of its Topic Aliases
	aliased bool              // it uses Topic Aliases
}

// mostInFlight stays below the Receive Maximum of nearly every server.
const mostInFlight = 8

func (c *client) five() bool { return c.version == wire.V5 }

// do adds a step that has nothing but its operation.
func (c *client) do(op script.Op) { c.w.step(script.Step{Client: c.index, Op: op}) }

// turn is one to three legal packets, or the end of the connection.
func (c *client) turn() {
	w := c.w
	switch {
	case c.state == Closed:
		c.open()
	case c.state == Fresh:
		c.hello(c.anyConnect())
	case w.chance(8):
		if c.end(c.anyEnding()); c.state != Closed {
			c.open()
		}
	default:
		for range 1 + w.pick(5, 3, 2) {
			c.legal()
		}
	}
}

// legal sends one packet that a client may send now, or changes how it acknowledges.
func (c *client) legal() {
	switch c.w.pick(16, 8, 4, 4, 2, 3) {
	case 0:
		c.publish()
	case 1:
		c.subscribe()
	case 2:
		c.unsubscribe()
	case 3:
		c.release()
	case 4:
		c.send(wire.Pingreq{})
	default:
		if c.hold || c.w.chance(15) {
			c.acknowledge()
		} else {
			c.holdBack()
		}
	}
}

// holdBack has the client stop acknowledging, at either step of QoS 2.
func (c *client) holdBack() {
	c.hold = true
	c.do([]script.Op{script.Hold, script.HoldPubcomp}[c.w.pick(4, 1)])
}

// acknowledge has the client acknowledge everything, sometimes with a Reason Code of failure.
func (c *client) acknowledge() {
	st := script.Step{Client: c.index, Op: script.Acknowledge}
	if c.five() && (!c.hold || c.w.chance(30)) {
		st.Code = oneOf(c.w, grammar.ClientCodes(wire.PUBACK)...)
	}
	if c.hold || st.Code != 0 {
		c.w.step(st)
	}
	c.hold = false
}

func (c *client) publish() {
	w := c.w
	p := wire.Publish{Topic: w.topic(), QoS: byte(w.IntN(3)), Retain: w.chance(15), Payload: w.payload()}
	if p.Retain && w.chance(30) {
		p.Payload = ""
	}
	p.Dup = p.QoS > 0 && w.chance(3)
	if c.five() {
		p.Properties = w.messageProperties()
	}
	if p.Payload != "" && w.chance(3) {
		p.Payload += oneOf(w, grammar.IllFormed...).Bytes
	}
	c.publishAs(p)
}

// publishAs gives a message its Packet Identifier and Topic Alias, and sends it.
func (c *client) publishAs(p wire.Publish) {
	if c.quota >= mostInFlight {
		p.QoS, p.Dup = 0, false
	}
	if p.QoS > 0 {
		c.quota++
		p.ID = c.freshID()
	}
	if p.QoS == 2 {
		c.open2 = append(c.open2, p.ID)
	}
	if p.QoS > 0 && len(p.Properties) == 0 && !p.Retain {
		c.unacked = append(c.unacked, p)
	}
	if c.aliased && c.w.chance(85) {
		p = c.alias(p)
	}
	c.send(p)
}

// alias returns a message with a Topic Alias: mostly the one that stands for its topic, if any does.
func (c *client) alias(p wire.Publish) wire.Publish {
	numbers := []uint32{1, 2, 10} // the last is a usual maximum
	alias := numbers[c.w.pick(10, 4, 1)]
	if i := slices.IndexFunc(numbers, func(n uint32) bool { return c.aliases[n] == p.Topic }); i >= 0 && c.w.chance(85) {
		alias, p.Topic = numbers[i], ""
	} else {
		c.aliases[alias] = p.Topic
	}
	p.Properties = append(slices.Clip(p.Properties), numeric(wire.TopicAlias, alias))
	return p
}

func (c *client) subscribe() {
	w := c.w
	var list []wire.Subscription
	for range 1 + w.pick(6, 2, 1) {
		s := c.subscription(w.filter(c.five()), byte(w.IntN(3)))
		if !slices.ContainsFunc(list, func(other wire.Subscription) bool { return other.Filter == s.Filter }) {
			list = append(list, s)
		}
	}
	if w.IntN(200) == 0 {
		for n := range oneOf(w, grammar.FilterCounts...) {
			list = append(list, c.subscription(w.under(strconv.Itoa(n)), byte(w.IntN(3))))
		}
	}
	c.subscribeTo(list...)
}

// subscription returns one with any options.
func (c *client) subscription(filter string, qos byte) wire.Subscription {
	w := c.w
	s := wire.Subscription{Filter: filter, QoS: qos}
	if c.five() {
		s.NoLocal = !strings.HasPrefix(filter, "$share/") && w.chance(10)
		s.RetainAsPublished = w.chance(20)
		s.RetainHandling = byte(w.pick(7, 2, 1))
	}
	return s
}

func (c *client) subscribeTo(list ...wire.Subscription) {
	w := c.w
	p := wire.Subscribe{ID: c.freshID(), Subscriptions: list, Properties: c.userProperties()}
	for _, s := range list {
		c.filters = append(c.filters, s.Filter)
	}
	if c.five() && w.chance(20) {
		id := uint32(1 + w.IntN(3))
		if w.chance(20) {
			id = oneOf(w, grammar.SubscriptionIdentifiers...)
		}
		p.Properties = append(p.Properties, numeric(wire.SubscriptionIdentifier, id))
	}
	c.send(p)
}

func (c *client) unsubscribe() {
	w := c.w
	p := wire.Unsubscribe{ID: c.freshID(), Properties: c.userProperties()}
	for range []int{1, 2, len(c.filters) + 1}[w.pick(16, 3, 1)] {
		filter := w.filter(c.five())
		if len(c.filters) > 0 && w.chance(80) {
			i := w.IntN(len(c.filters))
			filter = c.filters[i]
			c.filters = slices.Delete(c.filters, i, i+1)
		}
		if !slices.Contains(p.Filters, filter) {
			p.Filters = append(p.Filters, filter)
		}
	}
	c.send(p)
}

// release goes on with a QoS 2 publication of the client. Its PUBREC must have
// come: the fence before sees to it.
func (c *client) release() {
	if len(c.open2) == 0 {
		c.publish()
		return
	}
	c.w.fence(c)
	c.sendRelease()
}

func (c *client) sendRelease() {
	id := c.open2[0] // in the order of PUBREC [MQTT-4.6.0-4]
	c.open2 = c.open2[1:]
	c.quota = max(0, c.quota-1)
	c.send(wire.Ack{Type: wire.PUBREL, ID: id, Properties: c.reason()})
}

// complete waits for the acknowledgements of all that the client has published.
func (c *client) complete() {
	if c.w.fence(c); len(c.open2) > 0 {
		for len(c.open2) > 0 {
			c.sendRelease()
		}
		c.w.fence(c)
	}
	c.quota = 0
}

// freshID returns the next Packet Identifier. Some clients begin just below a boundary.
func (c *client) freshID() uint16 {
	if c.nextID == 0 && c.w.chance(10) {
		c.nextID = oneOf(c.w, grammar.PacketIdentifiers...) - 2
	}
	if c.nextID++; c.nextID == 0 {
		c.nextID++
	}
	return c.nextID
}

// send writes a legal packet.
func (c *client) send(p wire.Packet) { c.write(wire.Bytes(c.version, p), Legal) }

// write writes bytes, now and then in pieces, and notes the cell.
func (c *client) write(b []byte, v Validity) {
	st := script.Step{Client: c.index, Op: script.Send, Bytes: b}
	if c.w.o.WebSocket && c.w.chance(6) {
		st.Frames = c.w.frames(len(b))
	} else if c.w.chance(3) {
		st.Split = c.w.split(len(b))
	}
	c.w.note(c, b, v)
	c.w.step(st)
}

// split is how many bytes of a packet are written at a time. Each piece takes a
// millisecond: a long packet is cut into a few.
func (w *writer) split(size int) int {
	if size <= 16 {
		return 1 + w.IntN(3)
	}
	return min(1+size/(2+w.IntN(3)), 0xffff)
}
