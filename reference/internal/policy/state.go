package policy

import "math"

// state are the policies about what the server keeps for its clients.
var state = []Info{
	{
		Name: "clock", Field: "Clock", Permits: "5.0:3.1.2.11.2,5.0:3.1.3.2.2,5.0:3.3.2.3.3",
		Values: values(ClockExact, ClockSeconds),
		About: "Whether intervals are measured exactly, or by a clock of whole seconds: what expires ends up to a " +
			"second late.",
	},
	{
		Name: "resumption", Field: "Resumption", Permits: "3.1.1:4.4,3.1.1:4.6,5.0:4.4,5.0:4.6",
		Values: values(ResumptionAtOnce, ResumptionLater, ResumptionPaced),
		About: "Whether what a Session holds follows CONNACK at once; is looked up first, with PUBREL packets " +
			"retransmitted last; or begins to come after 15 seconds, one message every 10 seconds.",
	},
	{
		Name: "notices", Field: "Notices", Permits: "3.1.1:4.5,5.0:4.5",
		Values: values(NoticesNone, NoticesEach, NoticesOwed),
		About: "Whether the server has a message for each client that connects, on a topic that the client has not " +
			"subscribed to, and at QoS 0 or at QoS 2.",
	},
	{
		Name: "everything", Field: "Everything", Permits: "3.1.1:3.9.3,5.0:3.2.2.3.11",
		Values: values(EverythingGranted, EverythingRefused),
		About:  "Whether clients may subscribe to all topics at once, by #, +/# or $SYS/#.",
	},
	{
		Name: "limits", Field: "Limits", Permits: "3.1.1:3.3.5,3.1.1:4.8,5.0:3.1.4,5.0:4.1.1,5.0:3.4.2.1,5.0:3.9.3",
		Values: values(LimitsWide, LimitsNarrow),
		About: "Whether clients have as much as there is room for, or 8 subscriptions, topics of 256 bytes, 100 " +
			"messages that wait, 200 packets a second, payloads of 16 KiB, in MQTT 3.1.1 packets of 128 KiB, and " +
			"in MQTT 5.0 no Maximum Packet Size below 64.",
	},
	{
		Name: "wills", Field: "Wills", Permits: "3.1.1:3.1.2.5,5.0:3.1.2.5",
		Values: values(WillsAtOnce, WillsSwept),
		About: "Whether a will is published when it is due, or the server looks once a second for those that are " +
			"(not on a durable server).",
	},
	{
		Name: "empty-will", Field: "EmptyWill", Permits: "3.1.1:3.1.4,5.0:3.1.4",
		Values: values(EmptyWillAccepted, EmptyWillRefused),
		About:  "Whether a will without a payload is accepted, or refused as a further restriction of the server.",
	},
	{
		Name: "minimum-session-expiry", Field: "MinimumSessionExpiry", Permits: "5.0:3.2.2.3.2",
		Values: []string{"0", "60"}, Least: 0, Most: math.MaxUint32,
		About: "The shortest Session Expiry Interval.",
	},
	{
		Name: "session-sweep", Field: "SessionSweep", Permits: "5.0:3.1.2.11.2,5.0:4.1.1",
		Values: []string{"0", "10"}, Least: 0, Most: 65535,
		About: "Seconds between two searches for Sessions that have expired; with 0 each ends on time.",
	},
	{
		Name: "retained-topics", Field: "RetainedTopics", Permits: "3.1.1:4.1,5.0:4.1.1",
		Values: []string{"0", "16"}, Least: 0, Most: math.MaxInt32,
		About: "How many topics of clients can have a retained message; one on a further topic is acknowledged " +
			"and forwarded, but not stored. 0 is the limit of the implementation.",
	},
	{
		Name: "expired-retained-311", Field: "ExpiredRetained311", Permits: "3.1.1:3.3.1.3,5.0:3.3.2.3.3",
		Values: values(ExpiredRetained311Withheld, ExpiredRetained311Sent),
		About: "Whether a client of MQTT 3.1.1, which knows no Message Expiry Interval, gets a retained message " +
			"that has expired.",
	},
	{
		Name: "topic-access", Field: "TopicAccess", Permits: "3.1.1:3.3.5,3.1.1:5.4.2,5.0:5.4.2",
		Values: values(TopicAccessAll, TopicAccessBench, TopicAccessMqttcheck),
		About: "Whether clients exchange messages on all topics, or only under this first level: elsewhere " +
			"subscriptions are granted, and messages acknowledged and dropped.",
	},
}
