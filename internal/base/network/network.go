// Package network lets a test put another network in the place of the system's TCP.
//
// The network travels with the settings that say where to connect or listen. Those are public
// types, so they hold it in a [Setting], which only the packages of this module can reach.
package network

import (
	"context"
	"net"
)

// A Network opens TCP connections and listeners. An address is HOST:PORT.
type Network interface {
	Dial(ctx context.Context, address string) (net.Conn, error)
	Listen(address string) (net.Listener, error)
}

// A Setting holds a network; the zero value holds [System]. A struct that embeds it under an
// unexported alias gains no exported field or method.
type Setting struct{ network Network }

func (s *Setting) setting() *Setting { return s }

// A Holder is a pointer to a struct that embeds a [Setting].
type Holder interface{ setting() *Setting }

// Of returns the network of h.
func Of(h Holder) Network {
	if n := h.setting().network; n != nil {
		return n
	}
	return System
}

// Set makes n the network of h.
func Set(h Holder, n Network) {
	if n == System {
		n = nil // so that h equals a value that was never given one
	}
	h.setting().network = n
}

// A Resetter is a connection that Close ends with a reset (RST) after SetLinger(0), as it does
// a [net.TCPConn].
type Resetter interface {
	net.Conn
	SetLinger(seconds int) error
}

type checkKey struct{}

// ForCheck returns a context that tells Dial the name of the check that connects.
func ForCheck(ctx context.Context, name string) context.Context {
	return context.WithValue(ctx, checkKey{}, name)
}

// CheckOf returns the name that [ForCheck] has put into ctx, or "".
func CheckOf(ctx context.Context) string {
	name, _ := ctx.Value(checkKey{}).(string)
	return name
}
