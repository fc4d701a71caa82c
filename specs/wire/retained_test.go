package wire

import "testing"

func TestRetainedMessagesAndWillsAreCounted(t *testing.T) {
	retained := Publish{Topic: "t", Retain: true}
	for _, v := range []Version{V311, V5} {
		whole := Bytes(v,
			Connect{Will: &Will{Topic: "t", Retain: true}}, Connect{Will: &Will{Topic: "t"}},
			retained, Publish{Topic: "t"}, Pingreq{}, retained, retained,
		)
		if got := retainedIn(whole[:len(whole)-1]); got != 3 {
			t.Errorf("version %d: %d retained writes, want the will and the two whole messages", v, got)
		}
	}
}
