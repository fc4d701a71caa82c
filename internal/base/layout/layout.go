// Package layout fits text to a terminal. It measures in columns, so wide
// characters and colours do not shift a table.
//
// It builds on x/ansi, the core of Lip Gloss, and not on Lip Gloss itself: that
// inspects the terminal while it is initialised, in every program that imports it.
package layout

import (
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/charmbracelet/x/ansi"
	"golang.org/x/term"
)

// DefaultWidth is the width of text that goes to a file or a pipe.
const DefaultWidth = 100

// WidthOf returns the columns that text for w may take: those of the terminal,
// else $COLUMNS, else [DefaultWidth].
func WidthOf(w io.Writer) int {
	if f, ok := w.(*os.File); ok {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil && width > 0 {
			return width
		}
	}
	if width, err := strconv.ParseUint(os.Getenv("COLUMNS"), 10, 16); err == nil && width > 0 {
		return int(width)
	}
	return DefaultWidth
}

// IsTerminal tells whether w is a terminal with colours and a movable cursor.
func IsTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && os.Getenv("TERM") != "dumb" && term.IsTerminal(int(f.Fd()))
}

// ClearLine empties the line of the cursor, and moves it to the first column.
const ClearLine = "\r" + ansi.EraseLineRight

// Style is a colour or weight. The zero value is plain.
type Style = ansi.Style

// The styles of reports. They use the terminal's own palette, which suits its background.
var (
	Bold   = Style{}.Bold()
	Dim    = Style{}.Faint()
	Red    = Style{}.ForegroundColor(ansi.Red)
	Green  = Style{}.ForegroundColor(ansi.Green)
	Yellow = Style{}.ForegroundColor(ansi.Yellow)
	Blue   = Style{}.ForegroundColor(ansi.Blue)
	Purple = Style{}.ForegroundColor(ansi.Magenta)
)

// Paint returns s in the style.
func Paint(style Style, s string) string {
	if s == "" || len(style) == 0 {
		return s
	}
	return style.Styled(s)
}

// Columns returns the width of s on a terminal.
func Columns(s string) int { return ansi.StringWidth(s) }

// Clip shortens s to the width, with an ellipsis.
func Clip(s string, width int) string { return ansi.Truncate(s, max(width, 1), "…") }

// Pad fills s with spaces up to the width.
func Pad(s string, width int) string { return s + strings.Repeat(" ", max(0, width-Columns(s))) }

// hyphen stands in for "-" while wrapping: ansi.Wrap breaks after every hyphen, which
// would split v5/MQTT-3.3.1-4. It is for private use, so no printable text has it.
const hyphen = "\ue000"

// Wrap breaks text into lines of at most the width: at spaces, and inside a word
// only where that is longer than a line.
func Wrap(text string, width int) []string {
	width = max(width, 2)
	wrapped := ansi.Wrap(strings.ReplaceAll(text, "-", hyphen), width, "")
	wrapped = ansi.Hardwrap(wrapped, width, true) // Wrap overruns where an indented line has a long word
	return strings.Split(strings.ReplaceAll(wrapped, hyphen, "-"), "\n")
}
