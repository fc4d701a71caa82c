package server

import (
	"cmp"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
)

// Limits against hostile clients. What a connection or a Session may take is
// bounded before anything is kept.
const (
	MaxPacketSize    = policy.LargestPacket // bytes of one packet once CONNECT is accepted
	maxConnectSize   = 400 << 10            // bytes of the CONNECT: five fields of 64 KiB and change
	MaxQueue         = 20_000               // messages that wait for one Session
	MaxQueueBytes    = 64 << 20             // of their payloads
	maxSubscriptions = 10_000               // of one Session
	maxRetained      = 200_000              // retained messages
	maxRetainedBytes = 512 << 20            // of their payloads
	maxSessions      = 200_000              // Sessions, connected or not
	maxLevels        = 70_000               // more than a Topic Name can have
	slowBytes        = 1 << 20              // unwritten bytes from which a client is slow
	BurstBytes       = 4 << 20              // bytes that one event sends a client before it counts as slow
	maxPendingBytes  = 16 << 20             // unwritten bytes at which it is cut off
)

// Limits are what a client may take of the server.
type Limits struct {
	Subscriptions int
	Topic         int    // bytes of a Topic Name or Topic Filter
	Queue         int    // messages that wait for a Session
	Rate          int    // packets a second; 0 for no limit
	Payload       int    // bytes
	Packet311     int    // bytes of a packet in MQTT 3.1.1, which cannot announce them
	Packet5       int    // the same in MQTT 5.0
	Connect       int    // bytes of a CONNECT
	Receive       int    // QoS 1 and 2 publications of a client of MQTT 5.0 in flight
	RoomInClient  uint32 // the least Maximum Packet Size that a client may have

	RoutingDelay time.Duration // of a message that is acknowledged before it is forwarded

	// In seconds.
	BacklogDelay    float64 // until a resumed Session sends its first message; 0 sends all at once
	BacklogInterval float64 // between two of them
	RetransmitAfter float64 // on the same connection, where that is done
}

// limitsOf returns the limits that a policy sets.
func limitsOf(p policy.Policy) Limits {
	l := Limits{
		Subscriptions: maxSubscriptions, Topic: 65535, Queue: MaxQueue, Payload: MaxPacketSize,
		Packet311: MaxPacketSize, Packet5: cmp.Or(p.MaximumPacketSize, MaxPacketSize), Connect: maxConnectSize,
		Receive: p.ReceiveMaximum, RoutingDelay: routingDelay, RetransmitAfter: reminderSeconds,
	}
	if p.Resumption == policy.ResumptionPaced {
		l.BacklogDelay, l.BacklogInterval = 15, 10
	}
	if p.Limits == policy.LimitsNarrow {
		l.Subscriptions, l.Topic, l.Queue, l.Rate = 8, 256, 100, 200
		l.Payload, l.Packet311, l.RoomInClient = 16<<10, 128<<10, 64
	}
	return l
}

// pendingBytes takes note of how much waits to be written to a client. While
// it is much, QoS 0 messages for the client are dropped, but for retained ones,
// and the others wait in the Session.
func (s *Server) pendingBytes(c *Conn, n int) {
	if n > maxPendingBytes {
		s.Close(c, Failed)
		return
	}
	c.slow = n > slowBytes
	for !c.slow && !c.Ended && len(c.retainedQueue) > 0 {
		d := c.retainedQueue[0]
		c.retainedQueue[0], c.retainedQueue = nil, c.retainedQueue[1:]
		if !s.Expired(d.Message) {
			s.sendAtMostOnce(c, d)
		}
	}
	if !c.slow && c.Session != nil && c.Session.Conn == c {
		s.flush(c.Session)
	}
}

// sentBytes takes note of what the present event sends on a connection. A backlog, or the
// retained messages of a filter, can be more than may wait to be written: the rest waits
// until Pending says that there is room.
func (s *Server) sentBytes(c *Conn, n int) {
	s.burst[c] += n
	c.slow = c.slow || s.burst[c] > BurstBytes
}
