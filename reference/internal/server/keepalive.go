package server

import "github.com/mqttcheck/mqttcheck/reference/packet"

// startKeepAlive sets the time after which a silent client is cut off: one and
// a half Keep Alive, the client's or the server's. Keep Alive 0 turns it off.
func (s *Server) startKeepAlive(c *Conn, seconds uint16) {
	if s.Policy.ServerKeepAlive > 0 && c.IsV5() {
		seconds = uint16(s.Policy.ServerKeepAlive) // [v5/MQTT-3.2.2-21] [v5/MQTT-3.2.2-22]
	}
	// [v311/MQTT-3.1.2-24] [v311/3.1.2.10-keep-alive-zero] [v5/MQTT-3.1.2-22] [v5/3.1.2.10-keep-alive-zero]
	silence := s.faults.Silence.Of(seconds, 1.5*float64(seconds))
	if silence > 0 {
		silence += float64(s.Policy.KeepAliveSlack)
	}
	c.KeepAlive = s.Seconds(silence)
	s.Touch(c)
}

// Touch restarts the time, at any packet of the client.
// [v5/3.1.2.10-other-packets-count] [v5/3.1.2.10-ping-any-time] [v311/3.1.2.10-ping-any-time]
func (s *Server) Touch(c *Conn) {
	if c.KeepAlive > 0 && !c.Ended {
		s.Timers.Set(TimerKey{Kind: KeepAliveTimer, Conn: c.ID}, s.Now.Add(c.KeepAlive))
	}
}

// keepAliveExpired ends the connection as if the network had failed: the will
// is published. [v311/3.1.2.5-will-on-keep-alive] [v5/3.1.2.5-will-on-keep-alive-timeout]
func (s *Server) keepAliveExpired(c *Conn) {
	if c.Ended {
		return
	}
	s.SendDisconnect(c, packet.KeepAliveTimeout, "nothing came for one and a half Keep Alive")
	s.Close(c, TimedOut)
}
