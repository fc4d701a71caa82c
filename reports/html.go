package reports

import (
	"bytes"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html"
	"html/template"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
)

var (
	//go:embed report.gohtml
	pageTemplate string
	//go:embed report.css
	pageCSS string
	//go:embed report.js
	pageJS string
)

// maxPage bounds the HTML report in bytes. Traces that would go beyond it are
// left out, those of warnings first.
const maxPage = 1_900_000

// HTML writes the result as one file that asks for nothing from outside and
// runs no script but its own.
func HTML(w io.Writer, r Result) error {
	p := newPage(r)
	var b bytes.Buffer
	if err := page().Execute(&b, p); err != nil {
		return fmt.Errorf("reports: render HTML: %w", err)
	}
	if p.addTraces(r, maxPage-b.Len()) {
		b.Reset()
		if err := page().Execute(&b, p); err != nil {
			return fmt.Errorf("reports: render HTML: %w", err)
		}
	}
	_, err := w.Write(b.Bytes())
	return err
}

// htmlPage is what the template sees.
type htmlPage struct {
	Result
	Head      headline
	Broker    string
	Footer    string
	Versions  string
	Groups    []*group
	Tiles     []tile
	Attention []Statement
	More      int // statements that need attention and are not listed
	Announced []pair
	Profile   []pair
	Verdicts  []Verdict
	Levels    []string
	Command   string
	Rerun     rerun
	Left      *leftoverNote
	CSS       template.CSS
	JS        template.JS
	CSP       string
	traces    map[string]template.HTML // by traceKey
	leftOut   map[string]bool
}

// tile is one of the boxes under the verdict.
type tile struct {
	Name, Value, Of, Note, Link string
	Counts                      *Counts
}

// maxAttention is how many statements the summary lists.
const maxAttention = 12

func newPage(r Result) *htmlPage {
	p := &htmlPage{
		Result: r, Head: r.headline(), Versions: r.versions(" and "), Broker: r.broker(), Footer: r.footer(), Groups: groups(r),
		Attention: attention(r), Verdicts: Verdicts, Levels: levels(r.Summary), Command: shellJoin(r.Run.Command),
		Rerun: r.rerun(), Left: r.leftoverNote(), Profile: r.profile(),
		CSS: template.CSS(pageCSS), JS: template.JS(pageJS), CSP: contentPolicy(),
		traces: map[string]template.HTML{}, leftOut: map[string]bool{},
	}
	if n := len(p.Attention); n > maxAttention {
		p.Attention, p.More = p.Attention[:maxAttention], n-maxAttention
	}
	for _, name := range slices.Sorted(maps.Keys(r.Broker.Announced)) {
		p.Announced = append(p.Announced, pair{name, r.Broker.Announced[name]})
	}
	p.Tiles = tiles(r)
	return p
}

func tiles(r Result) []tile {
	var list []tile
	for _, level := range levels(r.Summary) {
		c := r.Summary.ByLevel[level]
		if tested := c.Total() - c.Untested - c.Unsupported - c.Skip; level != "MUST" && tested == 0 {
			continue
		}
		note := fmt.Sprintf("%d fail · %d warn · %d undecided", c.Fail, c.Warn, c.Inconclusive+c.Error)
		list = append(list, tile{Name: level, Value: fmt.Sprint(c.Pass), Of: fmt.Sprintf("/%d passed", c.Judged()), Note: note, Link: "level=" + level, Counts: &c})
	}
	all := r.Summary.ByVerdict
	return append(list,
		tile{Name: "Optional features", Value: fmt.Sprint(all.Unsupported), Of: " not offered", Note: "neither passed nor failed", Link: "verdict=unsupported"},
		tile{Name: "Not tested", Value: fmt.Sprint(all.Untested + all.Skip), Of: " statements", Note: fmt.Sprintf("%d skipped · %d without a check that ran", all.Skip, all.Untested), Link: "verdict=skip,untested"})
}

// contentPolicy allows the page its own style and script and nothing else.
func contentPolicy() string {
	hash := func(s string) string {
		sum := sha256.Sum256([]byte(s))
		return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
	}
	return "default-src 'none'; style-src " + hash(pageCSS) + "; script-src " + hash(pageJS) + "; base-uri 'none'; form-action 'none'"
}

func traceKey(statement string, check int) string { return fmt.Sprint(statement, "#", check) }

// findingsKey stands for the findings in a traceKey.
const findingsKey = ""

// addTraces renders traces as long as there is room: those of the findings, one of
// each statement that needs attention, then all others. It tells whether there was any.
func (p *htmlPage) addTraces(r Result, room int) bool {
	type keyed struct {
		key    string
		events []Event
	}
	var ahead, others []keyed
	for i, f := range r.Findings {
		ahead = append(ahead, keyed{traceKey(findingsKey, i), f.Trace})
	}
	urgent := attention(r)
	for n, s := range slices.Concat(urgent, r.Statements) {
		decisive := slices.IndexFunc(s.Checks, func(c Check) bool { return c.Verdict == s.Verdict })
		for i, c := range s.Checks {
			switch t := (keyed{traceKey(s.ID, i), c.Trace}); {
			case c.Verdict == Pass:
			case n < len(urgent) && i == decisive:
				ahead = append(ahead, t)
			default:
				others = append(others, t)
			}
		}
	}
	all := slices.Concat(ahead, others)
	for _, t := range all {
		if len(t.events) > 0 {
			p.leftOut[t.key] = true
		}
	}
	room -= len(p.leftOut) * leftOutSize
	tried := map[string]bool{}
	for _, t := range all {
		if !p.leftOut[t.key] || tried[t.key] {
			continue
		}
		tried[t.key] = true
		if rows := fittingRows(t.events, min(room-tableSize, maxTrace)); rows != "" {
			room -= len(rows) + tableSize
			p.traces[t.key] = template.HTML(rows)
			delete(p.leftOut, t.key)
		}
	}
	return len(tried) > 0
}

// Sizes in bytes of HTML: the largest trace, the table around one, and the
// note in place of one.
const (
	maxTrace    = 64_000
	tableSize   = 400
	leftOutSize = 150
)

// fittingRows returns the rows of a trace with as many events and bytes as
// there is room for, or "".
func fittingRows(events []Event, room int) string {
	for _, limit := range []struct{ events, bytes int }{{200, 512}, {100, 128}, {40, 64}, {20, 16}} {
		if rows := traceRows(events, limit.events, limit.bytes, room); rows != "" {
			return rows
		}
	}
	return ""
}

// traceRows are the rows of the table of packets. They are built here and not
// by the template, so that their size is known; every text is escaped. Rows of
// more than room bytes are none.
func traceRows(events []Event, most, mostBytes, room int) string {
	var b strings.Builder
	esc := html.EscapeString
	for gap, e := range excerpt(events, most) {
		if gap > 0 {
			fmt.Fprintf(&b, "<tr class=gap><td colspan=5>%s left out; result.json has all</td></tr>", plural(gap, "event", "events"))
		}
		if e == nil || b.Len() > room {
			break
		}
		class, way := "gap", ""
		switch e.Dir {
		case "send":
			class, way = e.Dir, "→ broker"
		case "recv":
			class, way = e.Dir, "← broker"
		}
		text := esc(clip(eventText(*e), 600))
		if e.marked() {
			class = fmt.Sprintf(`"%s %s"`, class, e.Role)
			text = fmt.Sprintf("<b class=role>%s</b> %s", e.Role, text)
		}
		fmt.Fprintf(&b, "<tr class=%s><td>%.1f</td><td>%s</td>", class, e.Ms, esc(Visible(e.Client)))
		if way == "" {
			fmt.Fprintf(&b, "<td colspan=3>%s</td></tr>", text)
			continue
		}
		fmt.Fprintf(&b, "<td>%s</td><td>%s</td><td><pre>%s</pre></td></tr>\n", way, text, esc(strings.Join(e.hexdump(mostBytes), "\n")))
	}
	if b.Len() > room {
		return ""
	}
	return b.String()
}

// parsedOnDemand puts off the parsing of a template: a run has dozens of processes, and
// at most one of them writes a page.
func parsedOnDemand(name, text string, funcs template.FuncMap) func() *template.Template {
	return sync.OnceValue(func() *template.Template { return template.Must(template.New(name).Funcs(funcs).Parse(text)) })
}

var page = parsedOnDemand("report", pageTemplate, template.FuncMap{
	"see":       Visible,
	"lines":     visibleLines,
	"clip":      func(n int, s string) string { return clip(s, n) },
	"one":       oneLine,
	"glyph":     func(v Verdict) string { return v.glyph() },
	"slug":      func(id string) string { return "s-" + strings.ReplaceAll(Visible(id), "/", "-") },
	"bare":      bareID,
	"version":   VersionName,
	"duration":  duration,
	"bar":       bar,
	"line":      firstLine,
	"good":      func(v Verdict) bool { return v == Pass || v == Info },
	"since":     func(r Result, s Statement) string { return r.since(s) },
	"reason":    Check.ownReason,
	"trace":     func(p *htmlPage, id string, i int) template.HTML { return p.traces[traceKey(id, i)] },
	"leftOut":   func(p *htmlPage, id string, i int) bool { return p.leftOut[traceKey(id, i)] },
	"details":   func(of interface{ details() []pair }) []pair { return of.details() },
	"verdictOf": Finding.verdict,
	"command":   Finding.command,
	"selector":  Statement.selector,
	"maskURL":   MaskURL,
	"testable":  testable,
})

// testable puts the words of the catalogue into those of a reader.
func testable(word string) string {
	switch word {
	case "broker":
		return "seen at any broker"
	case "timing":
		return "seen by waiting"
	case "config":
		return "seen at a broker with another configuration"
	case "restart":
		return "seen over a restart"
	case "client":
		return "no server can break it"
	case "none":
		return "cannot be observed"
	}
	return Visible(word)
}

// bar draws counts as one horizontal bar.
func bar(c Counts) template.HTML {
	total := c.Total()
	var b, label strings.Builder
	x := 0.0
	for _, v := range []Verdict{Pass, Info, Warn, Inconclusive, Error, Fail, Unsupported, Skip, Untested} {
		n := c.Of(v)
		if n == 0 {
			continue
		}
		w := 100 * float64(n) / float64(total)
		fmt.Fprintf(&b, `<rect class="f-%s" x="%.2f" width="%.2f" height="8"/>`, v, x, w)
		fmt.Fprintf(&label, "%d %s, ", n, v)
		x += w
	}
	return template.HTML(fmt.Sprintf(`<svg class="bar" viewBox="0 0 100 8" preserveAspectRatio="none" role="img" aria-label="%sof %d">%s</svg>`, label.String(), total, b.String()))
}
