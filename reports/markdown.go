package reports

import (
	"fmt"
	"io"
	"strings"
)

// maxMarkdown is the most characters that GitHub takes in a comment. Bytes are counted,
// which are never fewer.
const maxMarkdown = 65_536

// Markdown writes the result for a comment, an issue or a job summary, in at most 65,536
// characters: the verdict, the guarantees, the failures that the baseline does not have with their
// packets, and a line for each other finding. Failures that do not fit are listed by title.
func Markdown(w io.Writer, r Result) error {
	failures, _, _ := r.triage()
	changes := r.gateView(TextOptions{})
	head := markdownVerdict(r) + markdownGuarantees(r, failures) + changes.markdownChanges(maxListBytes)
	tail := markdownLists(r, maxListBytes) + changes.markdownAnswer()
	body, rest := markdownFailures(r, failures, maxMarkdown-len(head)-len(tail))
	if len(rest) > 0 { // the lists give way, and the titles need room
		const heading = "### %s\n\nThe HTML report and `mqttcheck report --verbose` show their packets.\n\n%s\n"
		tail = markdownLists(r, maxListBytes/8) + changes.markdownAnswer()
		titleBytes := min(len(markdownItems(numbered(failures), maxMarkdown)), maxMarkdown/3)
		body, rest = markdownFailures(r, failures, maxMarkdown-len(head)-len(tail)-titleBytes-2*len(heading))
		if len(rest) > 0 {
			body += fmt.Sprintf(heading, plural(len(rest), "more failure", "more failures"), markdownItems(rest, titleBytes))
		}
	}
	_, err := io.WriteString(w, head+body+tail)
	return err
}

func markdownVerdict(r Result) string {
	h := r.headline()
	verdict := fmt.Sprintf("## %s %s\n\n**%s:** %s\n\n%s\n\n", h.verdict().glyph(), markdownText(r.programName()),
		h.Head, markdownText(h.Detail), markdownText(r.footer()+". "+h.Rest))
	if output := r.lastOutput(); output != "" {
		verdict += "### " + lastOutputHeading + "\n\n" + fenced(output)
	}
	return verdict
}

// markdownFailures returns the failures that fit into room bytes whole, and the titles of the others.
func markdownFailures(r Result, failures []Finding, room int) (text string, rest []item) {
	var b strings.Builder
	for i, title := range numbered(failures) {
		if one := markdownFinding(r, i+1, failures[i]); b.Len()+len(one) <= room {
			b.WriteString(one)
		} else {
			rest = append(rest, title)
		}
	}
	return b.String(), rest
}

func markdownFinding(r Result, n int, f Finding) string {
	about := markdownText(r.tags(f))
	for _, key := range f.Statements[:min(len(f.Statements), maxKeys/2)] {
		if link := specLink(key); link != "" { // so the key is one of ours
			about += fmt.Sprintf(" · [%s](%s)", key, link)
		}
	}
	body := textOf(r, TextOptions{}, func(t *textReport) { t.findingBody(f) })
	return fmt.Sprintf("### %s %d. %s\n\n%s\n\n%s", f.verdict().glyph(), n, markdownText(f.title()), about, fenced(body))
}

// fenced returns lines as a block in which nothing has a meaning.
func fenced(lines string) string {
	fence := fenceFor(lines)
	return fence + "text\n" + strings.TrimSuffix(lines, "\n") + "\n" + fence + "\n\n"
}

// maxListBytes bounds each of the seven lists, which so cannot fill the report.
const maxListBytes = 8_000

// markdownLists returns all that is no new failure, each list within room bytes.
func markdownLists(r Result, room int) string {
	var b strings.Builder
	list := func(heading string, items []item) {
		if len(items) > 0 {
			fmt.Fprintf(&b, "<details><summary>%s</summary>\n\n%s\n</details>\n\n", heading, markdownItems(items, room))
		}
	}
	_, known, warnings := r.triage()
	fixed := r.fixedItems()
	list(plural(len(fixed), "baseline entry is", "baseline entries are")+" fixed, and can be removed", fixed)
	list(plural(len(known), "known failure", "known failures"), findingItems(known))
	list(plural(len(warnings), "warning", "warnings"), findingItems(warnings))
	var facts []item
	for _, p := range r.campaignFacts() {
		facts = append(facts, item{verdict: Info, text: p.Name + ": " + p.Value})
	}
	list("This run", facts)
	list("Undecided", r.undecided())
	list("Skipped", r.reasons(Skip))
	list(r.subject().unsupported(), r.reasons(Unsupported))
	if note := r.leftoverNote(); note != nil {
		var left []item
		for _, name := range note.Items {
			left = append(left, item{verdict: Warn, text: name})
		}
		list(note.Head+". "+note.Remedy, left)
	}
	return b.String()
}

// markdownItems returns the items that fit into room bytes as a list, and counts the others.
func markdownItems(items []item, room int) string {
	var b strings.Builder
	for i, it := range items {
		line := it.markdown()
		if b.Len()+len(line) > room {
			fmt.Fprintf(&b, "- and %d more\n", len(items)-i)
			break
		}
		b.WriteString(line)
	}
	return b.String()
}

func (it item) markdown() string {
	line := "- " + it.verdict.glyph() + " " + markdownText(it.number+it.text)
	if it.note != "" {
		line += " " + markdownCode(it.note)
	}
	return line + "\n"
}

// fenceFor returns a fence of backticks longer than any in the text.
func fenceFor(s string) string {
	longest, run := 0, 0
	for _, r := range s {
		if r != '`' {
			run = 0
			continue
		}
		run++
		longest = max(longest, run)
	}
	return strings.Repeat("`", max(3, longest+1))
}

// markdownText returns text in one line without meaning to Markdown, HTML or
// GitHub: all ASCII punctuation that could have one is a character reference.
func markdownText(s string) string {
	var b strings.Builder
	for _, r := range oneLine(s) {
		if r < 0x80 && strings.ContainsRune("\\`*_{}[]()<>#+!|~&@:$^=", r) {
			fmt.Fprintf(&b, "&#%d;", r)
			continue
		}
		b.WriteRune(r)
	}
	return b.String()
}

// markdownCode is markdownText as code: GitHub makes no mentions or references
// of it.
func markdownCode(s string) string { return "<code>" + markdownText(s) + "</code>" }
