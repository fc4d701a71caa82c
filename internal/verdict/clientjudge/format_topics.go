package clientjudge

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

const invalidString = "invalid-string"

// The rules on strings and topics, and on the packets that carry topics.
var (
	WellFormedUTF8 = Must(invalidString, "MQTT-1.5.3-1", "MQTT-1.5.4-1")
	NoNUL          = Must(invalidString, "MQTT-1.5.3-2", "MQTT-1.5.4-2")
	NoNULInTopic   = Must(invalidString, "MQTT-4.7.3-2", "MQTT-4.7.3-2")

	TopicNotEmpty       = Must("empty-topic", "MQTT-4.7.3-1", "MQTT-4.7.3-1")
	NoWildcardInName    = Must("wildcard-in-topic-name", "MQTT-4.7.1-1", "MQTT-4.7.0-1")
	NoWildcardInPublish = Must("wildcard-in-topic-name", "MQTT-3.3.2-2", "MQTT-3.3.2-2")
	TopicNameString     = Must(invalidString, "MQTT-3.3.2-1", "MQTT-3.3.2-1")
	NoQoS3              = Must("sends-qos-3", "MQTT-3.3.1-4", "MQTT-3.3.1-4")
	NoDupAtQoS0         = Must("dup-at-qos-0", "MQTT-3.3.1-2 MQTT-4.3.1-1", "MQTT-3.3.1-2 MQTT-4.3.1-1")
	NoIDAtQoS0          = Must("identifier-at-qos-0", "MQTT-2.3.1-5", "MQTT-2.2.1-2")

	MultiLevelLast      = Must("invalid-topic-filter", "MQTT-4.7.1-2", "MQTT-4.7.1-1")
	SingleLevelAlone    = Must("invalid-topic-filter", "MQTT-4.7.1-3", "MQTT-4.7.1-2")
	HasShareName        = Must("invalid-topic-filter", "", "MQTT-4.8.2-1")
	PlainShareName      = Must("invalid-topic-filter", "", "MQTT-4.8.2-2")
	SubscribeString     = Must(invalidString, "MQTT-3.8.3-1", "MQTT-3.8.3-1")
	UnsubscribeString   = Must(invalidString, "MQTT-3.10.3-1", "MQTT-3.10.3-1")
	SubscribeNotEmpty   = Must("no-topic-filter", "MQTT-3.8.3-3", "MQTT-3.8.3-2")
	UnsubscribeNotEmpty = Must("no-topic-filter", "MQTT-3.10.3-2", "MQTT-3.10.3-2")
	NoLocalNotShared    = Must("invalid-subscription-options", "", "MQTT-3.8.3-4")
	requestedQoS        = Must("invalid-subscription-options", "MQTT-3.8.3-4", "3.8.3.1-maximum-qos-3")
	retainHandling      = Must("invalid-subscription-options", "", "3.8.3.1-retain-handling-3")
	reservedOptions     = Must("invalid-subscription-options", "MQTT-3.8.3-4", "MQTT-3.8.3-5")
)

// text judges a string. The rule of the field says that the field is a valid string.
func (j *judge) text(field, s string, ofField Rule) {
	valid := 0
	for valid < len(s) {
		c, size := utf8.DecodeRuneInString(s[valid:])
		if c == utf8.RuneError && size == 1 {
			break
		}
		valid += size
	}
	j.require(WellFormedUTF8.And(ofField), valid == len(s), field+" is well-formed UTF-8 without surrogates",
		fmt.Sprintf("its byte %d of %d begins no valid character", valid+1, len(s)))
	j.require(NoNUL.And(ofField), !strings.Contains(s, "\x00"), field+" does not contain U+0000", "it contains U+0000")
}

// topic judges what Topic Names and Topic Filters have in common.
func (j *judge) topic(field, s string, ofField Rule) {
	j.text(field, s, ofField)
	j.require(NoNULInTopic, !strings.Contains(s, "\x00"), field+" does not contain U+0000", "it contains U+0000")
	j.require(TopicNotEmpty, s != "", field+" has at least one character", "it is empty")
}

func (j *judge) topicName(field, s string, ofField, noWildcard Rule) {
	j.topic(field, s, ofField)
	j.require(noWildcard, !strings.ContainsAny(s, "+#"), field+" has no wildcard", "it contains + or #")
}

func (j *judge) publishFields(p wire.Publish) {
	j.require(NoQoS3, p.QoS < 3, "the QoS of a PUBLISH is 0, 1 or 2", "it is 3")
	if p.QoS == 0 {
		j.require(NoDupAtQoS0, !p.Dup, "a PUBLISH at QoS 0 has DUP 0", "it has DUP 1")
	} else {
		j.nonZeroID(p.ID)
	}
	if _, aliased := p.Properties.First(wire.TopicAlias); p.Topic != "" || !aliased {
		j.topicName("the Topic Name", p.Topic, TopicNameString, NoWildcardInPublish.And(NoWildcardInName))
	}
	j.properties(wire.PUBLISH, p.Properties)
}

// publishWithoutID judges that a PUBLISH at QoS 0 has no Packet Identifier. Two more bytes can be told from the
// payload only in the echo of a client that leaves payloads unchanged.
func (j *judge) publishWithoutID() bool {
	const qosBits, qos1 = 0x06, 0x02
	first := j.event.Raw[0]
	if first&qosBits != 0 || !j.echoes {
		return true
	}
	isEcho := func(packet wire.Packet) bool {
		p, ok := packet.(wire.Publish)
		return ok && j.delivered[p.Payload].ID != 0
	}
	withID, _ := wire.Parse(first|qos1, wire.Body(j.event.Raw), j.Version)
	if !isEcho(j.event.Packet) && !isEcho(withID) {
		return true
	}
	return j.require(NoIDAtQoS0, isEcho(j.event.Packet), "a PUBLISH at QoS 0 has no Packet Identifier",
		"two more bytes follow its Topic Name")
}

func (j *judge) subscribeFields(p wire.Subscribe) {
	j.nonZeroID(p.ID)
	j.properties(wire.SUBSCRIBE, p.Properties)
	j.require(SubscribeNotEmpty, len(p.Subscriptions) > 0, "SUBSCRIBE has at least one Topic Filter", "it has none")
	for _, s := range p.Subscriptions {
		if shared := j.filter(s.Filter, SubscribeString); shared {
			j.require(NoLocalNotShared, !s.NoLocal, "a Shared Subscription has No Local 0", "it has No Local 1")
		}
		onlyInV5 := s.NoLocal || s.RetainAsPublished || s.RetainHandling != 0
		switch {
		case s.QoS == 3:
			j.require(requestedQoS, false, "the requested QoS is 0, 1 or 2", "it is 3")
		case s.Reserved != 0, onlyInV5 && j.Version == wire.V311:
			j.require(reservedOptions, false, "the reserved bits beside the requested QoS are 0", "some are 1")
		case s.RetainHandling == 3:
			j.require(retainHandling, false, "Retain Handling is 0, 1 or 2", "it is 3")
		}
	}
}

func (j *judge) unsubscribeFields(p wire.Unsubscribe) {
	j.nonZeroID(p.ID)
	j.properties(wire.UNSUBSCRIBE, p.Properties)
	j.require(UnsubscribeNotEmpty, len(p.Filters) > 0, "UNSUBSCRIBE has at least one Topic Filter", "it has none")
	for _, filter := range p.Filters {
		j.filter(filter, UnsubscribeString)
	}
}

// filter judges a Topic Filter, and tells whether it is that of a Shared Subscription.
func (j *judge) filter(s string, ofField Rule) (shared bool) {
	j.topic("a Topic Filter", s, ofField)
	if rest, ok := strings.CutPrefix(s, "$share/"); ok && j.Version == wire.V5 {
		name, filter, _ := strings.Cut(rest, "/")
		j.require(HasShareName, name != "", "a ShareName has at least one character", "it is empty")
		j.require(PlainShareName, !strings.ContainsAny(name, "+#") && filter != "",
			"a ShareName has no wildcard, and a Topic Filter follows it", "it has a wildcard, or no Topic Filter follows")
		s, shared = filter, true
	}
	levels := strings.Split(s, "/")
	for i, level := range levels {
		observed := fmt.Sprintf("level %d of the Topic Filter uses it otherwise", i+1)
		if strings.Contains(level, "#") {
			j.require(MultiLevelLast, level == "#" && i == len(levels)-1, "the wildcard # is the whole last level", observed)
		}
		if strings.Contains(level, "+") {
			j.require(SingleLevelAlone, level == "+", "the wildcard + is a whole level", observed)
		}
	}
	return shared
}
