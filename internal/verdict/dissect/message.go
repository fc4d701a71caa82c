package dissect

import (
	"slices"
	"strings"
)

// forwarded are the properties that a delivery has as they were published.
var forwarded = []string{"Payload Format Indicator", "Content Type", "Response Topic", "Correlation Data", "User Property"}

// Publication returns the PUBLISH, or the CONNECT with a will, that a delivery goes back to.
func Publication(rows []Row, delivery Row) (Row, bool) {
	if delivery.Type != "PUBLISH" {
		return Row{}, false
	}
	payload := delivery.Value("Payload")
	for _, row := range slices.Backward(rows) {
		if row.Ms <= delivery.Ms && row.Publishes() && row.MessageField("Payload") == payload {
			return row, true
		}
	}
	return Row{}, false
}

// Publishes tells whether a client hands the broker a message with the packet.
func (row Row) Publishes() bool {
	return row.Dir == "send" && (row.Type == "PUBLISH" || row.Value("Will Flag") == "1")
}

// willFields are the fields of CONNECT whose names differ by more than "Will" from those of PUBLISH.
var willFields = map[string]string{"Will Topic": "Topic Name", "Will Retain": "RETAIN"}

// InMessage returns the name that a field of the packet has in a PUBLISH, or "".
func (row Row) InMessage(f Field) string {
	name, will := strings.CutPrefix(f.Name, "Will ")
	if row.Type == "CONNECT" && !will {
		return ""
	}
	if other, ok := willFields[f.Name]; ok {
		return other
	}
	return strings.TrimSuffix(strings.TrimSuffix(name, " name"), " value")
}

// MessageField returns all values of a field of the message in a PUBLISH or CONNECT.
func (row Row) MessageField(name string) string {
	var values []string
	for _, f := range row.Fields {
		if row.InMessage(f) == name {
			values = append(values, f.Raw())
		}
	}
	return strings.Join(values, "\x00")
}

// Differing returns the fields that a delivery should, or may, have from its publication and has not.
func Differing(source, delivery Row) (names []string) {
	for _, name := range append([]string{"Topic Name"}, forwarded...) {
		if source.MessageField(name) != delivery.MessageField(name) {
			names = append(names, name)
		}
	}
	return names
}

// Delivers tells whether the broker sends a message with the packet.
func (row Row) Delivers() bool { return row.Dir == "recv" && row.Type == "PUBLISH" }
