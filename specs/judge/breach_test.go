package judge

import (
	"testing"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A PINGRESP can overtake the answer to a request. It then does not prove that the server has accepted the request.
func TestAPingrespProvesOnlyABreachWithoutAPendingAnswer(t *testing.T) {
	unsubscribe := wire.Unsubscribe{ID: 1, Filters: []string{"t/#/a"}}
	cases := map[string]struct {
		breach         Breach
		packet, answer wire.Packet
		absence        bool
	}{
		"an unanswered SUBSCRIBE": {
			packet: wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: "t/#/a"}}}, absence: true,
		},
		"an unanswered UNSUBSCRIBE":   {packet: unsubscribe, absence: true},
		"an answered UNSUBSCRIBE":     {packet: unsubscribe, answer: wire.Unsuback{ID: 1, Codes: []byte{0}}},
		"an unanswered QoS 1 message": {breach: Breach{Refusable: true}, packet: on("t/#", msg("m", 1)), absence: true},
		"a QoS 0 message":             {packet: on("t/#", msg("m", 0))},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			g := NewWithT(t)
			s := &stage{version: wire.V5}
			sender := s.connect("c1")
			from := len(s.history.Steps)
			sender.send(c.packet)
			if c.answer != nil {
				sender.get(c.answer)
			}
			sender.ping().wait(Close)

			v, found := c.breach.Undetected(s.history, sender.index, from)
			g.Expect(found).To(BeTrue())
			g.Expect(v.Absence).To(Equal(c.absence))
		})
	}
}
