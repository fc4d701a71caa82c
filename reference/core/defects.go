package core

import (
	"cmp"

	"github.com/mqttcheck/mqttcheck/reference/internal/defects"
)

// Defect is a deliberate fault. It proves that the checks of the statements it
// breaks can fail. docs/contributing/reference-broker.md says how to add one.
type Defect struct {
	// Name is lower case with hyphens.
	Name string
	// FormerName is the name that the defect was released under, if it has been
	// renamed since. It is accepted wherever Name is.
	FormerName string
	// Breaks lists the keys of the statements broken.
	Breaks []string
	// About says in one sentence what the server does wrong.
	About string
	// Shows tells how it shows: Run, Warn, Hook, Deep, Fuzz, Soak, Incident or Rare.
	Shows string
	// HarmsOthers says that under it a client can disturb others by what checks do
	// side by side, so that a run blames the right check only with one at a time.
	HarmsOthers bool

	source defects.Defect
}

// The ways in which a defect shows.
const (
	Run  = defects.Run  // a plain run of the suite fails
	Warn = defects.Warn // a plain run has one more warning
	Hook = defects.Hook // a run with variants, hooks or a target file fails
	Fuzz = defects.Fuzz // the fuzzer finds it

	Deep     = defects.Deep     // a run with --depth deep fails
	Incident = defects.Incident // the broker dies, stalls or stops routing, and a run names the check
	Soak     = defects.Soak     // a soak test finds it
	Rare     = defects.Rare     // a run may miss it
)

// CurrentDefects lists the defects.
func CurrentDefects() []Defect { return convertAll(defects.All(), publicDefect) }

// Defects is CurrentDefects with each Name as it was first released.
func Defects() []Defect { return convertAll(CurrentDefects(), Defect.released) }

func (d Defect) released() Defect {
	d.Name = cmp.Or(d.FormerName, d.Name)
	return d
}

// LookupDefect returns the defect with a current or former name, under that name.
func LookupDefect(name string) (Defect, error) {
	d, err := defects.Lookup(name)
	if name == d.FormerName() {
		return publicDefect(d).released(), err
	}
	return publicDefect(d), err
}

// Omissions lists the defects that only leave out a check of what clients send, and
// show as a warning: MQTT 5.0 leaves the depth of validation to the server (section
// 4.13.1). The policy validation=lenient leaves out the same checks.
func Omissions() []Defect {
	return convertAll(convertAll(defects.Omissions(), publicDefect), Defect.released)
}

// Replaces names the decisions of the server that the defect overrides. Where a
// server is given two defects that replace the same one, the earlier may have no
// effect; those that replace "incoming" act one after the other. Rules of format that are switched off add up, and are not named.
func (d Defect) Replaces() []string { return d.source.Replaces() }

func publicDefect(d defects.Defect) Defect {
	return Defect{Name: d.Name, FormerName: d.FormerName(), Breaks: d.Breaks, About: d.About, Shows: d.Shows, HarmsOthers: d.HarmsOthers, source: d}
}
