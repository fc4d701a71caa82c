package reports

import (
	"cmp"
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// observations returns what was observed, each key and value once, ordered by
// section and key.
func observations(attempts []record.Attempt) []Observation {
	list := []Observation{}
	seen := map[[3]string]bool{}
	for _, a := range attempts {
		for _, o := range a.Observations {
			obs := Observation{Key: o.Key, Value: o.Value, Section: o.Section, Choice: o.Choice, Check: a.Name, CheckID: a.ID}
			if key := [3]string{obs.Key, obs.Value, obs.Choice}; !seen[key] {
				seen[key] = true
				list = append(list, obs)
			}
		}
	}
	slices.SortFunc(list, func(a, b Observation) int {
		return cmp.Or(CompareSections(a.Section, b.Section), cmp.Compare(a.Key, b.Key), cmp.Compare(a.Value, b.Value), cmp.Compare(a.Choice, b.Choice))
	})
	return list
}

// Of returns the count of one verdict.
func (c Counts) Of(v Verdict) int {
	if p := c.at(v); p != nil {
		return *p
	}
	return 0
}

// Total returns the number of statements counted.
func (c Counts) Total() (n int) {
	for _, v := range Verdicts {
		n += c.Of(v)
	}
	return n
}

// Judged returns the number of statements that the run decided.
func (c Counts) Judged() int { return c.Pass + c.Fail + c.Warn }

func (c *Counts) at(v Verdict) *int {
	switch v {
	case Pass:
		return &c.Pass
	case Fail:
		return &c.Fail
	case Warn:
		return &c.Warn
	case Info:
		return &c.Info
	case Unsupported:
		return &c.Unsupported
	case Inconclusive:
		return &c.Inconclusive
	case Skip:
		return &c.Skip
	case Error:
		return &c.Error
	case Untested:
		return &c.Untested
	}
	return nil
}

func (c *Counts) add(v Verdict) {
	if p := c.at(v); p != nil {
		*p++
	}
}

// summarize adds the statements up.
func summarize(r Result, checks int) Summary {
	s := Summary{Checks: checks, ByLevel: map[string]Counts{}, BySection: map[string]Counts{}}
	blocked := map[[2]string]bool{} // a check may stand under several statements
	for _, st := range r.Statements {
		for _, c := range st.Checks {
			if st.blocked(c) {
				blocked[[2]string{c.ID, c.Name}] = true
			}
		}
		s.ByVerdict.add(st.Verdict)
		level := s.ByLevel[st.Level]
		level.add(st.Verdict)
		s.ByLevel[st.Level] = level
		key := st.Version() + "/" + chapter(st.Section)
		section := s.BySection[key]
		section.add(st.Verdict)
		s.BySection[key] = section
	}
	s.Blocked = len(blocked)
	return s
}

// Exit codes as far as a result decides them; wrong usage (2) is found before
// there is one.
const (
	exitFail        = 1
	exitBroker      = 3
	exitUnsure      = 4
	exitNothing     = 5
	exitInterrupted = 130
)

// ExitCode returns the exit code of the run: 130 interrupted, 3 the broker died,
// 1 a failure, 4 an error, an inconclusive statement or work that an early end left undone,
// 5 nothing was tested,
// else 0. What the baseline has does not count.
func (r Result) ExitCode() int { return r.exitCode(true) }

// exitCode is ExitCode with or without the baseline.
func (r Result) exitCode(baseline bool) int {
	if r.Campaign != nil {
		return r.campaignExitCode(baseline)
	}
	if baseline && r.gate() != nil {
		return r.gateExitCode()
	}
	var failed, unsure bool
	for _, f := range r.incidents() {
		failed = failed || f.Severity == Failure && !(baseline && f.Known)
	}
	for _, s := range r.Statements {
		for _, c := range s.Checks {
			// What an early end has kept from running is not outweighed by what has passed.
			if (s.counts(c) || r.Run.Partial && s.blocked(c)) && !(baseline && c.Known) {
				failed = failed || c.Verdict == Fail
				unsure = unsure || c.Verdict != Fail
			}
		}
	}
	switch ending, _ := r.ending(); {
	case r.Run.Interrupted:
		return exitInterrupted
	case r.Run.BrokerGone && !(baseline && ending.Known) || r.has(Critical):
		return exitBroker
	case failed:
		return exitFail
	case unsure, r.Run.Partial && r.Run.Scenarios.Unplayed > 0 && !ending.Known:
		return exitUnsure
	case !r.tested():
		return exitNothing
	}
	return 0
}

// tested tells whether some check learnt something of the broker: that it
// conforms or does not, which choice it makes, or that it lacks an optional
// feature. Well-formed packets in the set-up of a skipped check are not enough.
func (r Result) tested() bool { return r.anyCheck(Pass, Info, Unsupported) }

// judged tells whether some check passed, failed or warned.
func (r Result) judged() bool { return r.anyCheck(Pass) }

// anyCheck tells whether a check failed or warned, or one that is a spec
// has one of the verdicts.
func (r Result) anyCheck(verdicts ...Verdict) bool {
	for _, s := range r.Statements {
		for _, c := range s.Checks {
			if c.Verdict.accuses() || slices.Contains(verdicts, c.Verdict) && !c.sumsUp() {
				return true
			}
		}
	}
	return false
}

// conformant tells whether the whole suite ran to its end and found nothing
// that the broker breaks or that stayed open, known or not.
func (r Result) conformant() bool {
	return r.exitCode(false) == 0 && r.whole() && r.Run.Scenarios.Unplayed == 0 && r.Summary.ByVerdict.Pass > 0 && r.judged()
}

// fillLists makes every list and map of r non-nil, so that none is null in
// JSON.
func fillLists(r *Result) {
	list := func(s *[]string) {
		if *s == nil {
			*s = []string{}
		}
	}
	list(&r.Run.Command)
	list(&r.Run.Versions)
	list(&r.Run.Selectors)
	list(&r.Target.Also)
	if r.Broker.Announced == nil {
		r.Broker.Announced = map[string]string{}
	}
	if r.Broker.Offered == nil {
		r.Broker.Offered = map[string]bool{}
	}
	for i := range r.Findings {
		list(&r.Findings[i].Statements)
		list(&r.Findings[i].Checks)
	}
	if r.Statements == nil {
		r.Statements = []Statement{}
	}
	for i := range r.Statements {
		s := &r.Statements[i]
		if s.Checks == nil {
			s.Checks = []Check{}
		}
		for j := range s.Checks {
			if s.Checks[j].Trace == nil {
				s.Checks[j].Trace = []Event{}
			}
		}
	}
	if r.Observations == nil {
		r.Observations = []Observation{}
	}
	if r.Summary.ByLevel == nil {
		r.Summary.ByLevel = map[string]Counts{}
	}
	if r.Summary.BySection == nil {
		r.Summary.BySection = map[string]Counts{}
	}
}

// levels returns the levels that occur, strongest first.
func levels(s Summary) []string {
	rank := []string{"MUST", "SHOULD", "MAY", "STATED"}
	return slices.SortedFunc(maps.Keys(s.ByLevel), func(a, b string) int {
		i, j := slices.Index(rank, a), slices.Index(rank, b)
		if i < 0 {
			i = len(rank)
		}
		if j < 0 {
			j = len(rank)
		}
		return cmp.Or(cmp.Compare(i, j), cmp.Compare(a, b))
	})
}
