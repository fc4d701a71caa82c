package judge

import (
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestOnlyAKillExcusesTheReturnOfEndedState(t *testing.T) {
	short := with(number(wire.SessionExpiryInterval, 2))
	resumes := func(p *wire.Connect) { p.CleanStart = false }
	for cause, play := range map[string]func(s *stage, restart func()){
		"session-present-expired": func(s *stage, restart func()) {
			s.connect("c1", short).leave()
			restart()
			s.later().later().later().resume("c1")
		},
		"expired-message": func(s *stage, restart func()) {
			s.connect("c1", persistent).subscribe(topic, 1).leave().connect("c2").publish(msg("m", 1, number(wire.MessageExpiryInterval, 2)))
			restart()
			s.later().resume("c1").deliver(msg("m", 1, number(wire.MessageExpiryInterval, 0)))
		},
		"will-after-disconnect": func(s *stage, restart func()) {
			s.connect("c1", persistent).subscribe(topic, 1).leave().connect("c2", will()).leave()
			restart()
			s.resume("c1").deliver(msg("will", 1))
		},
		"": func(s *stage, restart func()) { // the time for which the server was down does not count
			s.connect("c1", short).leave()
			s.now += time.Minute
			restart()
			s.open("c1", resumes).get(wire.Connack{Flags: 1})
		},
	} {
		for _, orderly := range []bool{true, false} {
			s := &stage{version: wire.V5, nextID: 100}
			play(s, func() {
				client{s.later(), 0}.step(wire.Step{Kind: wire.StepRestarted, Durable: orderly})
				s.later().later().later().connect("c9")
			})

			found := Judge(s.history, s.profile())

			if want := orderly && cause != ""; want != (len(found) == 1) || want && found[0].Cause != cause {
				t.Errorf("%s, orderly %t: found %+v", cause, orderly, found)
			}
		}
	}
}
