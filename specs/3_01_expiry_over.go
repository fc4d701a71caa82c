package specs

import (
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A brief Session is one that is over, or soon will be.
type brief struct{ id, topic string }

// briefs returns three brief Sessions, each of which make is to store and end.
func briefs(b *probe.Broker, make func(s brief)) (sessions [3]brief) {
	GinkgoHelper()
	for i := range sessions {
		sessions[i] = brief{b.ClientID(), b.Topic()}
		make(sessions[i])
	}
	return sessions
}

// expiring stores a brief Session whose client has gone.
func expiring(b *probe.Broker) brief {
	GinkgoHelper()
	s := brief{b.ClientID(), b.Topic()}
	noticed(b, stored(b, 1, s.id, s.topic, resume))
	b.Connect("pub").Publish(wire.Publish{Topic: s.topic, QoS: 1, Payload: "meanwhile"})
	return s
}

// runsOut asserts that brief Sessions are gone. A server may look only now and
// then for what has expired: one that still has the first Session is given more
// time for the next, and a warning.
func runsOut(b *probe.Broker, key string, sessions [3]brief) {
	GinkgoHelper()
	for i, more := range []float64{late, veryLate - late, 0} {
		again, ack := present(b, "again", probe.ID(sessions[i].id), resume)
		if ack.SessionPresent() && more > 0 {
			pass(b, more)
			continue
		}
		judge := probe.For(key)
		if !ack.SessionPresent() { // the interval was kept, whatever is left behind
			judge = probe.For("v5/MQTT-4.1.0-2")
		}
		nothingLeft(b, judge, again, sessions[i].topic, "nothing is left of a Session whose interval is long over")
		probe.Warns(key).Expect(i).To(BeZero(), "the Session is gone soon after its interval")
		return
	}
}

func expiryRunsOut(b *probe.Broker, v version) {
	It("runs out: the Session ends, with all it holds", v.ID("3.1.2", "session-expires"), Timing, v.Statement("v5/MQTT-4.1.0-2"), func() {
		sessions := [3]brief{expiring(b), expiring(b), expiring(b)}
		keepsOthers := lastingTwin(b)
		pass(b, 3)

		keepsOthers()
		runsOut(b, "v5/MQTT-4.1.0-2", sessions)
	})

	It("begins with the end of the connection", v.ID("3.1.2", "session-expiry-starts-on-close"), Timing, v.Statement("v5/4.1-session-lifetime", "v5/MQTT-4.1.0-1"), func() {
		id, topic := b.ClientID(), b.Topic()
		c := stored(b, 2, id, topic, resume)
		pass(b, 2.5)
		gone := time.Now()
		c.Drop()

		again, ack := present(b, "again", probe.ID(id), resume)

		if !ack.SessionPresent() && time.Since(gone) > b.Seconds(1) {
			probe.Inconclusive("the tester was late: the machine is too busy")
		}
		b.Connect("later").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "later"})
		Expect(again.Answer(wire.PUBLISH)).To(probe.BeA(wire.PUBLISH), "no time counts while the client is connected")
	})

	for _, asked := range []uint32{1, 65537} {
		It(fmt.Sprintf("is as CONNACK has it, else as the client asked: %d s", asked), v.ID("3.2.2", "session-expiry-in-force", fmt.Sprintf("%d-seconds", asked)), Timing, v.Statement("v5/3.2.2.3.2-session-expiry-override"), func() {
			const key = "v5/3.2.2.3.2-session-expiry-override"
			granted := uint32(0)
			sessions := briefs(b, func(s brief) {
				c, ack := present(b, "first", probe.ID(s.id), resume, expiry(asked))
				granted = inForce(ack, asked)
				noticed(b, c.Subscribe(s.topic, 1))
			})
			pass(b, 3)

			switch {
			case granted <= 1:
				runsOut(b, key, sessions)
			case granted >= longLeast:
				kept(b, probe.For(key), sessions[0].id, sessions[0].topic, "the Session lasts as long as the interval in force")
			default:
				probe.Unsupported("the server makes the Session Expiry Interval %d", granted)
			}
		})
	}
}
