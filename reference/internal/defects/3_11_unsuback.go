package defects

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// unsubackDefects break section 3.11, UNSUBACK.
var unsubackDefects = []Defect{
	{
		Name: "unsuback-reversed", Shows: Run,
		About:  "The codes in UNSUBACK are in reverse order.",
		Breaks: []string{"v5/MQTT-3.11.3-1"},
		apply: func(f *faults) {
			f.unsubackCodes = func(codes []packet.ReasonCode) []packet.ReasonCode {
				reversed := slices.Clone(codes)
				slices.Reverse(reversed)
				return reversed
			}
		},
	},
	{
		Name: "unsuback-never-existed", Shows: Run,
		About:  "UNSUBACK has the code 0x11 even for a subscription that was removed.",
		Breaks: []string{"v5/3.11.3-unsuback-code-11", "v5/3.11.3-unsuback-code-00"},
		apply: func(f *faults) {
			f.unsubackCodes = func(codes []packet.ReasonCode) []packet.ReasonCode {
				return slices.Repeat([]packet.ReasonCode{packet.NoSubscriptionExisted}, len(codes))
			}
		},
	},
	{
		Name: "unsuback-always-success", Shows: Warn,
		About:  "UNSUBACK has the code 0x00 even if no subscription existed.",
		Breaks: []string{"v5/3.11.3-unsuback-code-11"},
		apply: func(f *faults) {
			f.unsubackCodes = func(codes []packet.ReasonCode) []packet.ReasonCode {
				return make([]packet.ReasonCode, len(codes))
			}
		},
	},
	{
		Name: "unsuback-code-race", Shows: Rare,
		About:  "One UNSUBACK in 20 has the Reason Code 0x01, which is not defined for it.",
		Breaks: []string{"v5/MQTT-3.11.3-2"},
		apply: func(f *faults) {
			loses := everyNth(20)
			f.unsubackCodes = func(codes []packet.ReasonCode) []packet.ReasonCode {
				if loses() {
					return slices.Repeat([]packet.ReasonCode{packet.GrantedQoS1}, len(codes))
				}
				return codes
			}
		},
	},
	{
		Name: "unsuback-without-codes", Shows: Run,
		About:  "UNSUBACK has no Reason Codes in MQTT 5.0.",
		Breaks: []string{"v5/MQTT-3.11.3-2"},
		apply:  func(f *faults) { f.unsubackCodes = func([]packet.ReasonCode) []packet.ReasonCode { return nil } },
	},
}
