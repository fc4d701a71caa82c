package proc

import (
	"context"
	"net"

	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
)

// State is what a client finds at an address.
type State int

// The states, in the order in which a starting broker goes through them.
const (
	Closed      State = iota // the connection is refused
	Unreachable              // there is no connection for another reason
	Accepts                  // something takes the connection but does not serve, as a forwarder does
	Answers                  // a server answers
)

// Listener is an address at which a broker answers once it is ready.
type Listener struct {
	// Name stands for it in messages.
	Name string
	// State tries it once, and says in words what it found.
	State func(context.Context) (state State, seen string)
}

// port is a listener that counts as answering as soon as it accepts a connection.
func port(address string) Listener {
	return Listener{Name: address, State: func(ctx context.Context) (State, string) {
		d := net.Dialer{Timeout: dialTimeout}
		nc, err := d.DialContext(ctx, "tcp", address)
		switch {
		case sockerr.Refused(err):
			return Closed, "connection refused"
		case err != nil:
			return Unreachable, "no connection"
		}
		_ = nc.Close()
		return Answers, ""
	}}
}
