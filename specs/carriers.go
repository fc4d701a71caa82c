package specs

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A carrier is a packet of a client that may have properties, and how it shows
// that the server has noticed what is wrong with them.
type carrier struct {
	id        string // its level in the id of a check
	what      string
	misplaced []wire.PropertyID // that may not stand in it
	key       string            // of the statement that says so
	// unnoticed sends the packet with each of the faults, on a connection of its
	// own, and returns the faults that the server let pass.
	unnoticed func(b *probe.Broker, faults []fault) []string
}

// fault is what is wrong with a packet, mostly in the place of its properties.
// Its zero value is a packet without any, and nothing wrong.
type fault struct {
	what       string
	properties []byte
	surplus    int  // of the Property Length
	code       byte // the Reason Code, where the packet has one
	flips      byte // flag bits of the fixed header that are the wrong way round
	cut        int  // how many bytes of the body are left, with the length that fits; 0 for all
}

// in puts the fault into a packet that has no properties.
func (f fault) in(packet []byte) []byte {
	changed := wire.WithFlags(packet, packet[0]^f.flips)
	if len(f.properties)+f.surplus > 0 { // MQTT 3.1.1 has no place for them
		changed = wire.WithPropertyLength(changed, len(f.properties)+f.surplus, f.properties)
	}
	if at, ok := codeAt[wire.Type(packet[0]>>4)]; ok && f.code > 0 {
		body := wire.Body(changed)
		body[at] = f.code
		changed = wire.WithBody(changed, body)
	}
	if f.cut > 0 {
		changed = wire.Shorten(changed, f.cut)
	}
	return changed
}

// codeAt is where the Reason Code of a packet stands in its body.
var codeAt = map[wire.Type]int{wire.PUBACK: 2, wire.PUBREC: 2, wire.PUBREL: 2, wire.PUBCOMP: 2, wire.DISCONNECT: 0}

// carriers are the packets that a client sends, but AUTH, which takes a server
// with an Authentication Method.
var carriers = []carrier{
	{"connect", "CONNECT", wire.Misplaced(wire.CONNECT), "v5/2.2.2-property-not-for-connect", byConnack(connecting)},
	{"will", "the Will Properties", wire.MisplacedInWill(), "v5/2.2.2-property-not-for-will", byConnack(connectingWithWill)},
	{"publish", "PUBLISH", wire.Misplaced(wire.PUBLISH), "v5/2.2.2-property-not-for-publish", byClose(sending(func(b *probe.Broker) wire.Packet {
		return wire.Publish{Topic: b.Topic(), Payload: "payload"}
	}))},
	{"puback", "PUBACK", wire.Misplaced(wire.PUBACK), "v5/2.2.2-property-not-for-acks", byClose(acknowledging(wire.PUBACK))},
	{"pubrec", "PUBREC", wire.Misplaced(wire.PUBREC), "v5/2.2.2-property-not-for-acks", byClose(acknowledging(wire.PUBREC))},
	{"pubrel", "PUBREL", wire.Misplaced(wire.PUBREL), "v5/2.2.2-property-not-for-acks", byClose(releasing)},
	{"pubcomp", "PUBCOMP", wire.Misplaced(wire.PUBCOMP), "v5/2.2.2-property-not-for-acks", byClose(acknowledging(wire.PUBCOMP))},
	{"subscribe", "SUBSCRIBE", wire.Misplaced(wire.SUBSCRIBE), "v5/2.2.2-property-not-for-subscribe", byClose(sending(func(b *probe.Broker) wire.Packet {
		return wire.Subscribe{ID: 9, Subscriptions: []wire.Subscription{{Filter: b.Topic()}}}
	}))},
	{"unsubscribe", "UNSUBSCRIBE", wire.Misplaced(wire.UNSUBSCRIBE), "v5/2.2.2-property-not-for-unsubscribe", byClose(sending(func(b *probe.Broker) wire.Packet {
		return wire.Unsubscribe{ID: 9, Filters: []string{b.Topic()}}
	}))},
	// Server Reference is left alone: the table of properties has it for
	// DISCONNECT, of whichever side.
	{"disconnect", "DISCONNECT", wire.Misplaced(wire.DISCONNECT), "v5/2.2.2-property-not-for-disconnect", byWill},
}

// ready returns a client that may send the packet now, and the packet, without
// properties, as bytes.
type ready func(b *probe.Broker) (c *probe.Client, packet []byte)

// atATime is how many faults are judged side by side: a server may have room for few
// clients.
const atATime = 24

// byClose judges by the end of the connection.
func byClose(to ready) func(*probe.Broker, []fault) []string {
	return func(b *probe.Broker, faults []fault) []string {
		GinkgoHelper()
		twin, packet := to(b)
		twin.SendBytes(fault{}.in(packet))
		twin.Ping()
		passed := []string{}
		for some := range slices.Chunk(faults, atATime) {
			clients := make([]*probe.Client, len(some))
			what := map[*probe.Client]string{}
			for i, f := range some {
				clients[i], packet = to(b)
				what[clients[i]] = f.what
				clients[i].SendBytes(f.in(packet))
			}
			for _, c := range probe.StillOpen(clients...) {
				passed = append(passed, what[c])
				c.Drop()
			}
		}
		return passed
	}
}

// sending is about packets that can be sent at any time.
func sending(packet func(b *probe.Broker) wire.Packet) ready {
	return func(b *probe.Broker) (*probe.Client, []byte) {
		GinkgoHelper()
		return b.Connect("client"), wire.Bytes(b.Version, packet(b))
	}
}

// acknowledging is about the packets of a client that gets a message.
func acknowledging(kind wire.Type) ready {
	return func(b *probe.Broker) (*probe.Client, []byte) {
		GinkgoHelper()
		qos, topic := byte(2), b.Topic()
		if kind == wire.PUBACK {
			qos = 1
		}
		b.Lacking("qos" + digit(qos))
		c := b.Connect("client").Subscribe(topic, qos)
		pub := b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: "open"})
		id := c.Unacknowledged().ID
		pub.Drop()
		if kind == wire.PUBCOMP {
			c.Send(wire.Ack{Type: wire.PUBREC, ID: id})
			c.Awaits(wire.PUBREL)
		}
		return c, wire.Bytes(b.Version, wire.Ack{Type: kind, ID: id, Properties: wire.Properties{}})
	}
}

// releasing is about PUBREL.
func releasing(b *probe.Broker) (*probe.Client, []byte) {
	GinkgoHelper()
	b.Lacking("qos2")
	c := b.Connect("client")
	c.Send(wire.Publish{Topic: b.Topic(), QoS: 2, ID: 9, Payload: "open"})
	c.Awaits(wire.PUBREC)
	return c, wire.Bytes(b.Version, wire.Ack{Type: wire.PUBREL, ID: 9, Properties: wire.Properties{}})
}

// byConnack judges by a success CONNACK, of packets that make puts a fault in.
func byConnack(make func(b *probe.Broker, f fault) []byte) func(*probe.Broker, []fault) []string {
	return func(b *probe.Broker, faults []fault) []string {
		GinkgoHelper()
		twin := b.Open("twin")
		twin.SendBytes(make(b, fault{}))
		if !granted(twin.Answer(wire.CONNACK)) {
			probe.Inconclusive("the valid twin is not accepted")
		}
		passed := []string{}
		var silent []*probe.Client
		for _, f := range faults {
			c := b.Open(f.what)
			c.SendBytes(make(b, f))
			a := c.Within(b.Timeout/8, wire.CONNACK)
			if granted(a) {
				passed = append(passed, f.what)
			} else if !a.Came && !a.Closed {
				silent = append(silent, c)
			}
		}
		for _, c := range probe.StillOpen(silent...) {
			if granted(c.Within(0, wire.CONNACK)) {
				passed = append(passed, c.Name())
			} else {
				passed = append(passed, c.Name()+" (neither answered nor closed)")
			}
		}
		return passed
	}
}

func connecting(b *probe.Broker, f fault) []byte {
	return f.in(wire.Bytes(b.Version, b.ConnectPacket()))
}

func connectingWithWill(b *probe.Broker, f fault) []byte {
	p := b.ConnectPacket(probe.WithWill(wire.Will{Topic: b.Topic("will"), Payload: []byte("gone")}))
	packet := wire.Bytes(b.Version, p)
	body := wire.Body(packet)
	at := 13 + len(p.ClientID) // behind the header, no properties and the Client Identifier
	changed := append(wire.AppendVarint(body[:at:at], len(f.properties)+f.surplus), f.properties...)
	return wire.WithBody(packet, append(changed, body[at+1:]...))
}

// byWill judges a DISCONNECT: that it was found wrong is shown by a DISCONNECT
// of the server, or by the will.
func byWill(b *probe.Broker, faults []fault) []string {
	GinkgoHelper()
	twin, sub, topic := watched(b)
	twin.SendBytes(fault{}.in(wire.Bytes(b.Version, wire.Disconnect{Properties: wire.Properties{}})))
	probe.StillOpen(twin)
	if len(sub.DeliveredBefore(b.Connect("pub").Sentinel(topic, 1))) > 0 {
		probe.Inconclusive("the will of the valid twin is published")
	}
	passed := []string{}
	clients, wills, all := partings(b, faults)
	if all { // if not each with its own payload, which is another matter
		return passed
	}
	if !wills["gone"] {
		probe.Inconclusive("the will of a client that was dropped is not published either")
	}
	for i, f := range faults {
		if !wills[f.what] && !clients[i].Within(0, wire.DISCONNECT).Came {
			passed = append(passed, f.what)
		}
	}
	return passed
}

// partings lets clients with a will leave by DISCONNECT, each with one of the
// faults, and returns them, by what was wrong whose will was published, and whether as
// many came as are due.
func partings(b *probe.Broker, faults []fault) (clients []*probe.Client, wills map[string]bool, all bool) {
	GinkgoHelper()
	topic := b.Topic("will")
	sub := b.Connect("sub").Subscribe(topic, 1)
	for _, f := range faults {
		c := b.Connect(f.what, probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte(f.what)}))
		c.SendBytes(f.in(wire.Bytes(b.Version, wire.Disconnect{Properties: wire.Properties{}})))
		clients = append(clients, c)
	}
	probe.StillOpen(clients...)
	// A server may look only now and then for wills that are due: one that is in any
	// case tells when it has.
	b.Connect("client", gone(topic)).Drop()
	wills = map[string]bool{}
	for wait, came := b.Seconds(late)+b.Timeout, 0; !all; {
		will, ok := sub.Within(wait, wire.PUBLISH).Packet.(wire.Publish)
		if !ok {
			break
		}
		sub.Acknowledge(will)
		wills[will.Payload] = true
		came++
		all = came > len(faults)
		if wills["gone"] {
			wait = b.Timeout
		}
	}
	return clients, wills, all
}
