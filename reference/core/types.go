package core

import "github.com/mqttcheck/mqttcheck/reference/internal/server"

// ConnID names a network connection.
type ConnID = server.ConnID

// Event is something that happened outside: Opened, Received, Closed, Pending,
// Tick or Shutdown.
type Event = server.Event

// Opened says that the connection Conn was made to the address Listener. Entropy
// is 16 random bytes, from which the server makes Client Identifiers and challenges.
type Opened = server.Opened

// Received says that Bytes came on Conn. They need not be whole packets.
type Received = server.Received

// Closed says that the client, or the network, has ended Conn.
type Closed = server.Closed

// Pending says how many Bytes wait to be written to Conn, whenever that changes
// much: a client that reads slowly is sent less, and one that does not read is cut off.
type Pending = server.Pending

// Tick says that the time of Server.Deadline has come.
type Tick = server.Tick

// Shutdown says that the server is about to stop: every client is disconnected. Wills
// stay unpublished; those of a durable server are published when it is restored.
type Shutdown = server.Shutdown

// Output is something to be done outside: a Send or a Close.
type Output = server.Output

// Send asks for Bytes to be written to Conn. Those with a Stream keep their order
// within it and may be overtaken by others.
type Send = server.Send

// Close asks for Conn to be ended once what was sent is written.
type Close = server.Close

// User is an account: Name, Password, and the Topic Filters of the topics that it
// may not publish to (DeniedPublish) or receive (DeniedSubscribe).
type User = server.User

// Holding is what a server keeps for its clients: the number of Connections, and
// Sessions, Subscriptions and Retained topics by name. Empty tells whether that is nothing.
type Holding = server.Holding

// WebSocket says how the shell treats connections over WebSocket, under the
// policies and defects of a server.
type WebSocket = server.WebSocket

// Shell holds the defects that concern sockets, which the shell has to act out.
type Shell = server.Shell

// RecordKind tells what a Record is of.
type RecordKind = server.RecordKind

// RecordKey names a record by Kind, Client Identifier, Name (a topic or filter) and Number.
type RecordKey = server.RecordKey

// Record is one piece of what outlives the process: a Key, and as Data a pointer to
// the Saved type of its kind. In a list of changes Data is nil for a record that is
// gone; a Session that is gone takes all records of its Client Identifier with it.
type Record = server.Record

// Saved is all that has outlived a process: its Records in any order, and when it
// was last Alive.
type Saved = server.Saved

// SavedSession is the Data of a SessionRecord.
type SavedSession = server.SavedSession

// SavedWill is a will that has not been published.
type SavedWill = server.SavedWill

// SavedSubscription is the Data of a SubscriptionRecord: one Topic Filter of a Session.
type SavedSubscription = server.SavedSubscription

// SavedDelivery is the Data of a DeliveryRecord: a message that is queued or in flight.
type SavedDelivery = server.SavedDelivery

// SavedIncoming is the Data of an IncomingRecord: a QoS 2 message that awaits PUBREL.
type SavedIncoming = server.SavedIncoming

// SavedRetained is the Data of a RetainedRecord.
type SavedRetained = server.SavedRetained

// SavedMessage is the Data of a MessageRecord: an Application Message.
type SavedMessage = server.SavedMessage

// The kinds of records.
const (
	SessionRecord      = server.SessionRecord      // by Client Identifier
	SubscriptionRecord = server.SubscriptionRecord // by Client Identifier and Topic Filter
	DeliveryRecord     = server.DeliveryRecord     // by Client Identifier and number
	IncomingRecord     = server.IncomingRecord     // by Client Identifier and Packet Identifier
	RetainedRecord     = server.RetainedRecord     // by Topic Name
	MessageRecord      = server.MessageRecord      // by number
)

// Subprotocol is the name of MQTT among the subprotocols of WebSocket.
const Subprotocol = server.Subprotocol
