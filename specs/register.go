package specs

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Register adds every spec, aimed at the target, to the current Ginkgo suite:
// one root container for each version, all set-up inside it (PreviewSpecs
// loses what stands outside).
//
// The specs then run one at a time, without a preflight, a baseline or reports.
// Package runner has all that, and is the better way to test a broker.
func Register(target probe.Target, versions ...wire.Version) {
	RegisterSections(target, nil, versions...)
}

// RegisterSections is Register for the specs of some section functions, by the
// numbers that SectionOf reads off their labels: a tree costs by its size. Nil
// stands for all.
func RegisterSections(target probe.Target, only []int, versions ...wire.Version) {
	gomega.RegisterFailHandler(probe.Fail)
	if len(versions) == 0 {
		versions = []wire.Version{wire.V311, wire.V5}
	}
	for _, v := range []version{v311, v5} {
		for _, wanted := range versions {
			if v.Version == wanted {
				register(target, v, only)
			}
		}
	}
}

func register(target probe.Target, v version, only []int) {
	b := probe.New(target, v.Version)
	Describe(v.name, func() {
		BeforeEach(func() {
			b.Begin()
			if offered, known := b.Offered[v.prefix]; known && !offered {
				probe.Unsupported("the broker does not offer %s", v.name)
			}
			labels := CurrentSpecReport().Labels()
			id, _ := checkid.FromLabels(labels)
			b.Spread(id, slices.Contains(labels, Timing[0]), slices.Contains(labels, Disruptive[0]), NeedsOf(labels)...)
			b.Require(NeedsOf(labels)...)
		})
		// With a context an interruption lets it go on: what the spec made is
		// taken away from the broker.
		AfterEach(func(SpecContext) { b.End() }, GracePeriod(cleaning))
		ReportAfterEach(v.failOnFormat)
		for i, section := range sections {
			if only == nil || slices.Contains(only, i) {
				building = i
				section(b, v)
			}
		}
	})
}

// failOnFormat fails a spec in which the broker sent a packet that violates a MUST,
// whatever the spec is about. As a report node it also overrides a skip.
func (v version) failOnFormat(r SpecReport) {
	var problems, judged []string
	for _, entry := range r.ReportEntries {
		if entry.Name != "standing" && entry.Name != "scenario" {
			continue
		}
		var standing struct {
			probe.Standing
			Outcomes []probe.Outcome // of a scenario
		}
		if err := json.Unmarshal([]byte(entry.StringRepresentation()), &standing); err != nil {
			panic(err) // probe has written it
		}
		for _, violation := range standing.Violations {
			if st, _ := normative.Lookup(violation.Key); !strings.HasPrefix(st.Level(), "SHOULD") {
				problems = append(problems, fmt.Sprintf("%s: %q", violation.Key, violation.Text))
			}
		}
		for _, o := range slices.Concat(standing.Judged, standing.Outcomes) {
			if o.Verdict == "fail" && !o.Absence && !o.General { // only the engine can confirm an absence
				judged = append(judged, fmt.Sprintf("%s: %q", o.Statement, o.Reason))
			}
		}
	}
	if len(problems) > 0 {
		// Package specreport knows this failure by its first word.
		Fail(checkid.Format(v.prefix) + "\n" + strings.Join(problems, "\n"))
	}
	if len(judged) > 0 {
		Fail(checkid.History(v.prefix) + "\n" + strings.Join(judged, "\n"))
	}
}
