package reports

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
	"strings"
	"sync"
)

var (
	//go:embed web/*.gohtml
	templateFiles embed.FS
	//go:embed web/page.css
	pageCSS string
	//go:embed web/page.js
	pageJS string
)

// earlyJS runs before the browser lays out the tabs that the script of the page hides.
const earlyJS = `document.documentElement.classList.add("js")`

// templates are parsed on demand: a run has dozens of processes, and at most one of them
// writes a page.
var templates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"css":       func() template.CSS { return template.CSS(pageCSS) },
		"js":        func() template.JS { return template.JS(pageJS) },
		"earlyJS":   func() template.JS { return earlyJS },
		"csp":       contentPolicy,
		"see":       Visible,
		"lines":     visibleLines,
		"one":       oneLine,
		"clip":      func(n int, s string) string { return clip(s, n) },
		"plural":    plural,
		"duration":  duration,
		"version":   VersionName,
		"bare":      bareID,
		"glyph":     Verdict.glyph,
		"verdicts":  func() []Verdict { return Verdicts },
		"anchor":    statementAnchor,
		"spec":      specLink,
		"maskURL":   MaskURL,
		"command":   func(words ...string) string { return shellJoin(words) },
		"bar":       bar,
		"heat":      newHeatCell,
		"tested":    Counts.tested,
		"letter":    letter,
		"verdictOf": Finding.verdict,
		"violating": func() Peer { return violating },
	}).ParseFS(templateFiles, "web/*.gohtml"))
})

// execute renders one template.
func execute(name string, data any) (template.HTML, error) {
	var b bytes.Buffer
	if err := templates().ExecuteTemplate(&b, name, data); err != nil {
		return "", fmt.Errorf("reports: render HTML: %w", err)
	}
	return template.HTML(b.String()), nil
}

// writePage writes a whole page or nothing.
func writePage(w io.Writer, name string, data any) error {
	page, err := execute(name, data)
	if err == nil {
		_, err = io.WriteString(w, string(page))
	}
	return err
}

// contentPolicy allows a page its own style and script and nothing else.
func contentPolicy() string {
	hash := func(s string) string {
		sum := sha256.Sum256([]byte(s))
		return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
	}
	return "default-src 'none'; style-src " + hash(pageCSS) + "; script-src " + hash(earlyJS) + " " + hash(pageJS) + "; base-uri 'none'; form-action 'none'"
}

func statementAnchor(id string) string { return "s-" + anchorText(id) }

// anchorText makes an id fit for an element, a link and the name of a file.
func anchorText(id string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '.' {
			return r
		}
		return '-'
	}, clip(id, maxKeyBytes))
}

// bar draws the verdicts of the tested statements as one horizontal bar.
func bar(c Counts) template.HTML {
	total := c.Total() - c.Untested - c.Skip
	var b strings.Builder
	var label []string
	x := 0.0
	for _, v := range []Verdict{Pass, Info, Unsupported, Warn, Inconclusive, Error, Fail} {
		if n := c.Of(v); n > 0 && total > 0 {
			w := 100 * float64(n) / float64(total)
			fmt.Fprintf(&b, `<rect class="%s" x="%.1f" width="%.1f" height="8"/>`, v, x, w)
			label = append(label, fmt.Sprint(n, " ", v))
			x += w
		}
	}
	if label == nil {
		label = []string{"not tested"}
	}
	return template.HTML(fmt.Sprintf(`<svg class="bar" viewBox="0 0 100 8" preserveAspectRatio="none" role="img" aria-label="%s">%s</svg>`, strings.Join(label, ", "), b.String()))
}
