package play

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestPrefixesGoBeforeEachName(t *testing.T) {
	stream := func(v wire.Version, topic, id string) []byte {
		publish := wire.Bytes(v, wire.Publish{Topic: topic + "a", QoS: 1, ID: 1, Payload: strings.Repeat("a", 100)})
		return slices.Concat(wire.Bytes(v,
			wire.Connect{ClientID: id + "c", Properties: wire.Properties{{ID: wire.MaximumPacketSize, Int: uint32(64 + len(topic))}}, Will: &wire.Will{Topic: topic + "w", Payload: []byte("w")}},
			wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: topic + "#"}, {Filter: "$share/g/" + topic + "a"}, {Filter: "$share/g"}}},
			wire.Unsubscribe{ID: 2, Filters: []string{"", topic + "$x"}},
			wire.Publish{Payload: "no topic"},
			wire.Frame{Type: wire.PUBLISH, Body: []byte("\x00\x09short")},
		), wire.Overlong(publish), publish[:len(publish)-1])
	}
	a := wire.Address{TopicPrefix: "a/prefix/that/makes/the/length/longer/", IDPrefix: "id-"}
	for _, v := range []wire.Version{wire.V311, wire.V5} {
		plain, want := stream(v, "", ""), stream(v, a.TopicPrefix, a.IDPrefix)
		for cut := range plain {
			s := script.Script{
				{Op: script.Open, Version: v}, {Op: script.Send, Bytes: plain[:cut]},
				{Client: 1, Op: script.Open, Version: v}, {Client: 1, Op: script.Send, Bytes: []byte{0x30}},
				{Op: script.Send, Bytes: plain[cut:]},
			}
			got := prefixed(s, a)
			if sent := slices.Concat(got[1].Bytes, got[4].Bytes); !bytes.Equal(sent, want) {
				t.Fatalf("in two steps, cut at %d:\n got %q\nwant %q", cut, sent, want)
			}
			if !bytes.Equal(slices.Concat(s[1].Bytes, s[4].Bytes), stream(v, "", "")) {
				t.Fatal("the script itself was changed")
			}
		}
	}
}
