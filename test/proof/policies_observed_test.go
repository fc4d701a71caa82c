package proof

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// seen is an observation and the value that it reports.
type seen struct{ key, value string }

// both is an observation that both versions report alike, under keys of their own.
func both(v311, v5, value string) []seen { return []seen{{"v311/" + v311, value}, {"v5/" + v5, value}} }

// alike is both where the keys differ in the version only.
func alike(key, value string) []seen { return both(key, key, value) }

// observed tells what a run reports of a broker with a policy: of each value but
// the default, which reports none of it.
var observed = map[string][]seen{
	"versions=3.1.1":          {{"v311/3.1.4-other-versions", "CONNECT with the protocol MQTT of level 5: CONNACK 0x01"}},
	"versions=5":              {{"v5/3.1.4-other-versions", "CONNECT with the protocol MQTT of level 4: CONNACK 0x01"}},
	"empty-client-id=refuse":  {{"v5/3.1.3.1-empty-client-id", "an empty Client Identifier with Clean Start 1: CONNACK 0x85"}},
	"unknown-level=0x84":      {{"v5/3.2.2.2-connack-code-84", "CONNECT with the protocol level 127: CONNACK 0x84"}},
	"unknown-level=close":     {{"v5/3.2.2.2-connack-code-84", "CONNECT with the protocol level 127: closed without CONNACK"}},
	"malformed-connect=close": {{"v5/4.13.1-connect-error-connack", "on a CONNECT with the reserved flag: closed without CONNACK; with Will QoS 3: closed without CONNACK; with a will that is missing: closed without CONNACK"}},
	"disconnects=never":       {{"v5/3.14-disconnect-before-close", "on a packet of type 0: closed without DISCONNECT"}, {"v5/3.14.2.1-disconnect-code-8d", "when the Keep Alive has expired: closed without DISCONNECT"}},
	"qos0-offline=keep":       both("3.1.2.4-qos0-offline", "4.1-qos0-offline-optional", "messages at QoS 0 for an offline client are queued"),
	"qos0-while-blocked=hold": {{"v5/4.9-qos0-while-blocked", "messages at QoS 0 wait while the send quota of the client is used up"}},
	"qos2-onward=pubrel":      alike("4.3.3-onward-moment", "a message at QoS 2 is forwarded on PUBREL"),
	"unknown-acks=close": slices.Concat(
		alike("3.4-ack-unknown-identifier", "PUBACK for a Packet Identifier that is not in use closes the connection"),
		alike("4.4-pubrec-for-unknown", "PUBREC for a Packet Identifier that is not in use closes the connection"),
		alike("4.4-pubcomp-for-unknown", "PUBCOMP for a Packet Identifier that is not in use closes the connection")),
	"retain-qos0=drop":                both("3.3.1.3-qos0-retained-stored", "3.3.1.3-retained-qos0-stored", "a retained message at QoS 0 is dropped"),
	"overlap=each":                    {{"v311/3.3.5-extra-copies", "a message that matches three subscriptions of a client is delivered 3 times"}, {"v5/3.3.4-extra-copies", "a copy for each overlapping subscription, each with its own identifier"}, {"v5/MQTT-3.3.1-13", "one of two matching filters has Retain As Published: the copies have RETAIN [false true], and [false true] where it is the earlier filter, without a wildcard"}},
	"no-matching-subscribers=success": {{"v5/3.4.2.1-puback-pubrec-code-10", "a message without subscribers: PUBACK 0x00 at QoS 1, PUBREC 0x00 at QoS 2"}},
	"payload-format=checked":          {{"v5/3.3.2.3.2-payload-format-check", "a payload that does not match its Payload Format Indicator is not delivered at QoS 1: PUBACK 0x99"}, {"v5/3.1.3.2.3-will-payload-format-check", "a will whose payload does not match its Payload Format Indicator is refused: CONNACK 0x99"}},
	"payload-format=close":            {{"v5/3.3.2.3.2-payload-format-check", "a payload that does not match its Payload Format Indicator is not delivered at QoS 1: DISCONNECT 0x99"}},
	"suback-refusal=close":            {{"v5/3.9.3-suback-code-8f", "a filter with a misplaced #: DISCONNECT 0x8f"}},
	"diagnostics=none":                {{"v5/3.1.2.11.7-request-problem-information-one", "on request there is a Reason String in no answer; a User Property in no answer"}},
	"outgoing-aliases=never":          {{"v5/3.3.2.3.4-server-aliases", "the server uses no Topic Alias when a topic repeats"}},
	"unsubscribe-buffered=drop":       {{"v5/3.10.4-buffered-messages", "queued messages are dropped on UNSUBSCRIBE"}},
	"share-311=plain":                 {{"v311/4.7.2-share-filter", "a filter $share/g/...: an ordinary filter for the topic of that name"}},
	"share-versions=apart":            {{"v5/4.8.2-versions", "shared subscriptions: clients of MQTT 3.1.1 get messages that members of MQTT 5.0 get as well"}},
	"share-311=refused":               {{"v311/4.7.2-share-filter", "a filter $share/g/...: refused (SUBACK 0x80)"}},
	"sys=none":                        alike("4.7.2-dollar-other-use", "no message arrives on $SYS/# right after SUBSCRIBE"),
	"dollar-topics=reserved": slices.Concat(
		alike("4.7.2-dollar-exchange", "a client's message on a topic that begins with $ is acknowledged, and not forwarded"),
		alike("4.7.2-dollar-retained", "a client's retained message on a topic that begins with $ is acknowledged, and not kept"),
		alike("4.7.2-dollar-will", "a will on a topic that begins with $ is accepted but not published"),
		alike("4.7.2-form-shared", "a filter $shared/...: granted, but no message is delivered")),
	"dollar-topics=refused": {{"v5/4.7.2-dollar-exchange", "a client's message on a topic that begins with $ is refused with PUBACK 0x90, and not forwarded"}},
	"dollar-topics=open": slices.Concat(
		alike("4.7.2-sys-pose", "a client's message on a $SYS topic of the server is acknowledged, and reaches its subscribers"),
		alike("4.7.2-sys-publish", "a client's message on a $SYS topic of its own is acknowledged, and forwarded")),
	"response-information=answers":    {{"v5/3.1.2.11.6-request-response-information-one", "CONNACK has Response Information on request"}},
	"auth-secret=sesame":              {{"v5/4.12-optional", "of the methods SCRAM-SHA-1, SCRAM-SHA-256, GS2-KRB5, mqttcheck-hmac the server knows mqttcheck-hmac"}},
	"window=1":                        append(both("4.3-window", "3.1.2.11.3-receive-maximum-default", "1 of 100 messages are in flight at once"), seen{"v311/4.7.2-share-busy-member", "shared subscriptions: messages are queued for a busy member while another is free"}, seen{"v311/3.10.4-buffered-messages", "queued messages are still delivered after UNSUBSCRIBE"}),
	"window=20":                       both("4.3-window", "3.1.2.11.3-receive-maximum-default", "20 of 100 messages are in flight at once"),
	"granted-qos-311=1":               {{"v311/3.8.4-lower-qos", "for QoS 0, 1 and 2 SUBACK says 0x00, 0x01, 0x01"}},
	"granted-qos-311=0":               {{"v311/3.8.4-lower-qos", "for QoS 0, 1 and 2 SUBACK says 0x00, 0x00, 0x00"}},
	"granted-qos-5=1":                 {{"v5/3.8.4-lower-qos-granted", "for QoS 0, 1 and 2 SUBACK says 0x00, 0x01, 0x01"}},
	"granted-qos-5=0":                 {{"v5/3.8.4-lower-qos-granted", "for QoS 0, 1 and 2 SUBACK says 0x00, 0x00, 0x00"}},
	"retained-delivery=before-suback": alike("3.8.4-publish-before-suback", "retained messages arrive before SUBACK"),
	"retained-delivery=later":         alike("3.10.4-in-passing", "a client that subscribes to a topic with a retained message and unsubscribes in one write does not get it"),
	"retained-order=newest-first":     nil, // no order binds them, so that none is observed
	"acknowledges=first":              {{"v5/4.3.2-ownership", "a message at QoS 1 is acknowledged before it is forwarded"}},
	"acknowledges=early":              {{"v5/4.3.2-ownership", "a message at QoS 1 is acknowledged before it is forwarded"}},
	"announce=all":                    {{"v5/3.2.2.3.3-receive-maximum", "Receive Maximum in CONNACK is 65535"}, {"v5/3.2.2.3.5-retain-available", "Retain Available in CONNACK is 1"}},
	"maximum-qos=1":                   {{"v5/3.2.2.3.4-maximum-qos", "Maximum QoS in CONNACK is 1"}},
	"maximum-qos=0":                   {{"v5/3.2.2.3.4-maximum-qos", "Maximum QoS in CONNACK is 0"}},
	"receive-maximum=2":               {{"v5/3.2.2.3.3-receive-maximum", "Receive Maximum in CONNACK is 2"}},
	"receive-maximum=20":              {{"v5/3.2.2.3.3-receive-maximum", "Receive Maximum in CONNACK is 20"}},
	"topic-alias-maximum=0":           {{"v5/3.2.2.3.8-topic-alias-maximum", "Topic Alias Maximum is not in CONNACK: 0"}},
	"topic-alias-maximum=1":           {{"v5/3.2.2.3.8-topic-alias-maximum", "Topic Alias Maximum in CONNACK is 1"}},
	"maximum-packet-size=512":         {{"v5/3.2.2.3.6-maximum-packet-size", "Maximum Packet Size in CONNACK is 512"}},
	"maximum-session-expiry=60":       {{"v5/3.2.2.3.2-session-expiry", "Session Expiry Interval in CONNACK is 60"}},
	"subprotocol=optional":            alike("MQTT-6.0.0-4", "a WebSocket without the subprotocol mqtt is served"),
	"maximum-session-expiry=1":        {{"v5/3.2.2.3.2-session-expiry", "Session Expiry Interval in CONNACK is 1"}},
	"server-keep-alive=60":            {{"v5/3.2.2.3.14-server-keep-alive", "Server Keep Alive in CONNACK is 60"}},
	"retain=no":                       {{"v5/3.2.2.3.5-retain-available", "Retain Available in CONNACK is 0"}},
	"wildcards=no":                    {{"v5/3.2.2.3.11-wildcards-available", "Wildcard Subscription Available in CONNACK is 0"}},
	"shared=no":                       {{"v311/4.7.2-share-filter", "a filter $share/g/...: refused (SUBACK 0x80)"}, {"v5/3.2.2.3.13-shared-available", "Shared Subscription Available in CONNACK is 0"}},
	"subscription-identifiers=no":     {{"v5/3.2.2.3.12-subscription-ids-available", "Subscription Identifiers Available in CONNACK is 0"}},
	"resent-identifiers=current":      {{"v5/3.8.4-subscription-id-no-revert", "a retransmitted message has the new identifier of its subscription"}},
	"downgraded-duplicates=yes": append(alike("3.8.4-duplicates-when-downgraded", "a message at QoS 1 is delivered twice to a subscription at QoS 0"),
		alike("3.8.4-repeated-when-downgraded", "a message at QoS 1 that its publisher retransmits is delivered 4 times to a subscription at QoS 0")...),
	"no-local-retained=sent":      {{"v5/3.8.3.1-no-local-retained", "the client's own retained message is sent by a SUBSCRIBE with No Local"}},
	"no-local-overlap=any":        {{"v5/3.8.3.1-no-local-overlap", "the client's own message is delivered 0 times if one of two matching subscriptions has No Local"}},
	"identifier-in-use=refused":   {{"v5/3.9.3-suback-code-91", "SUBSCRIBE with the Packet Identifier of a message in flight: SUBACK 0x91"}, {"v5/3.11.3-unsuback-code-91", "UNSUBSCRIBE with the Packet Identifier of a message in flight: UNSUBACK 0x91"}, {"v5/3.4.2.1-puback-pubrec-code-91", "PUBLISH at QoS 1 with the Packet Identifier of a message in flight: PUBACK 0x91"}},
	"suback-refusal=0x80":         {{"v5/3.9.3-suback-code-8f", "a filter with a misplaced #: SUBACK 0x80"}},
	"suback-refusal=0x83":         {{"v5/3.9.3-suback-code-8f", "a filter with a misplaced #: SUBACK 0x83"}},
	"unsubscribe-invalid=refused": {{"v5/3.11.3-unsuback-code-8f", "UNSUBSCRIBE for a filter with a misplaced #: UNSUBACK 0x8f"}},
	"share-dispatch=random":       ofGroups("dispatch", "the members get about the same number of messages each, in no clear order"),
	"share-dispatch=sticky":       ofGroups("dispatch", "one member gets all messages"),
	"share-dispatch=publisher":    ofGroups("dispatch", "all messages of a publisher go to one member"),
	"share-offline=counted":       append(ofGroups("away-member", "some messages are queued for an offline member"), ofGroups("qos0-away", "some messages at QoS 0 do not go to the member that is connected")...),
	"share-busy=others":           {{"v5/4.8.2-busy-member", "shared subscriptions: messages that a busy member cannot accept go to another"}},
	"share-redelivery=at-once":    ofGroups("qos1-redelivery", "an unacknowledged message at QoS 1 is redelivered to the other member"),
	"share-redelivery=never":      append(ofGroups("qos2-waiting", "a queued QoS 2 message is lost with the Session"), ofGroups("qos1-redelivery", "an unacknowledged message at QoS 1 is redelivered to the same member, and to no other when the Session ends")...),
	"share-order=latest-first":    ofGroups("order", "a member does not get its messages in the order of publication"),
	"share-joining=waiting":       ofGroups("mostly-away", "messages published while no member was connected go to a member that joins"),
	"share-qos0-sent=repeated":    ofGroups("qos0-sent", "a message at QoS 0 that was sent to a member is also delivered to another"),
	"share-too-large=nobody":      {{"v5/3.1.2.11.4-shared-too-large", "a message that is too large for the selected member is discarded"}},
	"share-311-retained=creator":  {{"v311/4.7.2-share-retained", "shared subscriptions: only the member that creates the group gets retained messages"}},
	"share-311-retained=each":     {{"v311/4.7.2-share-retained", "shared subscriptions: each member gets retained messages when it joins"}},
	"share-forms=refused":         {{"v311/4.7.2-form-queue", "a filter $queue/...: refused (SUBACK 0x80)"}, {"v5/4.7.2-form-queue", "a filter $queue/...: refused (SUBACK 0x8f)"}},
	"share-forms=grouped": slices.Concat(
		alike("4.7.2-form-queue", "a filter $queue/...: a shared subscription to the filter after the prefix"),
		alike("4.7.2-form-share-colon", "a filter $share:g:...: a shared subscription to the filter after the prefix"),
		alike("4.7.2-form-dollar-dollar-share", "a filter $$share/g/...: a shared subscription to the filter after the prefix"),
		alike("4.7.2-form-dollar-dollar-colon", "a filter $$:g:...: a shared subscription to the filter after the prefix"),
		alike("4.7.2-form-dollar-dollar-name", "a filter $$g:/...: a shared subscription to the filter after the prefix")),
	"unsolicited-publish=qos0": {{"v311/4.5-server-made-subscription", "a client without subscriptions gets messages on notices"}},
	"unsolicited-publish=qos2": {{"v311/4.5-server-made-subscription", "a client without subscriptions gets messages on notices"}},
	"retransmit-311=3.1.1":     {{"v311/4.4-only-resend-on-reconnect", "unacknowledged messages are retransmitted on the same connection within 2.5 seconds"}},
	"limits=narrow": append(alike("4.5-waiting", "the first 100 or so of 1200 messages at QoS 1 are queued for an offline client"),
		seen{"v5/3.9.3-suback-code-97", "subscription 9 of a client: SUBACK 0x97"},
		seen{"v5/3.4.2.1-puback-pubrec-code-97", "a payload of 20000 bytes that nobody subscribes to: PUBACK 0x97"}),
	"reason-codes=general": {{"v5/3.2.2.2-connack-code-81", "CONNECT with Will QoS 3: CONNACK 0x80"}},
	"diagnostics=always":   nil, // the same where a client asks for it
}

// ofGroups is what both versions report of shared subscriptions.
func ofGroups(name, value string) []seen {
	return both("4.7.2-share-"+name, "4.8.2-"+name, "shared subscriptions: "+value)
}

// unobserved are the policies that no observation belongs to, and why.
var unobserved = map[string]string{
	"empty-will":           "what needs such a will is unsupported, with the code of the refusal",
	"connect-timeout":      "it takes --slow: TestConnectTimeoutIsObserved",
	"validation":           "what a server does not check is a warning, each of a statement of its own",
	"denied-publish":       "it takes a user that may not publish to a topic, which an address alone does not give",
	"server-reference":     "a broker that sends its clients away is no broker to judge, and when it goes down is seen by who can restart it: the variant redirects shows it",
	"packet-ids":           "which Packet Identifier is taken means nothing to anybody",
	"keep-alive-slack":     "how long a server waits beyond what it has to is not worth the time to find out",
	"delay":                "how fast a server is is no freedom of the protocol",
	"reordering":           "it shows at times only, and a check that took it for granted would be wrong",
	"clock":                "a second more or less is that of the machine and the network as well",
	"resumption":           "how long a server takes to find a Session is its own affair",
	"root-wildcard":        "what needs such a filter is unsupported, with the code of the refusal",
	"segments":             "how the bytes come is that of the network",
	"response-order":       "it shows at times only, as overtaking does",
	"answer-forms":         "both forms say the same",
	"ping-order":           "it shows only where a client asks as it has something carried out",
	"disconnect-detection": "it is over before another client can ask",
	"closes":               "how a connection ends is that of the network",
	"half-close":           "no client of a broker ends its half and reads on",
	"connections":          "the run says so when it meets a limit",
	"refusals":             "each observation of a refusal has what came of it",
	"subscribe-timing":     "it shows at times only, as overtaking does",
	"wills":                "a will that comes late is a warning where it is more than a SHOULD allows",

	"session-sweep":   "a Session that ends late is a warning",
	"retained-topics": "checks that find the store full are blocked",
	"topic-access":    "a run does not begin where it cannot exchange a message",
	"full-code":       "the run says so when it meets a limit",
	"reconnects":      "the run says so when it meets a limit",
	"empty-subscribe": "only the close counts",
	"qos0-pace":       "what comes late is a warning",
	"throughput":      "how fast a server is is not a matter of the protocol",

	"expired-retained-311":   "neither specification covers it",
	"minimum-session-expiry": "it shows where a client asks for less, and what is kept longer does nobody harm",
}

// observedEmbedded tells what a run on the embedded broker reports of policies that take
// users, which an address alone does not give, or that show only beside another, and of a
// defect that breaks nothing where it is observed.
var observedEmbedded = map[string]struct {
	seen
	statement string
}{
	"share-cross-user=refused":           {seen{"v5/4.8.2-stranger", "shared subscriptions: a user may not join another user's group: SUBACK 0x87"}, "v5/4.8.2-offline-member"},
	"denied-subscribe=granted":           {seen{"v311/4.7.3-selective-authorization", "a filter that the user may not subscribe to: SUBACK 0x01"}, "v311/4.7.3-selective-authorization"},
	"denied-unsubscribe=accepted":        {seen{"v5/3.11.3-unsuback-code-87", "UNSUBSCRIBE for a filter that the user may not subscribe to: UNSUBACK 0x11"}, "v5/3.11.3-unsuback-code-87"},
	"denied-unsubscribe=refused":         {seen{"v5/3.11.3-unsuback-code-87", "UNSUBSCRIBE for a filter that the user may not subscribe to: UNSUBACK 0x87"}, "v5/3.11.3-unsuback-code-87"},
	"window=1 unsubscribe-buffered=drop": {seen{"v311/3.10.4-buffered-messages", "queued messages are dropped on UNSUBSCRIBE"}, "v311/3.10.4-buffered-messages"},
	"resume-sends-retained":              {seen{"v311/3.3.1.3-resumed", "a client that resumes its Session gets the retained message"}, "v311/MQTT-3.3.1-6"},

	"dollar-topics=refused reason-codes=general": {seen{"v5/4.7.2-dollar-exchange", "a client's message on a topic that begins with $ is refused with PUBACK 0x80, and not forwarded"}, "v5/3.4.2.1-puback-pubrec-code-80"},
}

func TestEmbeddedBrokerIsObserved_Integration(t *testing.T) {
	tier.Integration(t)
	for setting, want := range observedEmbedded {
		t.Run(setting, func(t *testing.T) {
			var defects []string
			policies := map[string]string{}
			for word := range strings.FieldsSeq(setting) {
				if name, value, ok := strings.Cut(word, "="); ok {
					policies[name] = value
				} else {
					defects = append(defects, word)
				}
			}
			result := broker{defects: defects, policies: policies}.judge(t, runner.Config{Select: []string{want.statement}})
			if !slices.ContainsFunc(result.Observations, func(o reports.Observation) bool { return o.Key == want.key && o.Value == want.value }) {
				t.Errorf("want %v in %v", want.seen, result.Observations)
			}
		})
	}
}

// TestPoliciesAreAllObserved holds the table against the policies.
func TestPoliciesAreAllObserved(t *testing.T) {
	known := map[string]bool{}
	for _, info := range core.CurrentPolicies() {
		for _, value := range info.Values[1:] {
			setting := info.Name + "=" + value
			known[setting] = true
			_, ok := observed[setting]
			if _, embedded := observedEmbedded[setting]; !ok && !embedded && unobserved[info.Name] == "" {
				t.Errorf("nothing is said of what is observed under %s", setting)
			}
		}
	}
	for setting := range observed {
		if !known[setting] {
			t.Errorf("there is no policy %s", setting)
		}
	}
}

// unreported lists what a run had to observe under a policy, and did not.
func unreported(result reports.Result, setting string) []string {
	var problems []string
	for _, want := range observed[setting] {
		var values []string
		for _, o := range result.Observations {
			if o.Key == want.key {
				values = append(values, o.Value)
			}
		}
		if !slices.Contains(values, want.value) {
			problems = append(problems, fmt.Sprintf("%s: observed %q, want %q", want.key, values, want.value))
		}
	}
	return problems
}

// misreported lists what a run observes on a broker without policies and belongs
// to one.
func misreported(result reports.Result) []string {
	var problems []string
	for _, setting := range sortedKeys(observed) {
		for _, o := range result.Observations {
			if slices.Contains(observed[setting], seen{o.Key, o.Value}) {
				problems = append(problems, fmt.Sprintf("%s: observed %q, which is that of %s", o.Key, o.Value, setting))
			}
		}
	}
	return problems
}

func TestConnectTimeoutIsObserved(t *testing.T) {
	c := runner.Config{Select: []string{"v311/3.1.4-no-connect-timeout", "v5/3.1.4-no-connect-timeout"}, Slow: true}
	for value, want := range map[string]string{"30": "is closed after", "0": "is open after 40 seconds", "60": "is open after 40 seconds"} {
		result := broker{policies: map[string]string{"connect-timeout": value}}.judge(t, c)

		found := 0
		for _, o := range result.Observations {
			found += strings.Count(o.Value, "CONNECT "+want)
		}
		if found != 4 {
			t.Errorf("connect-timeout=%s: want %q of two connections in each version, got %v", value, want, result.Observations)
		}
	}
}
