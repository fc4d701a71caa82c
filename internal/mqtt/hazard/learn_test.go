package hazard

import (
	"fmt"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestARuleIsWhatOnlyFatalExchangesShare(t *testing.T) {
	sending := func(p wire.Publish) Exchange {
		p.Topic, p.Payload, p.ID = "t", "m", 1
		step := Step{Kind: wire.StepSent, Bytes: wire.Bytes(wire.V5, wire.Connect{ClientID: "c"}, p)}
		return Exchange{Conns: []wire.ConnInfo{{Version: wire.V5}}, Steps: []Step{step}}
	}
	for _, c := range []struct {
		second     wire.Publish
		site, want string
	}{
		{wire.Publish{QoS: 1, Retain: true}, "a", "[PUBLISH with RETAIN]"},
		{wire.Publish{QoS: 1, Retain: true}, "another site", "[]"},
		{wire.Publish{QoS: 1, Dup: true}, "a", "[]"}, // the broker has survived all that the two share
	} {
		var l Learner
		l.Survived(sending(wire.Publish{QoS: 1}))
		l.Fatal(sending(wire.Publish{QoS: 2, Retain: true}), "a")
		l.Fatal(sending(c.second), c.site)
		if got := fmt.Sprint(l.Avoid().Rules); got != c.want {
			t.Errorf("%v at %s: the rules are %s, want %s", c.second, c.site, got, c.want)
		}
	}
}
