package reports

// A list of failures does not say which cases its run had. The releases that wrote such lists had fewer cases in
// a quick run, so the list says nothing about the cases that a quick run has gained since.

import (
	"cmp"
	_ "embed"
	"slices"
	"strings"
	"sync"

	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
)

//go:embed former_quick.txt
var formerQuickText string

// formerQuick returns the ids in formerQuickText.
var formerQuick = sync.OnceValue(func() map[string]bool {
	ids := map[string]bool{}
	for line := range strings.Lines(formerQuickText) {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] == "#" {
			continue
		}
		for _, rest := range words[1:] {
			ids[words[0]+"/"+rest] = true
		}
	}
	return ids
})

// addedToQuick tells whether a check is in a quick run that would not have had it in those releases.
func (r Result) addedToQuick(c Check) bool {
	id := cmp.Or(c.SeenIn, c.ID)
	if !r.isQuick() || r.subject().IsClient() || id == "" || isTrial(id) || checkid.SumsUp(id) {
		return false
	}
	family, isScenario := checkid.FamilySpec(id)
	if !isScenario {
		return !formerQuick()[id] && !r.selectedByID(id)
	}
	familyRan := formerQuick()[family] || r.selectedByID(family)
	scenarioRan := familyRan && formerQuick()[id] || slices.Contains(r.Run.Selectors, id)
	return !scenarioRan
}

// selectedByID tells whether a selector has the id of a check, or its beginning. Such a check runs at any depth.
func (r Result) selectedByID(id string) bool {
	return slices.ContainsFunc(r.Run.Selectors, func(selector string) bool {
		_, rest, _ := strings.Cut(selector, "/")
		isVersionOrSection := strings.Trim(rest, "0123456789.") == ""
		return !isVersionOrSection && strings.HasPrefix(id+"/", selector+"/")
	})
}

// acceptAddedToQuick accepts the failures of the added cases, as the gate accepts a case that a recorded baseline does not have.
func (r *Result) acceptAddedToQuick() {
	for _, s := range r.Statements {
		for i, c := range s.Checks {
			if (c.Verdict == Fail || c.Verdict == Inconclusive) && !c.Known && r.addedToQuick(c) {
				s.Checks[i].Known = true
				s.Checks[i].KnownReason = gateReasons[gate.Unknown]
			}
		}
	}
}
