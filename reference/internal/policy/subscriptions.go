package policy

// subscriptions are the policies about subscriptions.
var subscriptions = []Info{
	{
		Name: "resent-identifiers", Field: "ResentIdentifiers", Permits: "5.0:3.8.4",
		Values: values(ResentIdentifiersFirst, ResentIdentifiersCurrent),
		About:  "Which Subscription Identifiers a message has that is sent again after its subscription got another.",
	},
	{
		Name: "downgraded-duplicates", Field: "DowngradedDuplicates", Permits: "3.1.1:3.8.4,5.0:3.8.4",
		Values: values(DowngradedDuplicatesNo, DowngradedDuplicatesYes),
		About:  "Whether a message published at QoS 1 is sent twice to a subscription at QoS 0.",
	},
	{
		Name: "no-local-retained", Field: "NoLocalRetained", Permits: "5.0:3.8.3.1",
		Values: values(NoLocalRetainedWithheld, NoLocalRetainedSent),
		About:  "Whether No Local keeps the client's own retained messages from it when it subscribes.",
	},
	{
		Name: "no-local-overlap", Field: "NoLocalOverlap", Permits: "5.0:3.8.3.1",
		Values: values(NoLocalOverlapOwn, NoLocalOverlapAny),
		About:  "Whether No Local holds for its own subscription only, or for all of the client that match.",
	},
	{
		Name: "identifier-in-use", Field: "IdentifierInUse", Permits: "5.0:3.4.2.1,5.0:3.9.3,5.0:3.11.3",
		Values: values(IdentifierInUseAccepted, IdentifierInUseRefused),
		About: "How a SUBSCRIBE, an UNSUBSCRIBE or a PUBLISH at QoS 1 is answered whose Packet Identifier an open " +
			"publication of the client has.",
	},
	{
		Name: "suback-refusal", Field: "SubackRefusal", Permits: "5.0:3.9.3,5.0:3.14.2.1",
		Values: values(SubackRefusalExact, SubackRefusal0x80, SubackRefusal0x83, SubackRefusalClose),
		About:  "Whether a refused filter gets a SUBACK that says why, one that does not, or closes the connection.",
	},
	{
		Name: "unsubscribe-invalid", Field: "UnsubscribeInvalid", Permits: "5.0:3.11.3",
		Values: values(UnsubscribeInvalidAbsent, UnsubscribeInvalidRefused),
		About:  "Whether UNSUBSCRIBE for what can be no filter finds no subscription or is refused.",
	},
	{
		Name: "denied-subscribe", Field: "DeniedSubscribe", Permits: "3.1.1:4.7.3,5.0:4.7.3",
		Values: values(DeniedSubscribeRefused, DeniedSubscribeGranted),
		About:  "Whether a filter that a user may not subscribe to is refused, or granted and brings nothing.",
	},
	{
		Name: "denied-unsubscribe", Field: "DeniedUnsubscribe", Permits: "5.0:3.11.3",
		Values: values(DeniedUnsubscribeAccepted, DeniedUnsubscribeRefused),
		About: "Whether UNSUBSCRIBE for a filter that a user may not subscribe to is carried out like any other, or " +
			"refused.",
	},
	{
		Name: "share-dispatch", Field: "ShareDispatch", Permits: "5.0:4.8.2",
		Values: values(ShareDispatchTurns, ShareDispatchRandom, ShareDispatchSticky, ShareDispatchPublisher),
		About:  "How the member is chosen that gets a message of a Shared Subscription.",
	},
	{
		Name: "share-away", Field: "ShareAway", Permits: "5.0:4.8.2",
		Values: values(ShareAwayLast, ShareAwayCounted),
		About:  "Whether members that are away get messages only when none is connected, or as all others.",
	},
	{
		Name: "share-busy", Field: "ShareBusy", Permits: "5.0:4.8.2",
		Values: values(ShareBusyWaits, ShareBusyOthers),
		About:  "Whether a message waits for a member that takes no more at the moment, or goes to another.",
	},
	{
		Name: "share-redelivery", Field: "ShareRedelivery", Permits: "5.0:4.8.2",
		Values: values(ShareRedeliverySessionEnd, ShareRedeliveryAtOnce, ShareRedeliveryNever),
		About:  "When another member gets what one that is gone has not acknowledged at QoS 1.",
	},
	{
		Name: "share-order", Field: "ShareOrder", Permits: "5.0:4.6",
		Values: values(ShareOrderPublished, ShareOrderLatestFirst),
		About:  "In which order a member gets what has waited for it.",
	},
	{
		Name: "share-joining", Field: "ShareJoining", Permits: "5.0:4.8.2",
		Values: values(ShareJoiningLater, ShareJoiningWaiting),
		About: "Whether a member that joins gets what waits for members that are away, or only what is published " +
			"later.",
	},
	{
		Name: "share-qos0-sent", Field: "ShareQoS0Sent", Permits: "5.0:4.8.2",
		Values: values(ShareQoS0SentDone, ShareQoS0SentRepeated),
		About: "Whether a message at QoS 0 that was last sent to a member whose connection breaks goes to another as " +
			"well.",
	},
	{
		Name: "share-too-large", Field: "ShareTooLarge", Permits: "5.0:3.1.2.11.4",
		Values: values(ShareTooLargeOthers, ShareTooLargeNobody),
		About:  "Who gets a message that is too large for the member whose turn it is.",
	},
	{
		Name: "share-311-retained", Field: "Share311Retained", Permits: "3.1.1:4.7",
		Values: values(Share311RetainedNone, Share311RetainedCreator, Share311RetainedEach),
		About:  "Which members that join in MQTT 3.1.1 get the retained messages.",
	},
	{
		Name: "share-versions", Field: "ShareVersions", Permits: "3.1.1:4.7,5.0:4.8",
		Values: values(ShareVersionsTogether, ShareVersionsApart),
		About:  "Whether clients of MQTT 3.1.1 are members of the groups of MQTT 5.0, or get messages by themselves.",
	},
	{
		Name: "share-strangers", Field: "ShareStrangers", Permits: "3.1.1:5.4.2,5.0:4.8.2,5.0:5.4.2",
		Values: values(ShareStrangersMembers, ShareStrangersRefused),
		About:  "Whether a user may join the group that another user has made.",
	},
	{
		Name: "share-forms", Field: "ShareForms", Permits: "3.1.1:4.7.2,5.0:4.7.2",
		Values: values(ShareFormsPlain, ShareFormsRefused, ShareFormsGrouped),
		About: "What the forms mean that were once proposed for shared subscriptions, such as $queue/ and " +
			"$share:name:.",
	},
}
