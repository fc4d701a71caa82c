package campaign

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
)

// Merge saves the findings of several campaigns in the folder of one; of equal
// ones the smallest stays. It returns how many there are. A file that is no
// finding is an error, and nothing else is lost by it.
func Merge(dir string, from []string) (int, error) {
	var broken error
	for _, other := range from {
		paths, err := scriptFiles(FindingsDir(other))
		if err != nil {
			return 0, fmt.Errorf("there are no findings in %s", other)
		}
		for _, path := range paths {
			f, err := finding.Load(path)
			if err == nil {
				_, err = f.Save(FindingsDir(dir))
			}
			if err != nil && broken == nil {
				broken = fmt.Errorf("%s: %w", path, err)
			}
		}
	}
	files, err := scriptFiles(FindingsDir(dir))
	return len(files), cmp.Or(broken, err)
}

// Sum adds up the summaries of campaigns whose findings [Merge] has saved in a folder. Each
// finding is described by the campaign whose script was kept.
func Sum(dir string, summaries []Summary) Summary {
	all := newSummary()
	cells := map[Situation]int{}
	for _, s := range summaries {
		all.Conversations += s.Conversations
		all.Packets += s.Packets
		all.Received += s.Received
		all.Restarts += s.Restarts
		all.Idle = (all.Idle*all.Seconds + s.Idle*s.Seconds) / max(all.Seconds+s.Seconds, 0.001)
		all.Seconds += s.Seconds
		all.Time.add(s.Time)
		all.Ended = cmp.Or(all.Ended, s.Ended)
		for _, counts := range [][2]map[string]int{{all.Sent, s.Sent}, {all.Answers, s.Answers}, {all.Seen, s.Seen}} {
			for name, n := range counts[1] {
				counts[0][name] += n
			}
		}
		for _, cell := range s.Coverage {
			times := cell.Times
			cell.Times = 0
			if _, ok := cells[cell]; !ok {
				all.Coverage = append(all.Coverage, cell)
			}
			cells[cell] += times
		}
		all.Suspected = append(all.Suspected, s.Suspected...)
		all.Notes = append(all.Notes, s.Notes...)
		all.Leftovers = append(all.Leftovers, s.Leftovers...)
		all.Findings = append(all.Findings, s.Findings...)
	}
	for i, cell := range all.Coverage {
		all.Coverage[i].Times = cells[cell]
	}
	all.Cells, all.Notes = len(cells), slices.Compact(append([]string{}, slices.Sorted(slices.Values(all.Notes))...))
	all.Findings = sumFindings(dir, all.Findings)
	for i, f := range all.Findings {
		if !f.missable(all.Conversations) {
			all.Findings[i].SymptomOf = ""
		}
	}
	all.Suspected = slices.Compact(slices.Sorted(slices.Values(all.Suspected)))
	return all
}

func (t *Time) add(more Time) {
	t.Search += more.Search
	t.Corpus += more.Corpus
	t.Minimising += more.Minimising
	t.Resources += more.Resources
	t.Recovery += more.Recovery
	t.Finishing += more.Finishing
	t.Beside += more.Beside
}

// sumFindings makes one finding of those with the same first id, and adds those that only a file has.
func sumFindings(dir string, list []Found) []Found {
	saved := map[string]Found{}
	paths, _ := scriptFiles(FindingsDir(dir)) // Merge has reported what is wrong with them
	for _, path := range paths {
		if f, err := finding.Load(path); err == nil {
			found := Found{
				Oracle: f.Oracle, Key: f.Key, About: f.About, Seed: f.Seed, Packets: f.Script.Packets(), Bytes: f.Script.Size(), File: path,
				Minimised: f.Minimised == finding.Fully, Script: f.Script.String(), Statement: f.Statement, Recurs: f.Recurs,
				ID: cmp.Or(f.ID, strings.ReplaceAll(f.Oracle+"-"+f.Key, " ", "-")), Intermittent: unconfirmed(f),
				Warning: isWarning(f.Key),
			}
			saved[found.ID], list = found, append(list, found)
		}
	}
	sum, index := []Found{}, map[string]int{}
	for _, f := range list {
		id, _, _ := strings.Cut(f.ID, " ")
		f.File = saved[id].File
		i, met := index[id]
		if !met {
			index[id], sum = len(sum), append(sum, f)
			continue
		}
		kept := sum[i]
		if f.Evidence != nil && f.Script == saved[id].Script && !f.Intermittent {
			sum[i] = f
		}
		if sum[i].SymptomOf = kept.SymptomOf; f.Times > 0 && f.SymptomOf == "" { // it has failed one campaign
			sum[i].SymptomOf = ""
		}
		ids := strings.Fields(kept.ID)
		for more := range strings.FieldsSeq(f.ID) {
			if !slices.Contains(ids, more) {
				ids = append(ids, more)
			}
		}
		sum[i].ID, sum[i].Times, sum[i].Avoided = strings.Join(ids, " "), kept.Times+f.Times, kept.Avoided+f.Avoided
	}
	return sum
}
