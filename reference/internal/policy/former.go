package policy

// formerNames has the released name of each policy that was renamed, by its current name.
// Both are accepted.
var formerNames = map[string]string{
	"disconnect-detection": "departures",
	"ping-order":           "pings",
	"reordering":           "overtaking",
	"response-order":       "answers",
	"retained-delivery":    "welcome",
	"retransmit-311":       "reminders",
	"root-wildcard":        "everything",
	"share-cross-user":     "share-strangers",
	"share-offline":        "share-away",
	"subscribe-timing":     "requests",
	"unsolicited-publish":  "notices",
	"validation":           "rigor",
}

// formerValues has the same for values, by current NAME=VALUE.
var formerValues = map[string]string{
	"closes=delayed":                 "put-off",
	"ping-order=ordered":             "in-turn",
	"response-order=ordered":         "in-turn",
	"retained-delivery=after-suback": "behind-suback",
	"subscribe-timing=ordered":       "in-turn",
	"unsolicited-publish=qos0":       "each",
	"unsolicited-publish=qos2":       "owed",
	"wills=periodic":                 "swept",
}

// ReleasedName returns the name that the policy was released under.
func (info Info) ReleasedName() string {
	if former, renamed := formerNames[info.Name]; renamed {
		return former
	}
	return info.Name
}

// ReleasedValue returns the name that a value of the policy was released under.
func (info Info) ReleasedValue(value string) string {
	if former, renamed := formerValues[info.Name+"="+value]; renamed {
		return former
	}
	return value
}

// currentValue is the inverse of ReleasedValue.
func (info Info) currentValue(value string) string {
	for _, current := range info.Values {
		if info.ReleasedValue(current) == value {
			return current
		}
	}
	return value
}
