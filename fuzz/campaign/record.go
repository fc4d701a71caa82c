package campaign

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/internal/trait"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/engine/files/stamp"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
)

// sighting is a finding in one play.
type sighting struct {
	generate.Case
	as  string    // the prefix in the log
	log *play.Log // nil if no play shows it
	f   oracle.Finding
	key key

	output  string // of the broker
	stalled bool   // the missing message arrives once another is published
}

func (p played) sighting(f oracle.Finding) sighting {
	return sighting{Case: p.Case, as: p.as, log: p.log, f: f, key: keyOf(f, p.log)}
}

// fails tells whether a sighting is more than a warning if it is confirmed.
func (s sighting) fails() bool {
	v := s.f.Violation
	return v == nil || grade.Sighting{Statement: v.Statement, Tolerated: v.Warning}.Fails(false)
}

// record is one cause: an entry of the baseline, or a new finding.
type record struct {
	keys  []key // a crash has one for each trigger
	found Found
	file  finding.File // of a new one
	shown sighting     // of a new one

	symptomOf string // the entry of the baseline that may explain a new one
}

// readBaseline makes a record of each entry.
func (c *campaign) readBaseline() {
	for _, entry := range c.o.Known {
		if strings.HasPrefix(entry, "v5/") || strings.HasPrefix(entry, "v311/") {
			c.accepted[entry] = true
			continue
		}
		k := parseKey(entry)
		if r := c.recordOf(k); r != nil && k.located() {
			r.keys = append(r.keys, k)
			continue
		}
		name, _, _ := strings.Cut(k.rule, "/")
		r := &record{keys: []key{k}, found: Found{Known: true}}
		r.found.Oracle, r.found.Key, _ = strings.Cut(name, "-")
		c.records = append(c.records, r)
	}
}

// recordOf returns the record that covers a key, or nil. The lock is held.
func (c *campaign) recordOf(other key) *record {
	return c.firstRecord(func(k key) bool { return k.covers(other) || k.located() && k.rule == other.rule })
}

// relative returns a record of the same rule, whatever its traits, or nil. The lock is held.
func (c *campaign) relative(other key) *record {
	return c.firstRecord(func(k key) bool { return related(k.rule, other.rule) && !k.suspected })
}

func (c *campaign) firstRecord(has func(key) bool) *record {
	for _, r := range c.records {
		if slices.ContainsFunc(r.keys, has) {
			return r
		}
	}
	return nil
}

// isNew tells whether no record covers a sighting.
func (c *campaign) isNew(s sighting) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.recordOf(s.key) == nil && (s.f.Violation == nil || !c.accepted[s.f.Violation.Statement])
}

// counted adds a sighting to the record that covers it, and is false if there is none.
func (c *campaign) counted(s sighting) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.recordOf(s.key)
	if r == nil && s.f.Violation != nil && c.accepted[s.f.Violation.Statement] {
		r = &record{keys: []key{{rule: s.key.rule}}, found: Found{Known: true}}
		c.records = append(c.records, r)
	}
	return c.add(r, s)
}

// countedLoosely is counted for a sighting whose conditions cannot be found out.
func (c *campaign) countedLoosely(s sighting) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.add(c.relative(s.key), s)
}

// add counts a sighting for a record, unless that is nil. The lock is held.
func (c *campaign) add(r *record, s sighting) bool {
	if r == nil {
		return false
	}
	if r.found.Known && r.found.Times == 0 {
		avoided := r.found.Avoided
		r.found = c.describe(s)
		r.found.Known, r.found.Avoided = true, avoided
	}
	r.found.Times++
	return true
}

// avoids tells whether a script has the trigger of a crash or hang that is known or was found.
func (c *campaign) avoids(s script.Script) bool {
	triggers := func(k key) bool { return k.fatal() && len(k.traits) > 0 }
	c.mu.Lock()
	none := c.firstRecord(triggers) == nil && len(c.hunted) == 0
	c.mu.Unlock()
	if none {
		return false
	}
	traits := trait.Of(s)
	has := func(k key) bool { return triggers(k) && traits.Has(k.traits) }
	c.mu.Lock()
	defer c.mu.Unlock()
	if r := c.firstRecord(has); r != nil {
		r.found.Avoided++
		return true
	}
	for _, k := range c.hunted {
		if has(k) {
			return true
		}
	}
	return false
}

// fileOf begins the file of a finding.
func (c *campaign) fileOf(s sighting) finding.File {
	return finding.File{
		Oracle: s.f.Oracle, Key: s.f.Key, Broker: c.broker(), Prefix: s.Prefix, Seed: s.Name(c.o.Seed),
		Script: s.Script, Readable: true, Minimised: finding.Not, Recurs: finding.Unverified,
	}
}

// report makes a record of a new finding, and saves it. It takes the place of the new
// findings that turn out to be special cases of it.
func (c *campaign) report(s sighting, file finding.File, more ...key) {
	c.reporting.Lock()
	defer c.reporting.Unlock()
	if c.counted(s) {
		return
	}
	r := &record{keys: append([]key{s.key}, more...), symptomOf: c.explanation(s, file.Script)}
	var stale []string
	c.mu.Lock()
	r.found.Times = 1
	c.records = append(slices.DeleteFunc(c.records, func(old *record) bool {
		special := !old.found.Known && (file.Minimised == finding.Fully || old.keys[0].partly) && s.key.covers(old.keys[0])
		if special {
			r.found.Times += old.found.Times
			stale = append(stale, old.found.File)
		}
		return special
	}), r)
	c.mu.Unlock()
	for _, path := range stale {
		if stamp.Unedited(path) {
			_ = os.Remove(path) // a file that remains is only redundant
		}
	}
	c.save(r, s, file)
	if c.o.Found != nil {
		c.o.Found(r.file)
	}
}

// save gives a record its evidence and its file.
func (c *campaign) save(r *record, s sighting, file finding.File) {
	found := c.describe(s)
	file.ID, file.Statement, file.About, file.Observed = r.keys[0].String(), found.Statement, found.About, c.observed(s)
	found.Packets, found.Bytes, found.Script = file.Script.Packets(), file.Script.Size(), file.Script.String()
	found.Seed, found.Minimised, found.Recurs = file.Seed, file.Minimised == finding.Fully, file.Recurs
	provedByPacket := s.f.Oracle == oracle.Model && s.f.Violation != nil && !s.f.Violation.Absence
	found.Intermittent = !provedByPacket && unconfirmed(file)
	if c.o.Dir != "" {
		var err error
		if found.File, err = file.Save(FindingsDir(c.o.Dir)); err != nil {
			c.note("a finding could not be saved: %v", err)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	file.Path = found.File
	found.Times, found.Avoided = r.found.Times, r.found.Avoided
	r.found, r.file, r.shown = found, file, s
}

// findings lists the records that were met, and counts them by name. The lock is held.
func (c *campaign) findings() (list []Found, seen map[string]int) {
	list, seen = []Found{}, map[string]int{}
	for _, r := range c.records {
		f := r.found
		if f.Oracle == "" || f.Times+f.Avoided == 0 {
			continue
		}
		for _, k := range r.keys {
			f.ID = strings.TrimSpace(f.ID + " " + k.String())
		}
		if f.SymptomOf = r.symptomOf; !f.missable(c.summary.Conversations) {
			f.SymptomOf = ""
		}
		f.About = cmp.Or(f.About, "the test cases that cause it were not sent")
		seen[f.Oracle+"-"+f.Key] += f.Times
		list = append(list, f)
	}
	return list, seen
}
