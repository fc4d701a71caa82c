package replay

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
)

// SharedTopic is a topic without fields.Run that other clients may use, so that the judge cannot read it.
type SharedTopic struct {
	// At is the first sign of that: the delivery of a foreign message, or else a message for a Shared
	// Subscription that may have other members.
	At      transcript.Place
	Foreign bool
}

// PlainTopics sorts the topics without fields.Run. The script owns a topic if it has published on it, and
// nothing points to another client. The judge takes a topic as a prefix, so that must also hold for all
// topics that begin with it.
func (p *Played) PlainTopics(read *transcript.Transcript) (own []string, shared []SharedTopic) {
	var others []string
	share := func(name string, t SharedTopic) {
		if p.throughRun(name) == "" && !slices.Contains(others, name) {
			others, shared = append(others, name), append(shared, t)
		}
	}
	for _, d := range read.Deliveries {
		if isForeign(d) {
			share(d.Topic.Name, SharedTopic{At: d.At, Foreign: true})
		}
	}
	var published []*transcript.Message
	for _, m := range read.Messages {
		if m != m.Topic.Messages[0] || m.Topic.Name == "" || p.throughRun(m.Topic.Name) != "" {
			continue
		}
		if published = append(published, m); p.mayGoToStrangers(read, m.Topic) {
			share(m.Topic.Name, SharedTopic{At: m.At})
		}
	}
	for _, m := range published {
		if !slices.ContainsFunc(others, func(name string) bool { return strings.HasPrefix(name, m.Topic.Name) }) {
			own = append(own, m.Topic.Name)
		}
	}
	return own, shared
}

// isForeign tells whether a delivery may be another client's message, or one that was retained before the play.
func isForeign(d *transcript.Delivery) bool {
	explains := func(m *transcript.Message) bool { return m.Packet.Retain || !d.Packet.Retain }
	return !slices.ContainsFunc(d.Content.Before(d.At), explains)
}

// mayGoToStrangers tells whether a Shared Subscription to a topic has a name that other clients can know.
func (p *Played) mayGoToStrangers(read *transcript.Transcript, topic *transcript.Topic) bool {
	return slices.ContainsFunc(read.Subscriptions, func(s *transcript.Subscription) bool {
		wellKnown := strings.HasPrefix(s.Filter, "$share/") && !strings.Contains(s.Filter, p.Run)
		return wellKnown && slices.Contains(topic.Filters(s.Conn.Session), s.Of)
	})
}
