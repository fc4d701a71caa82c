package server

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
)

// full is the refusal of a client beyond the limit of connections.
func (s *Server) full() Refusal {
	why := tooManyConnections
	if s.Policy.FullCode == policy.FullCode5 {
		why.V311 = notAuthorized.V311
	}
	return why
}

// reconnectsTooSoon tells whether a Client Identifier has connected within the last second,
// where the policy limits that. If not, its second begins.
func (s *Server) reconnectsTooSoon(id string) bool {
	if s.Policy.Reconnects == policy.ReconnectsAny {
		return false
	}
	if s.justConnected[id] {
		return true
	}
	s.justConnected[id] = true
	s.Timers.Set(TimerKey{Kind: reconnectTimer, ID: id}, s.Now.Add(s.Config.Second))
	return false
}

// retainedFull tells whether the policy has no room for a retained message. Those of the
// server itself take none.
func (s *Server) retainedFull(m *Message) bool {
	most := s.Policy.RetainedTopics
	if most == 0 || m.Publisher == "" || s.Retained.ByTopic[m.Topic] != nil || len(s.Retained.ByTopic) < most {
		return false
	}
	for _, stored := range s.Retained.ByTopic {
		if stored.Publisher != "" && !s.Expired(stored) {
			most--
		}
	}
	return most <= 0
}

// inaccessible tells whether the access rule of the policy keeps a topic from all clients.
// [v311/MQTT-3.3.5-2]
func (s *Server) inaccessible(name string) bool {
	first, _, _ := strings.Cut(name, "/")
	return s.Policy.TopicAccess != policy.TopicAccessAll && first != string(s.Policy.TopicAccess)
}
