package reports

import (
	"fmt"
	"strings"
)

// issueWidth is the number of columns that GitHub shows of a block in an issue.
const issueWidth = 100

// issueText returns a bug report in Markdown that stands without the other reports. All that a broker
// sent is escaped or inside a fence.
func (r Result) issueText(f Finding, rep reproducer) string {
	var b strings.Builder
	block := func(print func(*textReport)) { b.WriteString(fenced(textOf(r, TextOptions{Width: issueWidth}, print))) }
	fmt.Fprintf(&b, "<!-- %s -->\n## %s\n\n", signature, markdownText(f.title()))
	fmt.Fprintf(&b, "- %s: %s\n", r.subject().Heading(), markdownText(r.programName()))
	fmt.Fprintf(&b, "- Found by: mqttcheck %s\n", markdownText(clip(r.Tool.Version, 80)))
	transport := r.transportOf(f)
	if !transport.isPlain() {
		fmt.Fprintf(&b, "- Transport: %s\n", transport.name())
	}
	if link := specLink(f.statement()); link != "" { // so the key is one of ours
		rule := fmt.Sprintf("[%s, %s](%s)", VersionName(versionOf(f.statement())), bareID(f.statement()), link)
		fmt.Fprintf(&b, "- Rule: %s\n", strings.TrimSpace(rule+" "+markdownText(r.rule(f))))
	}

	b.WriteString("\n### What happens\n\n")
	block(func(t *textReport) {
		t.evidence(f)
		t.output(f.Output)
		for _, p := range shownFacts(f.Facts) {
			t.field(p.Name, p.Value)
		}
	})
	if len(f.Trace) > 0 && !r.subject().IsClient() {
		b.WriteString("Topics and Client Identifiers are shortened; sizes are those on the wire.\n\n")
	}

	b.WriteString("### How to reproduce it\n\n")
	if rep.script != "" {
		fmt.Fprintf(&b, "Save this script as `%s.mqr`:\n\n%s", rep.name, fenced(rep.script))
		fmt.Fprintf(&b, "Then play it against the broker:\n\n%s", fenced("mqttcheck replay "+rep.name+".mqr "+transport.placeholder()))
	}
	if rep.python != "" {
		fmt.Fprintf(&b, "If `%[1]s.py` is attached, `python3 %[1]s.py HOST PORT` does the same without mqttcheck. "+
			"It exits with 1 if the fault shows, with 0 if it does not, and with 2 if the set-up fails.\n\n", rep.name)
	}
	if rep.obstacle != "" {
		fmt.Fprintf(&b, "%s\n\n", markdownText(rep.obstacle))
	}
	if f.Command != "" {
		fmt.Fprintf(&b, "This command tests the %s for the fault again:\n\n%s", r.subject().Noun(), fenced(f.command()))
	}
	return strings.TrimSuffix(b.String(), "\n")
}
