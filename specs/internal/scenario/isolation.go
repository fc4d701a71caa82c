package scenario

import (
	"slices"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// IsolationKeys says that the error of one client is nothing to others.
var IsolationKeys = []string{"v311/4.8-transient-error-others", "v5/4.13.1-other-sessions-unharmed"}

// Bystanders are clients that do nothing wrong.
type Bystanders struct {
	b          *probe.Broker
	id, Topic  string // of the offline client; without one, id is empty
	other, pub *probe.Client
	open       wire.Publish
}

// ExpectServed asserts that they are served as before.
func (y *Bystanders) ExpectServed(judge Gomega) {
	y.other.Acknowledge(y.open) // a server may have one delivery open at a time
	y.pub.Send(wire.Publish{Topic: y.Topic, QoS: 1, ID: 99, Payload: "after"})
	judge.Expect(y.pub.Answer(wire.PUBACK)).To(probe.BePacket(HaveField("ID", uint16(99))), "the publisher is served as before")
	judge.Expect(y.other.AnswerWhere(HasPayload("after"), wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "after")), "the subscriber receives messages published after the error")
	judge.Expect(y.other).To(probe.BeAlive(), "the subscriber stays connected")
	if y.id == "" {
		return
	}
	queued := Collect(Resume(y.b, "back", y.id), Distinct(2))
	judge.Expect(DistinctPayloads(queued)).To(ContainElements("before", "after"), "the server keeps the queued messages of an offline client")
}

// ConnectBystanders connects clients, one of which has a delivery open.
func ConnectBystanders(b *probe.Broker) *Bystanders {
	y := &Bystanders{b: b, Topic: b.Topic()}
	control := b.ClientID() // shows that messages are queued at all
	// An offline client takes part only where its messages can be seen without a long wait.
	if sessions := b.Features[probe.Sessions.Key(b.Version)].State; sessions != probe.Absent && sessions != probe.Broken && b.ResumeDelay == 0 {
		y.id = b.ClientID()
		for _, id := range []string{y.id, control} {
			b.Connect("absent", probe.ID(id), probe.Persistent).Subscribe(y.Topic, 1).Disconnect()
		}
	}
	y.other, y.pub = b.Connect("other", probe.Persistent).Subscribe(y.Topic, 1), b.Connect("pub")
	y.pub.Publish(wire.Publish{Topic: y.Topic, QoS: 1, Payload: "before"})
	y.open = y.other.Unacknowledged()
	if y.id != "" {
		Resume(b, "twin", control).Delivery()
	}
	return y
}

// SamplePackets are packets of a client with all fields that they may have. None of
// them has a payload or a last field that may as well be shorter.
func SamplePackets(b *probe.Broker) []wire.Packet {
	topic, pair := b.Topic("sample"), UserProperty("n", "v")
	props := func(ps ...wire.Property) wire.Properties {
		if !b.V5() {
			return nil
		}
		return append(ps, pair)
	}
	text := wire.Property{ID: wire.ReasonString, Str: "reason"}
	return []wire.Packet{
		wire.Publish{Topic: topic, QoS: 1, ID: 9, Properties: props(wire.Property{ID: wire.MessageExpiryInterval, Int: 60}, wire.Property{ID: wire.ContentType, Str: "t"})},
		wire.Subscribe{ID: 9, Properties: props(), Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}},
		wire.Unsubscribe{ID: 9, Properties: props(), Filters: []string{topic}},
		wire.Ack{Type: wire.PUBACK, ID: 9, Properties: props(text)},
		wire.Ack{Type: wire.PUBREC, ID: 9, Properties: props(text)},
		wire.Ack{Type: wire.PUBREL, ID: 9, Properties: props(text)},
		wire.Ack{Type: wire.PUBCOMP, ID: 9, Properties: props(text)},
	}
}

// ClosingSamples are packets that a server does not bear on any connection.
func ClosingSamples(b *probe.Broker) []wire.Packet {
	if !b.V5() {
		return []wire.Packet{wire.Disconnect{}}
	}
	reason := wire.Property{ID: wire.ReasonString, Str: "reason"}
	return []wire.Packet{
		wire.Disconnect{Code: 0x04, Properties: wire.Properties{{ID: wire.SessionExpiryInterval}, reason}},
		wire.Auth{Code: 0x18, Properties: append(AuthMethod("SCRAM-SHA-256"), AuthData("data"), reason)},
	}
}

// ToleratedSamples are the samples that the server bears when they are whole: of the
// others it says nothing when it refuses them broken.
func ToleratedSamples(b *probe.Broker, list []wire.Packet) []wire.Packet {
	var borne []wire.Packet
	clients := ConnectNamed(b, slices.Repeat([]string{"whole"}, len(list))...)
	for i, c := range clients {
		c.SendBytes(wire.Bytes(b.Version, list[i]))
		c.SendBytes(wire.Bytes(b.Version, wire.Pingreq{}))
	}
	for i, c := range clients {
		if c.Answer(wire.PINGRESP).Came {
			borne = append(borne, list[i])
		}
	}
	if len(borne) == 0 {
		probe.Inconclusive("none of the packets is accepted when it is complete")
	}
	return borne
}

// FullConnect is a CONNECT with all fields, with a user of that name if the run has none.
// The second one is to be cut at each byte. It does not have the credentials of the run,
// since the number of cuts would tell their length.
func FullConnect(b *probe.Broker, user string) (whole, toCut []byte) {
	p := b.ConnectPacket(WithWill(b.Topic("will")))
	p.Will.QoS = 0 // a server may take no more
	if b.V5() {
		p.Properties = wire.Properties{{ID: wire.SessionExpiryInterval, Int: 5}, UserProperty("n", "v")}
		p.Will.Properties = wire.Properties{WillDelay(0), {ID: wire.ContentType, Str: "t"}}
	}
	standIn := p
	standIn.Username, standIn.Password = nil, nil
	if user != "" {
		probe.Credentials(user, "password")(b, &standIn)
	}
	if p.Username == nil {
		p = standIn
	}
	return wire.Bytes(b.Version, p), wire.Bytes(b.Version, standIn)
}

// GarbageAfterConnect are strange bytes for a client that is connected. In MQTT 3.1.1
// the broken properties of a PUBLISH are a payload like any other.
func GarbageAfterConnect(b *probe.Broker) [][]byte {
	var list [][]byte
	for _, p := range []struct {
		flags byte
		tail  string // behind the Topic Name
	}{{0, "01 26"}, {0, "02 7f00 78"}, {0, "02 0000 78"}, {0, "01 23"}, {2, "0009 07 03000003000178"}} {
		list = append(list, wire.Bytes(b.Version, wire.Frame{Type: wire.PUBLISH, Flags: p.flags, Body: slices.Concat(EncodedString(b.Topic()), FromHex(p.tail))}))
	}
	// With RETAIN 1 and cut off in its Packet Identifier: a lenient broker may clear the topic.
	retained := wire.Bytes(b.Version, wire.Frame{Type: wire.PUBLISH, Flags: 3, Body: slices.Concat(EncodedString(b.Topic()), FromHex("0009"))})
	list = append(list, retained[:len(retained)-1])
	list = append(list, wire.Bytes(b.Version, wire.Frame{Type: wire.PUBLISH, Body: EncodedString("$" + b.ClientID())}))
	for _, text := range []string{
		"30020000", "3003000000", "3203000161", "30 05 ffff 616263", "300100", "3203 0001 61", "30ffffffffff01", "308080808001",
		"82020001", "82 05 0001 0001 61", "820100", "8203 0001 7f", "8206 0001 0040 61 00", "a2020001", "a203000100", "20030000 00", "2000", "2002",
		"2f020000c000", "b003000100", "d000", "6200", "620100", "4000", "5000", "7000", "400100", "c00100", "e001", "e001ff", "f0021800",
		"82 0c 0001 00 0006 247368617265 00", "82 0f 0001 00 0009 2473686172652f7a7a 00", "30 07 0005 2453595324",
	} {
		list = append(list, FromHex(text))
	}
	return slices.DeleteFunc(list, func(raw []byte) bool { return !b.WithinPrefixes(raw) })
}

// WithUnjudgedClients calls use for each of n clients, and returns them. They may not even
// be served: a server that fails takes them along with the others, and it is those that
// tell. They connect several at a time, so that their round trips overlap.
func WithUnjudgedClients(b *probe.Broker, n int, use func(i int, c *probe.Client)) []*probe.Client {
	const atOnce = 16
	var clients []*probe.Client
	for first := 0; first < n; first += atOnce {
		for range min(atOnce, n-first) {
			c := b.Open("client")
			c.Send(b.ConnectPacket())
			clients = append(clients, c)
		}
		for i, c := range clients[first:] {
			c.Answer(wire.CONNACK)
			use(first+i, c)
		}
	}
	return clients
}
