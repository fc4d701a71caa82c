// Package memnet is TCP in memory, for tests in the virtual time of testing/synctest. Its
// connections have what the checks rely on: buffers, latency, deadlines, half-close and reset.
package memnet

import (
	"context"
	"net"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"
)

// Latency is how long bytes take from one end of a connection to the other.
const Latency = 100 * time.Microsecond

// firstFreePort is the first port that Listen picks for port 0.
const firstFreePort = 10000

// A Network is one host, whatever name an address gives it. The zero value is ready for use.
type Network struct {
	mu        sync.Mutex
	listeners map[int]*listener
	picked    int    // ports; none is picked twice
	dialed    uint32 // connections
}

// Listen listens at the port of an address; port 0 picks a free one.
func (n *Network) Listen(address string) (net.Listener, error) {
	port, err := portOf(address)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for port == 0 {
		if next := firstFreePort + n.picked; n.listeners[next] == nil {
			port = next
		}
		n.picked++
	}
	if n.listeners[port] != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Addr: local(port), Err: os.NewSyscallError("bind", syscall.EADDRINUSE)}
	}
	if n.listeners == nil {
		n.listeners = map[int]*listener{}
	}
	l := &listener{network: n, port: port}
	l.changed.L = &n.mu
	n.listeners[port] = l
	return l, nil
}

// Dial connects to the listener at the port of an address. It takes a round trip, as the handshake
// of TCP does: otherwise a CONNECT could arrive together with the end of the connection before it.
// Each connection has a local address of its own.
func (n *Network) Dial(ctx context.Context, address string) (net.Conn, error) {
	port, err := portOf(address)
	if err != nil {
		return nil, err
	}
	time.Sleep(2 * Latency)
	if err := ctx.Err(); err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: local(port), Err: err}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[port]
	if l == nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: local(port), Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
	}
	n.dialed++
	from := &net.TCPAddr{IP: net.IPv4(127, 1, byte(n.dialed>>24), byte(n.dialed>>16)), Port: int(uint16(n.dialed))}
	client, server := pipe(from, local(port))
	l.backlog = append(l.backlog, server)
	l.changed.Signal()
	return client, nil
}

func portOf(address string) (int, error) {
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(port)
}

func local(port int) *net.TCPAddr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port} }

// listener is guarded by the lock of its network.
type listener struct {
	network *Network
	port    int
	changed sync.Cond
	backlog []*conn // not accepted yet
	closed  bool
}

func (l *listener) Addr() net.Addr { return local(l.port) }

func (l *listener) Accept() (net.Conn, error) {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	for len(l.backlog) == 0 {
		if l.closed {
			return nil, net.ErrClosed
		}
		l.changed.Wait()
	}
	c := l.backlog[0]
	l.backlog = l.backlog[1:]
	return c, nil
}

// Close frees the port, and resets the connections that were not accepted.
func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if l.closed {
		return net.ErrClosed
	}
	delete(l.network.listeners, l.port)
	for _, c := range l.backlog {
		_ = c.SetLinger(0)
		_ = c.Close()
	}
	l.closed, l.backlog = true, nil
	l.changed.Broadcast()
	return nil
}
