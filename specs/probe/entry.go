package probe

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/auth"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// asJSON makes an entry the same in this process and through a child's report.
type asJSON struct{ v any }

func (a asJSON) MarshalJSON() ([]byte, error) { return json.Marshal(a.v) }

// String is what Ginkgo's own reporters show of the entry.
func (a asJSON) String() string {
	b, err := json.Marshal(a.v)
	if err != nil {
		return err.Error()
	}
	return string(b)
}

// attach adds an entry to the report of the running spec. It is the only way there, and
// lets no credentials and no messages of other clients through.
func attach(name string, v any) {
	if s := current.Load(); s != nil {
		v = redacted(s.trace, v)
	}
	ginkgo.AddReportEntry(name, asJSON{v}, ginkgo.ReportEntryVisibilityFailureOrVerbose)
}

// redactedText is the same for a message that Ginkgo prints itself.
func redactedText(text string) string {
	if s := current.Load(); s != nil {
		return s.trace.Redact(text)
	}
	return text
}

// redacted returns an entry of any type with all its texts redacted by the trace.
func redacted(trace *wire.Trace, entry any) any {
	switch entry.(type) {
	case *wire.Trace, ScenarioReport, Waits, traits: // they are redacted already, or have no text that was sent
		return entry
	}
	b, err := json.Marshal(entry)
	if err != nil {
		return entry // whoever reads the report gets the same error
	}
	var tree any
	decoder := json.NewDecoder(bytes.NewReader(b))
	decoder.UseNumber()
	if err := decoder.Decode(&tree); err != nil {
		return entry
	}
	return redactTree(trace, tree)
}

// identifiers are the fields of entries that hold names from the catalogue, and never
// anything that was sent.
var identifiers = map[string]bool{
	"identity": true,
	"verdict":  true, "statement": true, "key": true, "section": true, "evidence": true, "sent": true, "kind": true, "choice": true,
	"role": true, "cause": true, "blockedBy": true, "broad": true, "followsFrom": true, "rules": true, "rule": true, "symptom": true,
}

func redactTree(trace *wire.Trace, node any) any {
	switch node := node.(type) {
	case string:
		return trace.Redact(node)
	case []any:
		for i := range node {
			node[i] = redactTree(trace, node[i])
		}
	case map[string]any:
		for field := range node {
			if !identifiers[field] {
				node[field] = redactTree(trace, node[field])
			}
		}
	}
	return node
}

// Privacy returns what the reports of a run on the target must not show.
func (t Target) Privacy() wire.Privacy {
	addresses := []wire.Address{t.Address()}
	for _, url := range slices.Concat(t.Also, t.Nodes, slices.Collect(maps.Values(t.Variants))) {
		addresses = append(addresses, wire.Address{URL: url})
	}
	users := cmp.Or(t.Users, &Users{})
	other := cmp.Or(users.Other, &Login{})
	logins := auth.Methods{
		{Username: t.Username, Password: string(t.Password)},
		{Username: users.Username, Password: users.Password},
		{Username: other.Username, Password: other.Password},
	}
	for _, m := range t.AuthMethods {
		logins = append(logins, auth.Method{Username: m.Username, Password: m.Password, Steps: m.Steps})
	}
	names, proofs := auth.Secrets(addresses, logins)
	// The last one is what remains of a topic that has lost its first level.
	own := []string{t.TopicRoot() + t.RunID + "/", t.IDRoot() + t.RunID + "x", fmt.Sprintf("%s/%d-", t.RunID, t.Shard)}
	return wire.Privacy{Secrets: append(names, proofs...), Own: own}
}
