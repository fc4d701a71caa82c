package client

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// session is the client's Session State. It is kept while a connection is open, and between
// connections. [v5/MQTT-4.1.0-1] [v311/MQTT-4.1.0-1] [v311/MQTT-4.1.0-2]
type session struct {
	exists     bool // a server has accepted the Session, and it has not ended
	subscribed bool // the subscription of the echo contract was acknowledged

	// flights are the unacknowledged outgoing messages, in the order of their last change of state.
	flights []*flight
	// queue holds the outgoing messages that wait for the send quota.
	queue []packet.Publish
	// received holds the incoming QoS 2 messages that wait for PUBREL.
	received map[uint16]*packet.Publish
}

func newSession() session { return session{received: map[uint16]*packet.Publish{}} }

// A flight is an outgoing QoS 1 or QoS 2 message that is not completely acknowledged.
type flight struct {
	message  packet.Publish
	released bool      // PUBREC has arrived, and PUBREL was sent
	sent     time.Time // when its last packet was sent; zero until it is sent on the current connection
}

// active tells whether the flight was sent on the current connection.
func (f *flight) active() bool { return !f.sent.IsZero() }

// awaits returns the acknowledgement that the flight needs next.
func (f *flight) awaits() packet.Type {
	switch {
	case f.message.QoS == 1:
		return packet.PUBACK // [v5/MQTT-4.3.2-3] [v311/MQTT-4.3.2-1]
	case f.released:
		return packet.PUBCOMP // [v5/MQTT-4.3.3-5]
	}
	return packet.PUBREC // [v5/MQTT-4.3.3-3] [v311/MQTT-4.3.3-1]
}

// find returns the flight with an identifier that awaits a kind of acknowledgement, or nil.
func (s *session) find(id uint16, kind packet.Type) *flight {
	for _, f := range s.flights {
		if f.message.ID == id && f.awaits() == kind {
			return f
		}
	}
	return nil
}

func (s *session) inFlight(id uint16) bool {
	return slices.ContainsFunc(s.flights, func(f *flight) bool { return f.message.ID == id })
}

func (s *session) remove(gone *flight) {
	s.flights = slices.DeleteFunc(s.flights, func(f *flight) bool { return f == gone })
}

func (s *session) hasMessages() bool { return len(s.flights) > 0 || len(s.received) > 0 }

// undelivered returns the outgoing messages that the server is not known to have received.
func (s *session) undelivered() (messages []packet.Publish) {
	for _, f := range s.flights {
		if !f.released && !f.active() {
			messages = append(messages, f.message)
		}
	}
	return append(messages, s.queue...)
}

// suspend prepares the state for the next connection.
func (s *session) suspend(ended bool) {
	s.deactivateFlights()
	s.exists = s.exists && !ended
}

func (s *session) deactivateFlights() {
	for _, f := range s.flights {
		f.sent = time.Time{}
	}
}

// newIdentifier returns a Packet Identifier that is neither 0 nor in use. [v5/MQTT-2.2.1-3]
// [v5/MQTT-4.3.2-1] [v5/MQTT-4.3.3-1] [v311/MQTT-2.3.1-1] [v311/MQTT-2.3.1-2]
func (c *connection) newIdentifier() uint16 {
	taken := map[uint16]bool{0: true}
	for _, f := range c.session.flights {
		taken[f.message.ID] = true
	}
	for _, request := range c.requests {
		taken[requestID(request)] = true
	}
	id := c.lastID + 1
	if c.policy.lowestFreeID {
		id = 1
	}
	for taken[id] {
		id++
	}
	c.lastID = id
	return id
}
