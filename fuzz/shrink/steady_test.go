package shrink

import (
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

func TestNoFenceFollowsDisconnect(t *testing.T) {
	ping, disconnect := script.Step{Op: script.Send, Bytes: []byte{0xc0, 0}}, script.Step{Op: script.Send, Bytes: []byte{0xe0, 0}}
	want := script.Script{ping, {Op: script.Fence}, disconnect}
	if got := fenced(script.Script{ping, disconnect}); !slices.EqualFunc(got, want, script.Step.Equal) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
