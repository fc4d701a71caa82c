// Package guarantee divides MQTT into the subjects that someone who chooses a broker asks about, such as "QoS 1
// messages arrive". It says which statements and features belong to each.
package guarantee

import (
	"path"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// ID names a guarantee in result.json.
type ID string

// The guarantees.
const (
	Running        ID = "running"
	QoS1           ID = "qos1"
	QoS2           ID = "qos2"
	Retransmission ID = "retransmission"
	Order          ID = "order"
	Sessions       ID = "sessions"
	Restarts       ID = "restarts"
	Retained       ID = "retained"
	Wills          ID = "wills"
	Shared         ID = "shared"
	Topics         ID = "topics"
	Subscriptions  ID = "subscriptions"
	FlowControl    ID = "flow-control"
	Messages       ID = "messages"
	Protocol       ID = "protocol"
	Validation     ID = "validation"
)

// Guarantee is one row of the summary.
type Guarantee struct {
	ID    ID
	Title string
	// OfClients tells that the guarantee applies to a client too.
	OfClients bool
	// Feature is the feature of the profile without which a broker does not offer the guarantee.
	Feature string

	// sections and keys name its statements. A section includes its subsections, and may begin with a version.
	// A key may have the wildcards of [path.Match].
	sections, keys string
}

// All are the guarantees in the order of the summary.
var All = []Guarantee{
	{ID: Running, Title: "No crash or stall", OfClients: true},
	{ID: QoS1, Title: "QoS 1 messages arrive", OfClients: true, Feature: "qos1", sections: "4.3.2"},
	{
		ID: QoS2, Title: "QoS 2 messages arrive once", OfClients: true, Feature: "qos2",
		sections: "4.3.3", keys: "*/*qos2* v5/MQTT-4.8.2-[45]",
	},
	{
		ID: Retransmission, Title: "DUP and retransmission", OfClients: true,
		sections: "3.3.1.1 4.4", keys: "*/MQTT-4.6.0-1 */*resend* v5/MQTT-4.3.3-6",
	},
	{ID: Order, Title: "Message order", OfClients: true, sections: "4.6"},
	{
		ID: Sessions, Title: "Sessions", OfClients: true, Feature: "sessions",
		sections: "3.1.2.4 4.1 v311/3.2.2.2 v5/3.1.2.11.2 v5/3.2.2.1.1 v5/3.2.2.3.2 v5/3.14.2.2.2",
		keys:     "*/MQTT-3.1.3-2 v311/MQTT-3.1.4-[23] v5/MQTT-3.1.4-[34]",
	},
	{ID: Restarts, Title: "State after a restart", keys: "*/*restart*"},
	{
		ID: Retained, Title: "Retained messages", Feature: "retain",
		sections: "3.3.1.3 3.1.2.7", keys: "*/*retain* v311/MQTT-3.1.2-7 v5/MQTT-3.8.4-4",
	},
	{
		ID: Wills, Title: "Will Messages", Feature: "wills",
		sections: "3.1.2.5 3.1.2.7 3.1.3.2", keys: "*/*will* */MQTT-3.14.4-3",
	},
	{ID: Shared, Title: "Shared Subscriptions", Feature: "shared", sections: "v5/4.8.2", keys: "v5/*-shared-* v5/*-shared"},
	{ID: Topics, Title: "Wildcards and $ topics", sections: "4.7", keys: "*/*wildcard* v311/MQTT-3.8.3-2"},
	{
		ID: Subscriptions, Title: "Subscriptions and options",
		sections: "3.8.2 3.8.3 3.8.4 3.10.4 v5/4.8.1",
		keys:     "v5/*subscription-id* v5/MQTT-3.3.1-1[013] v5/MQTT-3.3.4-[2-5] v311/MQTT-3.3.5-1",
	},
	{
		ID: FlowControl, Title: "Flow control and size limits", OfClients: true,
		sections: "v5/4.9 v5/3.1.2.11.3 v5/3.1.2.11.4 v5/3.2.2.3.3 v5/3.2.2.3.6",
		keys:     "v5/MQTT-3.3.4-[789] v5/MQTT-3.3.4-10 v311/4.3-independent-receivers",
	},
	{ID: Messages, Title: "Routing, content and expiry", OfClients: true, sections: "3.3.2 3.3.3 v5/4.10"},
	{ID: Protocol, Title: "Other protocol rules", OfClients: true},
	{ID: Validation, Title: "Invalid packets are rejected", OfClients: true},
}

// Of returns the guarantees that a statement is about. It returns none for a statement that any fault can violate,
// such as the one that a message is delivered, and none for the rest of the protocol.
func Of(key string) (ids []ID) {
	s, _ := normative.Lookup(key)
	for _, g := range All {
		if g.covers(s) {
			ids = append(ids, g.ID)
		}
	}
	return ids
}

func (g Guarantee) covers(s normative.Statement) bool {
	for section := range strings.FieldsSeq(g.sections) {
		section = strings.TrimPrefix(section, s.Version+"/")
		if strings.HasPrefix(s.Section+".", section+".") {
			return true
		}
	}
	for pattern := range strings.FieldsSeq(g.keys) {
		if matches, _ := path.Match(pattern, s.Key); matches {
			return true
		}
	}
	return false
}

// AboutInvalidInput tells whether a statement only says what is invalid, or how to react to invalid input.
func AboutInvalidInput(key string) bool {
	s, _ := normative.Lookup(key)
	return s.Basis != "" || s.Keyword == "PROTOCOL-ERROR" || s.Keyword == "MALFORMED"
}

// OfFeature returns the guarantee that a broker does not offer without a feature.
func OfFeature(name string) (ID, bool) {
	i := slices.IndexFunc(All, func(g Guarantee) bool { return g.Feature == name })
	if i < 0 || name == "" {
		return "", false
	}
	return All[i].ID, true
}

// Sorted returns each guarantee once, in the order of the summary. For a client it returns only those that apply.
func Sorted(ids []ID, ofClient bool) (sorted []ID) {
	for _, g := range All {
		if slices.Contains(ids, g.ID) && (g.OfClients || !ofClient) {
			sorted = append(sorted, g.ID)
		}
	}
	return sorted
}
