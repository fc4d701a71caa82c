package dissect

import (
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func FuzzDissect(f *testing.F) {
	ps := wire.Properties{{ID: wire.UserProperty}, {ID: wire.SubscriptionIdentifier, Int: 300}, {ID: wire.CorrelationData}, {ID: 0x7f}}
	for _, p := range []wire.Packet{
		wire.Connect{Will: &wire.Will{Properties: ps}, Password: []byte("p")}, wire.Publish{QoS: 1, Properties: ps[:3], Payload: "payload"},
		wire.Subscribe{Subscriptions: make([]wire.Subscription, 2)}, wire.Unsuback{Codes: []byte{1}}, wire.Auth{Properties: ps},
	} {
		raw := wire.Bytes(wire.V5, p)
		for n := range raw {
			f.Add(raw[:n+1], uint16(len(raw)-n-1), true)
			f.Add(raw[:n+1], uint16(0), n%2 == 0)
		}
	}
	f.Fuzz(func(t *testing.T, raw []byte, unrecorded uint16, v5 bool) {
		for _, field := range packetFields(raw, len(raw)+int(unrecorded), map[bool]wire.Version{false: wire.V311, true: wire.V5}[v5]) {
			if field.From < 0 || field.From > field.To || field.To > len(raw) {
				t.Errorf("%s is at %d to %d of %d bytes", field.Name, field.From, field.To, len(raw))
			}
		}
	})
}
