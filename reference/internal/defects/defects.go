// Package defects holds the deliberate faults of the reference broker. Each
// proves that the checks of the statements it breaks can fail. A defect stands in
// the file of the section whose statement it breaks most directly;
// docs/contributing/reference-broker.md says how to add one.
package defects

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// listing has the names of the defects in their released order. A defect that it
// does not name is listed after these.
//
//go:embed listing.txt
var listing string

var all = func() []Defect {
	place := map[string]int{}
	names := strings.Fields(listing)
	for i, name := range names {
		place[name] = i - len(names) // below 0, the place of all others
	}
	list := slices.Concat(sections...)
	slices.SortStableFunc(list, func(a, b Defect) int { return cmp.Compare(place[a.Name], place[b.Name]) })
	return list
}()

// Defect is a deliberate fault.
type Defect struct {
	// Name is lower case with hyphens.
	Name string
	// Breaks has exactly the statements whose checks fail under it, in each version,
	// the one it breaks most directly first. A statement whose checks only become
	// inconclusive is not named. Under Incident and Rare at most these fail.
	Breaks []string
	// About says in one sentence what the server does wrong.
	About string
	// Shows tells how it shows: Run, Warn, Hook, Deep, Fuzz, Soak, Incident or Rare.
	Shows string
	// HarmsOthers says that under it a client can disturb others by what checks do
	// side by side, so that a run blames the right check only with one at a time.
	HarmsOthers bool

	// apply runs once for each server: what the defect remembers lives in its variables.
	apply func(*faults)
}

// The ways in which a defect shows.
const (
	Run  = "run"  // a plain run of the suite fails
	Warn = "warn" // a plain run has one more warning
	Hook = "hook" // a run with variants, hooks or a target file fails
	Fuzz = "fuzz" // the fuzzer finds it

	Deep     = "deep"     // a run with --depth deep fails
	Incident = "incident" // the broker dies, stalls or stops routing, and a run names the check
	Soak     = "soak"     // a soak test finds it
	Rare     = "rare"     // a run may miss it
)

// All lists the defects.
func All() []Defect { return slices.Clone(all) }

// Lookup returns the defect with a name, current or former.
func Lookup(name string) (Defect, error) {
	i := slices.IndexFunc(all, func(d Defect) bool { return d.Name == name || name != "" && d.FormerName() == name })
	if i < 0 {
		return Defect{}, fmt.Errorf("core: there is no defect %q; see --list-defects", name)
	}
	return all[i], nil
}

// Omissions lists the defects that only leave out a check of what a client of MQTT 5.0
// sends, and show as a warning.
func Omissions() []Defect {
	return slices.DeleteFunc(All(), func(d Defect) bool {
		if d.Shows != Warn || slices.ContainsFunc(d.Breaks, func(key string) bool {
			return !strings.HasPrefix(key, "v5/")
		}) {
			return true
		}
		f := newFaults()
		d.apply(f)
		bothVersions := f.Tolerated[packet.RuleSurplusAck]
		return len(f.Tolerated) == 0 || bothVersions || len(d.Replaces()) > 0
	})
}

// Compose returns the faults of one server that has the named defects.
func Compose(names []string) (server.Faults, error) {
	if len(names) == 0 {
		return server.Faults{}, nil
	}
	f := newFaults()
	for _, name := range names {
		d, err := Lookup(name)
		if err != nil {
			return server.Faults{}, err
		}
		earlier := f.Faults
		f.Incoming = nil
		f.Attached = nil
		d.apply(f)
		f.Incoming = inTurn(earlier.Incoming, f.Incoming)
		f.Attached = both(earlier.Attached, f.Attached)
	}
	return f.compose(), nil
}

// attached is the seam at which many defects gather the state that their other seams need.
type attached = server.Edit3[*server.Server, *server.Session, bool]

func both(first, second attached) attached {
	if first == nil {
		return second
	}
	return func(s *server.Server, se *server.Session, resumed bool) {
		first(s, se, resumed)
		second.On(s, se, resumed)
	}
}

// incoming is the seam that more defects use than any other.
type incoming = server.Override2[*server.Server, *server.Conn, packet.Packet]

// inTurn hands to the second what the first leaves of a packet.
func inTurn(first, second incoming) incoming {
	if first == nil {
		return second
	}
	return func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
		if p = first(s, c, p); p == nil || c.Ended {
			return nil
		}
		return second.Of(s, c, p)
	}
}
