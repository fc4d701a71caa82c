package reports

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
)

// runNames is what the topics and Client Identifiers of a run begin with: a prefix, and the id of the run.
type runNames struct {
	topicPrefix, idPrefix, id string
	// wholeTopics keeps the topics as they are.
	wholeTopics bool
}

// namesIn is names for a trace. If a filter has a wildcard in place of the prefix, or a topic has a $ before it,
// shortened topics would no longer seem to match.
func (r Result) namesIn(trace []Event) runNames {
	run := r.names()
	run.wholeTopics = slices.ContainsFunc(trace, func(e Event) bool {
		has := func(text string) bool { return strings.Contains(e.Text, text) }
		return has("+/"+run.id+"/") || has("+/"+fields.Run+"/") || has("$"+run.topicPrefix)
	})
	return run
}

func (r Result) names() runNames {
	if r.subject().IsClient() { // a client chooses its own names, and they are shown as they are
		return runNames{}
	}
	return runNames{topicPrefix: cmp.Or(r.Target.TopicPrefix, "mqttcheck/"), idPrefix: cmp.Or(r.Target.IDPrefix, "mc"), id: r.Run.ID}
}

// withoutRun shortens the names of a run in a text: the topic "mqttcheck/RUN/4-7/a"
// becomes "t7/a", and the Client Identifier "mcRUNx4x2" becomes "c2". In a reduced
// exchange "mqttcheck/{run}/t1" becomes "t1", and "mc{run}sub" becomes "sub".
func withoutRun(text string, run runNames) string {
	if run.id == "" {
		return text
	}
	if !run.wholeTopics {
		text = shortened(text, run.topicPrefix+run.id+"/", "-", "t")
		text = strings.ReplaceAll(text, run.topicPrefix+fields.Run+"/t", "t")
	}
	text = shortened(text, run.idPrefix+run.id+"x", "x", "c")
	return strings.ReplaceAll(text, run.idPrefix+fields.Run, "")
}

// shortened replaces each stem that is followed by a number and a mark, together with those.
func shortened(text, stem, mark, short string) string {
	if !strings.Contains(text, stem) {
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
