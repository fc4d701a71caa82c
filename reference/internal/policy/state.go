package policy

import "math"

// state are the policies about what the server keeps for its clients.
var state = []Info{
	{
		Name: "clock", Field: "Clock", Permits: "5.0:3.1.2.11.2,5.0:3.1.3.2.2,5.0:3.3.2.3.3",
		Values: values(ClockExact, ClockSeconds),
		About:  "Whether intervals are measured exactly or in whole seconds, so that they expire up to a second late.",
	},
	{
		Name: "resumption", Field: "Resumption", Permits: "3.1.1:4.4,3.1.1:4.6,5.0:4.4,5.0:4.6",
		Values: values(ResumptionAtOnce, ResumptionLater, ResumptionPaced),
		About: "When a resumed Session gets its stored messages: right after CONNACK (at-once), after a look-up and with " +
			"PUBREL packets last (later), or after 15 seconds and one every 10 seconds (paced).",
	},
	{
		Name: "unsolicited-publish", Field: "Notices", Permits: "3.1.1:4.5,5.0:4.5",
		Values: values(NoticesNone, NoticesQoS0, NoticesQoS2),
		About: "Whether the server sends each connecting client a message on a topic that it has not subscribed to, and " +
			"whether at QoS 0 or QoS 2.",
	},
	{
		Name: "root-wildcard", Field: "Everything", Permits: "3.1.1:3.9.3,5.0:3.2.2.3.11",
		Values: values(EverythingGranted, EverythingRefused),
		About:  "Whether clients may subscribe to all topics with #, +/# or $SYS/#.",
	},
	{
		Name: "limits", Field: "Limits", Permits: "3.1.1:3.3.5,3.1.1:4.8,5.0:3.1.4,5.0:4.1.1,5.0:3.4.2.1,5.0:3.9.3",
		Values: values(LimitsWide, LimitsNarrow),
		About: "Whether clients have generous limits (wide) or these (narrow): 8 subscriptions, topics of 256 bytes, 100 " +
			"queued messages, 200 packets per second, payloads of 16 KiB, MQTT 3.1.1 packets of 128 KiB, and no " +
			"Maximum Packet Size below 64.",
	},
	{
		Name: "wills", Field: "Wills", Permits: "3.1.1:3.1.2.5,5.0:3.1.2.5",
		Values: values(WillsAtOnce, WillsPeriodic),
		About: "Whether a will is published as soon as it is due, or by a scan that runs once a second (not on a durable " +
			"server).",
	},
	{
		Name: "empty-will", Field: "EmptyWill", Permits: "3.1.1:3.1.4,5.0:3.1.4",
		Values: values(EmptyWillAccepted, EmptyWillRefused),
		About:  "Whether a will with an empty payload is accepted or refused.",
	},
	{
		Name: "minimum-session-expiry", Field: "MinimumSessionExpiry", Permits: "5.0:3.2.2.3.2",
		Values: []string{"0", "60"}, Least: 0, Most: math.MaxUint32,
		About: "The shortest Session Expiry Interval.",
	},
	{
		Name: "session-sweep", Field: "SessionSweep", Permits: "5.0:3.1.2.11.2,5.0:4.1.1",
		Values: []string{"0", "10"}, Least: 0, Most: 65535,
		About: "Seconds between scans for expired Sessions; with 0 each Session expires on time.",
	},
	{
		Name: "retained-topics", Field: "RetainedTopics", Permits: "3.1.1:4.1,5.0:4.1.1",
		Values: []string{"0", "16"}, Least: 0, Most: math.MaxInt32,
		About: "How many client topics can have a retained message; further ones are acknowledged and forwarded but not " +
			"stored. 0 is the limit of the implementation.",
	},
	{
		Name: "expired-retained-311", Field: "ExpiredRetained311", Permits: "3.1.1:3.3.1.3,5.0:3.3.2.3.3",
		Values: values(ExpiredRetained311Withheld, ExpiredRetained311Sent),
		About:  "Whether an MQTT 3.1.1 client, which has no Message Expiry Interval, gets an expired retained message.",
	},
	{
		Name: "topic-access", Field: "TopicAccess", Permits: "3.1.1:3.3.5,3.1.1:5.4.2,5.0:5.4.2",
		Values: values(TopicAccessAll, TopicAccessBench, TopicAccessMqttcheck),
		About: "Whether clients exchange messages on all topics or only under this first level; elsewhere subscriptions " +
			"are granted, and messages are acknowledged and dropped.",
	},
}
