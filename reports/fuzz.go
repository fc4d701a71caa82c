package reports

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// fuzzFile is what fuzz --json writes, as far as the reports show it.
type fuzzFile struct {
	Broker  string
	Seed    uint64
	Seeds   []uint64 // of merged campaigns
	Summary fuzzSummary
}

type fuzzSummary struct {
	Conversations, Packets, Received, Restarts, Cells int
	Seconds, Idle                                     float64
	Time                                              struct{ Search, Corpus, Minimising, Resources, Recovery, Finishing, Beside float64 }
	Next                                              uint64
	Answers, Seen                                     map[string]int
	Findings                                          []fuzzFinding
	Coverage                                          []struct {
		Version, State, Packet, Validity string
		Times                            int
	}
	Profile, Notes, Suspected []string
	Ended                     string
	Leftovers                 []record.Leftover
}

type fuzzFinding struct {
	Oracle, Key, About, Seed, File          string
	Statement, Cause, Expected, Observed    string
	ID, Recurs, Output, SymptomOf           string
	Packets, Times, Avoided                 int
	Minimised, Known, Intermittent, Warning bool
	Trace                                   []Event
}

// FuzzHTML writes the summary of a fuzz campaign, in the JSON that fuzz --json
// writes, as the page of [HTML].
func FuzzHTML(w io.Writer, summary []byte) error {
	r, err := FuzzResult(RunInfo{}, summary)
	if err != nil {
		return err
	}
	return HTML(w, r)
}

// FuzzResult makes the result of a fuzz campaign from the JSON that fuzz --json writes.
// That has the broker, the seed and the duration, which info need not have.
func FuzzResult(info RunInfo, summary []byte) (Result, error) {
	var file fuzzFile
	if err := json.Unmarshal(summary, &file); err != nil {
		return Result{}, fmt.Errorf("reports: read the summary: %w", err)
	}
	s := file.Summary
	info.Target.URL, info.Seed, info.Duration = file.Broker, int64(file.Seed), time.Duration(s.Seconds*float64(time.Second))
	if s.Ended != "" {
		info.BrokerGone, info.PartialReason = true, s.Ended
	}
	replay := info.Rerun
	if len(replay) < 2 {
		replay = []string{"mqttcheck", "replay", unmasked("--url", MaskURL(file.Broker))}
	}
	var faults []Fault
	for _, f := range s.Findings {
		f.Times = cmp.Or(f.Times, s.Seen[f.Oracle+"-"+f.Key])
		fault := f.fault()
		fault.Warning = !f.sighting().Fails(info.Strict)
		if f.File != "" {
			fault.Command = shellJoin(slices.Concat(replay[:2], []string{f.File}, replay[2:]))
		}
		faults = append(faults, fault)
	}
	c := Campaign{
		Kind: "fuzz", Done: plural(s.Conversations, "test case", "test cases"), Facts: file.facts(), Notes: s.Notes, Suspected: s.Suspected,
		Tables: []Table{s.coverage(), s.answers()},
	}
	r := BuildCampaign(info, c, faults)
	r.Leftovers, r.LeftoversOmitted = leftovers(s.Leftovers)
	return r, nil
}

func isFuzzSummary(data []byte) bool {
	var file struct{ Summary struct{ Conversations *int } }
	return json.Unmarshal(data, &file) == nil && file.Summary.Conversations != nil
}

// readFuzzSummary is FuzzResult for a stored summary, whose known findings stay known.
func readFuzzSummary(data []byte) (Result, error) {
	var file fuzzFile
	if err := json.Unmarshal(data, &file); err != nil {
		return Result{}, fmt.Errorf("reports: damaged summary of fuzz: %s: run the campaign again", jsonFault(data, err))
	}
	var info RunInfo
	for _, f := range file.Summary.Findings {
		if f.Known {
			info.BaselineFile = "that of the campaign"
			info.Known = append(info.Known, Known{Verdict: Fail, Statement: "fuzz", Check: f.fault().Keys[0]})
		}
	}
	return FuzzResult(info, data)
}

// fuzzTitles are those of findings without a statement, by oracle and key or by oracle.
var fuzzTitles = map[string]string{
	"crash":            "The broker crashes",
	"crash-bystander":  "The broker closes the connection of an uninvolved client",
	"hang":             "The broker stops answering its clients",
	"hang-bystander":   "The broker stops answering an uninvolved client",
	"hang-busy-loop":   "The broker stays busy with no client connected",
	"leak-memory":      "The broker leaks memory",
	"leak-threads":     "The broker leaks threads",
	"leak-descriptors": "The broker leaks file descriptors",
	"sanitizer":        "A sanitizer reports an error in the broker",
	"differ":           "Two brokers respond differently",
}

func (f fuzzFinding) sighting() grade.Sighting {
	return grade.Sighting{
		Statement: f.Statement, Tolerated: f.Warning, Intermittent: f.Intermittent, Explained: f.SymptomOf != "",
	}
}

func (f fuzzFinding) fault() Fault {
	name := f.Oracle + "-" + f.Key
	fault := Fault{
		Keys: strings.Fields(f.ID), Statement: f.Statement, Cause: f.Cause, Expected: f.Expected, Observed: cmp.Or(f.Observed, f.About),
		Trace: f.Trace, Output: f.Output,
	}
	if len(fault.Keys) == 0 {
		fault.Keys = []string{name}
	}
	if f.Statement == "" {
		fault.Title = cmp.Or(fuzzTitles[name], fuzzTitles[f.Oracle])
	}
	if fault.Title != "" && fuzzTitles[name] == "" && f.Key != "broker" {
		fault.Title += " (" + strings.TrimPrefix(f.Key, "process-") + ")"
	}
	fact := func(name, value string) { fault.Facts = append(fault.Facts, Fact{name, value}) }
	if f.Times > 0 {
		fact("Seen", plural(f.Times, "time", "times")+", as in test case "+f.Seed)
	}
	if f.Avoided > 0 {
		fact("Not sent", plural(f.Avoided, "test case", "test cases")+" that would probably cause it")
	}
	if f.Known {
		return fault
	}
	if f.SymptomOf != "" {
		fact("Probably", "a rare symptom of "+f.SymptomOf+", which the baseline has")
	}
	script := plural(f.Packets, "packet", "packets") + ", minimised"
	if !f.Minimised {
		script = plural(f.Packets, "packet", "packets") + ", not fully minimised"
	}
	if fact("Script", script); f.Recurs != "" {
		fact("Recurs", f.Recurs)
	}
	return fault
}

func (file fuzzFile) facts() []Fact {
	s, seconds := file.Summary, max(file.Summary.Seconds, 0.001)
	facts := []Fact{{"Test cases", fmt.Sprintf("%d (%.0f per second) in %d situations; %d packets sent, %d received",
		s.Conversations, float64(s.Conversations)/seconds, s.Cells, s.Packets, s.Received)}}
	if len(file.Seeds) > 0 {
		facts = append(facts, Fact{"Seeds", strings.Trim(fmt.Sprint(file.Seeds), "[]")})
	} else {
		facts = append(facts, Fact{"Seed", fmt.Sprintf("%d; the next test case is number %d", file.Seed, s.Next)})
	}
	var shares []string
	for _, part := range []struct {
		seconds float64
		what    string
	}{
		{s.Time.Search, "new test cases"}, {s.Time.Corpus, "the corpus"}, {s.Time.Minimising, "minimising with the broker alone"},
		{s.Time.Resources, "checking resources"}, {s.Time.Recovery, "health checks and restarts"}, {s.Time.Finishing, "finishing"},
	} {
		if share := 100 * part.seconds / seconds; share >= 0.5 {
			shares = append(shares, fmt.Sprintf("%.0f %% %s", share, part.what))
		}
	}
	if len(shares) > 0 {
		facts = append(facts, Fact{"Time", strings.Join(shares, ", ")})
	}
	if s.Time.Beside > 0 {
		facts = append(facts, Fact{"Minimising", duration(1000*s.Time.Beside) + " beside the search, summed over all findings"})
	}
	facts = append(facts, Fact{"Timeouts", fmt.Sprintf("%.1f %% of the workers' time", 100*s.Idle)})
	if s.Restarts > 0 {
		facts = append(facts, Fact{"Restarts", fmt.Sprint(s.Restarts, " after a crash or hang")})
	}
	for _, line := range s.Profile {
		facts = append(facts, Fact{"Saw", line})
	}
	return facts
}

// coverage has a row for each kind of packet, and a column for each state of a client.
func (s fuzzSummary) coverage() Table {
	states, times := map[string]bool{}, map[string]map[string]string{}
	for _, c := range s.Coverage {
		name := strings.Join([]string{c.Packet, c.Validity, c.Version}, " ")
		if times[name] == nil {
			times[name] = map[string]string{}
		}
		states[c.State], times[name][c.State] = true, strconv.Itoa(c.Times)
	}
	columns := slices.Sorted(maps.Keys(states))
	columns = columns[:min(len(columns), maxFacts)]
	t := Table{Title: "Packets sent, by the state of the client", Rows: [][]string{append([]string{"Packet"}, columns...)}}
	for _, name := range slices.Sorted(maps.Keys(times)) {
		row := []string{name}
		for _, state := range columns {
			row = append(row, times[name][state])
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

func (s fuzzSummary) answers() Table {
	t := Table{Title: "Packets received", Rows: [][]string{{"Packet and code", "Times"}}}
	for _, name := range slices.Sorted(maps.Keys(s.Answers)) {
		t.Rows = append(t.Rows, []string{name, strconv.Itoa(s.Answers[name])})
	}
	return t
}
