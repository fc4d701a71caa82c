package core

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// Omissions lists the defects that only leave out a check of what clients send, and
// show as a warning: how thoroughly a server of MQTT 5.0 checks packets is a
// compromise of its own (section 4.13.1). The policy rigor=lenient has all of them.
func Omissions() []Defect {
	return slices.DeleteFunc(Defects(), func(d Defect) bool {
		if d.Shows != Warn || slices.ContainsFunc(d.Breaks, func(key string) bool { return !strings.HasPrefix(key, "v5/") }) {
			return true
		}
		changed := standard()
		d.apply(&changed)
		return len(changed.tolerated) == 0 || changed.tolerated[packet.RuleSurplusAck] || // MQTT 3.1.1 has that rule, too
			len(d.Replaces()) > 0
	})
}
