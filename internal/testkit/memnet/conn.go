package memnet

import (
	"bytes"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// window is how many bytes may be unread before a Write blocks.
const window = 1 << 20

// conn is one end of a connection. Both ends share a lock.
type conn struct {
	mu   *sync.Mutex
	peer *conn
	addr net.Addr

	reader, writer waiter
	incoming       []segment
	unread         int // bytes in incoming

	closed      bool
	writeClosed bool
	resets      bool      // Close sends a reset
	brokenFrom  time.Time // when this end learns that it has written to a closed one
}

// segment is bytes on their way, or the end of them.
type segment struct {
	arrives time.Time
	data    []byte
	end     error // io.EOF, or the error of a reset
}

func pipe(from, to net.Addr) (client, server *conn) {
	mu := new(sync.Mutex)
	client, server = &conn{mu: mu, addr: from}, &conn{mu: mu, addr: to}
	client.peer, server.peer = server, client
	client.reader.L, client.writer.L, server.reader.L, server.writer.L = mu, mu, mu, mu
	return client, server
}

func (c *conn) Read(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for {
		switch now := time.Now(); {
		case c.closed:
			return 0, net.ErrClosed
		case reached(c.reader.deadline):
			return 0, os.ErrDeadlineExceeded
		case len(c.incoming) == 0:
			c.reader.wait()
		case c.incoming[0].arrives.After(now):
			rest := c.incoming[0].arrives.Sub(now)
			c.mu.Unlock()
			time.Sleep(rest)
			c.mu.Lock()
		case c.incoming[0].end != nil:
			return 0, c.incoming[0].end
		default:
			return c.take(b, now), nil
		}
	}
}

// take moves the bytes that have arrived into b.
func (c *conn) take(b []byte, now time.Time) (n int) {
	for n < len(b) && len(c.incoming) > 0 {
		first := &c.incoming[0]
		if first.end != nil || first.arrives.After(now) {
			break
		}
		copied := copy(b[n:], first.data)
		n += copied
		if first.data = first.data[copied:]; len(first.data) == 0 {
			c.incoming = c.incoming[1:]
		}
	}
	c.unread -= n
	c.peer.writer.Broadcast()
	return n
}

func (c *conn) Write(b []byte) (n int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for n < len(b) {
		switch {
		case c.closed:
			return n, net.ErrClosed
		case c.writeClosed, reached(c.brokenFrom):
			return n, syscall.EPIPE
		case reached(c.writer.deadline):
			return n, os.ErrDeadlineExceeded
		case c.peer.closed:
			if c.brokenFrom.IsZero() {
				c.brokenFrom = time.Now().Add(2 * Latency)
			}
			return len(b), nil
		case c.peer.unread >= window:
			c.writer.wait()
		default:
			size := min(len(b)-n, window-c.peer.unread)
			c.send(bytes.Clone(b[n:n+size]), nil)
			n += size
		}
	}
	return n, nil
}

func (c *conn) send(data []byte, end error) {
	c.peer.incoming = append(c.peer.incoming, segment{time.Now().Add(Latency), data, end})
	c.peer.unread += len(data)
	c.peer.reader.Broadcast()
}

// CloseWrite sends FIN.
func (c *conn) CloseWrite() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return net.ErrClosed
	}
	c.writeClosed = true
	c.send(nil, io.EOF)
	c.writer.Broadcast()
	return nil
}

func (c *conn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return net.ErrClosed
	}
	c.closed, c.incoming = true, nil
	if c.resets {
		c.send(nil, syscall.ECONNRESET)
	} else {
		c.send(nil, io.EOF)
	}
	c.reader.Broadcast()
	c.writer.Broadcast()
	c.peer.writer.Broadcast()
	return nil
}

// SetLinger with 0 makes Close send a reset.
func (c *conn) SetLinger(seconds int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.resets = seconds == 0
	return nil
}

func (c *conn) LocalAddr() net.Addr  { return c.addr }
func (c *conn) RemoteAddr() net.Addr { return c.peer.addr }

func (c *conn) SetReadDeadline(t time.Time) error  { c.reader.setDeadline(t); return nil }
func (c *conn) SetWriteDeadline(t time.Time) error { c.writer.setDeadline(t); return nil }

func (c *conn) SetDeadline(t time.Time) error {
	c.reader.setDeadline(t)
	c.writer.setDeadline(t)
	return nil
}

// waiter is a condition that also wakes at a deadline.
type waiter struct {
	sync.Cond
	deadline time.Time
}

// wait is Wait, and is called with the lock held.
func (w *waiter) wait() {
	if !w.deadline.IsZero() {
		timer := time.AfterFunc(time.Until(w.deadline), w.wake)
		defer timer.Stop()
	}
	w.Wait()
}

func (w *waiter) wake() {
	w.L.Lock()
	defer w.L.Unlock()
	w.Broadcast()
}

func (w *waiter) setDeadline(t time.Time) {
	w.L.Lock()
	defer w.L.Unlock()
	w.deadline = t
	w.Broadcast()
}

// reached tells whether a time is set, and has come.
func reached(t time.Time) bool { return !t.IsZero() && !time.Now().Before(t) }
