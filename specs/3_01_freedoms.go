package specs

import (
	"cmp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// connectFreedoms observes what section 3.1 leaves to a server, and judges what
// belongs to the Session that it stores.
func connectFreedoms(b *probe.Broker, v version) {
	Describe("3.1 CONNECT", func() {
		whatIsStored(b, v)
		restarted(b, v)
		outlives(b, v)
	})
}

func whatIsStored(b *probe.Broker, v version) {
	offline := []string{"v311/3.1.2.4-qos0-offline", "v5/4.1-qos0-offline-optional"}
	It("tell whether messages at QoS 0 wait for an absent client", v.ID(v.section("3.1.2", "4.1"), "qos0-queued-offline"), v.Observation(offline...), func() {
		topic := b.Topic()
		sub, resume := away(b, topic, 1)
		sub.Disconnect()
		pub := b.Connect("pub")
		settled(b, pub, wire.Publish{Topic: topic, Payload: "at QoS 0"})

		again := resume("again")

		kept := either(len(again.DeliveredBefore(pub.Sentinel(topic, 1))) > 0, observed{"queued", "are kept"}, observed{"discarded", "are dropped"})
		probe.ObserveChoice(v.key(offline...), kept.choice, "messages at QoS 0 for an absent client %s", kept)
	})

	if v.is5() {
		return
	}
	It("stores which QoS 2 messages have come and are not released", v.ID("3.1.2", "inbound-qos2-released-after-resume"), v.Statement("v311/3.1.2.4-inbound-qos2-in-session"), func() {
		topic, id := b.Topic(), b.ClientID()
		sub := b.Connect("sub").Subscribe(topic, 2) // at QoS 1 copies may come (3.8.4)
		pub := resumable(b, "pub", id)
		pub.Send(wire.Publish{Topic: topic, QoS: 2, ID: 9, Payload: "once"})
		if !pub.Answer(wire.PUBREC).Came {
			probe.Inconclusive("no PUBREC in the set-up")
		}
		pub.Drop()

		again := resumed(b, "again", id)
		again.Send(wire.Ack{Type: wire.PUBREL, ID: 9})

		Expect(again.Answer(wire.PUBCOMP)).To(probe.BeA(wire.PUBCOMP), "PUBREL is answered")
		Expect(collected(sub, b.Connect("end").Sentinel(topic, 2), 1)).To(HaveExactElements(HaveField("Payload", "once")), "the message comes, and once")
	})
}

// restarted observes what a server does with wills when it goes down.
func restarted(b *probe.Broker, v version) {
	keys := []string{"v311/3.1.2.5-will-after-restart", "v5/3.1.2.5-will-after-restart"}
	It("tell what becomes of a will when the broker is restarted", v.ID("3.1.2", "will-after-restart"), Serial, v.Observation(keys...), func() {
		if b.Restart == nil {
			probe.SkipFor("needs a way to restart the broker: --start")
		}
		topic, id := b.Topic("will"), b.ClientID()
		b.Connect("sub", probe.ID(id), probe.Persistent).Subscribe(topic, 1)
		b.Connect("client", probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("gone")}))
		if err := b.Restart(false); err != nil {
			probe.SkipFor("the broker was not restarted: %v", err)
		}

		again := b.Connect("again", probe.ID(id), probe.Persistent).Subscribe(topic, 1)

		what := either(len(again.DeliveredBefore(b.Connect("end").Sentinel(topic, 1))) > 0, observed{"published", "is published"}, observed{"not-published", "is not published"})
		probe.ObserveChoice(v.key(keys...), what.choice, "the will of a client that was connected %s", what)
	})
}

// outlives observes what a server still has when it has been down.
func outlives(b *probe.Broker, v version) {
	for _, kill := range []bool{false, true} {
		how := map[bool]string{false: "stopped", true: "killed"}[kill]
		It("tell what outlives a broker that is "+how, v.ID("4.1", "state-after-restart", either(kill, "killed", "stopped")), Serial, Patient, v.Observation("v311/MQTT-4.1.0-1", "v5/MQTT-4.1.0-1"), func() {
			if b.Restart == nil {
				probe.SkipFor("needs a way to restart the broker: --start")
			}
			topic, id, pub := b.Topic(), b.ClientID(), b.Connect("pub")
			b.Connect("sub", probe.ID(id), probe.Persistent).Subscribe(topic+"/waits", 2).Disconnect()
			for _, qos := range []byte{1, 2} {
				settled(b, pub, wire.Publish{Topic: topic + "/waits", QoS: qos, Payload: "what waited at QoS " + digit(qos)})
			}
			before := []string{}
			if b.Lacks[v.prefix+":retain"] == "" {
				for _, qos := range []byte{0, 1} {
					settled(b, pub, toKeep(topic+"/kept/"+digit(qos), qos, "what was retained at QoS "+digit(qos)))
				}
				before = different(welcomedOn(b, 2, topic+"/kept/0", topic+"/kept/1"))
			}
			if err := b.Restart(kill); err != nil {
				probe.SkipFor("the broker was not restarted: %v", err)
			}

			left := []string{}
			if len(before) > 0 {
				left = different(welcomedOn(b, len(before), topic+"/kept/0", topic+"/kept/1"))
			}
			var kinds []string
			if len(left) > 0 {
				kinds = append(kinds, portion(len(left), len(before))+"-retained")
			}
			again, ack := present(b, "again", probe.ID(id), probe.Persistent)
			if ack.SessionPresent() {
				queued := different(readOn(again, nil, func(got []wire.Publish) bool { return len(different(got)) == 2 }))
				left = append(append(left, "the Session"), queued...)
				kinds = append(kinds, either(len(queued) > 0, portion(len(queued), 2)+"-queued", "empty-session"))
			}
			probe.ObserveChoice(v.prefix+"/4.1-"+how, cmp.Or(strings.Join(kinds, "-"), "none"), "a server that was %s and started again has %s", how, cmp.Or(strings.Join(left, ", "), "nothing of what it had"))
		})
	}
}
