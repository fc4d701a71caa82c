package campaign

import (
	"regexp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/internal/trait"
	"github.com/mqttcheck/mqttcheck/fuzz/model"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// key tells one cause from another: the rule that was violated, and the traits that its
// minimised script could not do without. What violates that rule in a test case with all
// these traits is taken for the same cause. As a text it is RULE+TRAIT+TRAIT.
type key struct {
	// rule is a path that begins with the name of the finding and becomes more exact, such
	// as model-qos-too-high/v5/MQTT-3.8.4-8.
	rule   string
	traits []string
	// partly tells that the script was not fully minimised: a trait may be there by chance.
	partly bool
	// suspected tells that the violation was not confirmed: the key covers nothing.
	suspected bool
}

func parseKey(text string) key {
	text, suspected := strings.CutSuffix(text, "+suspected")
	text, partly := strings.CutSuffix(text, "+partly")
	words := strings.Split(text, "+")
	return key{rule: words[0], traits: words[1:], partly: partly, suspected: suspected}
}

func (k key) String() string {
	words := append([]string{k.rule}, k.traits...)
	if k.partly {
		words = append(words, "partly")
	}
	if k.suspected {
		words = append(words, "suspected")
	}
	return strings.Join(words, "+")
}

// common leaves the traits that another key of the same rule has too.
func (k key) common(other key) key {
	if related(k.rule, other.rule) {
		k.traits = slices.DeleteFunc(slices.Clone(k.traits), func(t string) bool { return !slices.Contains(other.traits, t) })
	}
	return k
}

// related tells whether one of two rules is the other, or more exact than it.
func related(a, b string) bool {
	return strings.HasPrefix(a+"/", b+"/") || strings.HasPrefix(b+"/", a+"/")
}

// covers tells whether a finding with the other key is taken for this cause.
func (k key) covers(other key) bool { return !k.suspected && k.within(other) }

// within tells whether another key has the rule and all the traits of this one.
func (k key) within(other key) bool {
	return related(k.rule, other.rule) && !slices.ContainsFunc(k.traits, func(t string) bool { return !slices.Contains(other.traits, t) })
}

// fatal tells whether the key is that of a crash or hang of the whole broker.
func (k key) fatal() bool {
	return strings.HasPrefix(k.rule, oracle.Crash+"-") || k.rule == oracle.Hang+"-broker"
}

// located tells of a fatal key whether its rule has a place in the broker's code, which
// identifies the cause whatever the traits.
func (k key) located() bool { return k.fatal() && strings.Contains(k.rule, "/") }

// formatRoutes are the traits in the key of a wrong packet. Its statement is exact already,
// and the others change its size or its place in a flow without being its cause.
var formatRoutes = []string{"reconnect", "restart", "retain"}

// keyOf returns the key of what a log shows.
func keyOf(f oracle.Finding, log *play.Log) key {
	k, v := key{rule: f.Name()}, f.Violation
	if v == nil {
		return k
	}
	k.traits = trait.Of(log.Script).Routes()
	version, _, _ := strings.Cut(v.Statement, "/")
	if v.Cause != "" && !v.Warning {
		k.rule = f.Oracle + "-" + v.Cause
	}
	switch {
	case v.General: // the statement is a guess, which depends on all else in the test case
		k.rule += "/" + version
	case f.Oracle != oracle.Format:
		k.rule += "/" + v.Statement
	case len(v.Marks) > 0:
		k.rule += "/" + slug(log.Events[v.Marks[0].Event-1].Packet.Type.String())
	}
	if v.Cause == "" && !slices.ContainsFunc(v.Marks, func(m wire.Mark) bool { return m.Role == wire.RoleMissing }) {
		k.traits = slices.DeleteFunc(k.traits, func(t string) bool { return !slices.Contains(formatRoutes, t) })
	}
	return k
}

// isWarning tells whether a finding with this Key is about behaviour that the specification does not strictly forbid.
func isWarning(findingKey string) bool { return strings.HasPrefix(findingKey, model.WarningPrefix) }

var unfitForKey = regexp.MustCompile(`[^A-Za-z0-9._]+`)

// slug makes a text of the broker one word of a key.
func slug(text string) string {
	text = unfitForKey.ReplaceAllString(text, "-")
	return strings.Trim(text[:min(len(text), 80)], "-")
}
