package defects

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// faults is what a defect sets: a seam of the server, or one of the layers below, which
// compose folds into the general seams. Two defects that set different fields both
// take effect; of two that set the same field, the later one does. Incoming and Attached
// are the exceptions: Compose runs those of all defects.
type faults struct {
	server.Faults

	// Layers of Bytes, Frame and Incoming.
	bytesKeepAlive       server.Edit2[*server.Server, *server.Conn]
	wantsWholeConnect    server.When3[*server.Server, *server.Conn, []byte]
	skipsKeepAlive       server.When4[*server.Server, *server.Conn, byte, []byte]
	ignoresBeforeConnect server.When4[*server.Server, *server.Conn, byte, []byte]
	servesSecondConnect  server.When4[*server.Server, *server.Conn, byte, []byte]
	readsOn              server.Edit3[*server.Server, *server.Conn, packet.Packet]

	// Layers of Limits and ClientLimits.
	packetLimit    server.Override[int] // bytes of a packet from a client
	receiveMaximum server.Override[int] // of the server
	routingDelay   time.Duration        // 0 for the server's own
	sendQuota      server.Override1[*server.Conn, int]
	aliasesGiven   server.Override[uint16] // the client's Topic Alias Maximum

	// Layers of Refusal and Announced.
	presentOnRefusal bool
	refusalCode      server.Override1[*server.Conn, packet.ReasonCode]
	omitsRefusal     server.When2[*server.Conn, server.Refusal]
	connackMethod    server.Edit[*packet.Properties]

	// Layers of Publish and Will.
	receivedTopic server.Override[string]
	forwarded     func(received *packet.Properties) packet.Properties
	answersQoS0   server.When4[*server.Server, *server.Conn, *packet.Publish, *server.Message]
	dropsQoS1     server.When4[*server.Server, *server.Conn, *packet.Publish, *server.Message]
	storedWill    server.Override1[*server.Session, *server.Will]
	missingWill   func(*server.Session) *server.Will // for a CONNECT without one

	// Layers of Retain: each runs instead of the server's step.
	store     server.Edit2[*server.Server, *server.Message] // RETAIN 1 and a payload
	seesEmpty server.Edit2[*server.Server, *server.Message] // RETAIN 1 and no payload
	seesPlain server.Edit2[*server.Server, *server.Message] // RETAIN 0

	// Layers of Recipients.
	withholds   server.When2[*server.Server, *server.Message] // from everybody
	routedTopic func(name string) string
	matched     server.Edit3[*server.Server, *server.Message, map[*server.Session]*server.Match]

	// Layers of Delivery.
	// of the copy for some of all that match
	identifiers              func(m *server.Message, subs, all []*server.Subscription) []uint32
	overlapQoS               func(a, b byte) byte
	sharedGrant              func(member *server.Subscription) byte
	deliveredQoS             func(m *server.Message, granted byte) byte
	ignoresRetainAsPublished bool
	liveRetain               server.Override1[*server.Message, bool]
	retainedQoS              func(*server.Message, *server.Subscription) byte
	retainedFlag             func(*server.Subscription) bool

	// Layers of Publication and Retransmission.
	dup               func(*server.Delivery) bool
	deliveredTopic    server.Override[string]
	hasProperties     server.Edit3[*server.Server, *server.Delivery, *packet.Publish]
	expiryLeft        server.Edit2[*server.Message, *packet.Publish]
	renumbers         server.Edit2[*server.Outbox, *server.Delivery]
	resentIdentifiers func(*server.Session, *server.Delivery) []uint32

	// Layers of PacketID.
	packetID  server.Override[uint16] // of PUBLISH
	ackID     server.Override[uint16] // of PUBACK, PUBREC and PUBREL
	pubcompID server.Override[uint16]

	// Layers of Outgoing.
	subackID, unsubackID       server.Override[uint16]
	subackCodes, unsubackCodes server.Override[[]packet.ReasonCode]
	disconnectCode             server.Override[packet.ReasonCode]
	challengeCode              func(*server.Conn) packet.ReasonCode
	authMethod                 server.Override[*string]

	webSocket server.WebSocket
}

func newFaults() *faults {
	return &faults{Faults: server.Faults{Tolerated: map[packet.Rule]bool{}}, webSocket: server.StandardWebSocket()}
}
