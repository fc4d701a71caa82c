package soak

import (
	"slices"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
)

// cell is two topics with their clients. They hold its lock while they process packets, and
// never while they wait.
type cell struct {
	run        *run
	topics     []string
	credit     int // of each stream
	publishers []*publisher
	audiences  [][]*subscriber

	mu     sync.Mutex
	ledger *ledger.Topic
	clock  time.Duration // of the latest event
	steps  int64         // counts what shows that the broker is still at work
	holds  int           // subscribers whose acknowledgements the broker has yet to read
}

func (c *cell) lock() {
	c.mu.Lock()
	c.clock = max(c.clock, c.run.now())
}

func (c *cell) unlock() { c.mu.Unlock() }

// locked runs a function under the lock.
func (c *cell) locked(do func()) {
	c.lock()
	defer c.unlock()
	do()
}

// event returns one that happens now, after all earlier ones of the cell.
func (c *cell) event(conn *ledger.Conn, kind ledger.Kind, bytes []byte) ledger.Event {
	c.clock++
	return ledger.Event{At: c.clock, Conn: conn, Kind: kind, Bytes: bytes}
}

// happened records a note for the messages that are under way.
func (c *cell) happened(conn *ledger.Conn, fault Fault, text string) ledger.Event {
	e := c.event(conn, ledger.Note, []byte(text))
	e.Fault = fault
	c.ledger.Happened(e)
	return e
}

// wakePublishers wakes those that may publish, and that no acknowledgement will wake.
func (c *cell) wakePublishers() {
	for _, p := range c.publishers {
		if c.holds == 0 && len(p.flights) == 0 && slices.ContainsFunc(p.streams, func(s stream) bool { return c.ledger.Ready(s.index) }) {
			p.poke()
		}
	}
}

// owes reports whether the broker has to deliver to some subscriber.
func (c *cell) owes() bool {
	return slices.ContainsFunc(slices.Concat(c.audiences...), func(s *subscriber) bool { return s.granted > 0 })
}
