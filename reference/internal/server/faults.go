package server

import "github.com/mqttcheck/mqttcheck/reference/packet"

// Faults are the deviations of a server from the specifications. The zero value is a
// correct server: each rule stands in the server's own code, and a fault only
// overrides it. Package defects fills them in.
type Faults struct {
	// The general seams, in the order in which a PUBLISH and its delivery pass them.

	// Event sees each event, after the timers that are due, and reports whether it has dealt with it.
	Event When2[*Server, Event]
	// Bytes sees what comes on a connection, and reports whether it has dealt with it.
	Bytes When3[*Server, *Conn, []byte]
	// Frame sees the first byte and the body of a packet before it is decoded, and reports
	// whether it has dealt with it.
	Frame When4[*Server, *Conn, byte, []byte]
	// Incoming replaces a decoded packet other than CONNECT; nil has it ignored.
	Incoming Override2[*Server, *Conn, packet.Packet]
	// Publish may change the message of an accepted PUBLISH, and reports whether it has dealt with it.
	Publish When4[*Server, *Conn, *packet.Publish, *Message]
	// PacketID replaces the Packet Identifier of a delivery or an acknowledgement.
	PacketID Override1[packet.Type, uint16]
	// DropsMessage may change a message before it is routed, and reports whether it is lost.
	DropsMessage When[*Message]
	// Retain reports whether it has updated the retained messages in the server's place.
	Retain When2[*Server, *Message]
	// Recipients changes which subscriptions match a message.
	Recipients Edit3[*Server, *Message, *Recipients]
	// Delivery changes a new delivery; it also gets all subscriptions of the Session that match.
	Delivery Edit2[*Delivery, []*Subscription]
	// Publication changes the PUBLISH of a delivery.
	Publication Edit3[*Server, *Delivery, *packet.Publish]
	// Outgoing replaces any packet that the server sends.
	Outgoing Substitute
	// Encoded replaces the bytes of any packet that the server sends.
	Encoded Override2[*Conn, packet.Packet, []byte]

	// Limits and transport.

	// Limits changes, once, the limits that the server enforces.
	Limits Edit[*Limits]
	// ClientLimits changes the limits that a CONNECT of MQTT 5.0 has set.
	ClientLimits Edit[*Conn]
	// WebSocket replaces the decisions about WebSocket.
	WebSocket Override[WebSocket]
	// Shell holds the faults that concern sockets.
	Shell Shell

	// Errors, and the size of packets.

	// Tolerated has the rules of format that are not enforced.
	Tolerated map[packet.Rule]bool
	// Malformed reports whether it has dealt with a packet that does not decode.
	Malformed When3[*Server, *Conn, *packet.Error]
	// SurvivesError keeps a connection after an error of the client.
	SurvivesError When2[*Conn, packet.ReasonCode]
	// LeavesOpen stops serving a connection without closing it.
	LeavesOpen When[Ending]
	// CountedSize replaces the size that is held against the client's Maximum Packet Size.
	CountedSize Override1[packet.Packet, int]
	// SendsOversized sends a packet above the client's Maximum Packet Size.
	SendsOversized When[packet.Packet]
	// KeepsReasonString leaves the Reason String in an answer that is too large with it.
	KeepsReasonString When[packet.Type]
	// KeepsUserProperties leaves the User Properties in an answer that is too large with them.
	KeepsUserProperties When[packet.Type]
	// IgnoresProblemInfo explains an answer to a client that set Request Problem Information to 0.
	IgnoresProblemInfo When[packet.Type]

	// CONNECT, CONNACK and Keep Alive.

	// Connect replaces a decoded CONNECT.
	Connect Override[*packet.Connect]
	// AnswersMalformedConnect sends CONNACK for a malformed CONNECT of MQTT 3.1.1.
	AnswersMalformedConnect When[packet.Rule]
	// SurvivesMalformedConnect keeps the connection after a malformed CONNECT.
	SurvivesMalformedConnect When[packet.Rule]
	// RejectsClientID refuses a Client Identifier that is in order.
	RejectsClientID When[string]
	// AcceptsEmptyClientID accepts an empty one with Clean Session 0.
	AcceptsEmptyClientID bool
	// AssignedID replaces the Client Identifier that the server makes.
	AssignedID Override[string]
	// AcceptsAnyCredentials accepts a wrong or missing User Name and password.
	AcceptsAnyCredentials bool
	// Admission reports whether it has refused a CONNECT that is in order.
	Admission When3[*Server, *Conn, *packet.Connect]
	// Refusal may change a CONNACK that refuses, and reports whether it is left out.
	Refusal When3[*Conn, Refusal, *packet.Connack]
	// AfterRefusal runs instead of the close that follows a refusal.
	AfterRefusal Edit2[*Server, *Conn]
	// Announced changes the properties of a CONNACK that accepts.
	Announced Edit[*packet.Properties]
	// SessionPresent replaces Session Present, given Clean Start.
	SessionPresent Override1[bool, bool]
	// OmitsConnack leaves an accepted CONNECT unanswered.
	OmitsConnack When[*packet.Connect]
	// Accepted reorders what an accepted CONNECT sends, of which so many outputs are its CONNACK.
	Accepted Edit2[[]Output, int]
	// Silence replaces the seconds that a client may be silent, given its Keep Alive; 0 is for ever.
	Silence Override1[uint16, float64]

	// Enhanced authentication.

	// AcceptsUnknownMethod accepts a client whose Authentication Method is unknown.
	AcceptsUnknownMethod bool
	// AcceptsOtherMethod accepts an AUTH that does not name the method of the CONNECT.
	AcceptsOtherMethod When2[*Conn, *packet.Auth]
	// ContinuesAuthOn takes another Reason Code for Continue authentication.
	ContinuesAuthOn When[packet.ReasonCode]
	// AcceptsFailedAuth accepts a client that has not proved who it is.
	AcceptsFailedAuth When[*Conn]
	// IgnoresDisconnectInAuth ignores DISCONNECT before CONNACK.
	IgnoresDisconnectInAuth bool
	// SurvivesFailedReauth keeps the connection after a failed re-authentication.
	SurvivesFailedReauth bool

	// Sessions and DISCONNECT.

	// SkipsTakeover leaves the older connection of a Client Identifier open.
	SkipsTakeover When[*Conn]
	// StartsClean replaces whether a stored Session is discarded, given whether its client was connected.
	StartsClean Override2[*packet.Connect, bool, bool]
	// Attached sees a Session get its connection, and whether it is resumed.
	Attached Edit3[*Server, *Session, bool]
	// Detached sees a Session lose its connection.
	Detached Edit3[*Server, *Session, Ending]
	// SessionEnded sees a Session that has ended.
	SessionEnded Edit2[*Server, *Session]
	// SessionExpiry replaces the seconds by which a Session outlives a connection.
	SessionExpiry Override1[*Conn, uint32]
	// DisconnectExpiry replaces the Session Expiry Interval of DISCONNECT, given the earlier one.
	DisconnectExpiry Override1[uint32, uint32]
	// AcceptsRaisedExpiry lets DISCONNECT raise a Session Expiry Interval of 0.
	AcceptsRaisedExpiry bool
	// StaysOpenAfterDisconnect does not close the connection after the client's DISCONNECT.
	StaysOpenAfterDisconnect bool

	// Wills.

	// Will replaces the will of a CONNECT, which is nil where it has none.
	Will Override2[*Session, *packet.Connect, *Will]
	// LeavesWill replaces whether DISCONNECT with a code asks for the will.
	LeavesWill Override1[packet.ReasonCode, bool]
	// PublishesWill replaces whether the end of a connection makes its will due.
	PublishesWill Override2[*Conn, Ending, bool]
	// WillDelay replaces the seconds that a will waits, given its delay and the Session Expiry Interval.
	WillDelay Override2[uint32, uint32, uint32]
	// KeepsWillOnResume keeps a delayed will when the client is back in time.
	KeepsWillOnResume bool
	// DropsWillWithSession loses a delayed will when its Session ends.
	DropsWillWithSession bool
	// DuplicatesWill publishes each will twice.
	DuplicatesWill bool

	// PUBLISH from a client.

	// RefusesAlias replaces whether a Topic Alias is invalid, given the maximum.
	RefusesAlias Override2[uint16, int, bool]
	// IgnoresAlias does not store the Topic Alias that a PUBLISH sets.
	IgnoresAlias When2[*Conn, *packet.Publish]
	// UnknownAlias reports whether it has given a Topic Name to a PUBLISH whose alias has none.
	UnknownAlias When[*packet.Publish]
	// IgnoresMaximumQoS accepts publications and wills above the Maximum QoS.
	IgnoresMaximumQoS bool
	// IgnoresRetainAvailable accepts RETAIN 1 where retained messages are not available.
	IgnoresRetainAvailable bool
	// IgnoresPermissions lets every user publish and receive everything.
	IgnoresPermissions bool
	// IgnoresReadPermissions lets every user receive everything.
	IgnoresReadPermissions bool
	// NeverRemoves are the kinds of records that stay in the store when their state has ended.
	NeverRemoves []RecordKind
	// DeliversDenied delivers a topic that the user may not receive to a filter that it was granted.
	DeliversDenied bool
	// OmitsDeniedAck leaves a PUBLISH that is not authorized unanswered.
	OmitsDeniedAck bool
	// ForwardsQoS2Duplicates forwards a QoS 2 PUBLISH again that awaits PUBREL.
	ForwardsQoS2Duplicates bool
	// KeepsReleasedID keeps a Packet Identifier in use after PUBREL.
	KeepsReleasedID bool
	// OmitsUnknownPubcomp leaves a PUBREL for an unknown Packet Identifier unanswered.
	OmitsUnknownPubcomp bool

	// Retained messages.

	// SendsRetained replaces whether SUBSCRIBE gets them, given Retain Handling and whether the
	// subscription existed.
	SendsRetained Override2[byte, bool, bool]
	// RetainedMatches replaces whether a Topic Filter matches the Topic Name of one.
	RetainedMatches Override2[string, string, bool]
	// RetainedFound replaces those that a subscription gets.
	RetainedFound Override[[]*Message]
	// SendsRetainedToShared sends them to a Session that joins a Shared Subscription.
	SendsRetainedToShared bool

	// Deliveries.

	// NoLocal replaces whether a subscription with No Local is denied a message.
	NoLocal Override2[*Subscription, *Message, bool]
	// SplitsOverlap sends a copy for each of several matching subscriptions, whatever the policy.
	SplitsOverlap When[[]*Subscription]
	// DropsOffline may change a delivery to an offline client, and reports whether it is lost.
	DropsOffline When[*Delivery]
	// NextInQueue replaces the index of the queued delivery that is sent next.
	NextInQueue Override1[[]*Delivery, int]
	// IgnoresExpiry keeps a message beyond its Message Expiry Interval.
	IgnoresExpiry When[*Message]
	// ExceedsQuota sends a delivery although the send quota is used up.
	ExceedsQuota When[*Delivery]
	// ReusesPacketID gives a delivery a Packet Identifier that is in use.
	ReusesPacketID bool
	// Discarded runs instead of finishing a delivery that is too large for the client.
	Discarded Edit3[*Server, *Conn, *Delivery]
	// NextAlias replaces a new Topic Alias of the server.
	NextAlias Override[uint16]
	// SetsUnsentAlias counts an alias as set by a PUBLISH that is too large to be sent.
	SetsUnsentAlias bool
	// AliasSet sees a new Topic Alias of the server with its Topic Name.
	AliasSet Edit3[*Conn, uint16, string]

	// Acknowledgements from a client.

	// IgnoresAck keeps a delivery in flight after its last acknowledgement.
	IgnoresAck When[*Delivery]
	// AcceptsAnyAck finishes a delivery on the acknowledgement of another QoS.
	AcceptsAnyAck bool
	// IgnoresPubrecCode takes a PUBREC that refuses for one that accepts.
	IgnoresPubrecCode bool
	// ForgetsPubrec does not record that PUBREC came.
	ForgetsPubrec bool
	// OmitsPubrel leaves PUBREC unanswered.
	OmitsPubrel When[*Conn]
	// KeepsQuota gives no send quota back for an acknowledgement that ends an exchange.
	KeepsQuota When[*packet.Ack]
	// ReturnsQuotaAtPubrec gives the send quota back before PUBCOMP.
	ReturnsQuotaAtPubrec bool
	// RaisesQuota lets the send quota grow above its initial value.
	RaisesQuota bool

	// Retransmission.

	// RetransmitsLive retransmits to a client of MQTT 5.0 that stays connected.
	RetransmitsLive When[*Delivery]
	// RetransmissionOrder replaces the order of what is retransmitted.
	RetransmissionOrder Override[[]*Delivery]
	// SkipsRetransmission does not retransmit a delivery in flight.
	SkipsRetransmission When2[*Conn, *Delivery]
	// ExpiresInFlight drops a delivery in flight whose message has expired.
	ExpiresInFlight bool
	// RetransmitsBeyondQuota retransmits although the send quota is used up.
	RetransmitsBeyondQuota bool
	// Retransmission changes a delivery whose PUBLISH or PUBREL is about to be retransmitted.
	Retransmission Edit2[*Session, *Delivery]

	// SUBSCRIBE and UNSUBSCRIBE.

	// Subscriptions replaces those that a SUBSCRIBE asks for.
	Subscriptions Override[[]packet.Subscription]
	// SubscriptionID replaces the Subscription Identifier, given the index and the text of the filter.
	SubscriptionID Override3[*Session, int, string, uint32]
	// AcceptsBadFilter grants a Topic Filter that is not valid.
	AcceptsBadFilter When2[string, error]
	// IgnoresWildcardAvailable grants wildcards where they are not available.
	IgnoresWildcardAvailable bool
	// IgnoresIdentifiersAvailable accepts Subscription Identifiers where they are not available.
	IgnoresIdentifiersAvailable bool
	// GrantedQoS replaces the granted QoS, given the one that was asked for.
	GrantedQoS Override1[byte, byte]
	// KeepsOldSubscription sees a subscription and its replacement, and reports whether the old one stays.
	KeepsOldSubscription When3[*Server, *Subscription, *Subscription]
	// StoredFilter replaces the Topic Filter that messages are matched against.
	StoredFilter Override[string]
	// OmitsSuback leaves a SUBSCRIBE unanswered.
	OmitsSuback When[*packet.Subscribe]
	// UnsubscribeFilters replaces the Topic Filters of an UNSUBSCRIBE.
	UnsubscribeFilters Override[[]string]
	// UnsubscribeFinds replaces the subscriptions that one of them removes.
	UnsubscribeFinds Override2[*Session, string, []*Subscription]
	// Unsubscribed sees a subscription that UNSUBSCRIBE has removed.
	Unsubscribed Edit2[*Session, *Subscription]
	// OmitsIdleUnsuback leaves an UNSUBSCRIBE that removes nothing unanswered.
	OmitsIdleUnsuback bool

	// Shared Subscriptions.

	// ParseShared is used in the place of topic.ParseShared.
	ParseShared func(filter string) (name, inner string, shared bool, err error)
	// IgnoresSharedAvailable grants them where they are not available.
	IgnoresSharedAvailable bool
	// AcceptsSharedNoLocal grants one with No Local.
	AcceptsSharedNoLocal bool
	// ShareID replaces what identifies one, given ShareName and Topic Filter.
	ShareID Override2[string, string, string]
	// ShareJoined sees a new member.
	ShareJoined Edit2[*Server, *Subscription]
	// ShareLeft sees a member that has left.
	ShareLeft Edit3[*Server, *Share, *Subscription]
	// ShareRecipients replaces the members that get a message.
	ShareRecipients Override3[*Server, *Share, *Message, []*Subscription]
	// Redelivers replaces whether another member may get what one has left unacknowledged.
	Redelivers Override1[*Delivery, bool]
}
