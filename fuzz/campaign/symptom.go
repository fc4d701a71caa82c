package campaign

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/internal/trait"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// One fault violates many rules, and some so seldom that the campaign which wrote a baseline has
// not seen that. A new finding is taken for such a symptom if an entry explains it, and it is rare.

// missable tells whether the campaign that wrote an entry may well have missed a finding that the
// entry explains, or, where it ran out of time on that rule, may well not have got to it.
func (f Found) missable(cases int) bool {
	most, entry := max(4, cases/2000), parseKey(f.SymptomOf)
	if entry.partly || entry.suspected {
		most *= 5
	}
	return f.Times <= most || entry.suspected && entry.isSpecific() && entry.within(parseKey(f.ID))
}

// specific are the sets of traits that point to one part of a broker. With fewer, an entry
// would explain too much.
var specific = [][]string{
	{"alias"}, {"expiry"}, {"overlap"}, {"restart"}, {"resubscribe"}, {"size-limit"}, {"will-delay"}, {"window"},
	{"retain", "share"}, {"disconnect-code", "will"}, {"reconnect", "will"}, {"second-connect", "will"},
}

// clientLimits has the statements that a well-formed packet violates by exceeding a limit of
// the client, with the trait of that limit.
var clientLimits = map[string]string{"v5/MQTT-3.1.2-24": "size-limit", "v5/MQTT-3.3.4-9": "window"}

func (k key) isSpecific() bool {
	return slices.ContainsFunc(specific, func(set []string) bool { return key{rule: k.rule, traits: set}.within(k) })
}

// limit returns the trait of the client's limit that the rule of a key is about, or "".
func (k key) limit() string {
	for statement, name := range clientLimits {
		if related(k.rule, oracle.Format+"-"+statement) {
			return name
		}
	}
	return ""
}

// version returns that of the key of a violation, and "" of any other.
func (k key) version() string {
	if k.limit() != "" {
		return "v5"
	}
	if parts := strings.Split(k.rule, "/"); len(parts) > 1 && strings.HasPrefix(k.rule, oracle.Model+"-") {
		return parts[1]
	}
	return ""
}

func (k key) warns() bool { return isWarning(strings.TrimPrefix(k.rule, oracle.Model+"-")) }

// explains tells whether the fault of an entry may have caused a finding, whose script has some traits.
func (k key) explains(found key, traits trait.Set, ofDelivery bool) bool {
	switch {
	case k.warns() && !found.warns():
		return false
	case found.version() == "" || found.version() != k.version():
		return false
	case k.partly || k.suspected: // what it needs is not known
		return related(k.rule, found.rule)
	case found.limit() != "" && found.limit() == k.limit(), related(k.rule, found.rule) && k.isSpecific():
		return true
	}
	needs := k
	if k.limit() != "" {
		needs.traits = append(slices.Clone(k.traits), k.limit())
	}
	return ofDelivery && traits.Has(needs.traits) && needs.isSpecific()
}

// ofDelivery tells whether a violation is a wrong or missing step in the delivery of a message.
func (s sighting) ofDelivery() bool {
	if s.f.Violation == nil || len(s.f.Violation.Marks) == 0 {
		return false
	}
	last := s.f.Violation.Marks[len(s.f.Violation.Marks)-1]
	what := last.Text
	if last.Role != wire.RoleMissing {
		what = s.log.Events[last.Event-1].Packet.Type.String()
	}
	return strings.HasPrefix(what, "PUBLISH") || strings.HasPrefix(what, "PUBREL")
}

// explanation returns the entry of the baseline that explains a new finding, or "". Of several it is
// one on whose rule the time ran out, since that lets the finding be more frequent.
func (c *campaign) explanation(s sighting, minimised script.Script) string {
	traits, best := trait.Of(minimised), ""
	for _, entry := range c.o.Known {
		if k := parseKey(entry); k.explains(s.key, traits, s.ofDelivery()) && (best == "" || k.suspected || k.partly && !parseKey(best).suspected) {
			best = entry
		}
	}
	return best
}

// suspect keeps one key for what is left unconfirmed of a family, with the traits that all of it has.
func (c *campaign) suspect(left []key) {
	c.mu.Lock()
	defer c.mu.Unlock()
	left = slices.DeleteFunc(left, func(k key) bool { return c.recordOf(k) != nil || k.version() == "" })
	if len(left) == 0 {
		return
	}
	k := left[0]
	for _, other := range left {
		k = k.common(other)
	}
	k.suspected = true
	c.summary.Suspected = append(c.summary.Suspected, k.String())
}
