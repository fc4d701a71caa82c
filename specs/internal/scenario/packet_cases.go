package scenario

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A PacketCase is a packet of a client that may have properties, and how it shows
// that the server has noticed what is wrong with them.
type PacketCase struct {
	ID        string // its level in the id of a check
	What      string
	misplaced []wire.PropertyID // that may not stand in it
	Key       string            // of the statement that says so
	// unnoticed sends the packet with each of the faults, on a connection of its
	// own, and returns the faults that the server let pass.
	Unnoticed func(b *probe.Broker, faults []Fault) []string
}

// Needs returns the features without which the packet cannot be judged.
func (c PacketCase) Needs() []probe.Feature {
	switch c.ID {
	case "puback":
		return []probe.Feature{probe.QoS1}
	case "pubrec", "pubrel", "pubcomp":
		return []probe.Feature{probe.QoS2}
	case "disconnect":
		return []probe.Feature{probe.Wills}
	}
	return nil
}

// Fault is what is wrong with a packet, mostly in the place of its properties.
// Its zero value is a packet without any, and nothing wrong.
type Fault struct {
	What       string
	Properties []byte
	Surplus    int  // of the Property Length
	Code       byte // the Reason Code, where the packet has one
	flips      byte // flag bits of the fixed header that are the wrong way round
	Cut        int  // how many bytes of the body are left, with the length that fits; 0 for all
}

// In puts the fault into a packet that has no properties.
func (f Fault) In(packet []byte) []byte {
	changed := wire.WithFlags(packet, packet[0]^f.flips)
	if len(f.Properties)+f.Surplus > 0 { // MQTT 3.1.1 has no place for them
		changed = wire.WithPropertyLength(changed, len(f.Properties)+f.Surplus, f.Properties)
	}
	if at, ok := codeOffset[wire.Type(packet[0]>>4)]; ok && f.Code > 0 {
		body := wire.Body(changed)
		body[at] = f.Code
		changed = wire.WithBody(changed, body)
	}
	if f.Cut > 0 {
		changed = wire.Shorten(changed, f.Cut)
	}
	return changed
}

// codeOffset is where the Reason Code of a packet stands in its body.
var codeOffset = map[wire.Type]int{wire.PUBACK: 2, wire.PUBREC: 2, wire.PUBREL: 2, wire.PUBCOMP: 2, wire.DISCONNECT: 0}

// PacketCases are the packets that a client sends, but AUTH, which takes a server
// with an Authentication Method.
var PacketCases = []PacketCase{
	{"connect", "CONNECT", wire.Misplaced(wire.CONNECT), "v5/2.2.2-property-not-for-connect", byConnack(faultyConnect)},
	{"will", "the Will Properties", wire.MisplacedInWill(), "v5/2.2.2-property-not-for-will", byConnack(faultyWill)},
	{"publish", "PUBLISH", wire.Misplaced(wire.PUBLISH), "v5/2.2.2-property-not-for-publish", ByClose(AnyTimePacket(func(b *probe.Broker) wire.Packet {
		return wire.Publish{Topic: b.Topic(), Payload: "payload"}
	}))},
	{"puback", "PUBACK", wire.Misplaced(wire.PUBACK), "v5/2.2.2-property-not-for-acks", ByClose(AckPacket(wire.PUBACK))},
	{"pubrec", "PUBREC", wire.Misplaced(wire.PUBREC), "v5/2.2.2-property-not-for-acks", ByClose(AckPacket(wire.PUBREC))},
	{"pubrel", "PUBREL", wire.Misplaced(wire.PUBREL), "v5/2.2.2-property-not-for-acks", ByClose(PubrelPacket)},
	{"pubcomp", "PUBCOMP", wire.Misplaced(wire.PUBCOMP), "v5/2.2.2-property-not-for-acks", ByClose(AckPacket(wire.PUBCOMP))},
	{"subscribe", "SUBSCRIBE", wire.Misplaced(wire.SUBSCRIBE), "v5/2.2.2-property-not-for-subscribe", ByClose(AnyTimePacket(func(b *probe.Broker) wire.Packet {
		return wire.Subscribe{ID: 9, Subscriptions: []wire.Subscription{{Filter: b.Topic()}}}
	}))},
	{"unsubscribe", "UNSUBSCRIBE", wire.Misplaced(wire.UNSUBSCRIBE), "v5/2.2.2-property-not-for-unsubscribe", ByClose(AnyTimePacket(func(b *probe.Broker) wire.Packet {
		return wire.Unsubscribe{ID: 9, Filters: []string{b.Topic()}}
	}))},
	// Server Reference is left alone: the table of properties has it for
	// DISCONNECT, of whichever side.
	{"disconnect", "DISCONNECT", wire.Misplaced(wire.DISCONNECT), "v5/2.2.2-property-not-for-disconnect", ByWill},
}

// PacketSetup brings clients to where they may send a packet, side by side, and returns
// the packet of each, without properties, as bytes.
type PacketSetup func(b *probe.Broker, clients []*probe.Client) (packets [][]byte)

// FaultsAtOnce is how many faults are judged side by side: a server may have room for few
// clients.
const FaultsAtOnce = 24

// ByClose judges by the end of the connection.
func ByClose(to PacketSetup) func(*probe.Broker, []Fault) []string {
	return func(b *probe.Broker, faults []Fault) []string {
		twin := b.Connect("twin")
		twin.SendBytes(Fault{}.In(to(b, []*probe.Client{twin})[0]))
		twin.Ping()
		passed := []string{}
		for some := range slices.Chunk(faults, FaultsAtOnce) {
			clients := connectEach(b, len(some), func(i int) (string, []probe.Option) { return some[i].What, nil })
			for i, packet := range to(b, clients) {
				clients[i].SendBytes(some[i].In(packet))
			}
			open := probe.StillOpen(clients...)
			for _, c := range open {
				passed = append(passed, c.Name())
				c.CloseWrite() // to make room for the next
			}
			AwaitClosed(b, open)
		}
		return passed
	}
}

// AnyTimePacket is about packets that can be sent at any time.
func AnyTimePacket(packet func(b *probe.Broker) wire.Packet) PacketSetup {
	return func(b *probe.Broker, clients []*probe.Client) (packets [][]byte) {
		for range clients {
			packets = append(packets, wire.Bytes(b.Version, packet(b)))
		}
		return packets
	}
}

// AckPacket is about the packets of a client that receives a message.
func AckPacket(kind wire.Type) PacketSetup {
	return func(b *probe.Broker, clients []*probe.Client) (packets [][]byte) {
		qos, topic := Either[byte](kind == wire.PUBACK, 1, 2), b.Topic()
		b.Require(Either(qos == 1, probe.QoS1, probe.QoS2))
		clients[0].Subscribe(topic, qos) // the broker grants it
		for _, c := range clients[1:] {
			c.Send(SubscribePacket(c, topic, qos))
		}
		for _, c := range clients[1:] {
			c.Awaits(wire.SUBACK)
		}
		pub := b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: "in flight"})
		for _, c := range clients {
			p := c.Unacknowledged()
			if p.QoS != qos {
				probe.Inconclusive("%s: the set-up needs a message at QoS %d, but got %s", c.Name(), qos, p)
			}
			if kind == wire.PUBCOMP {
				c.Send(wire.Ack{Type: wire.PUBREC, ID: p.ID})
			}
			packets = append(packets, wire.Bytes(b.Version, wire.Ack{Type: kind, ID: p.ID, Properties: wire.Properties{}}))
		}
		for _, c := range clients {
			if kind == wire.PUBCOMP {
				c.Awaits(wire.PUBREL)
			}
		}
		pub.Drop()
		return packets
	}
}

// PubrelPacket is about PUBREL.
func PubrelPacket(b *probe.Broker, clients []*probe.Client) [][]byte {
	b.Require(probe.QoS2)
	for _, c := range clients {
		c.Send(wire.Publish{Topic: b.Topic(), QoS: 2, ID: 9, Payload: "in flight"})
	}
	for _, c := range clients {
		c.Awaits(wire.PUBREC)
	}
	return slices.Repeat([][]byte{wire.Bytes(b.Version, wire.Ack{Type: wire.PUBREL, ID: 9, Properties: wire.Properties{}})}, len(clients))
}

// byConnack judges by a success CONNACK, of packets that make puts a fault in.
func byConnack(make func(b *probe.Broker, f Fault) []byte) func(*probe.Broker, []Fault) []string {
	return func(b *probe.Broker, faults []Fault) []string {
		if !ConnectAccepted(b, make(b, Fault{})) {
			probe.Inconclusive("the same CONNECT without a fault is not accepted")
		}
		passed := []string{}
		var silent []*probe.Client
		for some := range slices.Chunk(faults, FaultsAtOnce) {
			var clients []*probe.Client
			for _, f := range some {
				c := b.Open(f.What)
				c.SendBytes(make(b, f))
				clients = append(clients, c)
			}
			deadline := time.Now().Add(GlanceWait(b))
			for _, c := range clients {
				if a := c.Within(time.Until(deadline), wire.CONNACK); IsSuccess(a) {
					passed = append(passed, c.Name())
				} else if !a.Came && !a.Closed {
					silent = append(silent, c)
				}
			}
		}
		for _, c := range probe.StillOpen(silent...) {
			if IsSuccess(c.Within(0, wire.CONNACK)) {
				passed = append(passed, c.Name())
			} else {
				passed = append(passed, c.Name()+" (neither answered nor closed)")
			}
		}
		return passed
	}
}

func faultyConnect(b *probe.Broker, f Fault) []byte {
	return f.In(wire.Bytes(b.Version, b.ConnectPacket()))
}

func faultyWill(b *probe.Broker, f Fault) []byte {
	p := b.ConnectPacket(probe.WithWill(wire.Will{Topic: b.Topic("will"), Payload: []byte("gone")}))
	packet := wire.Bytes(b.Version, p)
	body := wire.Body(packet)
	at := 13 + len(p.ClientID) // behind the header, no properties and the Client Identifier
	changed := append(wire.AppendVarint(body[:at:at], len(f.Properties)+f.Surplus), f.Properties...)
	return wire.WithBody(packet, append(changed, body[at+1:]...))
}

// ByWill judges a DISCONNECT: that it was found wrong is shown by a DISCONNECT
// of the server, or by the will.
func ByWill(b *probe.Broker, faults []Fault) []string {
	topic := b.Topic("will")
	sub, twin := b.Connect("sub").Subscribe(topic, 1), b.Connect("twin", WithWill(topic))
	twin.SendBytes(Fault{}.In(wire.Bytes(b.Version, wire.Disconnect{Properties: wire.Properties{}})))
	probe.StillOpen(twin)
	if len(Collect(sub, After(b.Connect("pub"), topic, 1))) > 0 {
		probe.Inconclusive("the will is also published after the valid form of the packet")
	}
	passed := []string{}
	clients, wills, all := faultyDisconnects(b, faults)
	if all { // if not each with its own payload, which is another matter
		return passed
	}
	if !wills["gone"] {
		probe.Inconclusive("the will of a client that was dropped is not published either")
	}
	for i, f := range faults {
		if !wills[f.What] && !clients[i].Within(0, wire.DISCONNECT).Came {
			passed = append(passed, f.What)
		}
	}
	return passed
}

// faultyDisconnects lets clients with a will leave by DISCONNECT, each with one of the
// faults, and returns them, by what was wrong whose will was published, and whether as
// many came as are due.
func faultyDisconnects(b *probe.Broker, faults []Fault) (clients []*probe.Client, wills map[string]bool, all bool) {
	topic := b.Topic("will")
	sub := b.Connect("sub").Subscribe(topic, 1)
	clients = connectEach(b, len(faults), func(i int) (string, []probe.Option) {
		return faults[i].What, []probe.Option{probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte(faults[i].What)})}
	})
	for i, f := range faults {
		clients[i].SendBytes(f.In(wire.Bytes(b.Version, wire.Disconnect{Properties: wire.Properties{}})))
	}
	probe.StillOpen(clients...)
	// A server may look only now and then for wills that are due: one that is in any
	// case tells when it has.
	b.Connect("client", WithWill(topic)).Drop()
	wills = map[string]bool{}
	for wait, came := LateWait(b, 0), 0; !all; {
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

// FlippedFlags are flag bits of the fixed header that are not as they should be: each
// alone, since a server may look at some of them only, and all.
var FlippedFlags = func() []Fault {
	var faults []Fault
	for _, bits := range []byte{1, 2, 4, 8, 15} {
		faults = append(faults, Fault{What: fmt.Sprintf("the flag bits %04b flipped", bits), flips: bits})
	}
	return faults
}()

// MisplacedProperties are the properties that do not belong into a packet, each with a
// value that is right.
func MisplacedProperties(c PacketCase) []Fault {
	var faults []Fault
	for _, id := range c.misplaced {
		faults = append(faults, Fault{What: id.String(), Properties: ValidProperty(id).Bytes()})
	}
	return faults
}

// ValidProperty is a property with a legal value.
func ValidProperty(id wire.PropertyID) wire.Property {
	return wire.Property{ID: id, Int: 1, Str: "mqttcheck", Bin: []byte("mqttcheck"), Pair: [2]string{"name", "value"}}
}

// UndefinedProperties are Property Identifiers that Table 2-4 does not have, among them
// one of two bytes.
var UndefinedProperties = []Fault{
	{What: "property 0x00", Properties: []byte{0x00, 0x00}},
	{What: "property 0x04", Properties: []byte{0x04, 0x00}},
	{What: "property 0x7F", Properties: []byte{0x7f, 0x00}},
	{What: "property 0x80 0x01", Properties: []byte{0x80, 0x01, 0x00}},
}

// TruncatedProperties are values that the Property Length cuts off. The packet goes on
// behind it as it should.
func TruncatedProperties(c PacketCase) []Fault {
	faults := []Fault{
		{What: "the name of a User Property", Properties: []byte{0x26, 0, 9, 'n', 'a'}},
		{What: "the length of a User Property's value", Properties: []byte{0x26, 0, 1, 'n', 0}},
	}
	for _, id := range []wire.PropertyID{wire.SessionExpiryInterval, wire.ReceiveMaximum, wire.RequestProblemInformation,
		wire.MessageExpiryInterval, wire.PayloadFormatIndicator, wire.SubscriptionIdentifier, wire.WillDelayInterval, wire.ReasonString} {
		if !slices.Contains(c.misplaced, id) {
			whole := ValidProperty(id).Bytes()
			faults = append(faults, Fault{What: "the value of " + id.String(), Properties: whole[:len(whole)-1]})
		}
	}
	return faults
}

// Reordered returns the properties in another order.
func Reordered(ps wire.Properties, order []int) wire.Properties {
	var list wire.Properties
	for _, i := range order {
		list = append(list, ps[i])
	}
	return list
}

// CodesExcept returns the codes of Table 2-6, and some that are in no table, but for those
// that a packet may have.
func CodesExcept(legal string) []byte {
	codes := []byte("\x00\x01\x02\x04\x05\x10\x11\x18\x19\x1a\x7f\xff")
	for code := byte(0x80); code <= 0xa2; code++ {
		codes = append(codes, code)
	}
	return slices.DeleteFunc(codes, func(code byte) bool { return strings.IndexByte(legal, code) >= 0 })
}
