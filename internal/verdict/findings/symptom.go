package findings

import (
	"maps"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// unmarked is the act of a violation whose trace has no marks.
const unmarked record.Act = ""

// symptom is what a trace shows of a fault, whatever the check that recorded it.
type symptom struct {
	act                    record.Act
	trigger, sent, missing string   // the types of the marked packets
	code                   string   // of a refusal
	altered                []string // properties in which a delivery differs from its publication
	// circumstances are those that causes.tsv may ask for: the type of the violating packet, and
	// the words in this file.
	circumstances map[string]bool
	history       history
}

func symptomOf(id record.Identity, rows []dissect.Row) symptom {
	m := dissect.MarksOf(rows)
	signs := m.Signs()
	s := symptom{act: id.Act, trigger: signs.Trigger, sent: signs.Sent, missing: signs.Awaited, code: m.Violation.Refusal()}
	if s.missing == "PUBACK" && m.Trigger.Value("QoS") == "2" { // the check has waited for either
		s.missing = "PUBREC"
	}
	s.history = historyOf(rows)
	s.circumstances = circumstances(rows, m, s.history)
	s.circumstances[id.Rule] = true
	s.circumstances["no-"+s.missing] = true
	s.circumstances["answer-missing"] = s.missing == "" || m.Trigger.Dir == "send" && requestOf[s.missing] == s.trigger
	wrongByItself := m.Violation.Dir == "recv" && m.Trigger.Role == "" && m.Missing.Role == ""
	switch {
	case wrongByItself, id.Rule == record.PacketFormat:
		s.circumstances["format"] = true
		s.act = record.Sends
	case s.act == unmarked:
		s.act = signs.Identity(id.Rule).Act
	}
	if source, ok := dissect.Publication(rows, m.Violation); ok {
		s.altered = slices.DeleteFunc(dissect.Differing(source, m.Violation), func(name string) bool { return name == "Topic Name" })
	}
	return s
}

// requestOf names the packet that each acknowledgement answers.
var requestOf = map[string]string{
	"CONNACK": "CONNECT", "PUBACK": "PUBLISH", "PUBREC": "PUBLISH", "PUBREL": "PUBREC", "PUBCOMP": "PUBREL",
	"SUBACK": "SUBSCRIBE", "UNSUBACK": "UNSUBSCRIBE", "PINGRESP": "PINGREQ",
}

// circumstances tells how the marked packets came about.
func circumstances(rows []dissect.Row, m dissect.Marks, h history) map[string]bool {
	source, found := dissect.Publication(rows, m.Violation)
	if !found {
		source = m.Trigger
		if i := slices.IndexFunc(rows, func(row dissect.Row) bool { return row.Role == wire.RoleTrigger && row.Publishes() }); i >= 0 {
			source = rows[i]
		}
	}
	is := map[string]bool{
		m.Violation.Type: true,
		"aliased":        m.Violation.Value("Topic Alias") != "",
		"dup-0":          m.Violation.Value("DUP") == "0",
		"dup-1":          m.Violation.Value("DUP") == "1",
		"dup-published":  source.Value("DUP") == "1",
		"present-0":      m.Violation.Value("Session Present") == "0",
		"will":           source.Value("Will Flag") == "1",
		"delay":          source.Value("Will Delay Interval") > "0",
		"retained":       source.MessageField("RETAIN") == "1",
		"other-qos":      found && source.MessageField("QoS") != m.Violation.Value("QoS"),
		"malformed":      m.Trigger.Value("Malformed") != "",
		"surplus":        m.Trigger.Value("Surplus bytes") != "",
		"flag":           m.Trigger.Has(func(f dissect.Field) bool { return f.Illegal && f.Name == "Fixed header flags" }),
		"illegal-string": m.Trigger.Has(func(f dissect.Field) bool { return f.Illegal && f.Text != nil }),
	}
	before, after, resubscribed := h.resubscription()
	is["same-subscription"] = resubscribed && maps.Equal(before.fields, after.fields)
	is["never-subscribed"] = h.first("CONNECT").Type != "" && h.subscriptions() == nil
	is["live"] = h.subscribedOnlyBefore(source.Ms) && m.Violation.Value("RETAIN") != "1"
	copies, _ := h.copiesPublished()
	is["resumed"], is["renumbered"], is["repeated"] = h.resumed(), h.renumbered(), copies > 1
	is["owed-disconnect"] = h.replaced() && h.setting("Protocol Level") == "5" && m.Missing.Awaited != "PINGRESP"
	is["delivered-before"] = h.deliveredBefore()
	is["to-other-member"] = h.sharedSubscription().words != "" && !is["delivered-before"]
	is["first-with-dup"] = is["dup-1"] && !is["delivered-before"]
	is["received-before"] = receivedBefore(rows, m.Violation)
	note := func(circumstance string, holds bool) { is[circumstance] = is[circumstance] || holds }
	ended, identifiers := false, 0
	packetID, clientID := source.Value("Packet Identifier"), source.Value("Client Identifier")
	for _, row := range rows {
		note("shared", strings.HasPrefix(row.Value("Topic Filter"), "$share/"))
		note("any-retained", row.Dir != "note" && row.MessageField("RETAIN") == "1")
		note("any-will", row.Value("Will Flag") == "1")
		note("alias", row.Value("Topic Alias") != "")
		note("client-alias", row.Value("Topic Alias") != "" && row.Dir == "send")
		if row.Conn == h.fault.Conn {
			note("no-session", row.Value("Session Present") == "0")
			note("size", row.Dir == "send" && row.Value("Maximum Packet Size") != "")
			note("refused", row.Refusal() != "")
		}
		if row.Conn == source.Conn && row.Type == "PUBLISH" && row.Dir == "send" && row.Value("Packet Identifier") == packetID {
			identifiers++
			note("reused", identifiers > 1)
		}
		// How the connection of a will ended.
		if ended || !is["will"] || row.Ms < source.Ms {
			continue
		}
		own := row.Conn == source.Conn
		note("takeover", !own && row.Type == "CONNECT" && row.Value("Client Identifier") == clientID)
		note("disconnect", own && row.Type == "DISCONNECT" && row.Dir == "send")
		note("closed", own && row.EndedByServer())
		ended = is["takeover"] || is["disconnect"] || own && row.Ends()
	}
	return is
}

// receivedBefore tells whether the client of a first delivery got the same message on an earlier connection.
func receivedBefore(rows []dissect.Row, delivery dissect.Row) bool {
	clientOf := func(packet dissect.Row) string {
		for _, row := range rows {
			if row.Conn == packet.Conn && row.Type == "CONNECT" {
				return row.Value("Client Identifier")
			}
		}
		return ""
	}
	return delivery.Value("DUP") == "0" && slices.ContainsFunc(rows, func(row dissect.Row) bool {
		earlier := row.Dir == "recv" && row.Type == "PUBLISH" && row.Conn != delivery.Conn && row.Ms <= delivery.Ms
		return earlier && row.Value("Payload") == delivery.Value("Payload") && clientOf(row) == clientOf(delivery)
	})
}

// Some kinds of messages.
const (
	anyMessages     = "messages" // they take no special route
	resumedMessages = "messages for a resumed Session"
	sharedMessages  = "messages for a Shared Subscription"
)

// messages names the kind of message that the marks are about.
func (s symptom) messages() string {
	switch is := s.circumstances; {
	case is["will"]:
		return "Will Messages"
	case is["retained"] && is["live"]:
		return "messages published with RETAIN 1"
	case is["retained"]:
		return "retained messages"
	case is["resumed"]:
		return resumedMessages
	case is["shared"]:
		return sharedMessages
	}
	return anyMessages
}
