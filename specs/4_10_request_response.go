package specs

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// requestResponse holds the checks of section 4.10, Request / Response.
func requestResponse(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	It("4.10 Request / Response: a request reaches the responder and its response reaches the requester", v.ID("4.10", "request-response"), v.Statement("v5/4.10-request-response"), func() {
		request, answers := b.Topic("request"), b.Topic("answers")
		asks := b.Connect("asks").Subscribe(answers, 1)
		replies := b.Connect("replies").Subscribe(request, 1)
		for _, data := range []string{"first", "second"} {
			asks.Publish(wire.Publish{Topic: request, QoS: 1, Payload: "what?", Properties: wire.Properties{
				{ID: wire.ResponseTopic, Str: answers}, {ID: wire.CorrelationData, Bin: []byte(data)}}})
			got := replies.Delivery()
			scenario.ExpectProperty(got, wire.Property{ID: wire.ResponseTopic, Str: answers})
			about := wire.Property{ID: wire.CorrelationData, Bin: []byte(data)}
			scenario.ExpectProperty(got, about)
			replies.Publish(wire.Publish{Topic: answers, QoS: 1, Payload: "that", Properties: wire.Properties{about}})

			scenario.ExpectProperty(asks.Delivery(), about)
		}
	})
}
