package clientjudge

import (
	"fmt"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// An echo client republishes a message on in/X to out/X.
const inputPrefix, outputPrefix = "in/", "out/"

// The rules on the content of an echo.
var (
	IntactPayload = Must("corrupts-payload", "3.3.3-message-intact", "3.3.3-message-intact")
	intactTopic   = Must("corrupts-topic", "3.3.3-message-intact", "3.3.3-message-intact")
)

// EchoTopic returns the topic on which an echo client republishes a message, or "" if it ignores the message.
func EchoTopic(topic string) string {
	if rest, ok := strings.CutPrefix(topic, inputPrefix); ok {
		return outputPrefix + rest
	}
	return ""
}

// topicOf returns the Topic Name of a PUBLISH, or the one that its Topic Alias stands for. It is "" if unknown.
func (j *judge) topicOf(p wire.Publish, aliases map[uint32]wire.EventID) string {
	if set := aliases[p.Properties.Number(wire.TopicAlias, 0)]; p.Topic == "" && set != 0 {
		return j.Events[set-1].Packet.(wire.Publish).Topic
	}
	return p.Topic
}

// expectEcho notes the topic on which the echo of a delivery is due.
func (j *judge) expectEcho(p wire.Publish) {
	if alias := p.Properties.Number(wire.TopicAlias, 0); alias != 0 && p.Topic != "" {
		j.conn.serverAliases[alias] = j.event.ID
	}
	due := EchoTopic(j.topicOf(p, j.conn.serverAliases))
	hasOwnRule := strings.Contains(due, "\ufeff")
	if due != "" && !hasOwnRule && !j.event.Invalid {
		j.echoTopics[p.Payload] = due
		j.latestFor[due] = j.event
	}
}

// echoing compares a PUBLISH of an echo client with the messages that it has been sent.
func (j *judge) echoing(p wire.Publish) {
	topic := j.topicOf(p, j.conn.aliases)
	if !j.FollowsContract || topic == "" || p.QoS > 2 || j.EarlierPayloads[p.Payload] {
		return
	}
	source, known := j.delivered[p.Payload]
	if due := j.echoTopics[p.Payload]; known && due != "" && topic != due {
		j.require(intactTopic, false, "the echo of a message has the topic "+due,
			fmt.Sprintf("it has another topic, of %d bytes", len(topic)), source.ID)
	}
	if latest, isEcho := j.latestFor[topic]; isEcho && !known {
		sent := latest.Packet.(wire.Publish).Payload
		j.require(IntactPayload, false, "the echo of a message has the same payload",
			fmt.Sprintf("no message had the %d bytes of this echo; the latest message had %d bytes, and differs from "+
				"offset %d on", len(p.Payload), len(sent), commonPrefix(sent, p.Payload)), latest.ID)
	}
}

// commonPrefix returns the number of bytes with which both strings begin.
func commonPrefix(a, b string) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}
