package server

import (
	"fmt"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
)

// sysSeconds is the time between two publications of the changing $SYS topics.
const sysSeconds = 1

// startSys publishes what does not change, retained.
// [v311/4.7.2-dollar-other-use] [v5/4.7.2-dollar-other-use]
func (s *Server) startSys() {
	if s.Policy.Sys == policy.SysNone {
		return
	}
	if s.Config.Version != "" {
		s.publishServer("$SYS/broker/version", s.Config.Version)
	}
	s.publishSys()
}

// publishSys publishes what changes.
func (s *Server) publishSys() {
	s.publishServer("$SYS/broker/uptime", fmt.Sprintf("%d seconds", int(s.Now.Sub(s.started)/s.Config.Second)))
	s.publishServer("$SYS/broker/messages/received", fmt.Sprint(s.received))
	s.Timers.Set(TimerKey{Kind: sysTimer}, s.Now.Add(s.Seconds(sysSeconds)))
}

func (s *Server) publishServer(name, value string) {
	s.Route(&Message{Topic: name, Payload: []byte(value), Retain: true, QoS: 1, Arrived: s.Now})
}
