package dissect

import (
	"cmp"
	"fmt"
	"strings"
)

// Line returns the event on one line, with all fields that are not routine.
func (row Row) Line() string {
	text := row.Label
	if len(row.Fields) > 0 {
		var parts []string
		for _, f := range counted(row.Fields) {
			if !f.Routine {
				parts = append(parts, f.brief())
			}
		}
		text = strings.TrimSpace(row.Type + " " + strings.Join(parts, ", "))
	}
	if row.Remark != "" {
		text += " (" + row.Remark + ")"
	}
	return text
}

// counted makes one field of each run of equal ones.
func counted(fields []Field) (list []Field) {
	for len(fields) > 0 {
		f, n := fields[0], 1
		for n < len(fields) && fields[n].Name == f.Name && fields[n].Value == f.Value {
			n++
		}
		if n > 1 {
			f.Value += fmt.Sprintf(" (%d times)", n)
		}
		list, fields = append(list, f), fields[n:]
	}
	return list
}

var levelNames = map[string]string{"4": "MQTT 3.1.1", "5": "MQTT 5.0"}

// brief returns the field as it stands in a line.
func (f Field) brief() string {
	switch f.Name {
	case "Reason Code", "Return Code", "Topic Name", "Topic Filter":
		return f.Value
	case "Protocol Level":
		return cmp.Or(levelNames[f.Value], f.Name+" "+f.Value)
	case "Client Identifier":
		return "client id " + f.Value
	case "Packet Identifier":
		return "id " + f.Value
	case "Payload":
		return "payload " + f.Value
	case "Malformed", "Not recorded":
		return strings.ToLower(f.Name) + ": " + f.Value
	}
	return f.Name + " " + f.Value
}
