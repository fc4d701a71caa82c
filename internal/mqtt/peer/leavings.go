package peer

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Leavings collects what clients may have left on a broker.
type Leavings struct {
	// IDs are the Client Identifiers that were sent, and Assigned those that the broker chose.
	IDs, Assigned []string
	// Stored are those of IDs whose Session or Will Message was to outlive its connection.
	Stored []string
	// Retained are the topics that may have a retained message.
	Retained []string

	aliases map[int]*Aliases
	tails   map[int]*Tail
}

// add leaves out a name that cannot be sent in a valid packet.
func add(list *[]string, name string) {
	if name != "" && utf8.ValidString(name) && !strings.ContainsRune(name, 0) && !slices.Contains(*list, name) {
		*list = append(*list, name)
	}
}

func (l *Leavings) retained(topic string) {
	if !strings.ContainsAny(topic, "#+") {
		add(&l.Retained, topic)
	}
}

// Received takes in a packet of the broker.
func (l *Leavings) Received(p wire.Packet) {
	if id, assigned := AssignedID(p); assigned {
		add(&l.Assigned, id)
	}
}

// Sent takes in the next bytes that the client of a connection has sent.
func (l *Leavings) Sent(conn int, v wire.Version, sent []byte) {
	if l.tails == nil {
		l.tails, l.aliases = map[int]*Tail{}, map[int]*Aliases{}
	}
	if l.tails[conn] == nil {
		l.tails[conn], l.aliases[conn] = new(Tail), new(Aliases)
	}
	for _, raw := range l.tails[conn].Follow(sent) {
		p, _ := wire.Parse(raw[0], wire.Body(raw), v)
		switch p := p.(type) {
		case wire.Connect:
			add(&l.IDs, p.ClientID)
			delaysWill := p.Will != nil && p.Will.Properties.Number(wire.WillDelayInterval, 0) > 0
			if !p.CleanStart || p.Properties.Number(wire.SessionExpiryInterval, 0) > 0 || delaysWill {
				add(&l.Stored, p.ClientID)
			}
			if p.Will != nil && p.Will.Retain {
				l.retained(p.Will.Topic)
			}
		case wire.Publish:
			topic := l.aliases[conn].Resolve(p.Properties.Number(wire.TopicAlias, 0), p.Topic)
			if p.Retain && p.Payload != "" {
				l.retained(topic)
			}
		default:
			// A lenient broker may retain a PUBLISH that does not parse.
			if body := wire.Body(raw); wire.Type(raw[0]>>4) == wire.PUBLISH && raw[0]&1 == 1 && len(body) > 2 {
				l.retained(string(body[2:min(len(body), 2+int(body[0])<<8+int(body[1]))]))
			}
		}
	}
}
