package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// traceView is a trace as every format shows it. All its texts are visible.
type traceView struct {
	Conns   []dissect.Conn // in the order of their first row
	Rows    []dissect.Row
	Subject subject
}

// view returns the exchange of a finding.
func (r Result) view(f Finding) traceView {
	whole := !f.Reduced && r.firstCheck(f).marksAreGuessed()
	return r.exchange(f.Trace, f.statement(), f.Title+"\n"+f.Expected, f.Observed, whole)
}

// firstCheck returns the check whose trace a finding has, or the zero Check.
func (r Result) firstCheck(f Finding) Check {
	for i := range r.Statements {
		if r.Statements[i].ID != f.statement() || len(f.Checks) == 0 {
			continue
		}
		for _, c := range r.Statements[i].Checks {
			if c.Verdict.accuses() && cmp.Or(c.SeenIn, c.ID) == f.Checks[0] {
				return c
			}
		}
	}
	return Check{}
}

// marksAreGuessed tells whether the fault may come after the marked events of the check.
func (c Check) marksAreGuessed() bool { return c.identity().Rule == record.ListAssertion }

// viewOfCheck is view for one check of a statement.
func (r Result) viewOfCheck(s Statement, c Check) traceView {
	return r.exchange(c.Trace, s.ID, s.Summary+"\n"+c.Expected, r.inWords(c.Observed, nil), c.marksAreGuessed())
}

// exchange returns the view of a whole trace, or of its events up to the fault. A missing event has the time of the
// event before it, so the length of the wait comes from the text observed, or else from the next event.
func (r Result) exchange(trace []Event, key, about, observed string, whole bool) traceView {
	shown, wait := untilFault(trace), waited(observed)
	if whole {
		shown = trace
	}
	if n := len(shown); wait == "" && n < len(trace) && trace[n].Ms-trace[n-1].Ms > pauseMs {
		wait = duration(trace[n].Ms - trace[n-1].Ms)
	}
	v := newView(withoutOtherConnections(shown), key, r.namesIn(trace), about)
	v.Subject = r.subject()
	for i, row := range v.Rows {
		switch pause := row.Ms - v.Rows[max(i-1, 0)].Ms; {
		case row.Role == wire.RoleMissing && wait != "":
			v.Rows[i].Remark = "not within " + wait
		case pause > pauseMs:
			v.Rows[i].PauseMs = pause
		}
	}
	return v
}

// mostConnections is how many connections a reader can follow.
const mostConnections = 8

// withoutOtherConnections shortens the trace of a check that tries many invalid packets, each on a connection of its
// own. The marked connections prove that one was left open.
func withoutOtherConnections(trace []Event) []Event {
	all, marked := map[string]bool{}, map[string]bool{}
	leftOpen := false
	for _, e := range trace {
		if e.Client != "" {
			all[e.Client] = true
		}
		if e.marked() {
			marked[e.Client] = true
		}
		leftOpen = leftOpen || e.Role == RoleMissing && e.Awaited == record.Close
	}
	if !leftOpen || len(all) <= mostConnections {
		return trace
	}
	own := slices.DeleteFunc(slices.Clone(trace), func(e Event) bool { return !marked[e.Client] })
	note := Event{Ms: own[0].Ms, Dir: "note", Text: "only the marked connections are shown; the JSON result has the others"}
	return append([]Event{note}, own...)
}

// pauseMs is the longest time between two events that is not worth mentioning.
const pauseMs = 300

// untilFault returns the events up to the last marked one. If no mark shows a fault, as after a crash, it
// returns all.
func untilFault(trace []Event) []Event {
	if !slices.ContainsFunc(trace, func(e Event) bool { return e.Role == RoleViolation || e.Role == RoleMissing }) {
		return trace
	}
	for !trace[len(trace)-1].marked() {
		trace = trace[:len(trace)-1]
	}
	return trace
}

// newView makes the view of a trace that is evidence on the statement key. The fields
// that about names are the deciding ones.
func newView(events []Event, key string, run runNames, about string) traceView {
	if left := len(events) - maxViewEvents; left > 0 {
		first, last := events[:maxViewEvents/2], events[len(events)-maxViewEvents/2:]
		note := Event{Ms: last[0].Ms, Dir: "note", Text: plural(left, "more event", "more events")}
		events = slices.Concat(first, []Event{note}, last)
	}
	conns, rows := dissect.Trace(typedEvents(events), key)
	decideFields(rows, about)
	addSizes(rows, about)
	for i := range rows {
		word(&rows[i], run)
	}
	return traceView{Conns: conns, Rows: rows}
}

// maxViewEvents bounds the rows of a view. A run records about 300 events of a check.
const maxViewEvents = 1000

// Bounds in bytes of what a view shows.
const (
	maxNote   = 1000
	maxValue  = 120 // of a string
	longValue = 36  // of a string that is longer than maxValue and does not decide
)

// word gives a row its texts.
func word(row *dissect.Row, run runNames) {
	for i, f := range row.Fields {
		if f.Text == nil {
			continue
		}
		text, most := withoutRun(*f.Text, run), maxValue
		if !f.Deciding && len(text) > maxValue {
			most = longValue
		}
		row.Fields[i].Value = quoted(text, len(*f.Text) == f.Size, f.Size, most)
	}
	row.Label = Visible(clip(withoutRun(row.Label, run), maxNote))
}

// quoted shows at most most bytes of a string that has size bytes. Of a longer one it
// keeps both ends, where a fault is most likely.
func quoted(text string, whole bool, size, most int) string {
	switch {
	case whole && len(text) > most:
		text = strings.TrimSuffix(clip(text, most*2/3), " …") + "…" + strings.TrimLeftFunc(text[len(text)-most/3:], func(r rune) bool { return r == utf8.RuneError })
	case !whole:
		text = strings.TrimSuffix(clip(text, most), " …") + "…"
	default:
		return Visible(strconv.Quote(text))
	}
	return fmt.Sprintf("%s (%d bytes)", Visible(strconv.Quote(text)), size)
}
