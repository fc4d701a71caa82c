package judge

import (
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestTraitsAreWhatTheClientsUse(t *testing.T) {
	for want, play := range map[string]func(*stage){
		"v5":                 forward(1, msg("m", 1), msg("m", 1)),
		"qos2 retained v5":   lookUp(plainly, retained(msg("m", 2)), retained(msg("m", 1))),
		"both-directions v5": func(s *stage) { s.connect("c1").subscribe(topic, 1).publish(msg("m", 1)).deliver(msg("m", 1)) },
		"reconnect v5 window": func(s *stage) {
			s.connect("c1", persistent).cut().resume("c1", with(number(wire.ReceiveMaximum, 1)))
		},
		"disconnect-code v5 will will-delay": func(s *stage) {
			s.connect("c1", will(number(wire.WillDelayInterval, 1))).send(wire.Disconnect{Code: 0x04})
		},
		"overlap replaced unsubscribe v5 wildcard": func(s *stage) {
			s.connect("c1").subscribe(topic, 0).subscribe(topic, 0).subscribe("t/#", 0).publish(msg("m", 0)).unsubscribe(topic)
		},
		"reconnect unacknowledged v5": func(s *stage) {
			sub, _ := inFlight(s, 1)
			sub.cut().resume("c1")
		},
		"reconnect v5": func(s *stage) {
			sub, _ := inFlight(s, 1)
			sub.send(ack(wire.PUBACK, 1)).cut().resume("c1")
		},
		"reconnect take-over v5": func(s *stage) { s.connect("c1").resume("c1") },
		"unusual-topic v5":       func(s *stage) { s.connect("c1").publish(on("t/a,b", msg("m", 0))) },
		"invalid v5":             func(s *stage) { s.connect("c1").send(wire.Raw{0, 0}) },
		"invalid invalid-ack v5": func(s *stage) {
			sub, _ := inFlight(s, 1)
			sub.send(ack(wire.PUBCOMP, 1))
		},
		"pipelined unusual-topic v5": func(s *stage) { s.open("c1").publish(on("t//a", msg("m", 0))) },
	} {
		s := &stage{version: wire.V5}
		play(s)
		if got := strings.Join(Traits(s.history), " "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
