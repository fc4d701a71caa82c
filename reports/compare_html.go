package reports

import (
	"fmt"
	"io"
)

// CompareHTML writes the results side by side as one file that makes no request and runs
// no script but its own.
func CompareHTML(w io.Writer, results []Named) error {
	c, err := compare(results)
	if err != nil {
		return err
	}
	return writePage(w, "compare.gohtml", c)
}

// heatCell is one section of one result in the heat map.
type heatCell struct {
	Verdict Verdict
	Text    string
	Of      string // how many statements were tested
	Shade   int    // 0 to 2: deeper with more violations
}

func newHeatCell(c Counts) heatCell {
	var cell heatCell
	switch cell.Verdict, cell.Text = heat(c); cell.Verdict {
	case Fail, Warn:
		cell.Of = fmt.Sprint("of ", c.tested())
	case Pass, Info:
		cell.Of = fmt.Sprint(c.tested())
	}
	switch {
	case c.Fail >= 6:
		cell.Shade = 2
	case c.Fail >= 3:
		cell.Shade = 1
	}
	return cell
}

// letter names a variant by its index.
func letter(i int) string {
	if i < 26 {
		return string(rune('A' + i))
	}
	return fmt.Sprint(i + 1)
}
