package reports

import (
	"fmt"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

func TestOfManyConnectionsOnlyTheOneThatStaysOpenIsShown(t *testing.T) {
	for _, tc := range []struct {
		others  int
		awaited string
		shown   int
	}{
		{others: 96, awaited: record.Close, shown: 1},
		{others: mostConnections - 1, awaited: record.Close, shown: mostConnections},
		{others: 96, awaited: "PUBLISH", shown: 97}, // any of them may have published the message
	} {
		var trace []Event
		for i := range tc.others + 1 {
			trace = append(trace, Event{Client: fmt.Sprint("client ", i), Dir: "send", Type: "PINGREQ", Hex: "c000", Size: 2})
		}
		trace[0].Role = RoleTrigger
		trace = append(trace, Event{Client: trace[0].Client, Dir: "note", Role: RoleMissing, Awaited: tc.awaited})

		got := Result{}.exchange(trace, "", "", "", true)

		if len(got.Conns) != tc.shown {
			t.Errorf("%+v: %d connections are shown", tc, len(got.Conns))
		}
	}
}
