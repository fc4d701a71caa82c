package wire

import (
	"slices"
	"strings"
)

// telltale is the length from which a payload identifies a message: many clients
// publish "1" or "on".
const telltale = 4

// ownership tells the messages of a run from those of other clients, also when a
// faulty broker has changed their topic or payload.
type ownership struct {
	marks    []string        // in lower case; without any every message is the run's own
	topics   map[string]bool // Topic Names and Topic Filters that were sent
	payloads map[string]bool // that were sent, and whether with RETAIN
	repeated map[string]bool // payloads that were sent more than once
}

func newOwnership(marks []string) ownership {
	o := ownership{topics: map[string]bool{}, payloads: map[string]bool{}, repeated: map[string]bool{}}
	for _, mark := range marks {
		o.marks = append(o.marks, strings.ToLower(mark))
	}
	return o
}

// published takes note of a message or will that was sent.
func (o ownership) published(topic, payload string, retain bool) {
	o.topics[topic] = true
	if _, sent := o.payloads[payload]; sent {
		o.repeated[payload] = true
	}
	o.payloads[payload] = o.payloads[payload] || retain
}

func (o ownership) marked(text string) bool {
	text = strings.ToLower(text)
	return len(o.marks) == 0 || slices.ContainsFunc(o.marks, func(mark string) bool { return strings.Contains(text, mark) })
}

// owns tells whether a message that came on a topic is the run's own: the topic has a
// mark of the run; or the payload is one that was sent; or the topic is one that was
// used and the payload is nearly one that was sent.
func (o ownership) owns(topic string, p Publish) bool {
	if o.marked(topic) {
		return true
	}
	if retained, sent := o.payloads[p.Payload]; sent && len(p.Payload) >= telltale && (retained || !p.Retain) {
		return true
	}
	if topic != "" && !o.topics[topic] {
		return false
	}
	for sent := range o.payloads {
		if resembles(p.Payload, sent) {
			return true
		}
	}
	return false
}

// ownsBytes is owns for bytes that do not parse.
func (o ownership) ownsBytes(raw string) bool {
	for sent := range o.payloads {
		if len(sent) >= telltale && strings.HasSuffix(raw, sent) {
			return true
		}
	}
	return o.marked(raw)
}

// resembles tells whether a payload is one that was sent, cut, extended or changed in
// at most half of its bytes.
func resembles(got, sent string) bool {
	got, sent = strings.ToLower(got), strings.ToLower(sent)
	switch {
	case got == sent:
		return true
	case len(sent) < telltale:
		return false
	case len(got) != len(sent):
		return strings.Contains(sent, got) || strings.Contains(got, sent) && len(got) <= 2*len(sent)
	}
	same := 0
	for i := range len(sent) {
		if got[i] == sent[i] {
			same++
		}
	}
	return 2*same >= len(sent)
}

// firstLevel returns what is shown of the topic of another client's message. One that
// the check has named itself is in the trace anyway.
func (o ownership) firstLevel(topic string) string {
	first, rest, _ := strings.Cut(topic, "/")
	if rest == "" || o.topics[topic] {
		return topic
	}
	return first + "/" + mask
}

// anonymous returns what is shown of another client's message: its flags, its first
// topic level, and the properties that the server sets for this connection.
func (o ownership) anonymous(p Publish) Publish {
	p.Topic = o.firstLevel(p.Topic)
	if p.Payload != "" {
		p.Payload = mask
	}
	p.Properties = slices.DeleteFunc(slices.Clone(p.Properties), func(q Property) bool {
		return q.ID != TopicAlias && q.ID != SubscriptionIdentifier
	})
	return p
}
