package specs

import (
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// connectProperties holds the specs of sections 3.1.2.9 to 3.1.2.11 and 3.1.3.6
// on the Keep Alive, the password and the properties of CONNECT.
func connectProperties(b *probe.Broker, v version) {
	Describe("3.1.2.10 Keep Alive", func() {
		keepAliveOff(b, v)
		keepAliveCounts(b, v)
	})
	Describe("3.1.3.6 Password", func() { passwords(b, v) })
	if !v.is5() {
		return
	}
	Describe("3.1.2.11 CONNECT Properties", func() {
		propertiesTwice(b, v)
		propertyValues(b, v)
	})
}

func keepAliveOff(b *probe.Broker, v version) {
	off := v.key("v311/3.1.2.10-keep-alive-zero", "v5/3.1.2.10-keep-alive-zero")
	// A server may have other reasons to disconnect a client.
	what, labels := "is never said to have run out", v.Statement(off, "v5/MQTT-3.2.2-22")
	if !v.is5() {
		// A server may disconnect a client that it takes for inactive, whatever
		// its Keep Alive.
		what, labels = "sets no limit to silence", v.Observation(off, "v311/3.1.2.10-inactive-disconnect")
	}
	It("of 0 "+what, v.ID("3.1.2", "keep-alive-zero"), Timing, labels, func() {
		c := b.Connect("client", probe.KeepAlive(0))
		if b.ServerKeepAlive(c) {
			probe.Unsupported("the server replaces the Keep Alive in CONNACK")
		}
		start := time.Now()

		a := c.Within(b.Seconds(3), wire.DISCONNECT)

		if v.is5() {
			Expect(a).NotTo(probe.BePacket(HaveField("Code", byte(0x8d))), "there is no Keep Alive that could run out")
		}
		if c.Gone() {
			probe.ObserveChoice(off, "closes", "a client with Keep Alive 0 is disconnected after %s of silence", time.Since(start).Round(time.Second/10))
		} else if !v.is5() {
			probe.ObserveChoice(off, "stays-open", "a client with Keep Alive 0 that is silent for three seconds stays connected")
		}
	})

	for _, seconds := range []uint16{0, 60, 65535} {
		It("of "+time.Duration(int64(seconds)*int64(time.Second)).String()+" lets the client ping at any time", v.ID("3.1.2", "ping-at-any-time", fmt.Sprintf("keep-alive-%d", seconds)),
			v.Statement("v311/3.1.2.10-ping-any-time", "v5/3.1.2.10-ping-any-time"), func() {
				c := b.Connect("client", probe.KeepAlive(seconds))

				for range 2 {
					c.Send(wire.Pingreq{})
					Expect(c.Answer(wire.PINGRESP)).To(probe.BeA(wire.PINGRESP), "a PINGREQ may come at any time")
				}
			})
	}
}

func keepAliveCounts(b *probe.Broker, v version) {
	It("is prolonged by any packet of the client", v.ID("3.1.2", "keep-alive-reset-by-publish"), Timing, v.Statement("v311/MQTT-3.1.2-24", "v5/3.1.2.10-other-packets-count"), func() {
		staysInTouch(b, v, 0.4, wire.Publish{Topic: b.Topic(), QoS: 1, ID: 1, Payload: "still there"}, wire.PUBACK)
	})

	It("is not prolonged by pieces of a packet", v.ID("3.1.2", "keep-alive-partial-packet"), Timing, Patient, v.Statement("v311/MQTT-3.1.2-24", "v5/MQTT-3.1.2-22"), func() {
		c := b.Connect("client", probe.KeepAlive(1))
		if b.ServerKeepAlive(c) {
			probe.Unsupported("the server replaces the Keep Alive in CONNACK")
		}
		whole := wire.Bytes(b.Version, wire.Publish{Topic: b.Topic(), Payload: longText(300)})
		start := time.Now()
		for i := 0; time.Since(start) < silence(b) && !c.Gone(); i++ {
			c.SendBytes(whole[i : i+1])
			c.Within(b.Seconds(0.25), wire.DISCONNECT)
		}

		probe.Warns(v.key("v311/MQTT-3.1.2-24", "v5/MQTT-3.1.2-22")).Expect(c).To(probe.BeEnded(0), "an unfinished packet does not count")
	})

	It("is that of the latest CONNECT", v.ID("3.1.2", "keep-alive-of-latest-connect"), Timing, Patient, v.Statement("v311/MQTT-3.1.2-24", "v5/MQTT-3.2.2-22"), func() {
		id := b.ClientID()
		b.Connect("first", probe.ID(id), probe.Persistent, probe.KeepAlive(600)).Disconnect()
		again := b.Connect("again", probe.ID(id), probe.Persistent, probe.KeepAlive(1))
		if b.ServerKeepAlive(again) {
			probe.Unsupported("the server replaces the Keep Alive in CONNACK")
		}

		Expect(again).To(probe.BeEnded(silence(b)), "the connection ends one and a half times its Keep Alive after the last packet")
	})
}

// inTouch returns assertions on the connection of a client that has kept its Keep Alive.
// A server may end it for reasons of its own; in MQTT 5.0 it can say that this is one.
func inTouch(c *probe.Client, v version) Gomega {
	if !v.is5() {
		return probe.Warns("v311/MQTT-3.1.2-24")
	}
	if bye, said := goodbye(c); said && bye.Code == 0x8d {
		return Default
	}
	return probe.Warns("v5/MQTT-3.1.2-22")
}

// nobody is a user name that belongs to nobody.
const nobody = "mqttcheck"

// anyUser ends the spec where not everybody is let in.
func anyUser(b *probe.Broker) {
	GinkgoHelper()
	if !granted(introduced(b, nobody, "ordinary")) {
		probe.Unsupported("the broker refuses user names that it does not know")
	}
}

func passwords(b *probe.Broker, v version) {
	binary := v.key("v311/3.1.3.5-password-binary", "v5/3.1.3.6-password-binary")
	It("may hold any bytes", v.ID("3.1.3", "binary-password"), v.Statement(binary), func() {
		anyUser(b)

		notMalformed(v, binary, introduced(b, nobody, "\xff\x00 binary"), "a password may hold any bytes")
		notMalformed(v, binary, introduced(b, nobody, ""), "a password may be empty")
	})

	if v.is5() {
		alone := "v5/3.1.2.9-password-without-user-name"
		It("may come without a User Name", v.ID("3.1.2", "password-without-user-name"), v.Statement(alone), func() {
			b.Connect("twin").Disconnect()
			p := b.ConnectPacket()
			p.Username, p.Password = nil, []byte("a token")
			c := b.Open("client")
			c.Send(p)

			notMalformed(v, alone, c.Answer(wire.CONNACK), "a password needs no User Name")
		})
	}
}

// notMalformed asserts that a CONNECT is not refused for its form. That it is
// refused by another code, as by a plain close in MQTT 5.0, may come of any
// further check of the server. In MQTT 3.1.1 no code speaks of the form: a close
// without CONNACK is the answer to a broken CONNECT, and after any other check
// CONNACK should say why. Since the refusal is permitted (3.1.4) and only its
// form is amiss, that is a warning in both versions.
func notMalformed(v version, key string, a probe.Answer, why string) {
	GinkgoHelper()
	ack, _ := a.Packet.(wire.Connack)
	if granted(a) {
		return
	}
	if v.is5() {
		probe.Warns(key).Expect(ack.Code).NotTo(BeElementOf(byte(0x81), byte(0x82)), why)
	} else {
		probe.Warns(key).Expect(a).To(probe.BeA(wire.CONNACK), why)
	}
	probe.Unsupported("the broker refuses the CONNECT, and does not call it malformed: %s", a.GomegaString())
}

// connectOnce are the properties that a CONNECT may have once, each with a
// legal value.
var connectOnce = []struct {
	key      string
	property wire.Property
}{
	{"v5/3.1.2.11.2-connect-session-expiry-interval-twice", wire.Property{ID: wire.SessionExpiryInterval, Int: 60}},
	{"v5/3.1.2.11.3-connect-receive-maximum-twice", wire.Property{ID: wire.ReceiveMaximum, Int: 100}},
	{"v5/3.1.2.11.4-connect-maximum-packet-size-twice", wire.Property{ID: wire.MaximumPacketSize, Int: 100_000}},
	{"v5/3.1.2.11.5-connect-topic-alias-maximum-twice", wire.Property{ID: wire.TopicAliasMaximum, Int: 5}},
	{"v5/3.1.2.11.6-connect-request-response-information-twice", wire.Property{ID: wire.RequestResponseInformation}},
	{"v5/3.1.2.11.7-connect-request-problem-information-twice", wire.Property{ID: wire.RequestProblemInformation, Int: 1}},
}

func propertiesTwice(b *probe.Broker, v version) {
	for _, once := range connectOnce {
		what := once.property.ID.String() + " twice"
		It("with "+what+" are refused", v.ID("3.1.2", "duplicate-property", propertyLevel(once.property.ID)), v.Statement(once.key), func() {
			b.Connect("twin", probe.Properties(once.property)).Disconnect()
			twice := b.ConnectPacket(probe.Properties(once.property, once.property))
			refusedConnect(b, once.key, "CONNECT with "+what, wire.Bytes(b.Version, twice))
		})
	}

	It("may have a User Property several times", v.ID("3.1.2", "repeated-user-property"), v.Statement("v5/3.1.2.11.8-user-property-repeats"), func() {
		same := wire.Property{ID: wire.UserProperty, Pair: [2]string{"name", "value"}}
		other := wire.Property{ID: wire.UserProperty, Pair: [2]string{"name", "another value"}}
		b.Connect("twin", probe.Properties(same)).Disconnect()
		c := b.Open("client")

		c.Send(b.ConnectPacket(probe.Properties(same, other, same)))

		Expect(c.Answer(wire.CONNACK)).To(probe.BePacket(HaveField("Code", byte(0))), "User Properties may repeat a name")
		c.Disconnect()
	})
}

func propertyValues(b *probe.Broker, v version) {
	for _, bad := range []struct {
		key       string
		property  wire.PropertyID
		good, bad uint32
	}{
		{"v5/3.1.2.11.3-receive-maximum-zero", wire.ReceiveMaximum, 1, 0},
		{"v5/3.1.2.11.4-maximum-packet-size-zero", wire.MaximumPacketSize, 1000, 0},
		{"v5/3.1.2.11.6-request-response-information-value", wire.RequestResponseInformation, 1, 2},
		{"v5/3.1.2.11.7-request-problem-information-value", wire.RequestProblemInformation, 0, 2},
	} {
		what := bad.property.String() + " " + digit(byte(bad.bad))
		with := func(n uint32) probe.Option { return probe.Properties(wire.Property{ID: bad.property, Int: n}) }
		It("with "+what+" are refused", v.ID("3.1.2", "invalid-property-value", propertyLevel(bad.property)), v.Statement(bad.key), func() {
			b.Connect("twin", with(bad.good)).Disconnect()
			refusedConnect(b, bad.key, "CONNECT with "+what, wire.Bytes(b.Version, b.ConnectPacket(with(bad.bad))))
		})
	}
}
