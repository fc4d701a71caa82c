package guard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func (l Service) refuse(what string) *Refusal {
	return &Refusal{Reason: fmt.Sprintf("left out by --preset %s: the service does not accept %s; %s", l.Preset, what, setup.Change("run it on another broker without", "preset"))}
}

// over names a limit if a number exceeds it.
func over(n, limit int, format string) string {
	if limit > 0 && n > limit {
		return fmt.Sprintf(format, limit)
	}
	return ""
}

func when(condition bool, what string) string {
	if condition {
		return what
	}
	return ""
}

// excess says which limit of the service a packet would exceed, or "".
func (s *state) excess(packet wire.Packet, size int) string {
	l := s.Service
	what := over(size, l.PacketBytes, "a packet of more than %d bytes")
	subscribings := over(s.subscribings, l.Subscribings, "more than %d SUBSCRIBE and UNSUBSCRIBE packets in a burst")
	switch p := packet.(type) {
	case wire.Connect:
		if w := p.Will; w != nil {
			delay := int(min(w.Properties.Number(wire.WillDelayInterval, 0), 1<<30))
			what = cmp.Or(what, l.ofMessage(w.Topic, w.QoS, w.Properties), over(delay, l.WillDelay, "a Will Delay Interval above %d"))
		}
		return cmp.Or(what, l.ofProperties(p.Properties),
			over(len(p.ClientID), l.ClientIDBytes, "a Client Identifier of more than %d bytes"),
			over(int(p.KeepAlive), l.KeepAlive, "a Keep Alive above %d"))
	case wire.Publish:
		retainsAgain := p.Retain && slices.Contains(s.retains, s.topicOf(p))
		what = cmp.Or(what, when(retainsAgain, "several retained messages on one topic at once"))
		return cmp.Or(what, l.ofMessage(p.Topic, p.QoS, p.Properties), over(s.messages, l.Messages, "more than %d messages in a burst"))
	case wire.Subscribe:
		for _, sub := range p.Subscriptions {
			what = cmp.Or(what, l.ofFilter(sub.Filter), l.ofQoS(sub.QoS))
		}
		return cmp.Or(what, subscribings, l.ofProperties(p.Properties),
			over(len(p.Subscriptions), l.FiltersPerPacket, "more than %d Topic Filters in a packet"),
			over(len(s.filters), l.Filters, "more than %d subscriptions of a client"))
	case wire.Unsubscribe:
		for _, filter := range p.Filters {
			what = cmp.Or(what, l.ofFilter(filter))
		}
		return cmp.Or(what, subscribings, over(len(p.Filters), l.FiltersPerPacket, "more than %d Topic Filters in a packet"))
	case wire.Ack:
		return cmp.Or(what, l.ofProperties(p.Properties), when(l.NoQoS2 && p.Type != wire.PUBACK, p.Type.String()),
			when(l.NoFailureInAcks && p.Code != 0, "an acknowledgement with a Reason Code other than Success"))
	case wire.Disconnect:
		return cmp.Or(what, l.ofProperties(p.Properties))
	}
	return what
}

func (l Service) ofQoS(qos byte) string { return when(l.NoQoS2 && qos == 2, "QoS 2") }

func (l Service) ofProperties(ps wire.Properties) string {
	isUser := func(p wire.Property) bool { return p.ID == wire.UserProperty }
	return when(l.NoUserProperties && slices.ContainsFunc(ps, isUser), "a User Property outside a message")
}

func (l Service) ofMessage(topic string, qos byte, ps wire.Properties) string {
	what, user := cmp.Or(l.ofTopic(topic), l.ofQoS(qos)), 0
	for _, p := range ps {
		user += len(p.Pair[0]) + len(p.Pair[1])
		what = cmp.Or(what, over(len(p.Str)+len(p.Bin), l.PropertyBytes, "a property of more than %d bytes"))
	}
	return cmp.Or(what, over(user, l.UserBytes, "User Properties of more than %d bytes"))
}

func (l Service) ofFilter(filter string) string {
	if rest, shared := strings.CutPrefix(filter, sharePrefix); shared {
		_, pattern, _ := strings.Cut(rest, "/")
		return cmp.Or(l.ofTopic(pattern), over(len(filter), l.TopicBytes, "a topic of more than %d bytes"))
	}
	return l.ofTopic(filter)
}

func (l Service) ofTopic(topic string) string {
	return cmp.Or(
		over(len(topic), l.TopicBytes, "a topic of more than %d bytes"),
		over(strings.Count(topic, "/")+1, l.TopicLevels, "a topic of more than %d levels"),
		when(l.NoDollarTopics && strings.HasPrefix(topic, "$"), "topics that begin with $"))
}
