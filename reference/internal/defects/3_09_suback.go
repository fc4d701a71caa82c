package defects

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// subackDefects break section 3.9, SUBACK.
var subackDefects = []Defect{
	{
		Name: "suback-reversed", Shows: Run,
		About:  "The codes in SUBACK are in reverse order.",
		Breaks: []string{"v311/MQTT-3.9.3-1", "v5/MQTT-3.9.3-1"},
		apply: func(f *faults) {
			f.subackCodes = func(codes []packet.ReasonCode) []packet.ReasonCode {
				reversed := slices.Clone(codes)
				slices.Reverse(reversed)
				return reversed
			}
		},
	},
	{
		Name: "suback-code-7f", Shows: Run,
		About:  "The eighth filter of a SUBSCRIBE gets the code 0x7F.",
		Breaks: []string{"v311/MQTT-3.9.3-2", "v311/MQTT-3.8.4-5", "v5/MQTT-3.9.3-2", "v5/MQTT-3.8.4-7"},
		apply: func(f *faults) {
			f.subackCodes = func(codes []packet.ReasonCode) []packet.ReasonCode {
				changed := slices.Clone(codes)
				if len(codes) == 8 {
					changed[7] = 0x7f
				}
				return changed
			}
		},
	},
}
