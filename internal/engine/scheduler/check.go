package scheduler

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/mqttcheck/mqttcheck/internal/base/label"
	"github.com/mqttcheck/mqttcheck/internal/engine/child"
	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Check is one spec of the suite as it is known without running it.
type Check struct {
	ID         string
	Name       string          // Ginkgo's full text, which begins with the version
	Version    string          // "v311" or "v5"
	Keys       []string        // the statements it cites or watches; a failure belongs to the first
	Timing     bool            // it waits for time to pass
	Patient    bool            // where it fails it waits for several times the timeout
	Slow       bool            // it waits for longer than a default run may
	Serial     bool            // nothing else may use the broker meanwhile
	Disruptive bool            // it can stall, poison, fill or kill a broker
	Family     bool            // it plays generated scenarios
	Long       bool            // and takes longer than most that do
	Deep       bool            // it runs only at the greatest depth
	Needs      []probe.Feature // its declared premises
	Source     string          // file:line

	// ClientNeeds are the premises of the check of a client.
	ClientNeeds []testserver.Need
	// KillsBrokers and SubscribesToAll are described in package label.
	KillsBrokers, SubscribesToAll bool
	// Wanted says which violations of a family's scenarios the run reports.
	Wanted record.Selection

	spec    string   // of a scenario, whose Name is its id: the Name of the spec that plays it
	only    []string // of a family: the ids of the scenarios to play in place of its own list
	section int      // the function of package specs that registers it
	listed  record.Check
}

// Checks returns every check of the suite in the order of the specification.
// A child lists them: Ginkgo's state is global, and the caller may have a
// Ginkgo suite of its own.
func Checks() ([]Check, error) {
	all, err := listed()
	return slices.Clone(all), err
}

// ClientChecks is Checks for those of a client.
func ClientChecks() ([]Check, error) {
	all, err := listedForClient()
	return slices.Clone(all), err
}

var (
	listed          = sync.OnceValues(func() ([]Check, error) { return list(child.Broker) })
	listedForClient = sync.OnceValues(func() ([]Check, error) { return list(child.Client) })
)

func list(subject child.Subject) ([]Check, error) {
	previews, err := child.List(subject)
	if err != nil {
		return nil, err
	}
	all := make([]Check, len(previews))
	for i, p := range previews {
		all[i] = checkFrom(p)
	}
	// Ginkgo shuffles the root containers.
	slices.SortStableFunc(all, func(x, y Check) int { return strings.Compare(x.Version, y.Version) })
	for i := range all {
		all[i].listed.Position = i
	}
	return all, nil
}

func checkFrom(l child.Listing) Check {
	has := func(labels ...string) bool { return slices.Contains(l.Labels, labels[0]) }
	c := Check{
		ID: l.ID, Name: l.FullText, Keys: slices.Concat(l.Cites, l.Watches), Source: l.Source, Needs: specs.NeedsOf(l.Labels), listed: l.Check,
		Timing: has(specs.Timing...), Patient: has(specs.Patient...), Slow: has(specs.Slow...),
		Family: has(specs.Family...), Long: has(specs.Long...), Deep: has(specs.Deep...),
		Serial: l.Serial, Disruptive: has(specs.Disruptive...),
		KillsBrokers: has(label.KillsBrokers), SubscribesToAll: has(label.SubscribesToAll),
	}
	for _, name := range l.Labels {
		if need, ok := strings.CutPrefix(name, label.ClientNeeds); ok {
			c.ClientNeeds = append(c.ClientNeeds, testserver.Need(need))
		}
	}
	c.Version, _, _ = strings.Cut(l.ID, "/")
	c.section, _ = specs.SectionOf(l.Labels)
	return c
}

// sectionsOf returns the sections that register the checks.
func sectionsOf(checks []Check) []int {
	var list []int
	for _, c := range checks {
		if !slices.Contains(list, c.section) {
			list = append(list, c.section)
		}
	}
	return list
}

// names returns the names of the specs of checks.
func names(checks []Check) []string {
	out := make([]string, len(checks))
	for i, c := range checks {
		out[i] = cmp.Or(c.spec, c.Name)
	}
	return out
}
