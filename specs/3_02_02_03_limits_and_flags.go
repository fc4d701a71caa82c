package specs

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A publishFlag is a flag of PUBLISH for which a server may have a path of its own.
type publishFlag struct {
	id, words string
	needs     probe.Feature
	set       func(wire.Publish) wire.Publish
}

var (
	retainFlagSet = publishFlag{"retain", "RETAIN 1", probe.Retain, func(p wire.Publish) wire.Publish {
		p.Retain = true
		return p
	}}
	dupFlagSet = publishFlag{"dup", "DUP 1", probe.QoS1, func(p wire.Publish) wire.Publish {
		p.Dup = true
		return p
	}}
)

// limitsWithFlags exceeds each limit that CONNACK sets on a PUBLISH with each flag of that packet.
func limitsWithFlags(b *probe.Broker) {
	for _, flag := range []publishFlag{retainFlagSet, dupFlagSet} {
		check := func(limit, what, key string, exceed func(key string)) {
			It("the server closes the connection on a PUBLISH with "+flag.words+" and "+what,
				v5.ID("3.2.2", "limit-with-flag", limit, flag.id), Needs(flag.needs), v5.Statement(key), func() { exceed(key) })
		}
		check("maximum-qos", "a QoS above the Maximum QoS", "v5/MQTT-3.2.2-11", func(key string) {
			limited := scenario.Announcing(b, "max-qos-1", wire.MaximumQoS, 1)
			scenario.ExpectRejectedAboveLimit(limited, key, wire.Publish{QoS: 1}, flag.set(wire.Publish{QoS: 2, ID: 99}))
		})
		check("maximum-packet-size", "a size above the Maximum Packet Size", "v5/MQTT-3.2.2-15", func(key string) {
			scenario.ExpectOversizedRejected(b, key, nil, func(topic string, limit int) wire.Packet {
				return flag.set(scenario.PublishOfSize(limit+1, b.Version, topic))
			})
		})
		check("topic-alias-maximum", "a Topic Alias above the Topic Alias Maximum", "v5/MQTT-3.2.2-17", func(key string) {
			pub, most := scenario.AliasClient(b, "pub", 1)
			if most == 65535 {
				probe.Unsupported("CONNACK allows every Topic Alias")
			}
			scenario.ExpectAliasRejected(b, pub, key, nil, func(topic string) wire.Publish {
				return flag.set(scenario.AliasedPublish(topic, most+1, "aliased"))
			})
		})
		if flag.id != retainFlagSet.id {
			check("retain-available", "RETAIN 1 where Retain Available is 0", "v5/MQTT-3.2.2-14", func(key string) {
				limited := scenario.Announcing(b, "no-retain", wire.RetainAvailable, 0)
				scenario.ExpectRejectedAboveLimit(limited, key, wire.Publish{QoS: 1}, flag.set(wire.Publish{QoS: 1, ID: 99, Retain: true}))
			})
		}
	}

	wills := []string{"v5/MQTT-3.2.2-12", "v5/3.2.2.2-connack-code-9b"}
	It("the server refuses a CONNECT with Will Retain 1 and a Will QoS above the Maximum QoS",
		v5.ID("3.2.2", "limit-with-flag", "maximum-qos", "will-retain"), Needs(probe.Retain), v5.Statement(wills...), func() {
			limited := scenario.Announcing(b, "max-qos-1", wire.MaximumQoS, 1)
			scenario.ExpectWillRejected(limited, wills, 0x9b, wire.Will{QoS: 1, Retain: true}, wire.Will{QoS: 2, Retain: true})
		})
}
