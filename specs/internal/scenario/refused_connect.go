package scenario

import (
	"time"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A Refusal changes a valid CONNECT into one that a server refuses.
type Refusal struct {
	What   string
	Change func(wire.Connect) wire.Packet
}

// Refusals has one for each stage at which a server validates CONNECT: the start of the
// packet, its end, and what a well-formed one asks for.
func Refusals(b *probe.Broker) []Refusal {
	list := []Refusal{
		{"an unknown protocol level", func(p wire.Connect) wire.Packet { p.Level = 0x7f; return p }},
		{"extra bytes at the end", func(p wire.Connect) wire.Packet { return wire.Raw(wire.Extend(wire.Bytes(b.Version, p), 0, 0)) }},
		{"Will QoS 3", func(p wire.Connect) wire.Packet {
			p.Will = &wire.Will{Topic: b.Topic("will"), Payload: []byte("gone"), QoS: 3}
			return p
		}},
	}
	if b.V5() {
		return append(list, Refusal{"an unknown Authentication Method", func(p wire.Connect) wire.Packet {
			p.Properties = append(p.Properties, wire.Property{ID: wire.AuthenticationMethod, Str: "mqttcheck-unknown"})
			return p
		}})
	}
	return append(list, Refusal{"an empty Client Identifier and Clean Session 0", func(p wire.Connect) wire.Packet {
		p.ClientID, p.CleanStart = "", false
		return p
	}})
}

// AwaitRefusal returns the answer to a CONNECT that the server has to refuse. Other checks judge
// that it does.
func AwaitRefusal(c *probe.Client) probe.Answer {
	a := c.Answer(wire.CONNACK)
	if IsSuccess(a) {
		probe.Inconclusive("the CONNECT that should be refused was accepted")
	}
	return a
}

// Refused waits for the answers to CONNECT packets, and returns the indexes of the clients that
// the broker has refused. Other checks judge those that it accepts.
func Refused(b *probe.Broker, clients []*probe.Client) (refused []int) {
	until := time.Now().Add(b.Timeout + b.Seconds(refusalSeconds))
	for i, c := range clients {
		if a := c.Within(time.Until(until), wire.CONNACK); a.Closed || a.Came && !IsSuccess(a) {
			refused = append(refused, i)
		}
	}
	if len(refused) == 0 {
		probe.Inconclusive("the broker refuses none of the CONNECT packets that it should")
	}
	return refused
}
