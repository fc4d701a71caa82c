package reports

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The results of releases up to 94d49c97 have no identities, and their notes have no kinds. This file recovers both
// from the texts that those releases wrote. No other code derives a fact about a violation from its wording.

// withKind completes a note that has only a text.
func (e Event) withKind() Event {
	switch {
	case e.Dir == "send", e.Dir == "recv", e.Note != "", e.Awaited != "":
	case e.Role == RoleMissing:
		e.Awaited = formerAwaited(e.Text)
	default:
		e.Note = string(formerNote(e.Text))
	}
	return e
}

func formerNote(text string) wire.NoteKind {
	byClient := strings.HasPrefix(text, "the client ")
	closes := strings.Contains(text, " closed the ") || strings.Contains(text, " closes the ") || strings.Contains(text, "(FIN)")
	resets := strings.Contains(text, " reset")
	switch {
	case text == "the broker is restarted":
		return wire.NoteRestart
	case resets && byClient:
		return wire.NoteClientReset
	case resets:
		return wire.NoteServerReset
	case closes && byClient:
		return wire.NoteClientClose
	case closes:
		return wire.NoteServerClose
	}
	return wire.NoteRemark
}

func formerAwaited(text string) string {
	text, _, _ = strings.Cut(text, `"`)
	if strings.Contains(text, "clos") {
		return record.Close
	}
	for word := range strings.FieldsSeq(text) {
		if name := strings.Trim(word, ",:"); isPacketType(name) {
			return name
		}
	}
	switch {
	case strings.Contains(text, "essage"):
		return wire.PUBLISH.String()
	case strings.Contains(text, "answer"):
		return ""
	}
	return record.Close
}

// formerIdentity returns the part of an identity that only the texts of a check tell. Package findings reads
// the remainder from the marks.
func formerIdentity(c Check) record.Identity {
	id := record.Identity{Rule: c.Cause}
	switch {
	case c.Name == StandingCheck:
		id.Rule = record.PacketFormat
	case strings.HasPrefix(c.Observed, "there is none; "), strings.HasPrefix(c.Observed, "the values are "),
		strings.Contains(c.Observed, "; the broker sent nothing"):
		id.Rule = record.ListAssertion
	case strings.Contains(c.Observed, " and should be "):
		id.Rule = record.ValueAssertion
	}
	namesMessage := func(e Event) bool {
		return e.Role == RoleMissing && strings.HasPrefix(e.Text, `PUBLISH with payload "`)
	}
	if slices.ContainsFunc(c.Trace, namesMessage) {
		id.Act = record.Omits
		id.Packet = wire.PUBLISH.String()
	}
	return id
}
