package scriptrun

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/auth"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// sentPacket is a packet that a script sends.
type sentPacket struct {
	fields.Packet
	step    int // index in the script
	line    int
	version wire.Version
}

// sentPackets returns the packets of a script that can be decoded.
func sentPackets(s script.Script) (list []sentPacket) {
	versions, tails := map[int]wire.Version{}, map[int]*peer.Tail{}
	for i, st := range s {
		if st.Op == script.Open {
			versions[st.Client], tails[st.Client] = st.Version, new(peer.Tail)
		}
		if st.Op != script.Send || tails[st.Client] == nil {
			continue
		}
		for _, raw := range tails[st.Client].Follow(st.Bytes) {
			if p, err := wire.Parse(raw[0], wire.Body(raw), versions[st.Client]); err == nil {
				packet := fields.Packet{Type: wire.Type(raw[0] >> 4), Fields: fields.Of(p)}
				list = append(list, sentPacket{packet, i, st.Line, versions[st.Client]})
			}
		}
	}
	return list
}

// values returns the values of some fields that are not empty.
func (p sentPacket) values(names ...string) (list []string) {
	for _, f := range p.Fields {
		if f.Value != "" && slices.Contains(names, f.Name) {
			list = append(list, f.Value)
		}
	}
	return list
}

// values returns the values of some fields in all packets.
func (t *test) values(names ...string) (list []string) {
	for _, p := range t.packets {
		list = append(list, p.values(names...)...)
	}
	return list
}

// topics returns the Topic Names and Topic Filters of a packet, without the ShareName of a filter.
func (p sentPacket) topics() []string {
	list := p.values("topic", "will-topic", "filter")
	for i, name := range list {
		if group, shared := strings.CutPrefix(name, "$share/"); shared && p.Fields.Has("filter") {
			_, list[i], _ = strings.Cut(group, "/")
		}
	}
	return list
}

// dropPresentPrefixes keeps a script from getting a prefix that its names have already, like those of
// a reproducer. Such a script may also have a $ before the prefix, and filters that begin with a wildcard.
func (t *test) dropPresentPrefixes() {
	inside, outside := false, false
	for _, p := range t.packets {
		for _, name := range p.topics() {
			prefixed := strings.HasPrefix(strings.TrimPrefix(name, "$"), t.Target.TopicPrefix)
			wild := strings.HasPrefix(name, "+") || name == "#" || name == ""
			inside, outside = inside || prefixed, outside || !prefixed && !wild
		}
	}
	if inside && !outside {
		t.Target.TopicPrefix = ""
	}
	ids := t.values("client-id")
	if len(ids) > 0 && !slices.ContainsFunc(ids, func(id string) bool { return !strings.HasPrefix(id, t.Target.IDPrefix) }) {
		t.Target.IDPrefix = ""
	}
}

// obstacle returns the verdict of a script that cannot be played on this target, or "".
func (t *test) obstacle() (_ reports.Verdict, reason string) {
	for _, st := range t.file.Script {
		if key := probe.Prefix(st.Version); st.Op == script.Open && !t.Target.Offered[key] {
			return reports.Unsupported, fmt.Sprintf("line %d: the broker does not offer MQTT %s", st.Line, protocol.Of(key).Number)
		}
	}
	for _, p := range t.packets {
		hasDollar := slices.ContainsFunc(p.topics(), func(name string) bool { return strings.HasPrefix(name, "$") })
		if hasDollar && t.Target.TopicPrefix != "" {
			return reports.Skip, fmt.Sprintf("line %d: a topic that begins with $ would lose its meaning below --topic-prefix", p.line)
		}
	}
	return "", ""
}

// secretFields are the fields whose values no report shows.
var secretFields = []string{"username", "password", "authentication-data"}

// findSecrets returns the credentials in the script and those of the Authentication Methods.
func (t *test) findSecrets() []string {
	methods, _ := t.Enhanced.(auth.Methods)
	users, proofs := auth.Secrets(nil, methods)
	return slices.Concat(users, proofs, t.values(secretFields...))
}

// hide masks the credentials in a text.
func (t *test) hide(text string) string {
	const shortest = 4 // a shorter one may be part of any word
	secrets := append(t.Target.Privacy().Secrets, t.secrets...)
	for _, secret := range secrets {
		if len(secret) >= shortest {
			text = strings.ReplaceAll(text, secret, "***")
		}
	}
	return wire.NewPrivateTrace(wire.Privacy{Secrets: secrets}).Redact(text)
}

// describe returns what a step waits for, as the script has it but without credentials.
func (t *test) describe(st script.Step) string {
	if st.Op == script.Answer {
		what := "a message to answer with " + wire.Type(st.Bytes[0]>>4).String()
		if st.Want != nil {
			what += " for=" + fields.Quote(t.hide(st.Want.Fields.Get("payload")))
		}
		return what
	}
	return st.Want.Mapped(func(f fields.Field) string {
		if slices.Contains(secretFields, f.Name) {
			return "***"
		}
		return t.hide(f.Value)
	}).String()
}
