package judge

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// survey is what rules need to know of the history as a whole. It is gathered once.
type survey struct {
	accepted   map[versionAt]*conn // a client of the version that the server has accepted
	trespassed map[*conn]bool      // it has used a topic that is not the tester's
	unusual    map[*conn]bool      // it has done more than subscribe to one ordinary filter at a time and acknowledge
	lastOfRun  map[*conn]*conn
	narrowest  map[*conn]*conn   // by Run: the connection with the smallest Maximum Packet Size
	altered    map[*session]bool // it got a message that nobody has published so
	subscribed map[*session][]*subscription
	retaining  int  // topics with a message that has RETAIN 1
	lean       bool // messages have come in MQTT 5.0, and none with a property that the server has added
}

func (j *judge) takeSurvey() {
	s := survey{
		map[versionAt]*conn{}, map[*conn]bool{}, map[*conn]bool{}, map[*conn]*conn{},
		map[*conn]*conn{}, map[*session]bool{}, map[*session][]*subscription{}, 0, false,
	}
	for _, m := range j.Messages {
		s.trespassed[m.Conn] = s.trespassed[m.Conn] || !j.own(m.Topic.Name)
		if m.Packet.Retain && m == m.Topic.Retained[0] {
			s.retaining++
		}
	}
	for _, sub := range j.Subscriptions {
		s.trespassed[sub.Conn] = s.trespassed[sub.Conn] || !j.own(sub.Of.Pattern)
		s.subscribed[sub.Conn.Session] = append(s.subscribed[sub.Conn.Session], sub)
		s.unusual[sub.Conn] = s.unusual[sub.Conn] || !ordinary(sub.Filter)
	}
	padded := false
	for _, d := range j.Deliveries {
		padded = padded || len(d.Messages) > 0 && ofMessage(d.Packet) > ofMessage(d.Messages[0].Packet)
		s.lean = (s.lean || d.Conn.V5() && len(d.Messages) > 0) && !padded
		s.altered[d.Conn.Session] = s.altered[d.Conn.Session] || len(d.Content.Messages) == 0 && j.own(d.Topic.Name)
	}
	for _, c := range j.inOrderOfConnect() {
		if c.Accepted < never {
			s.accepted[versionAt{c.Server, c.Version}] = c
		}
		s.lastOfRun[c.Run] = c
		if old := s.narrowest[c.Run]; old == nil || c.PacketLimit() < old.PacketLimit() {
			s.narrowest[c.Run] = c
		}
		s.unusual[c] = s.unusual[c] || windowed(c) || rejected(c, 1, never) || rejected(c, 2, never) || slices.ContainsFunc(c.Requests, func(r *request) bool {
			return r.Type == wire.UNSUBSCRIBE || r.Filters() > 1 || r.Type != wire.CONNECT && r.At < c.Accepted
		})
	}
	j.survey = s
}

// ofMessage counts the properties of a PUBLISH that belong to the message, not to its way.
func ofMessage(p wire.Publish) (n int) {
	for _, property := range p.Properties {
		if property.ID != wire.TopicAlias && property.ID != wire.SubscriptionIdentifier && property.ID != wire.WillDelayInterval {
			n++
		}
	}
	return n
}

func (j *judge) inOrderOfConnect() []*conn {
	list := slices.DeleteFunc(slices.Clone(j.Conns), func(c *conn) bool { return c.Connect == nil })
	slices.SortFunc(list, func(a, b *conn) int { return cmp.Compare(a.Asked, b.Asked) })
	return list
}

// ordinary tells whether no rule of section 4.7 is about a topic or filter in particular.
func ordinary(name string) bool {
	special := func(r rune) bool { return r <= ' ' || r > '~' || r == '$' || r >= 'A' && r <= 'Z' }
	return !strings.ContainsFunc(name, special) && !slices.Contains(strings.Split(name, "/"), "")
}

// fresh tells whether only this history uses the Client Identifier of a connection.
func (j *judge) fresh(c *conn) bool {
	return c.Connect.ClientID != "" && strings.HasPrefix(c.Connect.ClientID, j.ClientPrefix)
}
