package peer

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Connect returns the CONNECT of an ordinary client with a clean Session. It leaves out a user
// name or password that is empty.
func Connect(clientID string, keepAlive uint16, username string, password []byte) wire.Connect {
	p := wire.Connect{CleanStart: true, KeepAlive: keepAlive, ClientID: clientID}
	if username != "" {
		p.Username = &username
	}
	if len(password) > 0 {
		p.Password = slices.Clone(password)
	}
	return p
}

// ConnackCode returns the code of a CONNACK that is long enough to have one, even if the packet
// is malformed otherwise.
func ConnackCode(connack wire.Received) (code byte, ok bool) {
	if body := wire.Body(connack.Raw); len(body) > 1 {
		return body[1], true
	}
	return 0, false
}

// MaximumQoS returns the highest QoS at which a CONNACK lets the client publish.
func MaximumQoS(connack wire.Connack) byte {
	return byte(min(2, connack.Properties.Number(wire.MaximumQoS, 2)))
}
