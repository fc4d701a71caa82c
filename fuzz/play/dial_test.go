package play

import (
	"context"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/reference"
)

// TestWhatIsBrokenOffIsNoRefusal has the time of the context end while connections are
// being made, to an address where nobody answers.
func TestWhatIsBrokenOffIsNoRefusal(t *testing.T) {
	address := start(t, network.System, reference.Options{})
	for n := range 2000 {
		ctx, cancel := context.WithTimeout(t.Context(), time.Duration(n%200)*time.Microsecond)
		log := Play(ctx, parse(t, "A open 5"), Options{Address: address})
		cancel()
		if log.Refused() {
			t.Fatal("the broker is said to refuse a connection that was broken off")
		}
	}
}
