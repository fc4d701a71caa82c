package policy

// subscriptions are the policies about subscriptions.
var subscriptions = []Info{
	{
		Name: "resent-identifiers", Field: "ResentIdentifiers", Permits: "5.0:3.8.4",
		Values: values(ResentIdentifiersFirst, ResentIdentifiersCurrent),
		About: "Whether a retransmitted message has its original Subscription Identifiers or those of the current " +
			"subscription.",
	},
	{
		Name: "downgraded-duplicates", Field: "DowngradedDuplicates", Permits: "3.1.1:3.8.4,5.0:3.8.4",
		Values: values(DowngradedDuplicatesNo, DowngradedDuplicatesYes),
		About:  "Whether a message published at QoS 1 is sent twice to a subscription at QoS 0.",
	},
	{
		Name: "no-local-retained", Field: "NoLocalRetained", Permits: "5.0:3.8.3.1",
		Values: values(NoLocalRetainedWithheld, NoLocalRetainedSent),
		About:  "Whether No Local withholds the client's own retained messages when it subscribes.",
	},
	{
		Name: "no-local-overlap", Field: "NoLocalOverlap", Permits: "5.0:3.8.3.1",
		Values: values(NoLocalOverlapOwn, NoLocalOverlapAny),
		About:  "Whether No Local applies only to its own subscription, or to all matching subscriptions of the client.",
	},
	{
		Name: "identifier-in-use", Field: "IdentifierInUse", Permits: "5.0:3.4.2.1,5.0:3.9.3,5.0:3.11.3",
		Values: values(IdentifierInUseAccepted, IdentifierInUseRefused),
		About: "Whether a SUBSCRIBE, UNSUBSCRIBE or QoS 1 PUBLISH is accepted if it reuses the Packet Identifier of a " +
			"message in flight.",
	},
	{
		Name: "suback-refusal", Field: "SubackRefusal", Permits: "5.0:3.9.3,5.0:3.14.2.1",
		Values: values(SubackRefusalExact, SubackRefusal0x80, SubackRefusal0x83, SubackRefusalClose),
		About:  "Whether a refused filter gets a specific Reason Code, gets a generic one or closes the connection.",
	},
	{
		Name: "unsubscribe-invalid", Field: "UnsubscribeInvalid", Permits: "5.0:3.11.3",
		Values: values(UnsubscribeInvalidAbsent, UnsubscribeInvalidRefused),
		About:  "Whether an UNSUBSCRIBE with an invalid filter is answered with No subscription existed or is refused.",
	},
	{
		Name: "denied-subscribe", Field: "DeniedSubscribe", Permits: "3.1.1:4.7.3,5.0:4.7.3",
		Values: values(DeniedSubscribeRefused, DeniedSubscribeGranted),
		About:  "Whether an unauthorized filter is refused, or is granted but receives no messages.",
	},
	{
		Name: "denied-unsubscribe", Field: "DeniedUnsubscribe", Permits: "5.0:3.11.3",
		Values: values(DeniedUnsubscribeAccepted, DeniedUnsubscribeRefused),
		About:  "Whether an UNSUBSCRIBE with an unauthorized filter is processed normally or refused.",
	},
	{
		Name: "share-dispatch", Field: "ShareDispatch", Permits: "5.0:4.8.2",
		Values: values(ShareDispatchTurns, ShareDispatchRandom, ShareDispatchSticky, ShareDispatchPublisher),
		About:  "How the server selects the member that gets a message of a Shared Subscription.",
	},
	{
		Name: "share-offline", Field: "ShareAway", Permits: "5.0:4.8.2",
		Values: values(ShareAwayLast, ShareAwayCounted),
		About:  "Whether offline members are selected only when no member is connected, or like all others.",
	},
	{
		Name: "share-busy", Field: "ShareBusy", Permits: "5.0:4.8.2",
		Values: values(ShareBusyWaits, ShareBusyOthers),
		About:  "Whether a message is queued for a member whose send quota is used up, or goes to another member.",
	},
	{
		Name: "share-redelivery", Field: "ShareRedelivery", Permits: "5.0:4.8.2",
		Values: values(ShareRedeliverySessionEnd, ShareRedeliveryAtOnce, ShareRedeliveryNever),
		About:  "When a QoS 1 message that a disconnected member has not acknowledged is redelivered to another member.",
	},
	{
		Name: "share-order", Field: "ShareOrder", Permits: "5.0:4.6",
		Values: values(ShareOrderPublished, ShareOrderLatestFirst),
		About:  "The order in which a member receives its queued messages.",
	},
	{
		Name: "share-joining", Field: "ShareJoining", Permits: "5.0:4.8.2",
		Values: values(ShareJoiningLater, ShareJoiningWaiting),
		About:  "Whether a new member gets the messages queued for offline members, or only later ones.",
	},
	{
		Name: "share-qos0-sent", Field: "ShareQoS0Sent", Permits: "5.0:4.8.2",
		Values: values(ShareQoS0SentDone, ShareQoS0SentRepeated),
		About:  "Whether the last QoS 0 message sent to a member whose connection breaks is also sent to another member.",
	},
	{
		Name: "share-too-large", Field: "ShareTooLarge", Permits: "5.0:3.1.2.11.4",
		Values: values(ShareTooLargeOthers, ShareTooLargeNobody),
		About:  "Whether a message that is too large for the selected member goes to another member or is discarded.",
	},
	{
		Name: "share-311-retained", Field: "Share311Retained", Permits: "3.1.1:4.7",
		Values: values(Share311RetainedNone, Share311RetainedCreator, Share311RetainedEach),
		About:  "Which MQTT 3.1.1 members get the retained messages when they join a Shared Subscription.",
	},
	{
		Name: "share-versions", Field: "ShareVersions", Permits: "3.1.1:4.7,5.0:4.8",
		Values: values(ShareVersionsTogether, ShareVersionsApart),
		About:  "Whether MQTT 3.1.1 and MQTT 5.0 clients share the same groups or form separate ones.",
	},
	{
		Name: "share-cross-user", Field: "ShareStrangers", Permits: "3.1.1:5.4.2,5.0:4.8.2,5.0:5.4.2",
		Values: values(ShareStrangersMembers, ShareStrangersRefused),
		About:  "Whether a user may join a Shared Subscription that another user created.",
	},
	{
		Name: "share-forms", Field: "ShareForms", Permits: "3.1.1:4.7.2,5.0:4.7.2",
		Values: values(ShareFormsPlain, ShareFormsRefused, ShareFormsGrouped),
		About:  "What non-standard prefixes for shared subscriptions mean, such as $queue/ and $share:name:.",
	},
}
