package reports

import (
	"maps"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// act is what the marks of a trace say that the broker did.
type act string

const (
	unmarked act = ""
	accepts  act = "accepts" // it did not close a connection
	closes   act = "closes"  // it closed one
	refuses  act = "refuses" // it sent DISCONNECT, or a code that says failure
	sends    act = "sends"   // it sent any other packet
	omits    act = "omits"   // it did not send a packet
)

// symptom is what a trace shows of a fault, whatever the check that recorded it.
type symptom struct {
	act                    act
	trigger, sent, missing string   // the types of the marked packets
	code                   string   // of a refusal
	altered                []string // properties in which a delivery differs from its publication
	// circumstances are those that causes.tsv may ask for: the type of the violating packet, and
	// the words in this file.
	circumstances map[string]bool
}

// marks are the rows of a trace that have a role: the last trigger, the first of each other.
type marks struct{ trigger, violation, missing traceRow }

func marksOf(rows []traceRow) (m marks) {
	for _, row := range rows {
		switch {
		case row.Role == RoleTrigger && (row.Dir == "send" || m.trigger.Role == ""):
			m.trigger = row
		case row.Role == RoleViolation && m.violation.Role == "":
			m.violation = row
		case row.Role == RoleMissing && m.missing.Role == "":
			m.missing = row
		}
	}
	return m
}

func symptomOf(rows []traceRow) symptom {
	m := marksOf(rows)
	s := symptom{trigger: m.trigger.Type, sent: m.violation.Type, missing: awaited(m.missing.Label), code: m.violation.refusal()}
	if s.missing == "PUBACK" && m.trigger.value("QoS") == "2" { // the check has waited for either
		s.missing = "PUBREC"
	}
	s.circumstances = circumstances(rows, m)
	s.circumstances["no-"+s.missing] = true
	s.circumstances["answer-missing"] = s.missing == "" || m.trigger.Dir == "send" && requestOf[s.missing] == s.trigger
	switch {
	case s.circumstances["format"]:
		s.act = sends
	case m.missing.Role != "" && s.missing == "" && !strings.Contains(m.missing.Label, "answer"):
		s.act = accepts
	case m.violation.Dir == "note" && s.missing != "PUBLISH":
		s.act = closes
	case s.code != "":
		s.act = refuses
	case m.missing.Role != "" && (s.sent != s.missing || s.sent == "" || strings.Contains(m.missing.Label, `"`)):
		s.act = omits
	case m.violation.Role != "":
		s.act = sends
	}
	if source, ok := publication(rows, m.violation); ok {
		s.altered = slices.DeleteFunc(differing(source, m.violation), func(name string) bool { return !slices.Contains(forwarded, name) })
	}
	return s
}

// requestOf names the packet that each acknowledgement answers.
var requestOf = map[string]string{
	"CONNACK": "CONNECT", "PUBACK": "PUBLISH", "PUBREC": "PUBLISH", "PUBREL": "PUBREC", "PUBCOMP": "PUBREL",
	"SUBACK": "SUBSCRIBE", "UNSUBACK": "UNSUBSCRIBE", "PINGRESP": "PINGREQ",
}

// awaited returns the type of packet that the text of a missing event asks for; "" for a close.
func awaited(text string) string {
	text, _, _ = strings.Cut(text, `"`)
	if strings.Contains(text, "clos") {
		return ""
	}
	for word := range strings.FieldsSeq(text) {
		if word = strings.Trim(word, ",:"); isPacketType(word) {
			return word
		}
	}
	if strings.Contains(text, "essage") {
		return "PUBLISH"
	}
	return ""
}

func isPacketType(word string) bool {
	for t := wire.CONNECT; t <= wire.AUTH; t++ {
		if word == t.String() {
			return true
		}
	}
	return false
}

// refusal returns the code with which a packet of the broker refuses something, or "".
func (row traceRow) refusal() string {
	if row.Dir != "recv" {
		return ""
	}
	for _, f := range row.Fields {
		isCode := f.Name == "Reason Code" || f.Name == "Return Code"
		if isCode && (f.Value >= "0x80" || row.Type == "DISCONNECT" || row.Type == "CONNACK" && f.Value >= "0x01") {
			return f.Value
		}
	}
	return ""
}

// forwarded are the properties that a delivery has as they were published.
var forwarded = []string{"Payload Format Indicator", "Content Type", "Response Topic", "Correlation Data", "User Property"}

// publication returns the PUBLISH, or the CONNECT with a will, that a delivery goes back to.
func publication(rows []traceRow, delivery traceRow) (traceRow, bool) {
	if delivery.Type != "PUBLISH" {
		return traceRow{}, false
	}
	payload := delivery.value("Payload")
	for _, row := range slices.Backward(rows) {
		if row.Ms <= delivery.Ms && row.publishes() && row.messageField("Payload") == payload {
			return row, true
		}
	}
	return traceRow{}, false
}

// publishes tells whether a client hands the broker a message with the packet.
func (row traceRow) publishes() bool {
	return row.Dir == "send" && (row.Type == "PUBLISH" || row.value("Will Flag") == "1")
}

// willFields are the fields of CONNECT whose names differ by more than "Will" from those of PUBLISH.
var willFields = map[string]string{"Will Topic": "Topic Name", "Will Retain": "RETAIN"}

// inMessage returns the name that a field of the packet has in a PUBLISH, or "".
func (row traceRow) inMessage(f packetField) string {
	name, will := strings.CutPrefix(f.Name, "Will ")
	if row.Type == "CONNECT" && !will {
		return ""
	}
	if other, ok := willFields[f.Name]; ok {
		return other
	}
	return strings.TrimSuffix(strings.TrimSuffix(name, " name"), " value")
}

// messageField returns all values of a field of the message in a PUBLISH or CONNECT.
func (row traceRow) messageField(name string) string {
	var values []string
	for _, f := range row.Fields {
		if row.inMessage(f) == name {
			values = append(values, f.raw())
		}
	}
	return strings.Join(values, "\x00")
}

// differing returns the fields that a delivery should, or may, have from its publication and has not.
func differing(source, delivery traceRow) (names []string) {
	for _, name := range append([]string{"Topic Name"}, forwarded...) {
		if source.messageField(name) != delivery.messageField(name) {
			names = append(names, name)
		}
	}
	return names
}

// circumstances tells how the marked packets came about.
func circumstances(rows []traceRow, m marks) map[string]bool {
	h := historyOf(rows)
	source, found := publication(rows, m.violation)
	if !found {
		source = m.trigger
		if i := slices.IndexFunc(rows, func(row traceRow) bool { return row.Role == RoleTrigger && row.publishes() }); i >= 0 {
			source = rows[i]
		}
	}
	is := map[string]bool{
		m.violation.Type: true,
		"format":         m.violation.Dir == "recv" && m.trigger.Role == "" && m.missing.Role == "",
		"aliased":        m.violation.value("Topic Alias") != "",
		"dup-0":          m.violation.value("DUP") == "0",
		"dup-1":          m.violation.value("DUP") == "1",
		"dup-published":  source.value("DUP") == "1",
		"present-0":      m.violation.value("Session Present") == "0",
		"will":           source.value("Will Flag") == "1",
		"delay":          source.value("Will Delay Interval") > "0",
		"retained":       source.messageField("RETAIN") == "1",
		"other-qos":      found && source.messageField("QoS") != m.violation.value("QoS"),
		"malformed":      m.trigger.value("Malformed") != "",
		"surplus":        m.trigger.value("Surplus bytes") != "",
		"flag":           m.trigger.has(func(f packetField) bool { return f.illegal && f.Name == "Fixed header flags" }),
		"illegal-string": m.trigger.has(func(f packetField) bool { return f.illegal && f.text != nil }),
	}
	before, after, resubscribed := h.resubscription()
	is["same-subscription"] = resubscribed && maps.Equal(before, after)
	is["never-subscribed"] = h.first("CONNECT").Type != "" && h.subscriptions() == nil
	is["live"] = h.subscribedOnlyBefore(source.Ms) && m.violation.value("RETAIN") != "1"
	is["resumed"], is["renumbered"], is["repeated"] = h.resumed(), h.renumbered(), h.copiesPublished() > 1
	is["owed-disconnect"] = h.replaced() && h.setting("Protocol Level") == "5" && awaited(m.missing.Label) != "PINGRESP"
	is["delivered-before"] = h.deliveredBefore()
	is["to-other-member"] = h.sharedSubscription() != "" && !is["delivered-before"]
	is["first-with-dup"] = is["dup-1"] && !is["delivered-before"]
	is["received-before"] = receivedBefore(rows, m.violation)
	note := func(circumstance string, holds bool) { is[circumstance] = is[circumstance] || holds }
	ended, identifiers := false, 0
	packetID, clientID := source.value("Packet Identifier"), source.value("Client Identifier")
	for _, row := range rows {
		note("shared", strings.HasPrefix(row.value("Topic Filter"), "$share/"))
		note("any-retained", row.Dir != "note" && row.messageField("RETAIN") == "1")
		note("any-will", row.value("Will Flag") == "1")
		note("alias", row.value("Topic Alias") != "")
		note("client-alias", row.value("Topic Alias") != "" && row.Dir == "send")
		if row.Conn == h.fault.Conn {
			note("no-session", row.value("Session Present") == "0")
			note("size", row.Dir == "send" && row.value("Maximum Packet Size") != "")
			note("refused", row.refusal() != "")
		}
		if row.Conn == source.Conn && row.Type == "PUBLISH" && row.Dir == "send" && row.value("Packet Identifier") == packetID {
			identifiers++
			note("reused", identifiers > 1)
		}
		// How the connection of a will ended.
		if ended || !is["will"] || row.Ms < source.Ms {
			continue
		}
		own := row.Conn == source.Conn
		note("takeover", !own && row.Type == "CONNECT" && row.value("Client Identifier") == clientID)
		note("disconnect", own && row.Type == "DISCONNECT" && row.Dir == "send")
		note("closed", own && row.Dir == "note" && strings.HasPrefix(row.Label, "the broker"))
		ended = is["takeover"] || is["disconnect"] || own && row.ends()
	}
	return is
}

// receivedBefore tells whether the client of a first delivery got the same message on an earlier connection.
func receivedBefore(rows []traceRow, delivery traceRow) bool {
	clientOf := func(packet traceRow) string {
		for _, row := range rows {
			if row.Conn == packet.Conn && row.Type == "CONNECT" {
				return row.value("Client Identifier")
			}
		}
		return ""
	}
	return delivery.value("DUP") == "0" && slices.ContainsFunc(rows, func(row traceRow) bool {
		earlier := row.Dir == "recv" && row.Type == "PUBLISH" && row.Conn != delivery.Conn && row.Ms <= delivery.Ms
		return earlier && row.value("Payload") == delivery.value("Payload") && clientOf(row) == clientOf(delivery)
	})
}

func (row traceRow) has(is func(packetField) bool) bool { return slices.ContainsFunc(row.Fields, is) }

// ends tells whether the row is the note that a side has closed or reset the connection.
func (row traceRow) ends() bool {
	return row.Dir == "note" && row.Role != RoleMissing &&
		(strings.Contains(row.Label, " closed the connection") || strings.Contains(row.Label, " reset") || strings.Contains(row.Label, "(FIN)"))
}

// anyMessages stands for messages that take no special route.
const anyMessages = "messages"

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
		return "messages for a resumed Session"
	case is["shared"]:
		return "messages for a Shared Subscription"
	}
	return anyMessages
}
