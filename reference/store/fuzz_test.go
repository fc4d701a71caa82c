package store

import (
	"encoding/binary"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/mqttcheck/mqttcheck/reference/core"
)

// FuzzDecode gives records of any content, with a right checksum, to a server:
// none panics, and what is decoded is encoded so that it means the same.
func FuzzDecode(f *testing.F) {
	for _, r := range everything {
		key := keyOf(r.Key)
		value, err := encode(key, r)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(key, value[4:])
	}
	// What encode would spell otherwise, or cannot spell.
	delivery := keyOf(core.RecordKey{Kind: core.DeliveryRecord})
	f.Add(delivery, []byte(`{"data":{"filters":[],"subscriptionIdentifiers":[]}}`))
	session := keyOf(core.RecordKey{Kind: core.SessionRecord})
	f.Add(session, []byte(`{"data":{"will":{"message":{"payload":"","correlationData":null,"userProperties":[]}}}}`))
	f.Add(session, []byte(`{"data":{"ended":"2020-01-02T03:04:05+00:00"}}`))
	f.Add(session, []byte(`{"data":{"ended":"2020-01-02T03:04:05+24:00"}}`))

	f.Fuzz(func(t *testing.T, key, text []byte) {
		value := append(binary.BigEndian.AppendUint32(nil, checksum(key, text)), text...)
		r, err := decode(key, value)
		if err != nil {
			return
		}
		again, err := encode(key, r)
		if err != nil {
			t.Fatal(err)
		}
		same, err := decode(key, again)
		if err != nil {
			t.Fatalf("%s is not read back: %v", again[4:], err)
		}
		// An empty list means what none does, and a time the same in every zone.
		if diff := cmp.Diff(r, same, cmpopts.EquateEmpty()); diff != "" {
			t.Fatalf("%s is read back otherwise (-read +read back):\n%s", text, diff)
		}
		if s, err := core.Restore(core.Config{}, core.Saved{Alive: moment, Records: []core.Record{r}}); err == nil {
			s.Changes()
			s.Handle(moment, core.Tick{})
		}
	})
}
