package model

import (
	"cmp"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reference/topic"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// sending is the log of one connection that sends a CONNECT, unless raw begins with one, and raw.
func sending(v wire.Version, raw []byte) *play.Log {
	if wire.Type(raw[0]>>4) != wire.CONNECT {
		raw = append(wire.Bytes(v, wire.Connect{ClientID: "c", CleanStart: true}), raw...)
	}
	return &play.Log{Conns: []play.Conn{{Version: v}}, Events: []play.Event{{Kind: play.Sent, Bytes: raw}}}
}

// TestWhatTheJudgeTakesForValidIsValid holds the judge's test of a client's packets against
// the strict decoder of the reference: else a server would be accused of refusing them.
func TestWhatTheJudgeTakesForValidIsValid(t *testing.T) {
	t.Parallel()
	g := generate.New(generate.Options{Seed: *seed})
	valid, invalid := 0, 0
	for n := range 5 * cmp.Or(*cases, 150) {
		versions := map[int]wire.Version{}
		for _, st := range g.Case(n).Script {
			if st.Op == script.Open {
				versions[st.Client] = st.Version
			}
			if size, ok := wire.FrameSize(st.Bytes); st.Op != script.Send || !ok || size != len(st.Bytes) {
				continue
			}
			v := versions[st.Client]
			d := packet.Decoder{Version: packet.Version(v), From: packet.FromClient}
			_, err := d.Decode(st.Bytes[0], wire.Body(st.Bytes))
			switch doubted := Tainted(sending(v, st.Bytes), 0); {
			case err != nil && !doubted:
				t.Fatalf("version %d: % x is taken for valid: %v", v, st.Bytes, err)
			case err != nil:
				invalid++
			case !doubted:
				valid++
			}
		}
	}
	if invalid == 0 || valid < invalid {
		t.Errorf("%d valid packets and %d invalid ones", valid, invalid)
	}
}

func TestTheJudgeMatchesTopicsAsTheReferenceDoes(t *testing.T) {
	r := rand.New(rand.NewPCG(*seed, 0))
	levels := func(alphabet ...string) string {
		list := make([]string, 1+r.IntN(3))
		for i := range list {
			list[i] = oneOf(r, alphabet...)
		}
		return strings.Join(list, "/")
	}
	for range 5000 {
		filter, name := levels("a", "b", "", "$a", "+", "+", "#"), levels("a", "b", "", "$a")
		if name == "" {
			continue
		}
		c := read(sending(wire.V5, wire.Bytes(wire.V5,
			wire.Publish{Topic: name}, wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: filter}}})))
		valid := topic.ValidFilter(filter) == nil
		if (c.Conns[0].Doubt == never) != valid {
			t.Fatalf("%q: the reference says that it is valid: %v", filter, valid)
		}
		if got := len(c.Messages[0].Topic.Audience) > 0; valid && got != topic.Match(filter, name) {
			t.Fatalf("%q matches %q: %v", filter, name, got)
		}
	}
}
