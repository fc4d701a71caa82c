package policy

// The policies that are a choice. Each is described in its Info.
type (
	Versions              string // versions
	EmptyClientID         string // empty-client-id
	UnknownLevel          string // unknown-level
	MalformedConnect      string // malformed-connect
	Disconnects           string // disconnects
	DeniedPublish         string // denied-publish
	QoS0Offline           string // qos0-offline
	QoS0WhileBlocked      string // qos0-while-blocked
	QoS2Onward            string // qos2-onward
	UnknownAcks           string // unknown-acks
	RetainQoS0            string // retain-qos0
	Overlap               string // overlap
	NoMatchingSubscribers string // no-matching-subscribers
	PayloadFormat         string // payload-format
	Diagnostics           string // diagnostics
	OutgoingAliases       string // outgoing-aliases
	UnsubscribeBuffered   string // unsubscribe-buffered
	Share311              string // share-311
	Sys                   string // sys
	DollarTopics          string // dollar-topics
	Subprotocol           string // subprotocol
	ServerReference       string // server-reference
	Welcome               string // welcome
	RetainedOrder         string // retained-order
	Acknowledges          string // acknowledges
	PacketIDs             string // packet-ids
	Announce              string // announce
	Overtaking            string // overtaking
	Segments              string // segments
	ResentIdentifiers     string // resent-identifiers
	DowngradedDuplicates  string // downgraded-duplicates
	NoLocalRetained       string // no-local-retained
	NoLocalOverlap        string // no-local-overlap
	IdentifierInUse       string // identifier-in-use
	SubackRefusal         string // suback-refusal
	UnsubscribeInvalid    string // unsubscribe-invalid
	DeniedSubscribe       string // denied-subscribe
	DeniedUnsubscribe     string // denied-unsubscribe
	ShareDispatch         string // share-dispatch
	ShareAway             string // share-away
	ShareBusy             string // share-busy
	ShareRedelivery       string // share-redelivery
	ShareOrder            string // share-order
	ShareJoining          string // share-joining
	ShareQoS0Sent         string // share-qos0-sent
	ShareTooLarge         string // share-too-large
	Share311Retained      string // share-311-retained
	ShareVersions         string // share-versions
	ShareStrangers        string // share-strangers
	ShareForms            string // share-forms
	Clock                 string // clock
	Resumption            string // resumption
	Notices               string // notices
	Everything            string // everything
	Limits                string // limits
	Wills                 string // wills
	EmptyWill             string // empty-will
	Answers               string // answers
	AnswerForms           string // answer-forms
	ReasonCodes           string // reason-codes
	Pings                 string // pings
	Reminders             string // reminders
	Departures            string // departures
	Closes                string // closes
	HalfClose             string // half-close
	Refusals              string // refusals
	Requests              string // requests
	Rigor                 string // rigor
	ExpiredRetained311    string // expired-retained-311
	TopicAccess           string // topic-access
	FullCode              string // full-code
	Reconnects            string // reconnects
	EmptySubscribe        string // empty-subscribe
	QoS0Pace              string // qos0-pace
)

// Their values; the first of each is the default.
const (
	VersionsBoth Versions = "both"
	Versions311  Versions = "3.1.1"
	Versions5    Versions = "5"

	EmptyClientIDAssign EmptyClientID = "assign"
	EmptyClientIDRefuse EmptyClientID = "refuse"

	UnknownLevel1     UnknownLevel = "1"
	UnknownLevel0x84  UnknownLevel = "0x84"
	UnknownLevelClose UnknownLevel = "close"

	MalformedConnectConnack MalformedConnect = "connack"
	MalformedConnectClose   MalformedConnect = "close"

	DisconnectsAlways Disconnects = "always"
	DisconnectsNever  Disconnects = "never"

	DeniedPublishAck   DeniedPublish = "ack"
	DeniedPublishClose DeniedPublish = "close"

	QoS0OfflineDrop QoS0Offline = "drop"
	QoS0OfflineKeep QoS0Offline = "keep"

	QoS0WhileBlockedSend QoS0WhileBlocked = "send"
	QoS0WhileBlockedHold QoS0WhileBlocked = "hold"

	QoS2OnwardPublish QoS2Onward = "publish"
	QoS2OnwardPubrel  QoS2Onward = "pubrel"

	UnknownAcksAnswer UnknownAcks = "answer"
	UnknownAcksClose  UnknownAcks = "close"

	RetainQoS0Keep RetainQoS0 = "keep"
	RetainQoS0Drop RetainQoS0 = "drop"

	OverlapOnce Overlap = "once"
	OverlapEach Overlap = "each"

	NoMatchingSubscribersReport  NoMatchingSubscribers = "report"
	NoMatchingSubscribersSuccess NoMatchingSubscribers = "success"

	PayloadFormatIgnored PayloadFormat = "ignored"
	PayloadFormatChecked PayloadFormat = "checked"
	PayloadFormatClose   PayloadFormat = "close"

	DiagnosticsFailures Diagnostics = "failures"
	DiagnosticsAlways   Diagnostics = "always"
	DiagnosticsNone     Diagnostics = "none"

	OutgoingAliasesUse   OutgoingAliases = "use"
	OutgoingAliasesNever OutgoingAliases = "never"

	UnsubscribeBufferedKeep UnsubscribeBuffered = "keep"
	UnsubscribeBufferedDrop UnsubscribeBuffered = "drop"

	Share311Grouped Share311 = "grouped"
	Share311Plain   Share311 = "plain"
	Share311Refused Share311 = "refused"

	SysSome Sys = "some"
	SysNone Sys = "none"

	DollarTopicsExchanged DollarTopics = "exchanged"
	DollarTopicsReserved  DollarTopics = "reserved"
	DollarTopicsRefused   DollarTopics = "refused"
	DollarTopicsOpen      DollarTopics = "open"

	SubprotocolRequired Subprotocol = "required"
	SubprotocolOptional Subprotocol = "optional"

	ServerReferenceNone     ServerReference = "none"
	ServerReferenceConnect  ServerReference = "connect"
	ServerReferenceShutdown ServerReference = "shutdown"

	WelcomeAfterSuback  Welcome = "after-suback"
	WelcomeBeforeSuback Welcome = "before-suback"
	WelcomeLater        Welcome = "later"

	RetainedOrderAsRetained  RetainedOrder = "as-retained"
	RetainedOrderNewestFirst RetainedOrder = "newest-first"

	AcknowledgesLast  Acknowledges = "last"
	AcknowledgesFirst Acknowledges = "first"
	AcknowledgesEarly Acknowledges = "early"

	PacketIDsRising PacketIDs = "rising"
	PacketIDsLowest PacketIDs = "lowest"

	AnnounceNeeded Announce = "needed"
	AnnounceAll    Announce = "all"

	OvertakingNever   Overtaking = "never"
	OvertakingByTopic Overtaking = "by-topic"
	OvertakingFreely  Overtaking = "freely"

	SegmentsWhole Segments = "whole"
	SegmentsBytes Segments = "bytes"

	ResentIdentifiersFirst   ResentIdentifiers = "first"
	ResentIdentifiersCurrent ResentIdentifiers = "current"

	DowngradedDuplicatesNo  DowngradedDuplicates = "no"
	DowngradedDuplicatesYes DowngradedDuplicates = "yes"

	NoLocalRetainedWithheld NoLocalRetained = "withheld"
	NoLocalRetainedSent     NoLocalRetained = "sent"

	NoLocalOverlapOwn NoLocalOverlap = "own"
	NoLocalOverlapAny NoLocalOverlap = "any"

	IdentifierInUseAccepted IdentifierInUse = "accepted"
	IdentifierInUseRefused  IdentifierInUse = "refused"

	SubackRefusalExact SubackRefusal = "exact"
	SubackRefusal0x80  SubackRefusal = "0x80"
	SubackRefusal0x83  SubackRefusal = "0x83"
	SubackRefusalClose SubackRefusal = "close"

	UnsubscribeInvalidAbsent  UnsubscribeInvalid = "absent"
	UnsubscribeInvalidRefused UnsubscribeInvalid = "refused"

	DeniedSubscribeRefused DeniedSubscribe = "refused"
	DeniedSubscribeGranted DeniedSubscribe = "granted"

	DeniedUnsubscribeAccepted DeniedUnsubscribe = "accepted"
	DeniedUnsubscribeRefused  DeniedUnsubscribe = "refused"

	ShareDispatchTurns     ShareDispatch = "turns"
	ShareDispatchRandom    ShareDispatch = "random"
	ShareDispatchSticky    ShareDispatch = "sticky"
	ShareDispatchPublisher ShareDispatch = "publisher"

	ShareAwayLast    ShareAway = "last"
	ShareAwayCounted ShareAway = "counted"

	ShareBusyWaits  ShareBusy = "waits"
	ShareBusyOthers ShareBusy = "others"

	ShareRedeliverySessionEnd ShareRedelivery = "session-end"
	ShareRedeliveryAtOnce     ShareRedelivery = "at-once"
	ShareRedeliveryNever      ShareRedelivery = "never"

	ShareOrderPublished   ShareOrder = "published"
	ShareOrderLatestFirst ShareOrder = "latest-first"

	ShareJoiningLater   ShareJoining = "later"
	ShareJoiningWaiting ShareJoining = "waiting"

	ShareQoS0SentDone     ShareQoS0Sent = "done"
	ShareQoS0SentRepeated ShareQoS0Sent = "repeated"

	ShareTooLargeOthers ShareTooLarge = "others"
	ShareTooLargeNobody ShareTooLarge = "nobody"

	Share311RetainedNone    Share311Retained = "none"
	Share311RetainedCreator Share311Retained = "creator"
	Share311RetainedEach    Share311Retained = "each"

	ShareVersionsTogether ShareVersions = "together"
	ShareVersionsApart    ShareVersions = "apart"

	ShareStrangersMembers ShareStrangers = "members"
	ShareStrangersRefused ShareStrangers = "refused"

	ShareFormsPlain   ShareForms = "plain"
	ShareFormsRefused ShareForms = "refused"
	ShareFormsGrouped ShareForms = "grouped"

	ClockExact   Clock = "exact"
	ClockSeconds Clock = "seconds"

	ResumptionAtOnce Resumption = "at-once"
	ResumptionLater  Resumption = "later"
	ResumptionPaced  Resumption = "paced"

	NoticesNone Notices = "none"
	NoticesQoS0 Notices = "qos0"
	NoticesQoS2 Notices = "qos2"

	EverythingGranted Everything = "granted"
	EverythingRefused Everything = "refused"

	LimitsWide   Limits = "wide"
	LimitsNarrow Limits = "narrow"

	WillsAtOnce   Wills = "at-once"
	WillsPeriodic Wills = "periodic"

	EmptyWillAccepted EmptyWill = "accepted"
	EmptyWillRefused  EmptyWill = "refused"

	AnswersOrdered Answers = "ordered"
	AnswersFreely  Answers = "freely"

	AnswerFormsShort AnswerForms = "short"
	AnswerFormsLong  AnswerForms = "long"

	ReasonCodesExact   ReasonCodes = "exact"
	ReasonCodesGeneral ReasonCodes = "general"

	PingsOrdered Pings = "ordered"
	PingsAtOnce  Pings = "at-once"

	RemindersNone Reminders = "none"
	Reminders311  Reminders = "3.1.1"

	DeparturesAtOnce Departures = "at-once"
	DeparturesLater  Departures = "later"

	ClosesOrderly Closes = "orderly"
	ClosesLate    Closes = "late"
	ClosesDelayed Closes = "delayed"
	ClosesReset   Closes = "reset"

	HalfCloseAnswered HalfClose = "answered"
	HalfCloseEnds     HalfClose = "ends"

	RefusalsConnack Refusals = "connack"
	RefusalsClose   Refusals = "close"

	RequestsOrdered Requests = "ordered"
	RequestsLater   Requests = "later"
	RequestsUneven  Requests = "uneven"

	RigorFull    Rigor = "full"
	RigorLenient Rigor = "lenient"

	ExpiredRetained311Withheld ExpiredRetained311 = "withheld"
	ExpiredRetained311Sent     ExpiredRetained311 = "sent"

	TopicAccessAll       TopicAccess = "all"
	TopicAccessBench     TopicAccess = "bench"
	TopicAccessMqttcheck TopicAccess = "mqttcheck"

	FullCode3 FullCode = "3"
	FullCode5 FullCode = "5"

	ReconnectsAny         Reconnects = "any"
	ReconnectsOnceASecond Reconnects = "once-a-second"

	EmptySubscribeClose  EmptySubscribe = "close"
	EmptySubscribeSuback EmptySubscribe = "suback"

	QoS0PaceAtOnce QoS0Pace = "at-once"
	QoS0PaceSlow   QoS0Pace = "slow"
)
