package permit

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
)

const (
	// linger is how long a broker is given to answer FIN with its own.
	linger = 2 * time.Second
	// A broker may count a connection a moment longer than it has it: afterClose once it has
	// closed, and afterReset where nothing shows that it has noticed the end.
	afterClose = 10 * time.Millisecond
	afterReset = 100 * time.Millisecond
	// unanswered is when a connection counts as seen although the broker has sent nothing.
	unanswered = 3 * time.Second
)

// ticket is the permits of one connection that has yet to be opened.
type ticket struct {
	pool  *Pool
	share Share
	taken atomic.Bool
}

type ticketKey struct{}

// Await waits for the permits of one connection, and returns a context with which Dial uses
// them. Begin the timeout for the broker afterwards. Call done after the attempt to connect:
// it gives back permits that were not used.
func (p *Pool) Await(ctx context.Context) (_ context.Context, done func(), _ error) {
	if p == nil {
		return ctx, func() {}, nil
	}
	p.countWaiting(1)
	s, err := p.awaitUsable(ctx, Size{1, 1})
	p.countWaiting(-1)
	if err != nil {
		return ctx, func() {}, err
	}
	t := &ticket{pool: p, share: s}
	return context.WithValue(ctx, ticketKey{}, t), func() {
		if !t.taken.Swap(true) {
			p.Put(s)
		}
	}, nil
}

// Dial opens a socket under the permits that Await has put into the context, if it has.
func Dial(ctx context.Context, dial func() (net.Conn, error)) (net.Conn, error) {
	t, _ := ctx.Value(ticketKey{}).(*ticket)
	if t == nil {
		return dial()
	}
	if t.taken.Swap(true) {
		return nil, errors.New("permit: the permits of the context are used up")
	}
	nc, err := dial()
	if err != nil {
		t.pool.Reclaim(t.share.Size())
		return nil, err
	}
	c := &conn{Conn: nc, ticket: t}
	time.AfterFunc(unanswered, c.seen)
	t.pool.mu.Lock()
	defer t.pool.mu.Unlock()
	t.pool.open[c] = true
	return c, nil
}

// conn is a socket that returns its permits.
type conn struct {
	net.Conn
	*ticket
	counted sync.Once
	reading waitlock.Mutex
	ended   atomic.Bool // by the broker
	closed  atomic.Bool
}

// seen begins the second after which the permit of the rate may be used again.
func (c *conn) seen() {
	c.counted.Do(func() {
		if len(c.share.Waits) > 0 {
			c.pool.Put(Share{Waits: []time.Duration{window}})
		}
	})
}

func (c *conn) Read(b []byte) (int, error) {
	c.reading.Lock()
	defer c.reading.Unlock()
	if c.closed.Load() {
		return 0, net.ErrClosed
	}
	n, err := c.Conn.Read(b)
	switch {
	case n > 0:
		c.seen()
	case c.closed.Load():
		return 0, net.ErrClosed
	case err != nil && !errors.Is(err, os.ErrDeadlineExceeded) && !errors.Is(err, net.ErrClosed):
		c.ended.Store(true)
	}
	return n, err
}

// NetConn returns the socket.
func (c *conn) NetConn() net.Conn { return c.Conn }

// CloseWrite sends FIN.
func (c *conn) CloseWrite() error {
	if c.closed.Load() {
		return net.ErrClosed
	}
	return c.finish()
}

func (c *conn) finish() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return c.Conn.Close()
}

// Close returns at once. The socket stays until the broker has closed its side too: only
// that shows that it no longer counts the connection.
func (c *conn) Close() error {
	if c.closed.Swap(true) {
		return net.ErrClosed
	}
	c.pool.mu.Lock()
	delete(c.pool.open, c)
	c.pool.mu.Unlock()
	_ = c.finish()
	_ = c.SetDeadline(time.Unix(1, 0)) // ends a Read or Write
	go func() {
		margin := afterReset
		if c.drain() {
			margin = afterClose
		}
		_ = c.Conn.Close()
		c.seen()
		time.Sleep(margin)
		c.pool.Put(Share{Connections: c.share.Connections})
	}()
	return nil
}

// drain tells whether the broker ends the connection in time.
func (c *conn) drain() bool {
	c.reading.Lock()
	defer c.reading.Unlock()
	if c.ended.Load() {
		return true
	}
	_ = c.SetReadDeadline(time.Now().Add(linger))
	_, err := io.Copy(io.Discard, c.Conn)
	return !errors.Is(err, os.ErrDeadlineExceeded) && !errors.Is(err, net.ErrClosed)
}
