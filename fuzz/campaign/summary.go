package campaign

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

// Summary is what a campaign has done so far.
type Summary struct {
	Conversations int            `json:"conversations"`
	Packets       int            `json:"packets"`  // sent, acknowledgements too
	Received      int            `json:"received"` // packets of the broker
	Seconds       float64        `json:"seconds"`
	Idle          float64        `json:"idle"` // share of the workers' time in waits that ran out
	Time          Time           `json:"time"`
	Restarts      int            `json:"restarts"`
	Cells         int            `json:"cells"`    // situations the broker was put in
	Sent          map[string]int `json:"sent"`     // packets of the scripts by type
	Answers       map[string]int `json:"answers"`  // kinds of answers, with their codes
	Seen          map[string]int `json:"seen"`     // findings by name, repeated ones too
	Findings      []Found        `json:"findings"` // each once
	Coverage      []Situation    `json:"coverage"`
	Next          uint64         `json:"next"`    // number of the conversation that would have come next
	Profile       []string       `json:"profile"` // freedoms that the broker was seen to use
	Notes         []string       `json:"notes"`
	Ended         string         `json:"ended"` // why it ended before its time
	// Suspected has keys for the violations that were seen and not confirmed.
	Suspected []string `json:"suspected,omitempty"`
	// Leftovers are the Sessions and retained messages whose removal the broker has not confirmed; at most 1,000.
	Leftovers []Leftover `json:"leftovers,omitempty"`

	cells map[generate.Cell]int
}

// Time says where the seconds of a campaign went. All but Beside add up to its duration.
type Time struct {
	Search     float64 `json:"search"`     // new test cases
	Corpus     float64 `json:"corpus"`     // those of the corpus
	Minimising float64 `json:"minimising"` // of crashes and hangs, which needs the broker alone
	Resources  float64 `json:"resources"`  // looking for leaks and busy loops
	Recovery   float64 `json:"recovery"`   // making sure of a crash or hang, and restarting
	Finishing  float64 `json:"finishing"`  // minimising and verifying after the search
	Beside     float64 `json:"beside"`     // confirming and minimising beside the search, summed over all findings
}

// moment is a time in a campaign, and for how long each purpose had stopped the search by then.
type moment struct {
	passed time.Duration
	alone  [purposes]time.Duration
}

// shared is for how long the workers had the broker.
func (m moment) shared() time.Duration {
	return m.passed - m.alone[minimising] - m.alone[measuring] - m.alone[recovering]
}

// Situation is a cell of the coverage: in which state of a client which packet
// came, how it stood to the rules, and how often.
type Situation struct {
	Version  string `json:"version"`
	State    string `json:"state"`
	Packet   string `json:"packet"`
	Validity string `json:"validity"`
	Times    int    `json:"times"`
}

// Found is one finding as the summary has it.
type Found struct {
	Oracle    string `json:"oracle"`
	Key       string `json:"key"`
	About     string `json:"about"`
	Seed      string `json:"seed"`
	Packets   int    `json:"packets"`
	Bytes     int    `json:"bytes"`
	Minimised bool   `json:"minimised"`
	Script    string `json:"script"`
	File      string `json:"file"`

	// ID is its key in a baseline. A crash has one for each trigger, with spaces between them.
	ID        string `json:"id"`
	Statement string `json:"statement,omitempty"` // that it violates
	Cause     string `json:"cause,omitempty"`     // the rule of the judge
	Expected  string `json:"expected,omitempty"`
	Observed  string `json:"observed,omitempty"`
	Recurs    string `json:"recurs,omitempty"`  // as in its file
	Times     int    `json:"times"`             // how often it was seen
	Avoided   int    `json:"avoided,omitempty"` // test cases that were not sent for it
	Known     bool   `json:"known,omitempty"`   // the baseline has it: there is no script
	// Warning tells that the specification does not strictly forbid it.
	Warning bool `json:"warning,omitempty"`
	// Intermittent tells that no packet proves it by itself, and no replay has repeated it. It fails nothing.
	Intermittent bool `json:"intermittent,omitempty"`
	// SymptomOf is the entry of the baseline of which this is probably a further, rare symptom. It fails nothing.
	SymptomOf string `json:"symptomOf,omitempty"`
	*Evidence
}

// Evidence is what shows a finding.
type Evidence struct {
	Trace  []Event `json:"trace,omitempty"`
	Output string  `json:"output,omitempty"` // of the broker, such as a stack
}

func newSummary() Summary {
	return Summary{
		Sent: map[string]int{}, Answers: map[string]int{}, Seen: map[string]int{},
		Findings: []Found{}, Coverage: []Situation{}, Profile: []string{}, Notes: []string{}, cells: map[generate.Cell]int{},
	}
}

// count adds one conversation.
func (c *campaign) count(k generate.Case, log *play.Log) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := &c.summary
	s.Conversations++
	c.idle += log.Idle
	packets(k.Script, s.Sent)
	var news []string
	for _, cell := range k.Cells {
		if s.cells[cell]++; s.cells[cell] == 1 {
			news = append(news, cell.String())
		}
	}
	for _, e := range log.Events {
		switch e.Kind {
		case play.Sent:
			s.Packets++
		case play.Received:
			s.Received++
			name := answer(e)
			if s.Answers[name]++; s.Answers[name] == 1 {
				news = append(news, "answer "+name)
			}
		}
	}
	if err := c.corpus.keep(k, c.o.Seed, news); err != nil {
		s.Notes = append(s.Notes, "the corpus: "+err.Error())
	}
}

// answer names a kind of answer: the type and, where there is one, the code.
func answer(e play.Event) string {
	raw := e.Packet.Raw
	name := e.Packet.Type.String()
	switch {
	case len(raw) == 4 && raw[0]>>4 == 2:
		return fmt.Sprintf("%s %02x", name, raw[3])
	case len(raw) > 4 && raw[0]>>4 == 2, len(raw) > 4 && raw[0]>>4 > 3 && raw[0]>>4 < 8:
		return fmt.Sprintf("%s %02x", name, raw[3+min(1, int(raw[0]>>4)/4)])
	case len(raw) > 2 && raw[0]>>4 == 14:
		return fmt.Sprintf("%s %02x", name, raw[2])
	}
	return name
}

// snapshot is the summary at this moment.
func (c *campaign) snapshot() Summary {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.summary
	now := &moment{time.Since(c.begun), c.gate.times()}
	corpus, end := cmp.Or(c.phases[0], now), cmp.Or(c.phases[1], now)
	s.Seconds = now.passed.Seconds()
	s.Time = Time{
		Search: (end.shared() - corpus.shared()).Seconds(), Corpus: corpus.shared().Seconds(), Finishing: (now.passed - end.passed).Seconds(),
		Minimising: end.alone[minimising].Seconds(), Resources: end.alone[measuring].Seconds(), Recovery: end.alone[recovering].Seconds(),
		Beside: c.beside.Seconds(),
	}
	s.Idle = c.idle.Seconds() / (max(s.Seconds, 0.001) * float64(c.o.Workers))
	s.Cells = len(s.cells)
	s.Next = c.next.Load()
	s.Findings, s.Seen = c.findings()
	s.Sent, s.Answers, s.Notes = maps.Clone(s.Sent), maps.Clone(s.Answers), slices.Clone(s.Notes)
	return s
}

func (c *campaign) finish() Summary {
	s := c.snapshot()
	if c.o.Most > 0 {
		s.Next = min(s.Next, c.o.First+c.o.Most)
	}
	if err := c.corpus.close(c.o.Seed, s.Next); err != nil {
		s.Notes = append(s.Notes, "the corpus: "+err.Error())
	}
	for _, f := range s.Findings {
		if k := parseKey(f.ID); f.Intermittent && k.version() != "" {
			k.partly, k.suspected = false, true
			s.Suspected = append(s.Suspected, k.String())
		}
	}
	s.Coverage = coverage(s.cells)
	s.Profile = append(s.Profile, c.profile.Lines()...)
	if c.gone != nil {
		s.Ended = c.gone.Error()
	}
	return s
}

// every calls do again and again, until the context ends.
func every(ctx context.Context, interval time.Duration, do func()) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			do()
		}
	}
}

// coverage lists the cells in the order of their names.
func coverage(cells map[generate.Cell]int) []Situation {
	list := []Situation{}
	names := map[string]generate.Cell{}
	for cell := range cells {
		names[cell.String()] = cell
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		cell := names[name]
		list = append(list, Situation{script.VersionName(cell.Version), cell.State.String(), cell.Kind.String(), cell.Validity.String(), cells[cell]})
	}
	return list
}
