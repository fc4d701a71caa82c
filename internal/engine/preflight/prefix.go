package preflight

import (
	"context"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
)

const (
	// requiredID is the length up to which every server accepts a Client Identifier. [v5/MQTT-3.1.3-5]
	requiredID = 23
	// idNumbers is how many bytes an ordinary Client Identifier may have after the id of the run.
	idNumbers = 12
)

// measureIDs finds out whether --id-prefix makes Client Identifiers too long for the broker.
func (o *Profile) measureIDs(ctx context.Context, t probe.Target) {
	stem := len(t.IDRoot() + t.RunID)
	if stem+idNumbers <= requiredID {
		return
	}
	long := t
	long.RunID += strings.Repeat("0", idNumbers-len("p1"))
	for range 2 { // it may be full for a moment
		if greet(ctx, long, o.latest()).shape == accepted {
			return
		}
	}
	o.LongestID = max(requiredID, stem+len("p1"))
}
