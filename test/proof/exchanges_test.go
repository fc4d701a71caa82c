package proof

import (
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// An exchange is a behaviour of a real broker that is easy to misjudge, rebuilt on the reference broker.
// Its lists are separated by spaces.
type exchange struct {
	name     string
	defects  string
	policies map[string]string
	// version is put before each selector and statement.
	version string
	selects string
	// fails and warns are statements with that verdict, and spares those that must have neither.
	fails, warns, spares string
	// title, if given, is part of the title of the only finding.
	title string
}

// hiddenFaults have a second, unrelated defect that does similar harm. Both have to fail.
var hiddenFaults = []exchange{
	{
		name:    "the wrong one of overlapping subscriptions decides the QoS",
		defects: "overlap-qos-of-hash qos-capped-by-last-filter", version: "v311",
		selects: "MQTT-3.3.5-1 sweep/unusual-input/unsubscribe.filters.2",
		fails:   "MQTT-3.3.5-1 MQTT-3.8.4-6",
	},
	{
		name:    "a retained message arrives for a filter that does not match",
		defects: "retained-plus-matches-parent dollar-matched-by-wildcard", version: "v311",
		selects: "sweep/matching/retained.filter.t-p 4.7.2/dollar-filter-with-root-wildcard",
		fails:   "MQTT-3.3.2-3 MQTT-4.7.2-1",
	},
	{
		name:    "messages are stuck after an expired one",
		defects: "expired-queued-keep-quota retained-beyond-window", version: "v5",
		selects: "3.3.2/delivered-after-expired 3.3.2/expired-keeps-order 4.9/receive-maximum-applies/retained",
		fails:   "MQTT-4.5.0-1 MQTT-3.3.4-9", spares: "MQTT-4.6.0-5",
	},
	{
		name:    "a queued will has no Subscription Identifier",
		defects: "queued-will-without-identifier first-expiry-holds", version: "v5",
		selects: "journey/queued/will/identifier 3.1.2/session-expiry-of-latest-connect",
		fails:   "MQTT-3.3.4-3 3.8.4-subscription-ids-in-session MQTT-3.1.2-23",
	},
	{
		name:    "a wildcard does not match empty levels",
		defects: "hash-not-empty error-puback-ends", version: "v5",
		selects: "sweep/matching/live.filter.t-h 4.7/matching/empty-levels 4.13.2/client-error-ack-keeps-connection/puback",
		fails:   "4.7.1.1-empty-levels 4.13.2-error-acks-harmless",
	},
}

// wrongStatements look like the violation of a statement that the broker conforms to.
var wrongStatements = []exchange{
	{
		name:    "another filter matches wrongly after an UNSUBSCRIBE that works",
		defects: "case-folded", version: "v5",
		selects: "sweep/unusual-input/unsubscribe.upper-case",
		fails:   "MQTT-3.3.2-3", spares: "MQTT-3.10.4-2",
	},
	{
		name:    "a Shared Subscription that is made again keeps its grant",
		defects: "share-keeps-first-grant", version: "v5",
		selects: "journey/in-flight/qos2-to-0/replaced/shared journey/queued/overlapping/replaced/member-left",
		fails:   "MQTT-3.8.4-7", spares: "MQTT-3.8.4-3 MQTT-3.9.3-1",
	},
	{
		name:    "the QoS is too low after an UNSUBSCRIBE that works",
		defects: "qos-capped-by-last-filter", version: "v311",
		selects: "sweep/unusual-input/unsubscribe.filters.2 3.10.4/multiple-filters",
		fails:   "MQTT-3.8.4-6", spares: "MQTT-3.10.4-6",
	},
	{
		name:    "a message is forwarded late with RETAIN 1",
		defects: "retain-flag-1-live", policies: map[string]string{"acknowledges": "early"}, version: "v5",
		selects: "3.3.1/retain-cleared/live journey/retained sequence/retain-handling sequence/retained",
		fails:   "MQTT-3.3.1-12", spares: "MQTT-3.3.1-7 MQTT-3.3.1-9 MQTT-3.3.1-10 MQTT-3.3.1-11",
	},
	{
		name:    "DUP is forwarded on a message that is not downgraded to QoS 0",
		defects: "dup-forwarded delivered-at-published-qos", version: "v311",
		selects: "3.3.1/dup-qos0-delivery 3.3.1/dup-first-delivery",
		fails:   "MQTT-3.3.1-3 MQTT-3.8.4-6", spares: "MQTT-3.3.1-2",
	},
	{
		name:    "no copy for overlapping subscriptions is downgraded",
		defects: "delivered-at-published-qos", policies: map[string]string{"overlap": "each"}, version: "v311",
		selects: "3.3.5/overlap-highest-qos/qos1/live/same-version",
		fails:   "MQTT-3.8.4-6", spares: "MQTT-3.3.5-1",
	},
	{
		name:    "a resumed Session meets a limit on pending bytes",
		defects: "pending-bytes-drop", version: "v311",
		selects: "journey/in-flight/huge-payload/traffic",
		fails:   "MQTT-4.5.0-1", spares: "MQTT-3.1.2-4 MQTT-3.1.2-5",
	},
	{
		name:    "PUBREC 0 is answered with PUBREL 0",
		defects: "ack-id-0-accepted", version: "v5",
		selects: "sweep/invalid-fields/pubrec.identifier-0",
		warns:   "MQTT-2.2.1-5", title: "accepts PUBREC with Packet Identifier 0",
	},
	{
		name:    "a truncated PUBREC is answered with PUBREL 0",
		defects: "short-packets-accepted", version: "v311",
		selects: "2.2.3/truncated-at-every-byte 2.2.3/truncated-packet",
		fails:   "2.2.3-short-packet", spares: "MQTT-2.3.1-6",
	},
	{
		name:    "CONNACK exceeds a tiny Maximum Packet Size", // the server can close the connection instead
		defects: "connack-any-size", version: "v5",
		selects: "3.1.2/packet-size-below-connack",
		fails:   "MQTT-3.1.2-24", title: "sends CONNACK larger than",
	},
	{
		name:    "a malformed CONNECT is refused without a close",
		defects: "malformed-connect-left-open", version: "v5",
		selects: "MQTT-3.1.2-17 MQTT-3.1.2-19 MQTT-3.1.3-3 MQTT-3.1.3-4 MQTT-3.1.3-11 MQTT-3.1.3-12",
		fails:   "MQTT-3.1.4-1", title: "leaves the connection open",
		spares: "MQTT-1.5.4-1 MQTT-1.5.7-1 MQTT-3.1.2-17 MQTT-3.1.2-19 MQTT-3.1.3-3 MQTT-3.1.3-4 MQTT-3.1.3-11 MQTT-3.1.3-12",
	},
	{
		name:    "the subscription is kept, but nothing is queued",
		defects: "offline-not-queued", version: "v311",
		selects: "4.1/session-spans-connections 3.1.2/messages-queued-offline",
		fails:   "MQTT-3.1.2-5", spares: "MQTT-4.1.0-1",
	},
	{
		name:    "UNSUBSCRIBE stops at an unknown filter",
		defects: "unsubscribe-stops-at-unknown", version: "v5",
		selects: "3.10.4/multiple-filters 3.11.3/code-order",
		fails:   "MQTT-3.10.4-6", spares: "MQTT-3.11.3-1",
	},
	{
		name:    "a replaced subscription keeps No Local",
		defects: "no-local-not-replaced", version: "v5",
		selects: "3.8.3/no-local-cleared-by-resubscribe 3.8.3/no-local-set-by-resubscribe",
		fails:   "MQTT-3.8.4-3", spares: "MQTT-3.8.4-4", title: "does not replace a subscription",
	},
}

// missedFaults show where a check expects no fault, such as in its set-up.
var missedFaults = []exchange{
	{
		name:     "subscription options are ignored at Maximum QoS 0",
		defects:  "identifiers-missing no-local-ignored retain-as-published-ignored retain-handling-2-as-0",
		policies: map[string]string{"maximum-qos": "0"}, version: "v5",
		selects: "MQTT-3.3.4-3 MQTT-3.8.3-3 MQTT-3.3.1-13 MQTT-3.3.1-11",
		fails:   "MQTT-3.3.4-3 MQTT-3.8.3-3 MQTT-3.3.1-13 MQTT-3.3.1-11",
	},
	{
		name:    "Retain Handling 1 is ignored at Maximum QoS 0",
		defects: "retain-handling-1-always", policies: map[string]string{"maximum-qos": "0"}, version: "v5",
		selects: "MQTT-3.3.1-10",
		fails:   "MQTT-3.3.1-10",
	},
	{
		name:    "the first client with an empty identifier is closed",
		defects: "assigned-ids-alike", version: "v311",
		selects: "3.1.3/empty-client-id-unique",
		fails:   "MQTT-3.1.3-6",
	},
	{
		name:    "the second client with an empty identifier is closed",
		defects: "second-empty-id-closed", version: "v311",
		selects: "3.1.3/empty-client-id-unique",
		fails:   "MQTT-3.1.3-6",
	},
	{
		name:    "a will has Packet Identifier 0 and is not retained",
		defects: "will-never-retained will-packet-id-0", version: "v311",
		selects: "3.1.2/will-retained",
		fails:   "MQTT-3.1.2-17 MQTT-2.3.1-1",
	},
	{
		name:    "a QoS 2 message is lost between PUBREC and PUBREL",
		defects: "unreleased-qos2-lost", version: "v311",
		selects: "3.1.2/inbound-qos2-in-session 3.1.2/inbound-qos2-released-after-resume",
		fails:   "3.1.2.4-inbound-qos2-in-session",
	},
	{
		name:    "a race with DISCONNECT loses a message",
		defects: "disconnect-race", version: "v5",
		selects: "journey/queued",
		warns:   "MQTT-4.5.0-1", spares: "MQTT-4.3.2-5",
	},
	{
		name:    "many retained messages close the connection", // the specification names no minimum
		defects: "many-retained-close", version: "v311",
		selects: "3.3.1/retained-many-topics",
		warns:   "MQTT-3.3.1-6",
	},
	{
		name:    "a filter outside ASCII closes the connection",
		defects: "non-ascii-filter-closes", version: "v311",
		selects: "journey/live/unicode-topic",
		fails:   "MQTT-3.8.4-1",
	},
	{
		name:    "a PUBACK with a Reason String closes the connection",
		defects: "puback-reason-string-closes", version: "v5",
		selects: "sweep/unusual-input/puback.code.00.reason",
		fails:   "MQTT-4.1.0-1", spares: "MQTT-3.8.4-1", title: "closes the connection after PUBACK",
	},
	{
		name:    "Session Present is 1 even in the simplest scenario",
		defects: "session-present-always", version: "v311",
		selects: "journey/live",
		fails:   "MQTT-3.2.2-1",
	},
}

// wrongTitles resemble another fault under the same statement.
var wrongTitles = []exchange{
	{
		name:    "only PUBREL is not retransmitted",
		defects: "pubrel-forgotten", version: "v5",
		selects: "4.3.3/pubrel-retransmitted-until-pubcomp 4.8.2/qos2-completed-by-same-member 4.4/original-identifier-pubrel",
		fails:   "MQTT-4.4.0-1", title: "does not retransmit PUBREL when",
	},
	{
		name:    "a message beyond the Receive Maximum is refused without DISCONNECT",
		defects: "incoming-excess-refused", version: "v5",
		selects: "4.9/server-receive-maximum-exceeded",
		warns:   "MQTT-3.3.4-7", title: "refuses a message beyond its own Receive Maximum",
	},
	{
		name:    "a filter of a discarded Session receives nothing",
		defects: "filter-dead-after-clean-start", version: "v311",
		selects: "sequence/session",
		fails:   "MQTT-4.5.0-1", spares: "MQTT-3.1.2-4", title: "does not deliver messages to a matching subscription",
	},
	{
		name:    "a resumed Session receives the retained messages again",
		defects: "resume-sends-retained", version: "v311",
		selects: "3.3.1/no-retain-flag-on-resume",
		fails:   "MQTT-3.3.1-9", title: "sends retained messages that the subscription does not ask for",
	},
	{
		name:    "Shared Subscriptions are missing",
		defects: "share-is-plain", version: "v5",
		selects: "3.2.2/feature-works/shared",
		fails:   "3.2.2.3.13-shared-available-value", title: "lacks Shared Subscriptions",
	},
}

func TestExchangesGetTheRightVerdict_Integration(t *testing.T) {
	tier.Integration(t)
	for _, x := range slices.Concat(hiddenFaults, wrongStatements, missedFaults, wrongTitles) {
		t.Run(x.name, func(t *testing.T) {
			b := broker{defects: strings.Fields(x.defects), policies: x.policies}

			result := b.judge(t, runner.Config{Select: x.inVersion(x.selects)})

			x.checkVerdicts(t, result)
			if x.title != "" && (len(result.Findings) != 1 || !strings.Contains(result.Findings[0].Title, x.title)) {
				t.Errorf("want one finding, with %q in its title", x.title)
			}
			for _, f := range result.Findings {
				t.Logf("%s: %v in %v", f.Title, f.Statements, f.Checks)
			}
		})
	}
}

func (x exchange) checkVerdicts(t *testing.T, result reports.Result) {
	t.Helper()
	verdicts := map[string]reports.Verdict{}
	for _, st := range result.Statements {
		verdicts[st.ID] = st.Verdict
	}
	for want, list := range map[reports.Verdict]string{reports.Fail: x.fails, reports.Warn: x.warns} {
		for _, key := range x.inVersion(list) {
			if verdicts[key] != want {
				t.Errorf("%s is %q, want %q", key, verdicts[key], want)
			}
		}
	}
	for _, key := range x.inVersion(x.spares) {
		if _, known := normative.Lookup(key); !known {
			t.Errorf("there is no statement %s", key)
		}
		if got := verdicts[key]; got == reports.Fail || got == reports.Warn {
			t.Errorf("%s is %q, although the broker conforms to it", key, got)
		}
	}
}

func (x exchange) inVersion(list string) (keys []string) {
	for word := range strings.FieldsSeq(list) {
		keys = append(keys, x.version+"/"+word)
	}
	return keys
}
