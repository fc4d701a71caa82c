package server

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// These records mirror those of package core, which fix the stored form.

// RecordKind tells what a Record is of.
type RecordKind byte

// The kinds of records.
const (
	SessionRecord      RecordKind = iota + 1 // by Client Identifier
	SubscriptionRecord                       // by Client Identifier and Topic Filter
	DeliveryRecord                           // by Client Identifier and number
	IncomingRecord                           // by Client Identifier and Packet Identifier
	RetainedRecord                           // by Topic Name
	MessageRecord                            // by number
)

// RecordKey names a record.
type RecordKey struct {
	Kind   RecordKind
	Client string // Client Identifier
	Name   string // Topic Filter or Topic Name
	Number uint64
}

// Record is one piece of what outlives the process. In a list of changes Data
// is nil for a record that is gone; a Session that is gone takes all records of
// its Client Identifier with it.
type Record struct {
	Key  RecordKey
	Data any // a pointer to the type that belongs to the kind
}

// Saved is all that has outlived a process. Its records come in any order.
type Saved struct {
	// Alive is when that process last gave a sign of life: no connection was
	// open much longer.
	Alive   time.Time
	Records []Record
}

// SavedSession is the part of a Session of which there is one.
type SavedSession struct {
	Expiry uint32 // Session Expiry Interval
	User   string
	Ended  *time.Time // nil while the client is connected
	Will   *SavedWill
}

// SavedWill is a will that has not been published.
type SavedWill struct {
	Message SavedMessage
	Delay   uint32
}

// SavedSubscription is one Topic Filter of a Session.
type SavedSubscription struct {
	Match             string
	QoS               byte
	NoLocal           bool
	RetainAsPublished bool
	Identifier        uint32
	Share             string // ShareName/filter
}

// SavedDelivery is a message on its way to a client: queued, or begun.
type SavedDelivery struct {
	Message   uint64 // number of a message
	QoS       byte
	Retain    bool
	Filters   []string // because of which it is sent
	SubIDs    []uint32
	Share     string
	PacketID  uint16 // 0 while it is queued
	FirstSent uint64 // as the n-th of the Session
	Released  uint64 // PUBREC came as the n-th
	WentOut   bool
}

// SavedIncoming is a QoS 2 message from a client that awaits PUBREL, with its
// content where that has not been forwarded.
type SavedIncoming struct {
	Held *SavedMessage
}

// SavedRetained is a retained message.
type SavedRetained struct {
	Message uint64 // number of a message
}

// SavedMessage is an Application Message.
type SavedMessage struct {
	Topic     string
	Payload   []byte
	QoS       byte
	Retain    bool
	Dup       bool
	Publisher string
	Expiry    *uint32
	Arrived   time.Time
	Serial    uint64

	Format          *byte
	ContentType     *string
	ResponseTopic   *string
	CorrelationData *[]byte
	UserProperties  []packet.UserProperty
}
