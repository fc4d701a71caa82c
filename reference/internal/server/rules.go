package server

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// Rules are the decisions that the server takes along the way, each with the
// answer that the specification demands. A Defect replaces one of them; no
// other code knows of defects.
type Rules struct {
	packetRules
	connectRules
	sessionRules
	publishRules
	retainRules
	deliverRules
	subscribeRules
	WebSocket WebSocket
	Shell     Shell
}

// packetRules are about packets of any type.
type packetRules struct {
	Tolerated           map[packet.Rule]bool                                      // format rules that are not enforced
	Exceeds             func(size, limit int) bool                                // of a packet from a client
	Skips               func(s *Server, c *Conn, first byte, body []byte) bool    // packets that are not looked at
	Survives            func(c *Conn, code packet.ReasonCode) bool                // an error does not end the connection
	Incoming            func(s *Server, c *Conn, p packet.Packet) packet.Packet   // nil: the packet is ignored
	Outgoing            func(s *Server, c *Conn, p packet.Packet) []packet.Packet // what is sent instead
	RawOutgoing         func(c *Conn, p packet.Packet, b []byte) []byte           // its bytes
	DisconnectCode      func(code packet.ReasonCode) packet.ReasonCode            // of a DISCONNECT of the server
	CountedSize         func(p packet.Packet, size int) int                       // of a packet for a client
	HonoursPacketSize   func(p packet.Packet) bool
	HonoursProblemInfo  func(kind packet.Type) bool
	TrimsReason         func(kind packet.Type) bool // of an answer that would be too large
	TrimsUserProperties func(kind packet.Type) bool
	WantsWholeConnect   bool // CONNECT has to come in one piece
	EndsMalformed       func(broken packet.Rule) bool
	BytesKeepAlive      bool // a part of a packet restarts the Keep Alive
}

// connectRules are about CONNECT, CONNACK, AUTH and Keep Alive.
type connectRules struct {
	IgnoresBeforeConnect       bool
	ServesSecondConnect        bool
	Connect                    func(p *packet.Connect) *packet.Connect // how CONNECT is read
	RefusesEmptyID             bool                                    // with Clean Session 0
	AssignedID                 func(id string) string
	AssignsUnique              bool
	TakesClientID              func(id string) bool
	Refuses                    func(s *Server, c *Conn, p *packet.Connect) (Refusal, bool) // a further restriction
	PresentOnRefusal           bool
	RefusalCode                func(c *Conn, code packet.ReasonCode) packet.ReasonCode
	AnswersRefusal             func(c *Conn, why Refusal) bool
	AfterRefusal               func(s *Server, c *Conn)      // instead of the close; nil for the close
	AnswersBrokenConnect       func(broken packet.Rule) bool // in 3.1.1
	EndsBrokenConnect          func(broken packet.Rule) bool
	ClosesBehindBye            func(why Ending) bool
	AnswersConnect             func(p *packet.Connect) bool
	LetsEverybodyIn            bool
	SessionPresent             func(resumed, clean bool) bool
	ConnackLast                bool // behind what a resumed Session sends
	byeBeforeConnack           bool
	Announced                  func(ps *packet.Properties)
	givesResponseInformation   func(asked bool) bool
	Silence                    func(keepAlive uint16) float64 // seconds a client may be silent; 0 for ever
	RestartsKeepAlive          func(p packet.Type) bool
	RefusesUnknownMethod       bool
	AuthMethod                 func(method *string) *string // in AUTH
	ConnackMethod              func(method *string) *string
	ChallengeCode              func(c *Conn) packet.ReasonCode
	Continues                  func(code packet.ReasonCode) bool  // a client's AUTH carries an exchange on
	FitsMethod                 func(c *Conn, p *packet.Auth) bool // AUTH names the method of the CONNECT
	BelievesFailure            func(c *Conn) bool                 // a client that has proved nothing
	MayLeave                   bool                               // with DISCONNECT while authenticating
	EndsFailedReauthentication bool
}

// sessionRules are about Sessions and wills.
type sessionRules struct {
	sessionKey          func(clientID string) string
	TakesOver           func(old *Conn) bool
	saysTakenOver       bool
	StartsClean         func(p *packet.Connect, live bool) bool    // live: taken over
	Attached            func(s *Server, se *Session, resumed bool) // a connection has come
	Detached            func(s *Server, se *Session, why Ending)
	SessionEnded        func(s *Server, se *Session)
	SessionExpiry       func(c *Conn, seconds uint32) uint32
	DisconnectExpiry    func(old, asked uint32) uint32
	RefusesRaisedExpiry bool
	ClosesOnDisconnect  bool
	LeavesWill          func(code packet.ReasonCode) bool // DISCONNECT with the code does
	ReadsOn             bool                              // behind DISCONNECT
	StoredWill          func(se *Session, w *Will) *Will
	MissingWill         func(se *Session) *Will // of a CONNECT without one
	PublishesWill       func(c *Conn, why Ending) bool
	WillDelay           func(delay, expiry uint32) uint32
	WillCopies          int
	CancelsWill         bool // when the client is back in time
	EndsWill            bool // the end of the Session does not wait for the delay
}

// publishRules are about publications from clients.
type publishRules struct {
	ReceivedTopic           func(name string) string
	Forwarded               func(ps *packet.Properties) packet.Properties
	Accepts                 func(m *Message) bool
	PassesOn                func(s *Server, m *Message) bool
	RoutingDelay            time.Duration // of what is passed on behind its acknowledgement
	RefusesAlias            func(alias uint16, maximum int) bool
	NotesAlias              func(c *Conn, p *packet.Publish) bool
	UnknownAlias            func(alias uint16) (string, bool)
	EnforcesPermissions     bool
	EnforcesReading         bool // of them, those to subscribe
	AcknowledgesDenied      bool
	EnforcesMaximumQoS      bool
	EnforcesRetainAvailable bool
	AnswersQoS0             bool
	TakesAsNew              func(c *Conn, p *packet.Publish) bool // at QoS 1
	TakesRepeatsAsNew       bool                                  // at QoS 2
	AckID                   func(id uint16) uint16                // of PUBACK, PUBREC and PUBREL
	ReleaseID               func(id uint16) uint16                // of PUBCOMP
	ReleasesIncoming        bool
	AnswersUnknownRelease   bool
	ReceiveMaximum          func(announced int) int // that is enforced
}

// retainRules are about retained messages.
type retainRules struct {
	Store           func(s *Server, m *Message)
	SeesEmpty       func(s *Server, m *Message) // RETAIN 1 and no payload
	SeesPlain       func(s *Server, m *Message) // RETAIN 0
	SendsRetained   func(handling byte, existed bool) bool
	RetainedMatches func(filter, name string) bool
	RetainedFor     func(found []*Message) []*Message
	WelcomeRetain   func(sub *Subscription) bool
	WelcomeQoS      func(m *Message, sub *Subscription) byte
}

// deliverRules are about deliveries to clients.
type deliverRules struct {
	RoutedTopic              func(name string) string
	Matched                  func(s *Server, m *Message, found map[*Session]*Match)
	copies                   func(m *Message) int
	OverlapQoS               func(a, b byte) byte
	OverlapCopies            func(each bool, subs []*Subscription) [][]*Subscription // the subscriptions of each copy
	Identifiers              func(m *Message, subs, all []*Subscription) []uint32    // of the copy for some of all that match
	ResentIdentifiers        func(se *Session, d *Delivery) []uint32
	DeliveredQoS             func(m *Message, granted byte) byte
	LiveRetain               func(m *Message, asPublished bool) bool
	Dup                      func(d *Delivery) bool
	DeliveredTopic           func(name string) string
	deliveredPayload         func(b []byte) []byte
	Formed                   func(d *Delivery, p *packet.Publish) // the PUBLISH of a delivery
	HasProperties            func(c *Conn) bool
	ExpiryLeft               func(interval, waited uint32) uint32
	ExpiresMessages          bool
	ExpiresBegun             bool // what was sent already expires as well
	PacketID                 func(id uint16) uint16
	Local                    func(sub *Subscription, m *Message) bool // No Local keeps the message away
	HonoursRetainAsPublished bool
	HonoursReceiveMaximum    func(d *Delivery) bool
	SendQuota                func(c *Conn, receiveMaximum int) int // the first one on a connection
	LimitsResends            bool                                  // by the send quota
	ReturnsQuota             func(p *packet.Ack) bool              // an acknowledgement that ends an exchange
	PubrecReturnsQuota       bool
	CapsQuota                bool // at its first value
	SettlesByAny             bool // also by the acknowledgement of another QoS
	FreeID                   func(o *Outbox, id uint16) bool
	AliasesGiven             func(maximum uint16) uint16
	NextAlias                func(given int) uint16
	AliasesOnlySent          bool // none is set by a packet that is too large
	AliasGiven               func(c *Conn, alias uint16, name string)
	Discarded                func(s *Server, c *Conn, d *Delivery) // too large for the client
	StoresOffline            func(d *Delivery) bool
	NextInQueue              func(queue []*Delivery) int
	ResendOrder              func(open []*Delivery) []*Delivery
	Resends                  func(c *Conn, d *Delivery) bool
	Renumbers                func(o *Outbox, d *Delivery)
	Reminds                  func(d *Delivery) bool // a client of MQTT 5.0 that stays connected
	RemembersPubrec          bool
	SendsPubrel              func(c *Conn) bool
	ReadsPubrecCode          bool
	Finishes                 func(d *Delivery) bool // an acknowledgement ends the exchange
	SharedTakers             func(s *Server, sh *Share, m *Message, chosen []*Subscription) []*Subscription
	SharedGrant              func(sub *Subscription) byte // the QoS granted to a member
	HandsOn                  func(d *Delivery) bool       // to another member of the share
}

// subscribeRules are about SUBSCRIBE and UNSUBSCRIBE.
type subscribeRules struct {
	AnswersSubscribe          func(p *packet.Subscribe) bool
	Subscribed                func(asked []packet.Subscription) []packet.Subscription
	KeptIdentifier            func(se *Session, i int, filter string, identifier uint32) uint32 // for the i-th filter
	SubackID                  func(id uint16) uint16
	SubackCodes               func(codes []packet.ReasonCode) []packet.ReasonCode
	GrantedQoS                func(asked, granted byte) byte
	TakesBadFilter            func(filter string, err error) bool
	EnforcesWildcards         bool
	EnforcesShared            bool
	EnforcesIdentifiers       bool
	RefusesSharedNoLocal      bool
	failure                   packet.ReasonCode // SUBACK code of MQTT 3.1.1 for a refused filter
	Replaces                  func(s *Server, old, sub *Subscription) bool
	SharedGetsNoRetained      bool
	ParsedShare               func(filter string) (name, inner string, shared bool, err error)
	ShareID                   func(name, inner string) string // which filters are one share
	SharedJoined              func(s *Server, sub *Subscription)
	SharedLeft                func(s *Server, sh *Share, sub *Subscription)
	StoredFilter              func(filter string) string
	Unsubscribed              func(filters []string) []string
	FindSubscriptions         func(se *Session, filter string) []*Subscription
	UnsubscribedFrom          func(se *Session, sub *Subscription)
	AnswersUselessUnsubscribe bool
	UnsubackID                func(id uint16) uint16
	UnsubackCodes             func(codes []packet.ReasonCode) []packet.ReasonCode
}

func same[T any](v T) T { return v }

// Standard returns the rules as the specifications have them.
func Standard() Rules {
	return Rules{
		packetRules:    standardPacket(),
		connectRules:   standardConnect(),
		sessionRules:   standardSession(),
		publishRules:   standardPublish(),
		retainRules:    standardRetain(),
		deliverRules:   standardDeliver(),
		subscribeRules: standardSubscribe(),
		WebSocket:      standardWebSocket(),
	}
}

func standardPacket() packetRules {
	return packetRules{
		Tolerated:           map[packet.Rule]bool{},
		Exceeds:             func(size, limit int) bool { return size > limit },
		EndsMalformed:       func(packet.Rule) bool { return true },
		Skips:               func(*Server, *Conn, byte, []byte) bool { return false },
		Survives:            func(*Conn, packet.ReasonCode) bool { return false },
		Incoming:            func(_ *Server, _ *Conn, p packet.Packet) packet.Packet { return p },
		Outgoing:            func(_ *Server, _ *Conn, p packet.Packet) []packet.Packet { return []packet.Packet{p} },
		RawOutgoing:         func(_ *Conn, _ packet.Packet, b []byte) []byte { return b },
		DisconnectCode:      same[packet.ReasonCode],
		CountedSize:         func(_ packet.Packet, size int) int { return size },
		HonoursPacketSize:   func(packet.Packet) bool { return true },
		HonoursProblemInfo:  func(packet.Type) bool { return true },
		TrimsReason:         func(packet.Type) bool { return true },
		TrimsUserProperties: func(packet.Type) bool { return true },
	}
}

func standardConnect() connectRules {
	return connectRules{
		Connect:                    same[*packet.Connect],
		RefusesEmptyID:             true,
		AssignedID:                 same[string],
		AssignsUnique:              true,
		TakesClientID:              func(string) bool { return true },
		Refuses:                    func(*Server, *Conn, *packet.Connect) (Refusal, bool) { return Refusal{}, false },
		RefusalCode:                func(_ *Conn, code packet.ReasonCode) packet.ReasonCode { return code },
		AnswersRefusal:             func(*Conn, Refusal) bool { return true },
		AnswersBrokenConnect:       func(packet.Rule) bool { return false },
		EndsBrokenConnect:          func(packet.Rule) bool { return true },
		ClosesBehindBye:            func(Ending) bool { return true },
		AnswersConnect:             func(*packet.Connect) bool { return true },
		SessionPresent:             func(resumed, _ bool) bool { return resumed },
		Announced:                  func(*packet.Properties) {},
		givesResponseInformation:   same[bool],
		Silence:                    func(keepAlive uint16) float64 { return 1.5 * float64(keepAlive) },
		RefusesUnknownMethod:       true,
		RestartsKeepAlive:          func(packet.Type) bool { return true },
		AuthMethod:                 same[*string],
		ConnackMethod:              same[*string],
		ChallengeCode:              func(*Conn) packet.ReasonCode { return packet.ContinueAuthentication },
		Continues:                  func(code packet.ReasonCode) bool { return code == packet.ContinueAuthentication },
		FitsMethod:                 SameMethod,
		BelievesFailure:            func(*Conn) bool { return false },
		MayLeave:                   true,
		EndsFailedReauthentication: true,
	}
}

func standardSession() sessionRules {
	return sessionRules{
		sessionKey:          same[string],
		TakesOver:           func(*Conn) bool { return true },
		saysTakenOver:       true,
		StartsClean:         func(p *packet.Connect, _ bool) bool { return p.CleanStart },
		Attached:            func(*Server, *Session, bool) {},
		Detached:            func(*Server, *Session, Ending) {},
		SessionEnded:        func(*Server, *Session) {},
		SessionExpiry:       func(_ *Conn, seconds uint32) uint32 { return seconds },
		DisconnectExpiry:    func(_, asked uint32) uint32 { return asked },
		RefusesRaisedExpiry: true,
		ClosesOnDisconnect:  true,
		LeavesWill:          func(code packet.ReasonCode) bool { return code != packet.NormalDisconnection },
		StoredWill:          func(_ *Session, w *Will) *Will { return w },
		MissingWill:         func(*Session) *Will { return nil },
		PublishesWill:       func(_ *Conn, why Ending) bool { return why != Disconnected && why != Stopping },
		WillDelay:           func(delay, expiry uint32) uint32 { return min(delay, expiry) },
		WillCopies:          1,
		CancelsWill:         true,
		EndsWill:            true,
	}
}

func standardPublish() publishRules {
	return publishRules{
		ReceivedTopic:           same[string],
		Forwarded:               ForwardedProperties,
		Accepts:                 func(*Message) bool { return true },
		PassesOn:                func(*Server, *Message) bool { return true },
		RoutingDelay:            routingDelay,
		RefusesAlias:            func(alias uint16, maximum int) bool { return alias == 0 || int(alias) > maximum },
		NotesAlias:              func(*Conn, *packet.Publish) bool { return true },
		UnknownAlias:            func(uint16) (string, bool) { return "", false },
		EnforcesPermissions:     true,
		EnforcesReading:         true,
		AcknowledgesDenied:      true,
		EnforcesMaximumQoS:      true,
		EnforcesRetainAvailable: true,
		TakesAsNew:              func(*Conn, *packet.Publish) bool { return true },
		AckID:                   same[uint16],
		ReleaseID:               same[uint16],
		ReleasesIncoming:        true,
		AnswersUnknownRelease:   true,
		ReceiveMaximum:          same[int],
	}
}

func standardRetain() retainRules {
	return retainRules{
		Store:           func(s *Server, m *Message) { s.Retained.Set(m) },
		SeesEmpty:       func(s *Server, m *Message) { s.Retained.Delete(m.Topic) },
		SeesPlain:       func(*Server, *Message) {},
		SendsRetained:   func(handling byte, existed bool) bool { return handling == 0 || handling == 1 && !existed },
		RetainedMatches: RetainedMatch,
		RetainedFor:     same[[]*Message],
		WelcomeRetain:   func(*Subscription) bool { return true },
		// [v311/MQTT-3.8.4-6] [v5/MQTT-3.8.4-8]
		WelcomeQoS: func(m *Message, sub *Subscription) byte { return min(m.QoS, sub.QoS) },
	}
}

func standardDeliver() deliverRules {
	return deliverRules{
		RoutedTopic:       same[string],
		Matched:           func(*Server, *Message, map[*Session]*Match) {},
		copies:            func(*Message) int { return 1 },
		OverlapQoS:        func(a, b byte) byte { return max(a, b) },
		OverlapCopies:     OverlapCopies,
		Identifiers:       func(_ *Message, subs, _ []*Subscription) []uint32 { return Identifiers(subs) },
		ResentIdentifiers: func(_ *Session, d *Delivery) []uint32 { return d.SubIDs },
		// [v311/MQTT-3.8.4-6] [v5/MQTT-3.8.4-8]
		DeliveredQoS:             func(m *Message, granted byte) byte { return min(m.QoS, granted) },
		LiveRetain:               func(_ *Message, asPublished bool) bool { return asPublished },
		Dup:                      func(d *Delivery) bool { return d.Sent && d.QoS > 0 },
		DeliveredTopic:           same[string],
		deliveredPayload:         same[[]byte],
		Formed:                   func(*Delivery, *packet.Publish) {},
		HasProperties:            (*Conn).IsV5,
		ExpiryLeft:               func(interval, waited uint32) uint32 { return interval - min(waited, interval) },
		ExpiresMessages:          true,
		PacketID:                 same[uint16],
		Local:                    NoLocal,
		HonoursRetainAsPublished: true,
		HonoursReceiveMaximum:    func(*Delivery) bool { return true },
		SendQuota:                func(_ *Conn, receiveMaximum int) int { return receiveMaximum },
		LimitsResends:            true,
		ReturnsQuota:             func(*packet.Ack) bool { return true },
		CapsQuota:                true,
		FreeID:                   func(o *Outbox, id uint16) bool { return id != 0 && o.ByID[id] == nil },
		AliasesGiven:             same[uint16],
		NextAlias:                func(given int) uint16 { return uint16(given + 1) },
		AliasesOnlySent:          true,
		AliasGiven:               func(*Conn, uint16, string) {},
		Discarded:                func(_ *Server, c *Conn, d *Delivery) { c.Session.Done(d) },
		StoresOffline:            func(*Delivery) bool { return true },
		NextInQueue:              func([]*Delivery) int { return 0 },
		ResendOrder:              slices.Clone[[]*Delivery],
		Resends:                  func(*Conn, *Delivery) bool { return true },
		Renumbers:                func(*Outbox, *Delivery) {},
		Reminds:                  func(*Delivery) bool { return false }, // [v5/MQTT-4.4.0-1]
		RemembersPubrec:          true,
		SendsPubrel:              func(*Conn) bool { return true },
		ReadsPubrecCode:          true,
		Finishes:                 func(*Delivery) bool { return true },
		SharedTakers: func(_ *Server, _ *Share, _ *Message, chosen []*Subscription) []*Subscription {
			return chosen
		},
		SharedGrant: func(sub *Subscription) byte { return sub.QoS },
		HandsOn:     func(d *Delivery) bool { return d.QoS != 2 || !d.Sent },
	}
}

func standardSubscribe() subscribeRules {
	return subscribeRules{
		AnswersSubscribe:     func(*packet.Subscribe) bool { return true },
		Subscribed:           same[[]packet.Subscription],
		KeptIdentifier:       func(_ *Session, _ int, _ string, identifier uint32) uint32 { return identifier },
		SubackID:             same[uint16],
		SubackCodes:          same[[]packet.ReasonCode],
		GrantedQoS:           func(_, granted byte) byte { return granted },
		TakesBadFilter:       func(string, error) bool { return false },
		EnforcesWildcards:    true,
		EnforcesShared:       true,
		EnforcesIdentifiers:  true,
		RefusesSharedNoLocal: true,
		failure:              0x80,
		Replaces:             func(*Server, *Subscription, *Subscription) bool { return true },
		SharedGetsNoRetained: true,
		ParsedShare:          topic.ParseShared,
		ShareID:              func(name, inner string) string { return name + "/" + inner },
		SharedJoined:         func(*Server, *Subscription) {},
		SharedLeft:           func(*Server, *Share, *Subscription) {},
		StoredFilter:         same[string],
		Unsubscribed:         same[[]string],
		FindSubscriptions: func(se *Session, filter string) []*Subscription {
			if sub := se.Subs[filter]; sub != nil {
				return []*Subscription{sub}
			}
			return nil
		},
		UnsubscribedFrom:          func(*Session, *Subscription) {},
		AnswersUselessUnsubscribe: true,
		UnsubackID:                same[uint16],
		UnsubackCodes:             same[[]packet.ReasonCode],
	}
}
