package reports

import (
	"cmp"
	"strings"
)

// runNames is how the topics and Client Identifiers of a run begin, up to the number of the batch.
type runNames struct{ topics, clients string }

func (r Result) names() runNames {
	if r.Run.ID == "" {
		return runNames{}
	}
	return runNames{
		topics:  cmp.Or(r.Target.TopicPrefix, "mqttcheck/") + r.Run.ID + "/",
		clients: cmp.Or(r.Target.IDPrefix, "mc") + r.Run.ID + "x",
	}
}

// withoutRun shortens the names of a run in a text: the topic "mqttcheck/RUN/4-7/a"
// becomes "t7/a", and the Client Identifier "mcRUNx4x2" becomes "c2".
func withoutRun(text string, run runNames) string {
	return shortened(shortened(text, run.topics, "-", "t"), run.clients, "x", "c")
}

// shortened replaces each stem that is followed by a number and a mark, together with those.
func shortened(text, stem, mark, short string) string {
	if stem == "" || !strings.Contains(text, stem) {
		return text
	}
	parts := strings.Split(text, stem)
	for i, part := range parts[1:] {
		after := strings.TrimLeft(part, "0123456789")
		if rest, marked := strings.CutPrefix(after, mark); marked && after != part {
			parts[i+1] = short + rest
		} else {
			parts[i+1] = stem + part
		}
	}
	return strings.Join(parts, "")
}
