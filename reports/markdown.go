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
// characters: the verdict, the failures that the baseline does not have with their
// packets, and a line for each other finding.
func Markdown(w io.Writer, r Result) error {
	failures, _, _ := r.triage()
	head, tail := markdownVerdict(r), markdownLists(r, maxListBytes)
	body, whole := "", false
	for _, d := range densities {
		if body, whole = markdownFailures(r, failures, d, maxMarkdown-len(head)-len(tail)); whole {
			break
		}
	}
	if !whole { // the lists give way
		tail = markdownLists(r, maxListBytes/16)
		body, _ = markdownFailures(r, failures, densities[len(densities)-1], maxMarkdown-len(head)-len(tail))
	}
	_, err := io.WriteString(w, head+body+tail)
	return err
}

func markdownVerdict(r Result) string {
	h := r.headline()
	return fmt.Sprintf("## %s %s\n\n**%s:** %s\n\n%s\n\n", h.verdict().glyph(), markdownText(r.broker()),
		h.Head, markdownText(h.Detail), markdownText(r.footer()+". "+h.Rest))
}

// markdownFailures returns as many of the failures as fit into room bytes, and whether that is all.
func markdownFailures(r Result, failures []Finding, d density, room int) (text string, whole bool) {
	const leftOut = "%s left out here. The HTML report and `mqttcheck report` have all.\n\n"
	var b strings.Builder
	for i, f := range failures {
		one := markdownFinding(r, i+1, f, d)
		if b.Len()+len(one) > room-2*len(leftOut) {
			fmt.Fprintf(&b, leftOut, plural(len(failures)-i, "more failure is", "more failures are"))
			return b.String(), false
		}
		b.WriteString(one)
	}
	return b.String(), true
}

func markdownFinding(r Result, n int, f Finding, d density) string {
	about := markdownText(r.tags(f))
	for _, key := range f.Statements[:min(len(f.Statements), d.keys/2)] {
		if link := specLink(key); link != "" { // so the key is one of ours
			about += fmt.Sprintf(" · [%s](%s)", key, link)
		}
	}
	body := textOf(r, TextOptions{}, func(t *textReport) { t.findingBody(f, d) })
	fence := fenceFor(body)
	return fmt.Sprintf("### %s %d. %s\n\n%s\n\n%stext\n%s%s\n\n", f.verdict().glyph(), n, markdownText(f.title()), about, fence, body, fence)
}

// maxListBytes bounds each of the seven lists, which so cannot fill the report.
const maxListBytes = 8_000

// markdownLists returns all that is no new failure, each list within room bytes.
func markdownLists(r Result, room int) string {
	var b strings.Builder
	list := func(heading string, items []item) {
		if len(items) == 0 {
			return
		}
		fmt.Fprintf(&b, "<details><summary>%s</summary>\n\n", heading)
		for i, end := 0, b.Len()+room; i < len(items); i++ {
			line := items[i].markdown()
			if b.Len()+len(line) > end {
				fmt.Fprintf(&b, "- and %d more\n", len(items)-i)
				break
			}
			b.WriteString(line)
		}
		b.WriteString("\n</details>\n\n")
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
	list("Not supported by the broker", r.reasons(Unsupported))
	if note := r.leftoverNote(); note != nil {
		var left []item
		for _, name := range note.Items {
			left = append(left, item{verdict: Warn, text: name})
		}
		list(note.Head+". "+note.Remedy, left)
	}
	return b.String()
}

func (it item) markdown() string {
	line := "- " + it.verdict.glyph() + " " + markdownText(it.text)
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
