package policy

import "math"

// connections are the policies about network connections.
var connections = []Info{
	{
		Name: "response-order", Field: "Answers", Permits: "3.1.1:4.6,5.0:4.6",
		Values: values(AnswersOrdered, AnswersFreely),
		About:  "Whether responses are sent in the order of the requests, or each after its own delay (except PINGRESP).",
	},
	{
		Name: "answer-forms", Field: "AnswerForms", Permits: "5.0:3.4.2.1,5.0:3.4.2.2.1,5.0:3.14.2.1",
		Values: values(AnswerFormsShort, AnswerFormsLong),
		About:  "Whether acknowledgements and DISCONNECT omit a Reason Code of 0 and a Property Length of 0.",
	},
	{
		Name: "reason-codes", Field: "ReasonCodes", Permits: "5.0:3.2.2.2,5.0:3.4.2.1,5.0:3.14.2.1",
		Values: values(ReasonCodesExact, ReasonCodesGeneral),
		About:  "Whether CONNACK, PUBACK, PUBREC and DISCONNECT use specific Reason Codes, or 0x80 for every error.",
	},
	{
		Name: "ping-order", Field: "Pings", Permits: "3.1.1:3.12.4,5.0:3.12.4",
		Values: values(PingsOrdered, PingsAtOnce),
		About: "Whether PINGRESP is sent after all earlier packets have been processed, or some milliseconds before " +
			"that.",
	},
	{
		Name: "retransmit-311", Field: "Reminders", Permits: "3.1.1:4.4",
		Values: values(RemindersNone, Reminders311),
		About:  "Whether unacknowledged messages are retransmitted every two seconds to a connected MQTT 3.1.1 client.",
	},
	{
		Name: "disconnect-detection", Field: "Departures", Permits: "3.1.1:3.1.2.5,3.1.1:4.1,5.0:3.1.2.5,5.0:4.1",
		Values: values(DeparturesAtOnce, DeparturesLater),
		About: "Whether the server detects a closed connection at once, or keeps sending to it for some milliseconds " +
			"(not on a durable server).",
	},
	{
		Name: "closes", Field: "Closes", Permits: "3.1.1:3.1.4,3.1.1:4.8,5.0:3.1.4,5.0:4.13",
		Values: values(ClosesOrderly, ClosesLate, ClosesDelayed, ClosesReset),
		About: "How a connection is closed: after the last packet (orderly), a quarter of a second later (late), with a " +
			"TCP reset (reset), or, on an error, after ignoring it for two and a half seconds (delayed).",
	},
	{
		Name: "half-close", Field: "HalfClose", Permits: "3.1.1:4.2,5.0:4.2",
		Values: values(HalfCloseAnswered, HalfCloseEnds),
		About:  "Whether a client that has half-closed its connection still gets responses.",
	},
	{
		Name: "refusals", Field: "Refusals", Permits: "5.0:3.1.3.1,5.0:3.1.4",
		Values: values(RefusalsConnack, RefusalsClose),
		About:  "Whether a refused MQTT 5.0 client gets a CONNACK before the connection is closed.",
	},
	{
		Name: "subscribe-timing", Field: "Requests", Permits: "3.1.1:4.6,5.0:4.6",
		Values: values(RequestsOrdered, RequestsLater, RequestsUneven),
		About: "When SUBSCRIBE and UNSUBSCRIBE take effect: before the client's next packet (ordered), some milliseconds " +
			"later (later), or at once except for one in 500, which takes 7 seconds (uneven).",
	},
	{
		Name: "connections", Field: "Connections", Permits: "3.1.1:3.2.2.3,5.0:3.2.2.2",
		Values: []string{"0", "100"}, Least: 0, Most: math.MaxInt32,
		About: "How many clients may be connected; 0 sets no limit.",
	},
	{
		Name: "connect-timeout", Field: "ConnectTimeout", Permits: "3.1.1:3.1.4,5.0:3.1.4",
		Values: []string{"30", "60"}, Least: 0, Most: 65535,
		About: "Seconds that a new connection has to complete CONNECT; 0 sets no limit.",
	},
	{
		Name: "validation", Field: "Rigor", Permits: "5.0:4.13.1",
		Values: values(RigorFull, RigorLenient),
		About:  "Whether every rule for MQTT 5.0 packets is checked, or only those that a server is required to check.",
	},
	{
		Name: "full-code", Field: "FullCode", Permits: "3.1.1:3.2.2.3",
		Values: values(FullCode3, FullCode5),
		About:  "The return code that an MQTT 3.1.1 client gets when the limit set by the policy connections is reached.",
	},
	{
		Name: "reconnects", Field: "Reconnects", Permits: "3.1.1:3.1.4,5.0:3.1.4",
		Values: values(ReconnectsAny, ReconnectsOnceASecond),
		About: "Whether a Client Identifier may connect at any time, or is disconnected without CONNACK within a second " +
			"of its last accepted CONNECT.",
	},
	{
		Name: "empty-subscribe", Field: "EmptySubscribe", Permits: "3.1.1:4.8,5.0:4.13.1",
		Values: values(EmptySubscribeClose, EmptySubscribeSuback),
		About:  "Whether a SUBSCRIBE without a Topic Filter gets a SUBACK without codes before the connection is closed.",
	},
	{
		Name: "qos0-pace", Field: "QoS0Pace", Permits: "3.1.1:4.3.1,5.0:4.3.1",
		Values: values(QoS0PaceAtOnce, QoS0PaceSlow),
		About:  "Whether QoS 0 messages are sent at once, or after 4 to 8 seconds and a second apart.",
	},
	{
		Name: "throughput", Field: "Throughput", Permits: "3.1.1:4.2,5.0:4.2",
		Values: []string{"0", "1000"}, Least: 0, Most: math.MaxInt32,
		About: "How many reads per second the server handles for all clients together, so that latency grows with load; " +
			"0 sets no limit.",
	},
}
