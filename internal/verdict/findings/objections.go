package findings

import (
	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// objections are the circumstances that make the title of a row in causes.tsv untrue. They rule out that row
// with "unless:", or select a better row with "@".
var objections = map[string]func(history) bool{
	"single-publish":     func(h history) bool { return !h.repeats("PUBLISH", "Packet Identifier") },
	"single-subscribe":   func(h history) bool { return !h.repeats("SUBSCRIBE", "Topic Filter") },
	"retransmission":     history.isRetransmission,
	"retained-copy":      history.isRetainedCopy,
	"renumbered-earlier": history.renumberedEarlier,
	"foreign-message":    history.isForeign,
	"server-alias":       func(h history) bool { return h.fault.Value("Topic Alias") != "" },
}

// shows tells whether the trace of an offence has a circumstance or an objection.
func (o *offence) shows(circumstance string) bool {
	if holds, isObjection := objections[circumstance]; isObjection {
		return !o.coarse && o.act != unmarked && holds(o.history)
	}
	return o.circumstances[circumstance]
}

// repeats tells whether some client has sent one value of a field twice, in packets of a type.
func (h history) repeats(packetType, field string) bool {
	type use struct{ client, value string }
	seen := map[use]bool{}
	for _, row := range h.rows {
		if row.Dir != "send" || row.Type != packetType || row.IsAid() {
			continue
		}
		for _, f := range row.Fields {
			if f.Name != field {
				continue
			}
			u := use{h.client(row), f.Raw()}
			if seen[u] {
				return true
			}
			seen[u] = true
		}
	}
	return false
}

// isForeign tells whether the fault is a message that no client of the exchange has published.
func (h history) isForeign() bool {
	_, published := dissect.Publication(h.rows, h.fault)
	return h.fault.Role == wire.RoleViolation && !published
}

// isRetransmission tells whether the fault is a message that was in flight when its Session was resumed.
func (h history) isRetransmission() bool {
	if !h.fault.Delivers() || !h.resumed() {
		return false
	}
	inFlight := "" // the Packet Identifier of the message on an earlier connection
	for _, row := range h.rows[:len(h.rows)-1] {
		isCopy := row.Delivers() && row.Value("Payload") == h.fault.Value("Payload")
		acknowledges := row.Dir == "send" && (row.Type == "PUBACK" || row.Type == "PUBREC")
		switch {
		case !h.ofVictim(row):
		case isCopy && row.Conn != h.fault.Conn:
			inFlight = row.Value("Packet Identifier")
		case isCopy, acknowledges && row.Value("Packet Identifier") == inFlight:
			inFlight = ""
		}
	}
	return inFlight != ""
}

// isRetainedCopy tells whether the fault is a new copy of a retained message for a resumed Session.
func (h history) isRetainedCopy() bool {
	isNew := h.fault.Value("DUP") == "0" && !h.isRetransmission()
	return h.fault.Value("RETAIN") == "1" && isNew && h.resumed()
}

// renumberedEarlier tells whether the message that last had the Packet Identifier of the fault has since been
// retransmitted with another identifier.
func (h history) renumberedEarlier() (renumbered bool) {
	if !h.fault.Delivers() {
		return false
	}
	var holder dissect.Row
	for _, row := range h.rows[:len(h.rows)-1] {
		switch {
		case !row.Delivers() || !h.ofVictim(row):
		case row.Value("Packet Identifier") == h.fault.Value("Packet Identifier"):
			holder = row
			renumbered = false
		case holder.Delivers() && row.Conn != holder.Conn && row.Value("Payload") == holder.Value("Payload"):
			renumbered = true
		}
	}
	return renumbered
}
