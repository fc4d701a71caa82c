package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// glossary has wordings that look like ordinary English but mislead, each with what to write instead.
var glossary = []struct {
	avoid   *regexp.Regexp
	instead string
}{
	{phrase(`behind`), "after"},
	{phrase(`ahead of`), "before"},
	{phrase(`away|absent clients?`), "offline, discard or reject"},
	{phrase(`what (waits|waited|is open)|open (deliver(y|ies)|messages?|publications?|publish|pubrel)`), "queued, or in flight"},
	{phrase(`comes?|came`), "arrives, or is delivered"},
	{phrase(`brings?`), "delivers or causes"},
	{phrase(`tells?|told`), "reports"},
	{phrase(`(is|are) judged`), "is rejected, or is tested"},
	{phrase(`stands?`), "appears"},
	{phrase(`(is|are) taken(\.|,|$| as| for)`), "is accepted, or is treated as"},
	{phrase(`(pass|passes|passed|hand|hands|handed) on`), "forward or redeliver"},
	{phrase(`(carry|carries|carried) out`), "process"},
	{phrase(`freedoms?`), "implementation-defined behaviour"},
	{phrase(`mend(s|ed)?`), "fix"},
	{phrase(`outlives?`), "survive"},
	{phrase(`(calls?|called|puts?) off`), "cancel or delay"},
	{phrase(`poses? as`), "impersonate"},
	{phrase(`room`), "capacity or limit"},
	{phrase(`conversations?`), "test case"},
}

func phrase(pattern string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)\b(` + pattern + `)(\W|$)`)
}

// misleading returns what to write instead of the first wording in a text that the glossary has.
func misleading(text string) (found, instead string) {
	for _, entry := range glossary {
		if m := entry.avoid.FindStringSubmatch(text); m != nil {
			return m[1], entry.instead
		}
	}
	return "", ""
}

func TestGlossaryFindsWholeWords(t *testing.T) {
	for text, want := range map[string]string{
		"A PINGREQ right behind CONNECT": "behind", "An empty topic is taken.": "is taken.",
		"The connection is taken over.": "", "It becomes the retained message.": "", "The connection stays open.": "",
	} {
		if got, _ := misleading(text); got != want {
			t.Errorf("%q: found %q, want %q", text, got, want)
		}
	}
}

func TestTextsFollowTheGlossary(t *testing.T) {
	texts := map[string]string{} // by what they belong to
	checks, err := scheduler.Checks()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range checks {
		texts["check at "+c.Source+", "+c.ID] = c.Name
	}
	for _, st := range normative.All(normative.V311, normative.V5) {
		texts["statement "+st.Key] = st.Summary + " " + st.Reason
	}
	for _, d := range core.CurrentDefects() {
		texts["defect "+d.Name] = strings.ReplaceAll(d.Name, "-", " ") + ": " + d.About
	}
	for _, p := range core.CurrentPolicies() {
		texts["policy "+p.Name] = strings.ReplaceAll(p.Name+" "+strings.Join(p.Values, " "), "-", " ") + ": " + p.About
	}
	for owner, text := range texts {
		if found, instead := misleading(text); found != "" {
			t.Errorf("%s: write %q, not %q: %s", owner, instead, found, text)
		}
	}
}
