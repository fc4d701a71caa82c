package server

import "github.com/mqttcheck/mqttcheck/reference/internal/policy"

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
