package specs

import (
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// seeds holds specs of sections 2.1.4 and 4.13 that send every part of every
// packet, and bytes that have crashed brokers. What each connection comes to
// is judged only where the text says so; that nobody else is harmed always.
func seeds(b *probe.Broker, v version) {
	Describe("4.13 Broken packets", func() {
		fitted(b, v)
		unfinished(b, v)
		strangeBeginnings(b, v)
	})
}

// samples are packets of a client with all fields that they may have. None of
// them has a payload or a last field that may as well be shorter.
func samples(b *probe.Broker) []wire.Packet {
	topic, pair := b.Topic("sample"), wire.Property{ID: wire.UserProperty, Pair: [2]string{"n", "v"}}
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

// partingSamples are packets that a server does not bear on any connection.
func partingSamples(b *probe.Broker) []wire.Packet {
	if !b.V5() {
		return []wire.Packet{wire.Disconnect{}}
	}
	reason := wire.Property{ID: wire.ReasonString, Str: "reason"}
	return []wire.Packet{
		wire.Disconnect{Code: 0x04, Properties: wire.Properties{{ID: wire.SessionExpiryInterval}, reason}},
		wire.Auth{Code: 0x18, Properties: append(method("SCRAM-SHA-256"), authData("data"), reason)},
	}
}

// bearable are the samples that the server bears when they are whole: of the
// others it says nothing when it refuses them broken.
func bearable(b *probe.Broker, list []wire.Packet) []wire.Packet {
	GinkgoHelper()
	var borne []wire.Packet
	for _, p := range list {
		c := b.Connect("whole")
		c.SendBytes(wire.Bytes(b.Version, p))
		c.SendBytes(wire.Bytes(b.Version, wire.Pingreq{}))
		if c.Answer(wire.PINGRESP).Came {
			borne = append(borne, p)
		}
	}
	if len(borne) == 0 {
		probe.Inconclusive("none of the packets is accepted when it is whole")
	}
	return borne
}

// accepted tells whether a CONNECT is.
func accepted(b *probe.Broker, raw []byte) bool {
	GinkgoHelper()
	c := b.Open("whole")
	c.SendBytes(raw)
	return granted(c.Answer(wire.CONNACK))
}

// wholeConnect is a CONNECT with all fields, with a user of that name if the run has none.
// The second one is to be cut at each byte. It does not have the credentials of the run,
// since the number of cuts would tell their length.
func wholeConnect(b *probe.Broker, user string) (whole, toCut []byte) {
	p := b.ConnectPacket(gone(b.Topic("will")))
	p.Will.QoS = 0 // a server may take no more
	if b.V5() {
		p.Properties = wire.Properties{{ID: wire.SessionExpiryInterval, Int: 5}, {ID: wire.UserProperty, Pair: [2]string{"n", "v"}}}
		p.Will.Properties = wire.Properties{delay(0), {ID: wire.ContentType, Str: "t"}}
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

// fitted sends each packet cut at each byte, with the Remaining Length that
// fits what is left of it.
func fitted(b *probe.Broker, v version) {
	short := []string{"v311/2.2.3-short-packet", "v5/2.1.4-packet-shorter-than-fields"}
	It("close the connection wherever a packet is cut, with the length that fits", v.ID(v.section("2.2.3", "2.1.4"), "truncated-at-every-byte"), v.Statement(short...), func() {
		watch := b.Bystander()
		var clients []*probe.Client
		for _, p := range bearable(b, samples(b)) {
			whole := wire.Bytes(b.Version, p)
			for n := range len(wire.Body(whole)) {
				cut := wire.Shorten(whole, n)
				if _, err := wire.Parse(cut[0], wire.Body(cut), b.Version); err == nil {
					continue // it is a packet all the same
				}
				c := b.Connect(fmt.Sprintf("%s cut to % x", wire.Type(cut[0]>>4), cut))
				c.SendBytes(cut)
				clients = append(clients, c)
			}
		}
		probe.Reaction(v.key(short...)).Expect(names(probe.StillOpen(clients...))).To(BeEmpty(), "a packet that ends before its fields do closes the connection; these were accepted")
		watch.Unharmed()
	})

	if v.is5() { // that of MQTT 3.1.1 has no body
		It("are noticed wherever DISCONNECT is cut, with the length that fits", v.ID("2.1.4", "truncated-disconnect"), v.Statement(short[1]), func() {
			willsShow(b, v)
			properties := join(wire.Property{ID: wire.SessionExpiryInterval}.Bytes(), wire.Property{ID: wire.ReasonString, Str: "reason"}.Bytes())
			var faults []fault
			for cut := 2; cut < 2+len(properties); cut++ { // a code alone is whole
				faults = append(faults, fault{what: fmt.Sprintf("DISCONNECT cut to %d bytes", cut), properties: properties, cut: cut})
			}
			probe.Reaction(short[1]).Expect(byWill(b, faults)).To(BeEmpty(), "a DISCONNECT that is not whole discards no will; these did")
		})
	}

	connect := []string{"v311/MQTT-3.1.4-1", "v5/MQTT-3.1.4-1"}
	It("are refused wherever CONNECT is cut, with the length that fits", v.ID("3.1.4", "truncated-connect"), Patient, v.Statement(connect...), func() {
		watch := b.Bystander()
		valid, whole := wholeConnect(b, "user")
		if !accepted(b, valid) { // some let anybody in, but for users that they do not know
			valid, whole = wholeConnect(b, "")
			if !accepted(b, valid) {
				probe.Inconclusive("the whole CONNECT is not accepted either")
			}
		}
		var clients []*probe.Client
		for n := range len(wire.Body(whole)) {
			cut := wire.Shorten(whole, n)
			if _, err := wire.Parse(cut[0], wire.Body(cut), b.Version); err == nil {
				continue
			}
			c := b.Open(fmt.Sprintf("CONNECT cut to % x", cut))
			c.SendBytes(cut)
			clients = append(clients, c)
		}
		probe.Reaction(v.key(connect...)).Expect(names(probe.StillOpen(clients...))).To(BeEmpty(), "a CONNECT that is not whole closes the connection; these were accepted, or waited for more")
		watch.Unharmed()
	})
}

// unfinished sends each packet up to each byte and ends the connection in order; now and
// then with a reset too, which may overtake what was sent. Nothing says how soon a server
// has to end its half.
func unfinished(b *probe.Broker, v version) {
	It("that do not end are nothing to other clients, wherever the connection breaks", v.ID(v.section("4.8", "4.13"), "partial-packet-isolation"), v.Statement(othersUnharmed...), func() {
		watch := b.Bystander()
		for _, p := range append(append(samples(b), partingSamples(b)...), wire.Pingreq{}) {
			whole := wire.Bytes(b.Version, p)
			for n := 1; n < len(whole); n++ {
				c := unjudged(b)
				c.SendBytes(whole[:n])
				c.CloseWrite()
				if n%4 == 1 {
					c := unjudged(b)
					c.SendBytes(whole[:n])
					c.Reset()
				}
			}
			watch.Unharmed()
		}
		_, whole := wholeConnect(b, "user")
		var clients []*probe.Client
		for n := 1; n < len(whole); n++ {
			c := b.Open("client")
			c.SendBytes(whole[:n])
			c.CloseWrite()
			clients = append(clients, c)
		}
		awaitEnds(b, clients)
		watch.Unharmed()
	})
}

// strangeBeginnings sends what has crashed brokers: as the first bytes on a
// connection, and behind CONNECT.
func strangeBeginnings(b *probe.Broker, v version) {
	It("ahead of CONNECT are nothing to other clients", v.ID(v.section("4.8", "4.13"), "garbage-before-connect-isolation"), v.Statement(othersUnharmed...), func() {
		watch := b.Bystander()
		var clients []*probe.Client
		for _, raw := range []string{
			"40020007", "50020007", "62020007", "70020007", "c000", "e000", "f0021800",
			"16030100", "0000", "20020000", "3000", "1000", "100100", "10020004", "100400044d51", "100700044d51545405",
			"10ffffffffff7f", "d000", "9003000100", "b003000100", "82020001", "a2020001",
		} {
			c := b.Open("client")
			c.SendBytes(seed(raw))
			c.CloseWrite()
			clients = append(clients, c)
		}
		// A lenient broker may act on these, so they have names of the run's own.
		for _, frame := range []wire.Frame{
			{Type: wire.PUBLISH, Flags: 2, Body: join(str(b.Topic()), seed("0001 78"))},
			{Type: wire.PUBLISH, Flags: 4, Body: join(str(b.Topic()), seed("0001 78"))},
			{Type: wire.CONNECT, Body: join(seed("ffff 4d515454 04 02 003c"), str(b.ClientID()))},
			{Type: wire.CONNECT, Body: join(seed("0004 4d515454 05 02 003c 00 0040"), []byte(b.ClientID()))},
			{Type: wire.CONNECT, Body: join(seed("0004 4d515454 05 02 003c ffffffff7f"), str(b.ClientID()))},
			{Type: wire.CONNECT, Body: join(seed("0004 4d515454 05 02 003c 7f"), str(b.ClientID()))},
		} {
			c := b.Open("client")
			c.SendBytes(wire.Bytes(b.Version, frame))
			c.CloseWrite()
			clients = append(clients, c)
		}
		c := b.Open("client")
		c.SendBytes([]byte("GET / HTTP/1.1\r\nHost: broker\r\nUser-Agent: mqttcheck\r\nAccept: text/html,application/json;q=0.9\r\nConnection: close\r\n\r\n"))
		c.CloseWrite()
		awaitEnds(b, append(clients, c))
		watch.Unharmed()
	})

	It("behind CONNECT are nothing to other clients", v.ID(v.section("4.8", "4.13"), "garbage-after-connect-isolation"), v.Statement(othersUnharmed...), func() {
		watch := b.Bystander()
		var clients []*probe.Client
		for _, raw := range behindConnect(b) {
			c := unjudged(b)
			c.SendBytes(raw)
			c.CloseWrite()
			clients = append(clients, c)
		}
		awaitEnds(b, clients)
		watch.Unharmed()
	})
}

// awaitEnds gives the broker time to read what half-closed connections have sent, which
// it shows by closing them. It need not close them soon, so nothing is judged.
func awaitEnds(b *probe.Broker, clients []*probe.Client) {
	deadline := time.Now().Add(b.Timeout / 4)
	for _, c := range clients {
		c.Within(time.Until(deadline)) // for no packet, but the end
	}
}

// behindConnect are strange bytes for a client that is connected. In MQTT 3.1.1
// the broken properties of a PUBLISH are a payload like any other.
func behindConnect(b *probe.Broker) [][]byte {
	var list [][]byte
	for _, p := range []struct {
		flags byte
		tail  string // behind the Topic Name
	}{{0, "01 26"}, {0, "02 7f00 78"}, {0, "02 0000 78"}, {0, "01 23"}, {2, "0009 07 03000003000178"}} {
		list = append(list, wire.Bytes(b.Version, wire.Frame{Type: wire.PUBLISH, Flags: p.flags, Body: join(str(b.Topic()), seed(p.tail))}))
	}
	// With RETAIN 1 and cut off in its Packet Identifier: a lenient broker may clear the topic.
	retained := wire.Bytes(b.Version, wire.Frame{Type: wire.PUBLISH, Flags: 3, Body: join(str(b.Topic()), seed("0009"))})
	list = append(list, retained[:len(retained)-1])
	list = append(list, wire.Bytes(b.Version, wire.Frame{Type: wire.PUBLISH, Body: str("$" + b.ClientID())}))
	for _, text := range []string{
		"30020000", "3003000000", "3203000161", "30 05 ffff 616263", "300100", "3203 0001 61", "30ffffffffff01", "308080808001",
		"82020001", "82 05 0001 0001 61", "820100", "8203 0001 7f", "8206 0001 0040 61 00", "a2020001", "a203000100", "20030000 00", "2000", "2002",
		"2f020000c000", "b003000100", "d000", "6200", "620100", "4000", "5000", "7000", "400100", "c00100", "e001", "e001ff", "f0021800",
		"82 0c 0001 00 0006 247368617265 00", "82 0f 0001 00 0009 2473686172652f7a7a 00", "30 07 0005 2453595324",
	} {
		list = append(list, seed(text))
	}
	return list
}

// unjudged is a client that may not even be served: a server that fails takes
// it along with the others, and it is those that tell.
func unjudged(b *probe.Broker) *probe.Client {
	GinkgoHelper()
	c := b.Open("client")
	c.Send(b.ConnectPacket())
	c.Answer(wire.CONNACK)
	return c
}

// seed reads bytes that are written in hexadecimal, with spaces.
func seed(text string) []byte {
	raw, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	if err != nil {
		panic(err)
	}
	return raw
}

func names(clients []*probe.Client) []string {
	list := []string{}
	for _, c := range clients {
		list = append(list, c.Name())
	}
	return list
}

// churn lets clients come and go, in every way, while messages are on their way
// to them. What becomes of those is not judged.
func churn(b *probe.Broker, v version) {
	It("4.13 leaves other clients alone when clients come and go under traffic", v.ID(v.section("4.8", "4.13"), "client-churn-isolation"), v.Statement(othersUnharmed...), func() {
		watch := b.Bystander()
		topic, id := b.Topic(), b.ClientID()
		pub := b.Connect("pub")
		half := min(20, int(pub.Limit(wire.ReceiveMaximum, 65535))/2)
		burst := func(first int) {
			packets := []wire.Packet{}
			for i := range half {
				packets = append(packets, wire.Publish{Topic: topic + "/" + digit(byte(i%3)), Payload: longText(200)},
					wire.Publish{Topic: topic + "/1", QoS: 1, ID: uint16(first + i), Payload: "flood"})
			}
			pub.Send(packets...)
		}
		for round := range 5 {
			stays := b.Connect("stays", probe.ID(id), probe.Persistent).Subscribe(topic+"/#", 1)
			resets, leaves, ends := b.Connect("resets").Subscribe(topic+"/+", 1), b.Connect("leaves").Subscribe(topic+"/1", 1), b.Connect("ends").Subscribe(topic+"/#", 0)
			burst(1)
			if round == 0 {
				resets.Unacknowledged()
				resets.Ping() // so many are open for certain, once
			}
			resets.Reset()
			leaves.Send(wire.Unsubscribe{ID: 99, Filters: []string{topic + "/1"}})
			burst(1 + half)
			ends.CloseWrite()
			leaves.SendBytes(wire.Bytes(b.Version, wire.Disconnect{}))
			b.Connect("over", probe.ID(id), probe.Persistent).Reset()
			stays.Reset()
			for range 2 * half {
				if !pub.Answer(wire.PUBACK).Came {
					break
				}
			}
			watch.Unharmed()
		}
	})
}
