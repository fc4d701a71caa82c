package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// everywhere are fields that a text may name without their being the point.
var everywhere = []string{
	"Packet Type", "Topic Name", "Topic Filter", "Client Identifier", "Packet Identifier", "QoS", "Reason Code",
	"Return Code", "Payload", "Will Flag", "Clean Start", "Clean Session",
}

// decideFields marks the fields that the verdict rests on: those that are illegal, those in which a
// marked delivery differs from its publication, and those that the text about names.
func decideFields(rows []dissect.Row, about string) {
	about = strings.ReplaceAll(about, "payload", "Payload")
	violation := dissect.MarksOf(rows).Violation
	var altered []string
	if source, ok := dissect.Publication(rows, violation); ok {
		altered = dissect.Differing(source, violation)
	}
	for _, row := range rows {
		for i, f := range row.Fields {
			named := strings.Contains(about, f.Name) && f.Name != "Packet Type"
			inMarked := row.Role != "" && (named || slices.Contains(altered, row.InMessage(f)))
			setsState := row.Type == "CONNECT" && !f.Routine || row.Type == "SUBSCRIBE" ||
				row.Type == "CONNACK" && strings.Contains(about, "own "+f.Name)
			if f.Illegal || inMarked || named && setsState && !slices.Contains(everywhere, f.Name) {
				row.Fields[i].Deciding, row.Fields[i].Routine = true, false
			}
		}
	}
}

// addSizes adds the size of a packet as its last field where the other fields do not tell it and it may matter:
// to a large packet that is marked or recorded only in part, and to all messages and wrong packets if there is a
// Maximum Packet Size.
func addSizes(rows []dissect.Row, about string) {
	isPoint := strings.Contains(about, "Maximum Packet Size")
	limited := isPoint || slices.ContainsFunc(rows, func(row dissect.Row) bool {
		return row.Type == "CONNECT" && row.Value("Maximum Packet Size") != ""
	})
	for i, row := range rows {
		mayExceed := limited && (row.Type == "PUBLISH" || row.Role == wire.RoleViolation || isPoint && row.Role != "")
		large := row.Role != "" && row.Size > 2*maxValue || row.Value("Not recorded") != ""
		if len(row.Fields) > 0 && (mayExceed || large) {
			size := dissect.Field{Name: "Packet size", Value: fmt.Sprint(row.Size, " bytes"), Deciding: isPoint && row.Role != ""}
			rows[i].Fields = append(row.Fields, size)
		}
	}
}
