package grade

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// restatements are statements that say again what others say: in a check that cites
// both, a broker cannot violate the other and keep this one. Sharing a check, which
// is all that the catalogue's DuplicateOf means, is not enough for that.
var restatements = map[string][]string{
	"v5/3.1.2.11.3-receive-maximum-per-connection":        {"v5/4.9-quota-reset"},
	"v5/3.1.2.11.9-no-method-no-extended-authentication":  {"v5/MQTT-4.12.0-6"},
	"v5/3.8.2.1.2-subscription-id-removed-by-resubscribe": {"v5/3.8.4-subscription-ids-removed"},
	"v5/3.8.4-retained-for-new-subscription":              {"v5/MQTT-3.3.1-9"},
	"v5/4.8.2-no-retained":                                {"v5/3.8.4-no-retained-for-shared-new", "v5/3.8.4-no-retained-for-shared-existing"},
}

// restated returns the verdict that follows for the statement key when a check that
// cites it has failed or warned for subject; false when none follows.
func restated(key, subject string, v record.Verdict) (record.Verdict, bool) {
	s, _ := normative.Lookup(key)
	namesTheError := s.Keyword == "MALFORMED" || s.Keyword == "PROTOCOL-ERROR"
	if namesTheError && slices.Contains(s.DuplicateOf, subject) {
		// It says what kind of error the same packet is, and not that a server has to detect it.
		return record.Warn, true
	}
	return v, slices.Contains(restatements[key], subject)
}

// undecidable says why a check that ended at a violation of another statement leaves
// nothing to decide about this one, or returns "".
func undecidable(s normative.Statement, onClient bool) string {
	switch {
	case onClient:
		return "its check ended at the violation of another statement"
	case s.Actor == "client":
		return "it binds the client"
	case s.Level() == "MAY":
		return "it only permits something"
	case s.IsReasonCode():
		return "it only says what a Reason Code means"
	}
	return ""
}
