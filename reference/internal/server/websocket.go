package server

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
)

// Subprotocol is the name of MQTT among the subprotocols of WebSocket.
const Subprotocol = "mqtt"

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

// StandardWebSocket returns the decisions of a server without defects.
func StandardWebSocket() WebSocket {
	return WebSocket{
		Subprotocol:         pickSubprotocol,
		RequiresSubprotocol: true,
		Payload:             func(b []byte) ([]byte, bool) { return b, true },
		JoinsFragments:      true,
		KeepsOverPing:       true,
		JoinsHeaders:        true,
		TakesQuery:          true,
		AnswersEmptyClose:   true, // [v311/6-close-frame-answered] [v5/6-close-frame-answered]
	}
}

// pickSubprotocol picks mqtt, wherever it stands. [v311/MQTT-6.0.0-4] [v5/MQTT-6.0.0-4]
func pickSubprotocol(offered []string) string {
	if slices.Contains(offered, Subprotocol) {
		return Subprotocol
	}
	return ""
}

// WebSocket returns what the shell has to decide by.
func (s *Server) WebSocket() WebSocket {
	w := s.faults.WebSocket.Of(StandardWebSocket())
	w.RequiresSubprotocol = w.RequiresSubprotocol && s.Policy.Subprotocol == policy.SubprotocolRequired
	return w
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

// Shell returns the faults that concern sockets.
func (s *Server) Shell() Shell { return s.faults.Shell }
