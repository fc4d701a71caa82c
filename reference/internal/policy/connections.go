package policy

import "math"

// connections are the policies about network connections.
var connections = []Info{
	{
		Name: "answers", Field: "Answers", Permits: "3.1.1:4.6,5.0:4.6",
		Values: values(AnswersInTurn, AnswersFreely),
		About: "Whether a client gets its answers in the order of what it sent, or each but PINGRESP after a time of " +
			"its own.",
	},
	{
		Name: "answer-forms", Field: "AnswerForms", Permits: "5.0:3.4.2.1,5.0:3.4.2.2.1,5.0:3.14.2.1",
		Values: values(AnswerFormsShort, AnswerFormsLong),
		About:  "Whether acknowledgements and DISCONNECT leave out a Reason Code of 0 and a Property Length of 0.",
	},
	{
		Name: "reason-codes", Field: "ReasonCodes", Permits: "5.0:3.2.2.2,5.0:3.4.2.1,5.0:3.14.2.1",
		Values: values(ReasonCodesExact, ReasonCodesGeneral),
		About:  "Whether CONNACK, PUBACK, PUBREC and DISCONNECT say what is wrong, or 0x80 whatever it is.",
	},
	{
		Name: "pings", Field: "Pings", Permits: "3.1.1:3.12.4,5.0:3.12.4",
		Values: values(PingsInTurn, PingsAtOnce),
		About: "Whether PINGREQ is answered when all that came before it is carried out, or some milliseconds ahead " +
			"of that.",
	},
	{
		Name: "reminders", Field: "Reminders", Permits: "3.1.1:4.4",
		Values: values(RemindersNone, Reminders311),
		About: "Whether a client of MQTT 3.1.1 that stays connected is sent again, every other second, what it has " +
			"not acknowledged.",
	},
	{
		Name: "departures", Field: "Departures", Permits: "3.1.1:3.1.2.5,3.1.1:4.1,5.0:3.1.2.5,5.0:4.1",
		Values: values(DeparturesAtOnce, DeparturesLater),
		About: "Whether a server knows that a client has gone when the connection is closed, or some milliseconds " +
			"later, in which it still sends to it (not on a durable server).",
	},
	{
		Name: "closes", Field: "Closes", Permits: "3.1.1:3.1.4,3.1.1:4.8,5.0:3.1.4,5.0:4.13",
		Values: values(ClosesOrderly, ClosesLate, ClosesPutOff, ClosesReset),
		About: "Whether a connection is closed as soon as the last packet is written, a quarter of a second later, " +
			"or with a reset; or, for an error, after two and a half seconds in which the server hears and " +
			"answers nothing on it.",
	},
	{
		Name: "half-close", Field: "HalfClose", Permits: "3.1.1:4.2,5.0:4.2",
		Values: values(HalfCloseAnswered, HalfCloseEnds),
		About:  "Whether a client that has ended its half of the connection still gets answers.",
	},
	{
		Name: "refusals", Field: "Refusals", Permits: "5.0:3.1.3.1,5.0:3.1.4",
		Values: values(RefusalsConnack, RefusalsClose),
		About:  "Whether a client of MQTT 5.0 that is not let in gets a CONNACK before the close.",
	},
	{
		Name: "requests", Field: "Requests", Permits: "3.1.1:4.6,5.0:4.6",
		Values: values(RequestsInTurn, RequestsLater, RequestsUneven),
		About: "Whether SUBSCRIBE and UNSUBSCRIBE are carried out before what the client sends after them, some " +
			"milliseconds later, or at once except for one in 500, which takes 7 seconds.",
	},
	{
		Name: "connections", Field: "Connections", Permits: "3.1.1:3.2.2.3,5.0:3.2.2.2",
		Values: []string{"0", "100"}, Least: 0, Most: math.MaxInt32,
		About: "How many clients may be connected; 0 sets no limit.",
	},
	{
		Name: "connect-timeout", Field: "ConnectTimeout", Permits: "3.1.1:3.1.4,5.0:3.1.4",
		Values: []string{"30", "60"}, Least: 0, Most: 65535,
		About: "How many seconds a connection may take to be accepted; 0 for any time.",
	},
	{
		Name: "rigor", Field: "Rigor", Permits: "5.0:4.13.1",
		Values: values(RigorFull, RigorLenient),
		About:  "Whether every rule for packets of MQTT 5.0 is checked, or only those whose neglect is a violation.",
	},
	{
		Name: "full-code", Field: "FullCode", Permits: "3.1.1:3.2.2.3",
		Values: values(FullCode3, FullCode5),
		About:  "The return code that a client of MQTT 3.1.1 gets beyond the limit of the policy connections.",
	},
	{
		Name: "reconnects", Field: "Reconnects", Permits: "3.1.1:3.1.4,5.0:3.1.4",
		Values: values(ReconnectsAny, ReconnectsOnceASecond),
		About: "Whether a Client Identifier may connect at any time, or is closed without CONNACK within a second " +
			"of its last accepted CONNECT.",
	},
	{
		Name: "empty-subscribe", Field: "EmptySubscribe", Permits: "3.1.1:4.8,5.0:4.13.1",
		Values: values(EmptySubscribeClose, EmptySubscribeSuback),
		About:  "Whether a SUBSCRIBE without a Topic Filter gets a SUBACK without codes before the close.",
	},
	{
		Name: "qos0-pace", Field: "QoS0Pace", Permits: "3.1.1:4.3.1,5.0:4.3.1",
		Values: values(QoS0PaceAtOnce, QoS0PaceSlow),
		About: "Whether messages at QoS 0 are sent at once, or after 4 seconds and a second apart, but within 8 " +
			"seconds.",
	},
	{
		Name: "throughput", Field: "Throughput", Permits: "3.1.1:4.2,5.0:4.2",
		Values: []string{"0", "1000"}, Least: 0, Most: math.MaxInt32,
		About: "How many reads a second the server handles for all clients together, so that each waits the " +
			"longer the more are active; 0 sets no limit.",
	},
}
