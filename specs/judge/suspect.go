package judge

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The statements that a lost message or answer may violate, besides the general one.
var (
	aliasNotTaken      = rule{v5: "MQTT-3.3.2-12"}
	aliasNotChanged    = rule{v5: "3.3.2.3.4-alias-change"}
	takenForOldQoS1    = rule{v311: "MQTT-4.3.2-2", v5: "MQTT-4.3.2-5"}
	takenForOldQoS2    = rule{v311: "MQTT-4.3.3-2", v5: "MQTT-4.3.3-12"}
	takenForRefused    = rule{v5: "MQTT-4.3.3-9"}
	emptyNotForwarded  = rule{v311: "MQTT-3.3.1-10", v5: "MQTT-3.3.1-6"}
	lostInReplacing    = rule{v311: "MQTT-3.8.4-3", v5: "MQTT-3.8.4-4"}
	oneOfSeveral       = rule{v311: "MQTT-3.8.4-4", v5: "MQTT-3.8.4-5"}
	wrongOneRemoved    = rule{v311: "MQTT-3.10.4-1", v5: "MQTT-3.10.4-1"}
	stalledByLarge     = rule{v5: "MQTT-3.1.2-25"}
	quotaNotReturned   = rule{v5: "4.9-quota-puback-error"}
	quotaKeptByPubrec  = rule{v5: "4.9-quota-pubrec-error"}
	notResumed         = rule{v311: "MQTT-3.1.2-4", v5: "MQTT-3.1.2-5"}
	willNotForwarded   = rule{v311: "MQTT-4.5.0-1", v5: "MQTT-4.5.0-1"}
	parentNotMatched   = rule{v311: "4.7.1.2-hash-includes-parent", v5: "4.7.1.2-hash-includes-parent"}
	plusNotMatched     = rule{v311: "4.7.1.3-plus-one-level", v5: "4.7.1.3-plus-one-level"}
	wildcardsNotJoined = rule{v311: "4.7.1-wildcards-combined", v5: "4.7.1-wildcards-combined"}
	emptyLevel         = rule{v311: "4.7.1.1-empty-levels", v5: "4.7.1.1-empty-levels"}
	sentBeforeConnack  = rule{v311: "3.1.4-pipelining", v5: "3.1.4-pipelining"}
	topicNormalized    = rule{v311: "MQTT-4.7.3-4", v5: "MQTT-4.7.3-4"}
)

// plain tells whether nothing that has a statement of its own can explain the loss of a message.
func (j *judge) plain(m *message, s *subscription) bool {
	const few = 8 // messages that have not come: more may have met a limit
	from, to := m.Conn, s.Conn.Session
	return to.OnlyExactFilters() && s.First && !s.NoLocal && !s.RetainAsPublished && s.RetainHandling == 0 && s.Identifier == 0 &&
		len(m.Topic.Audience) == 1 && to.Before == nil && s.Conn.Before == nil && from.Before == nil && from.Version == s.Conn.Version &&
		m.Payload != "" && !m.Packet.Retain && !m.Packet.Dup && len(m.Packet.Properties) == 0 && m.Reuses == nil && from.Excuse > m.At &&
		from.Server.Doubt == never && !j.altered[to] && !j.unusual[s.Conn] && !hasPacketLimit(j.narrowest[s.Conn.Run]) &&
		len(m.Topic.Messages) <= j.queueRoom() && len(m.Topic.Messages)-to.Delivered() <= few &&
		(!m.Will || from.Cut == from.Closing() && from.Next == nil)
}

// suspect returns the statement about the most unusual thing on the way of a message that a
// subscription has not brought to a connection. It has none if the general one is the best.
func (j *judge) suspect(m *message, s *subscription, c *conn, at place) rule {
	switch {
	case m.Will && m.Seen == never:
		return rule{}
	case s.Replaces || s.Ending < at:
		return lostInReplacing
	case slices.ContainsFunc(c.Requests, func(r *request) bool { return r.Type == wire.UNSUBSCRIBE && s.Asked < r.At && r.At < at }):
		return wrongOneRemoved
	case afterTooLarge(m, c, at):
		return stalledByLarge
	case rejected(c, 1, at):
		return quotaNotReturned
	case rejected(c, 2, at):
		return quotaKeptByPubrec
	case m.Seen == never && byPublisher(m) != rule{}: // after the above, which may only need its earlier message
		return byPublisher(m)
	case c != s.Conn && m.At > c.Accepted:
		return notResumed
	case c != s.Conn:
		return rule{}
	case slices.ContainsFunc(m.Topic.Filters(c.Session), func(f *filter) bool { return f.Shared }):
		return sharedLostToPlain
	case s.Several:
		return oneOfSeveral
	case m.Will:
		return willNotForwarded
	}
	return j.byMatching(m.Topic.Name, s.Of.Pattern)
}

// rejected tells whether a client has answered a delivery at a QoS with an error before a place.
func rejected(c *conn, qos byte, at place) bool {
	return slices.ContainsFunc(c.Deliveries, func(d *delivery) bool {
		return d.Packet.QoS == qos && d.Flight != nil && d.Flight.Rejected && d.Flight.Acked < at
	})
}

// afterTooLarge tells whether a message on the same topic may have been too large for a connection.
func afterTooLarge(m *message, c *conn, at place) bool {
	return slices.ContainsFunc(m.Topic.Messages, func(other *message) bool { return other.At < at && !c.Takes(other.Size+growth) })
}

// byAlias returns the statement about the Topic Alias with which a message was published, if any.
func byAlias(m *message) rule {
	switch _, aliased := m.Packet.Properties.First(wire.TopicAlias); {
	case m.Remapped:
		return aliasNotChanged
	case aliased:
		return aliasNotTaken
	}
	return rule{}
}

// byPublisher returns the statement about the way in which a message was published, if any.
func byPublisher(m *message) rule {
	switch old := m.Reuses; {
	case old != nil && old.Packet.QoS == 2 && old.Taken == never:
		return takenForRefused
	case old != nil && old.Packet.QoS == 2:
		return takenForOldQoS2
	case old != nil || m.Packet.Dup && m.Packet.QoS == 1:
		return takenForOldQoS1
	case m.Packet.Retain && m.Payload == "":
		return emptyNotForwarded
	}
	return byAlias(m)
}

// byMatching returns the statement of section 4.7 that makes a filter match a topic, if any.
func (j *judge) byMatching(topic, pattern string) rule {
	own := topic
	for _, prefix := range j.TopicPrefixes {
		own = strings.TrimPrefix(own, prefix)
	}
	switch {
	case strings.HasSuffix(pattern, "#") && strings.Count(pattern, "/") > strings.Count(topic, "/"):
		return parentNotMatched
	case strings.Count(pattern, "+")+strings.Count(pattern, "#") > 1:
		return wildcardsNotJoined
	case strings.Contains(pattern, "+"):
		return plusNotMatched
	case slices.Contains(strings.Split(topic, "/"), ""):
		return emptyLevel
	case strings.HasSuffix(pattern, "#"):
		return parentNotMatched
	case !ordinary("x" + own): // only a filter without wildcards shows that the characters are the cause
		return topicNormalized
	}
	return rule{}
}
