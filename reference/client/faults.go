package client

import "github.com/mqttcheck/mqttcheck/reference/packet"

// faults are the seams through which defects override the client. The zero value changes nothing.
type faults struct {
	opened      hooks // before CONNECT is sent
	established hooks // after an accepting CONNACK, before anything else is sent
	read        hooks // after new bytes were added to the buffer
	closing     hooks // before the link is closed

	incoming  filters[packet.Packet]   // a decoded packet, before it is handled
	outgoing  filters[packet.Packet]   // a packet, before it is encoded
	echoing   filters[echoed]          // a message, before the application publishes it
	numbered  filters[*packet.Publish] // a new message that has just got its identifier; it cannot be dropped
	discarded filters[*session]        // the old state, after a new Session has replaced it

	// rewrites change the bytes of an outgoing packet.
	rewrites []func(c *connection, p packet.Packet, b []byte) []byte
	// tolerates says which broken rules do not keep a packet from being handled.
	tolerates []func(c *connection, kind packet.Type, r packet.Rule) bool
	// skips holds the rules whose violation drops the packet and leaves the connection open.
	skips map[packet.Rule]bool
	// sendsOversized holds the types of packet that ignore the server's Maximum Packet Size.
	sendsOversized map[packet.Type]bool
	// withholdsPing says when no PINGREQ is sent.
	withholdsPing conditions

	acceptsUnknownSession     bool
	freesQuotaAtPubrec        bool
	rejectsAliases            bool
	retransmitsWhileConnected bool
	retransmitsWithoutQuota   bool
	acceptsTextFrames         bool
	sendsTextFrames           bool
	offersNoSubprotocol       bool
}

// echoed is an incoming message and its echo.
type echoed struct{ in, out *packet.Publish }

// hooks are called at a point in the life of a connection.
type hooks []func(*connection)

func (h *hooks) add(hook func(*connection)) { *h = append(*h, hook) }

func (h *hooks) call(c *connection) {
	for _, hook := range *h {
		hook(c)
	}
}

// filters may change a value, and return false to drop it.
type filters[T any] []func(*connection, T) bool

func (fs *filters[T]) add(filter func(*connection, T) bool) { *fs = append(*fs, filter) }

// watch adds a filter that drops nothing.
func (fs *filters[T]) watch(see func(*connection, T)) {
	fs.add(func(c *connection, v T) bool {
		see(c, v)
		return true
	})
}

func (fs *filters[T]) pass(c *connection, v T) bool {
	for _, filter := range *fs {
		if !filter(c, v) {
			return false
		}
	}
	return true
}

// conditions hold if any of them does.
type conditions []func(*connection) bool

func (cs *conditions) add(condition func(*connection) bool) { *cs = append(*cs, condition) }

func (cs *conditions) holds(c *connection) bool {
	for _, condition := range *cs {
		if condition(c) {
			return true
		}
	}
	return false
}

// distort returns the bytes to send in place of the correct ones. A defect of format does not
// also break the server's Maximum Packet Size.
func (f *faults) distort(c *connection, p packet.Packet, correct []byte) []byte {
	if len(f.outgoing) == 0 && len(f.rewrites) == 0 {
		return correct
	}
	if !f.outgoing.pass(c, p) {
		return nil
	}
	b := c.encode(p)
	for _, rewrite := range f.rewrites {
		b = rewrite(c, p, b)
	}
	if len(b) > c.limits.packetSize {
		return correct
	}
	return b
}

// tolerance returns the decoder's hook for a packet of one kind.
func (f *faults) tolerance(c *connection, kind packet.Type) func(packet.Rule) bool {
	return func(r packet.Rule) bool {
		for _, tolerates := range f.tolerates {
			if tolerates(c, kind, r) {
				return true
			}
		}
		return false
	}
}
