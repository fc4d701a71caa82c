package policy

import "math"

// general are the policies of no narrower group.
var general = []Info{
	{
		Name: "versions", Field: "Versions", Permits: "3.1.1:3.1.2.2,5.0:3.1.2.2",
		Values: values(VersionsBoth, Versions311, Versions5),
		About:  "Which versions of MQTT are offered.",
	},
	{
		Name: "empty-client-id", Field: "EmptyClientID", Permits: "3.1.1:3.1.3.1,5.0:3.1.3.1",
		Values: values(EmptyClientIDAssign, EmptyClientIDRefuse),
		About:  "Whether a client with an empty Client Identifier is assigned one or refused.",
	},
	{
		Name: "unknown-level", Field: "UnknownLevel", Permits: "3.1.1:3.1.2.2,5.0:3.1.2.2",
		Values: values(UnknownLevel1, UnknownLevel0x84, UnknownLevelClose),
		About:  "How a CONNECT with a protocol level above 5 is answered.",
	},
	{
		Name: "malformed-connect", Field: "MalformedConnect", Permits: "5.0:3.1.4",
		Values: values(MalformedConnectConnack, MalformedConnectClose),
		About:  "Whether the server sends a CONNACK before it closes the connection on a malformed CONNECT.",
	},
	{
		Name: "disconnects", Field: "Disconnects", Permits: "5.0:4.13.1",
		Values: values(DisconnectsAlways, DisconnectsNever),
		About:  "Whether the server sends DISCONNECT with a Reason Code before it closes a connection.",
	},
	{
		Name: "denied-publish", Field: "DeniedPublish", Permits: "3.1.1:3.3.5,5.0:3.14.2.1",
		Values: values(DeniedPublishAck, DeniedPublishClose),
		About:  "Whether an unauthorized PUBLISH is acknowledged or closes the connection.",
	},
	{
		Name: "qos0-offline", Field: "QoS0Offline", Permits: "3.1.1:3.1.2.4,5.0:4.1",
		Values: values(QoS0OfflineDrop, QoS0OfflineKeep),
		About:  "Whether QoS 0 messages are queued for offline clients.",
	},
	{
		Name: "qos0-while-blocked", Field: "QoS0WhileBlocked", Permits: "5.0:4.9",
		Values: values(QoS0WhileBlockedSend, QoS0WhileBlockedHold),
		About:  "Whether QoS 0 messages are sent while the send quota is used up.",
	},
	{
		Name: "qos2-onward", Field: "QoS2Onward", Permits: "3.1.1:4.3.3,5.0:4.3.3",
		Values: values(QoS2OnwardPublish, QoS2OnwardPubrel),
		About:  "Whether a QoS 2 message is forwarded on PUBLISH or on PUBREL.",
	},
	{
		Name: "unknown-acks", Field: "UnknownAcks", Permits: "3.1.1:4.8,5.0:3.6.2.1,5.0:4.13.1",
		Values: values(UnknownAcksAnswer, UnknownAcksClose),
		About: "Whether a PUBACK, PUBREC or PUBCOMP with an unknown Packet Identifier is tolerated or closes the " +
			"connection.",
	},
	{
		Name: "retain-qos0", Field: "RetainQoS0", Permits: "3.1.1:3.3.1.3,5.0:3.3.1.3",
		Values: values(RetainQoS0Keep, RetainQoS0Drop),
		About:  "Whether retained messages at QoS 0 are stored.",
	},
	{
		Name: "overlap", Field: "Overlap", Permits: "3.1.1:3.3.5,5.0:3.3.4",
		Values: values(OverlapOnce, OverlapEach),
		About:  "Whether overlapping subscriptions of one Session receive one copy of a message or one each.",
	},
	{
		Name: "no-matching-subscribers", Field: "NoMatchingSubscribers", Permits: "5.0:3.4.2.1",
		Values: values(NoMatchingSubscribersReport, NoMatchingSubscribersSuccess),
		About:  "Whether PUBACK and PUBREC report that a message had no subscribers.",
	},
	{
		Name: "payload-format", Field: "PayloadFormat", Permits: "5.0:3.1.3.2.3,5.0:3.3.2.3.2",
		Values: values(PayloadFormatIgnored, PayloadFormatChecked, PayloadFormatClose),
		About:  "Whether a payload that is wrongly marked as UTF-8 is accepted, is refused or closes the connection.",
	},
	{
		Name: "diagnostics", Field: "Diagnostics", Permits: "5.0:3.1.2.11.7",
		Values: values(DiagnosticsFailures, DiagnosticsAlways, DiagnosticsNone),
		About:  "Which responses have a Reason String and a User Property.",
	},
	{
		Name: "outgoing-aliases", Field: "OutgoingAliases", Permits: "5.0:3.3.2.3.4",
		Values: values(OutgoingAliasesUse, OutgoingAliasesNever),
		About:  "Whether the server uses Topic Aliases.",
	},
	{
		Name: "unsubscribe-buffered", Field: "UnsubscribeBuffered", Permits: "3.1.1:3.10.4,5.0:3.10.4",
		Values: values(UnsubscribeBufferedKeep, UnsubscribeBufferedDrop),
		About:  "Whether queued messages are still delivered after UNSUBSCRIBE.",
	},
	{
		Name: "share-311", Field: "Share311", Permits: "3.1.1:4.7",
		Values: values(Share311Grouped, Share311Plain, Share311Refused),
		About:  "Whether a $share filter from an MQTT 3.1.1 client is shared, is an ordinary filter or is refused.",
	},
	{
		Name: "sys", Field: "Sys", Permits: "3.1.1:4.7.2,5.0:4.7.2",
		Values: values(SysSome, SysNone),
		About:  "Whether the server publishes $SYS topics.",
	},
	{
		Name: "dollar-topics", Field: "DollarTopics", Permits: "3.1.1:4.7.2,5.0:4.7.2,5.0:3.4.2.1",
		Values: values(DollarTopicsExchanged, DollarTopicsReserved, DollarTopicsRefused, DollarTopicsOpen),
		About: "Which topics that begin with $ clients may publish on: all but the server's (exchanged), none " +
			"(reserved), none with an error code in MQTT 5.0 (refused), or all (open).",
	},
	{
		Name: "subprotocol", Field: "Subprotocol", Permits: "3.1.1:6,5.0:6",
		Values: values(SubprotocolRequired, SubprotocolOptional),
		About:  "Whether a WebSocket that does not offer the subprotocol mqtt is refused.",
	},
	{
		Name: "server-reference", Field: "ServerReference", Permits: "5.0:3.2.2.3.16,5.0:3.14.2.2.5,5.0:4.11",
		Values: values(ServerReferenceNone, ServerReferenceConnect, ServerReferenceShutdown),
		About: "Whether clients are redirected to another server: temporarily when they connect, or permanently when " +
			"this one shuts down.",
	},
	{
		Name: "response-information", Field: "ResponseInformation", Permits: "5.0:3.2.2.3.15",
		Values: []string{"none", "answers"},
		About:  "The Response Information that a client gets on request.",
	},
	{
		Name: "auth-secret", Field: "AuthSecret", Permits: "5.0:4.12",
		Values: []string{"none", "sesame"},
		About: "The secret of the challenge-response method mqttcheck-hmac; without one there is no enhanced " +
			"authentication.",
	},
	{
		Name: "window", Field: "Window", Permits: "3.1.1:4.3,5.0:4.9",
		Values: []string{"65535", "1", "20"}, Least: 1, Most: 65535,
		About: "How many QoS 1 and 2 messages may be in flight to a client; in MQTT 5.0 its Receive Maximum also " +
			"applies.",
	},
	{
		Name: "granted-qos-311", Field: "GrantedQoS311", Permits: "3.1.1:3.8.4",
		Values: []string{"2", "1", "0"}, Least: 0, Most: 2,
		About: "The highest QoS that a subscription is granted in MQTT 3.1.1.",
	},
	{
		Name: "granted-qos-5", Field: "GrantedQoS5", Permits: "5.0:3.8.4",
		Values: []string{"2", "1", "0"}, Least: 0, Most: 2,
		About: "The highest QoS that a subscription is granted in MQTT 5.0.",
	},
	{
		Name: "retained-delivery", Field: "Welcome", Permits: "3.1.1:3.8.4,5.0:3.8.4",
		Values: values(WelcomeAfterSuback, WelcomeBeforeSuback, WelcomeLater),
		About: "When retained messages are sent: after SUBACK, before SUBACK, or after a delayed look-up that sends the " +
			"newest first, includes messages retained meanwhile and overtakes queued ones.",
	},
	{
		Name: "retained-order", Field: "RetainedOrder", Permits: "3.1.1:4.6,5.0:4.6",
		Values: values(RetainedOrderAsRetained, RetainedOrderNewestFirst),
		About:  "The order in which a new subscription receives the retained messages of several topics.",
	},
	{
		Name: "acknowledges", Field: "Acknowledges", Permits: "3.1.1:4.3.2,5.0:4.3.2",
		Values: values(AcknowledgesLast, AcknowledgesFirst, AcknowledgesEarly),
		About: "When PUBACK and PUBREC are sent: after the message is forwarded (last), before (first), or some " +
			"milliseconds before it is routed and retained (early; not on a durable server).",
	},
	{
		Name: "packet-ids", Field: "PacketIDs", Permits: "3.1.1:2.3.1,5.0:2.2.1",
		Values: values(PacketIDsRising, PacketIDsLowest),
		About:  "Which unused Packet Identifier the server gives to a message.",
	},
	{
		Name: "announce", Field: "Announce", Permits: "5.0:3.2.2.3",
		Values: values(AnnounceNeeded, AnnounceAll),
		About:  "Whether CONNACK also includes properties that have their default value.",
	},
	{
		Name: "keep-alive-slack", Field: "KeepAliveSlack", Permits: "3.1.1:3.1.2.10,5.0:3.1.2.10",
		Values: []string{"0", "2"}, Least: 0, Most: 65535,
		About: "Extra seconds that a silent client is given beyond one and a half times its Keep Alive.",
	},
	{
		Name: "delay", Field: "Delay", Permits: "3.1.1:4.2,5.0:4.2",
		Values: []string{"0", "10"}, Least: 0, Most: 65535,
		About: "Milliseconds that the server waits before each write.",
	},
	{
		Name: "reordering", Field: "Overtaking", Permits: "3.1.1:4.6,5.0:4.6",
		Values: values(OvertakingNever, OvertakingByTopic, OvertakingFreely),
		About: "Whether later messages and acknowledgements may overtake a message: never, across topics, or also across " +
			"publishers and QoS levels; reordering turns off the server's Topic Aliases.",
	},
	{
		Name: "segments", Field: "Segments", Permits: "3.1.1:4.2,5.0:4.2",
		Values: values(SegmentsWhole, SegmentsBytes),
		About:  "Whether the first bytes of each write are sent one at a time.",
	},
	{
		Name: "maximum-qos", Field: "MaximumQoS", Permits: "5.0:3.2.2.3.4",
		Values: []string{"2", "1", "0"}, Least: 0, Most: 2,
		About: "The Maximum QoS.",
	},
	{
		Name: "receive-maximum", Field: "ReceiveMaximum", Permits: "5.0:3.2.2.3.3",
		Values: []string{"65535", "2", "20"}, Least: 1, Most: 65535,
		About: "The Receive Maximum.",
	},
	{
		Name: "topic-alias-maximum", Field: "TopicAliasMaximum", Permits: "5.0:3.2.2.3.8",
		Values: []string{"10", "0", "1"}, Least: 0, Most: 65535,
		About: "The Topic Alias Maximum.",
	},
	{
		Name: "maximum-packet-size", Field: "MaximumPacketSize", Permits: "5.0:3.2.2.3.6",
		Values: []string{"0", "512"}, Least: 0, Most: LargestPacket,
		About: "The Maximum Packet Size; 0 is the limit of the implementation.",
	},
	{
		Name: "maximum-session-expiry", Field: "MaximumSessionExpiry", Permits: "5.0:3.2.2.3.2",
		Values: []string{"0", "60", "1"}, Least: 0, Most: math.MaxUint32,
		About: "The longest Session Expiry Interval; 0 sets no limit.",
	},
	{
		Name: "server-keep-alive", Field: "ServerKeepAlive", Permits: "5.0:3.2.2.3.14",
		Values: []string{"0", "60"}, Least: 0, Most: 65535,
		About: "The Server Keep Alive; 0 leaves it to the client.",
	},
	{
		Name: "retain", Field: "Retain", Permits: "5.0:3.2.2.3.5",
		Values: []string{"yes", "no"},
		About:  "Whether retained messages are available.",
	},
	{
		Name: "wildcards", Field: "Wildcards", Permits: "3.1.1:3.8.3,5.0:3.2.2.3.11",
		Values: []string{"yes", "no"},
		About:  "Whether wildcard subscriptions are available.",
	},
	{
		Name: "shared", Field: "Shared", Permits: "3.1.1:4.7,5.0:3.2.2.3.13",
		Values: []string{"yes", "no"},
		About:  "Whether Shared Subscriptions are available.",
	},
	{
		Name: "subscription-identifiers", Field: "SubscriptionIdentifiers", Permits: "5.0:3.2.2.3.12",
		Values: []string{"yes", "no"},
		About:  "Whether Subscription Identifiers are available.",
	},
}
