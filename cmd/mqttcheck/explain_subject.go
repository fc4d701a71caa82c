package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/engine/catalog"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
)

// The overview of a subject shows at most so many sections of a version, and statements of a section.
const (
	mostSections   = 3
	mostStatements = 4
)

// matchingSection has the matches in one section of one version, the best first.
type matchingSection struct {
	version, number, title string
	matches                []catalog.Match
	score                  int // of all its matches
}

// bySection groups matches by their sections, the best first.
func bySection(matches []catalog.Match) (sections []*matchingSection) {
	matches = slices.Clone(matches)
	slices.SortStableFunc(matches, func(a, b catalog.Match) int { return b.Score - a.Score })
	known := map[string]*matchingSection{}
	for _, match := range matches {
		number, _, _ := strings.Cut(match.Section, ",") // some statements appear in several sections
		selector := match.Version + "/" + number
		if known[selector] == nil {
			known[selector] = &matchingSection{version: match.Version, number: number, title: match.Title}
			sections = append(sections, known[selector])
		}
		section := known[selector]
		section.matches = append(section.matches, match)
		section.score += match.Score
	}
	slices.SortStableFunc(sections, func(a, b *matchingSection) int { return b.score - a.score })
	return sections
}

// subject writes an overview of the statements that match a phrase.
func (e *explanation) subject(phrase string, matches []catalog.Match, checks []scheduler.Check) {
	e.hang("", fmt.Sprintf("%d statements match %q. The best matches come first.", len(matches), phrase))
	sections := bySection(matches)
	var versions []string
	ofVersion := map[string][]*matchingSection{}
	for _, section := range sections {
		if ofVersion[section.version] == nil {
			versions = append(versions, section.version)
		}
		ofVersion[section.version] = append(ofVersion[section.version], section)
	}
	for _, version := range versions {
		e.sections(ofVersion[version])
	}
	e.nextSteps(phrase, sections, checks)
}

// sections writes the best of the sections of one version, and counts what it leaves out.
func (e *explanation) sections(sections []*matchingSection) {
	version := "MQTT " + protocol.Of(sections[0].version).Number
	shown := sections[:min(len(sections), mostSections)]
	for _, section := range shown {
		fmt.Fprintln(e)
		e.hang("", fmt.Sprintf("%s, section %s %s", version, section.number, section.title))
		for _, match := range section.matches[:min(len(section.matches), mostStatements)] {
			fmt.Fprintf(e, "  %s  %s\n", match.Key, match.Level())
			e.hang("      ", match.Summary)
		}
		if more := len(section.matches) - mostStatements; more > 0 {
			fmt.Fprintf(e, "  and %d more in this section\n", more)
		}
	}
	more := 0
	for _, section := range sections[len(shown):] {
		more += len(section.matches)
	}
	if more > 0 {
		fmt.Fprintf(e, "\n%s has %d more in other sections.\n", version, more)
	}
}

// nextSteps suggests commands for the best statement, and for the best section that has a check.
func (e *explanation) nextSteps(phrase string, sections []*matchingSection, checks []scheduler.Check) {
	fmt.Fprintln(e)
	fmt.Fprintf(e, "Explain a statement:  mqttcheck explain %s\n", sections[0].matches[0].Key)
	fmt.Fprintf(e, "List all matches:     mqttcheck list %s\n", asArgument(phrase))
	isChecked := func(match catalog.Match) bool { return len(catalog.Citing(checks, match.Key)) > 0 }
	for _, section := range sections {
		if slices.ContainsFunc(section.matches, isChecked) {
			fmt.Fprintf(e, "Test a broker:        mqttcheck run URL %s/%s\n", section.version, section.number)
			return
		}
	}
}
