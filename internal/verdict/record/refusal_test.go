package record

import "testing"

func TestARefusalIsReadInTheVersionOfItsConnection(t *testing.T) {
	const connect311, connect5 = "100c00044d5154540402003c0000", "100d00044d5154540502003c000000"
	for _, tc := range []struct {
		name, connect, answer string
		want                  bool
	}{
		{"SUBACK of 3.1.1 with a failure", connect311, "9003000180", true},
		{"SUBACK of 3.1.1 with a grant", connect311, "9003000101", false},
		{"SUBACK of 5.0 with a failure", connect5, "900400010097", true},
		{"SUBACK of 5.0 with a Reason String beyond ASCII", connect5, "90090001051f0002c3a901", false},
		{"CONNACK of 3.1.1 to a client of 5.0", connect5, "20020003", true},
		{"PUBACK with No matching subscribers", connect5, "4003000110", false},
		{"DISCONNECT without a code", connect5, "e000", true},
	} {
		trace := []Event{{Client: "a", Dir: "send", Hex: tc.connect}, {Client: "a", Dir: "recv", Hex: tc.answer}}
		if got := HasRefusal(trace); got != tc.want {
			t.Errorf("%s: got %v", tc.name, got)
		}
	}
}
