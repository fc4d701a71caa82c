package core

import "github.com/mqttcheck/mqttcheck/reference/internal/server"

// User is an account with its permissions.
type User struct {
	Name            string
	Password        string
	DeniedPublish   []string // Topic Filters of topics that may not be published to
	DeniedSubscribe []string // Topic Filters of topics that may not be received
}

// Holding is what a server keeps on behalf of its clients, by name and in
// order.
type Holding struct {
	Connections   int
	Sessions      []string // Client Identifiers, of those who are connected too
	Subscriptions []string // Client Identifier, a space and the Topic Filter
	Retained      []string // Topic Names, but those of $SYS
}

// Empty tells whether the server keeps nothing for anybody.
func (h Holding) Empty() bool {
	return h.Connections == 0 && len(h.Sessions)+len(h.Subscriptions)+len(h.Retained) == 0
}

// Subprotocol is the name of MQTT among the subprotocols of WebSocket.
const Subprotocol = server.Subprotocol

// WebSocket are the decisions of a connection over WebSocket. The shell acts on
// them; they are here so that policies and defects reach them like all others.
type WebSocket struct {
	// Subprotocol picks one of those that a client offers, "" for none.
	Subprotocol func(offered []string) string
	// RequiresSubprotocol refuses a client that does not offer it.
	RequiresSubprotocol bool
	// TakesText reads text messages too; LosesText reads them and throws them
	// away. SendsText sends all in text messages.
	TakesText, LosesText, SendsText bool
	// Payload is what is taken of bytes that came together in one frame; where
	// it returns false the connection ends.
	Payload func(b []byte) ([]byte, bool)
	// JoinsFragments reads more than the first frame of a message.
	JoinsFragments bool
	// KeepsOverPing keeps what follows a ping in a message.
	KeepsOverPing bool
	// JoinsHeaders reads a frame whose first byte comes alone.
	JoinsHeaders bool
	// TakesQuery serves clients whose URI has a query.
	TakesQuery bool
	// AnswersEmptyClose answers a Close frame that has no status code.
	AnswersEmptyClose bool
}

// Shell are the faults that concern sockets, which the shell has to act out.
type Shell struct {
	// KeepsDescriptors never gives back the descriptor of a connection that the
	// server has ended.
	KeepsDescriptors bool
	// SpinsBehindHalf leaves a goroutine that never sleeps when a client ends
	// its half of the connection.
	SpinsBehindHalf bool
}
