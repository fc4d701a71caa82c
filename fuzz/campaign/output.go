package campaign

import (
	"bytes"
	"cmp"
	"context"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/internal/base/stack"
)

// Bounds of what is kept of the broker's output.
const (
	mostLineBytes   = 1000
	mostReportLines = stack.MostLines
	mostReports     = 100
	// reportPause ends a report that has no last line. A sanitizer pauses to look up its stack.
	reportPause = 4 * time.Second
)

// scanner picks the reports of sanitizers and race detectors from the broker's output.
type scanner struct {
	mu    sync.Mutex
	line  []byte
	open  []string // the lines of a report that has not ended
	done  [][]string
	total int
}

var (
	// reportBegins matches the first line of a report.
	reportBegins = regexp.MustCompile(`(?:ERROR|WARNING): (?:(?:HW)?Address|Thread|Memory|UndefinedBehavior)Sanitizer: |^WARNING: DATA RACE|^Direct leak of |^\S+:\d+(?::\d+)?: runtime error: `)
	reportHints  = []string{"Sanitizer", "DATA RACE", "leak of", "runtime error"}
)

func (s *scanner) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for part := range bytes.Lines(b) {
		s.line = append(s.line, part[:min(len(part), mostLineBytes-len(s.line))]...)
		if part[len(part)-1] == '\n' {
			s.read(strings.TrimRight(string(s.line), "\r\n"))
			s.line = s.line[:0]
		}
	}
	return len(b), nil
}

func (s *scanner) read(line string) {
	if s.open == nil && !slices.ContainsFunc(reportHints, func(hint string) bool { return strings.Contains(line, hint) }) {
		return
	}
	line = stack.Plain(line)
	if reportBegins.MatchString(line) {
		s.close()
		s.open = []string{line}
		s.total++
		return
	}
	if s.open == nil {
		return
	}
	oneStack := !strings.Contains(s.open[0], "Sanitizer") && !strings.Contains(s.open[0], "DATA RACE")
	if line == "" && oneStack || strings.HasPrefix(line, "==================") {
		s.close()
		return
	}
	if s.open = append(s.open, line); strings.HasPrefix(line, "SUMMARY: ") || len(s.open) >= mostReportLines {
		s.close()
	}
}

func (s *scanner) close() {
	if s.open != nil && len(s.done) < mostReports {
		s.done = append(s.done, s.open)
	}
	s.open = nil
}

// cutOff forgets a report that a kill has left without its stack.
func (s *scanner) cutOff() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open, s.line = nil, nil
}

// pending tells whether there is a report to take.
func (s *scanner) pending() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.open != nil || len(s.done) > 0
}

// seen tells whether the broker has ever written a report.
func (s *scanner) seen() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.total > 0
}

// patience is how long the end of the open report is awaited. One that names its sanitizer has a last line.
func (s *scanner) patience() time.Duration {
	if strings.Contains(s.open[0], "Sanitizer") {
		return 4 * reportPause
	}
	return reportPause
}

// take waits for the end of a report that has begun, and returns those that were not taken yet.
func (s *scanner) take(ctx context.Context) (list []sighting) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for begun := time.Now(); s.open != nil && time.Since(begun) < s.patience() && ctx.Err() == nil; {
		s.mu.Unlock()
		idle(ctx, settleStep)
		s.mu.Lock()
	}
	if ctx.Err() == nil {
		s.close()
	}
	for _, lines := range s.done {
		list = append(list, sanitized(lines))
	}
	s.done = nil
	return list
}

// The kinds of reports that need care.
const (
	leakReport = "leak"
	raceReport = "data-race"
)

// sanitized returns the finding in a report.
func sanitized(lines []string) sighting {
	said, kind, place := strings.TrimSpace(lines[0]), kindOf(lines[0]), stack.Function(lines[1:])
	switch {
	case strings.HasPrefix(said, "Direct leak"):
		kind = leakReport
	case strings.Contains(strings.ToLower(said), "data race"):
		// Which of the two accesses came second is a matter of chance.
		kind = raceReport
		if i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "Previous ") }); i > 0 {
			place = strings.Join(slices.Compact(slices.Sorted(slices.Values([]string{place, stack.Function(lines[i+1:])}))), " and ")
		}
	case place == "":
		if file, _, undefined := strings.Cut(said, ": runtime error: "); undefined {
			place, _, _ = strings.Cut(path.Base(file), ":")
		}
	}
	f := oracle.Finding{Oracle: oracle.Sanitizer, Key: strings.Trim(kind+"-"+slug(place), "-"), Text: said}
	if place != "" {
		f.Text += ", in " + place
	}
	return sighting{f: f, key: key{rule: f.Name()}, output: strings.Join(lines, "\n")}
}

// leaksAtExit tells whether a finding is one of LeakSanitizer, which looks when the broker exits.
func leaksAtExit(f oracle.Finding) bool {
	return f.Oracle == oracle.Sanitizer && strings.HasPrefix(f.Key, leakReport)
}

// abortsAfter tells whether the broker usually ends after the last of some reports.
func abortsAfter(reports []sighting) bool {
	text := reports[len(reports)-1].f.Text
	return strings.Contains(text, "ERROR: ") || strings.Contains(text, "MemorySanitizer")
}

// sanitizerEnv makes UndefinedBehaviorSanitizer print a stack, unless the user has other wishes.
func sanitizerEnv(getenv func(string) string) string {
	return "UBSAN_OPTIONS=" + strings.TrimSuffix("print_stacktrace=1:"+getenv("UBSAN_OPTIONS"), ":")
}

var (
	preamble = regexp.MustCompile(`^.*(?:Sanitizer|runtime error|panic|fatal error): `)
	opening  = regexp.MustCompile(`^(?:[A-Za-z-]+ ?){1,4}`)
)

// kindOf returns the first words of the reason in a line, which have no values.
func kindOf(said string) string {
	words := " " + opening.FindString(preamble.ReplaceAllString(said, "")) + " "
	words, _, _ = strings.Cut(words, " on ")
	return strings.ToLower(slug(words))
}

// crashed returns the finding of a process that has ended as end says. Crashes are told apart by
// what it said last, and by the place in its code where it names one.
func crashed(end, output string, report []string) sighting {
	s := sighting{f: oracle.Finding{Oracle: oracle.Crash, Key: "process", Text: end}}
	_, signal, signalled := strings.Cut(end, "signal: ")
	lines := report
	if own := stack.LastWords(output, signalled || strings.HasSuffix(end, "exit 139")); own != nil && stack.Function(lines) == "" {
		lines = own
	}
	kind := ""
	if len(lines) == 0 {
		lines = strings.Split(strings.TrimSpace(output), "\n")
		lines = lines[max(0, len(lines)-10):]
		s.f.Key = strings.TrimSuffix("process-"+signal, "-")
	} else if said, place := strings.TrimSpace(lines[0]), stack.Function(lines[1:]); place != "" {
		s.f.Key, s.f.Text, kind = "process-"+place, end+": "+said+", in "+place, "/"+cmp.Or(kindOf(said), "error")
	} else {
		s.f.Key, s.f.Text = "process-"+stack.WithoutNumbers(said), end+": "+said
	}
	s.key.rule, s.output = slug(s.f.Name())+kind, strings.Join(lines, "\n")
	return s
}
