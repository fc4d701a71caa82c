package network

import (
	"context"
	"net"
)

// System is the network of the operating system.
var System Network = system{}

type system struct{}

func (system) Dial(ctx context.Context, address string) (net.Conn, error) {
	d := net.Dialer{KeepAlive: -1} // each wait has its deadline
	return d.DialContext(ctx, "tcp", address)
}

// Listen returns a listener whose port, on Linux and Windows, is free as soon as Close returns,
// even while the process starts children.
func (system) Listen(address string) (net.Listener, error) {
	// Go would offer Multipath TCP, and the kernel fall back from it for each connection.
	var tcp net.ListenConfig
	tcp.SetMultipathTCP(false)
	l, err := tcp.Listen(context.Background(), "tcp", address)
	if err != nil {
		return nil, err
	}
	return releasing{l.(*net.TCPListener)}, nil
}

// releasing is a listener that releases its port in Close.
type releasing struct{ *net.TCPListener }

func (l releasing) Close() error {
	if raw, err := l.SyscallConn(); err == nil {
		_ = raw.Control(stopListening) // it fails for a closed listener, which Close reports
	}
	return l.TCPListener.Close()
}
