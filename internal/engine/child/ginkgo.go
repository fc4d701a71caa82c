package child

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/extensions/globals"
	"github.com/onsi/ginkgo/v2/formatter"
	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/internal/verdict/specreport"
	"github.com/mqttcheck/mqttcheck/specs"
)

// runSpecs runs the named specs among those that register adds, in this process, and
// calls start and done around each. From when on enough returns true, the remaining
// ones are left out. It is the only place
// that calls ginkgo.RunSpecs, which ends the process on a bad configuration and
// is therefore given none that was not vetted. It can be called again, but
// leaves one goroutine of Ginkgo behind each time.
func runSpecs(b Batch, register func(), enough func() bool, start func(name string), done func(name string, a record.Attempt)) error {
	target := b.Target
	focus := exactly(b.Names)
	if _, err := regexp.Compile(focus); err != nil {
		return fmt.Errorf("focus expression: %w", err)
	}
	suite, reporter := configuration()
	suite.FocusStrings = []string{focus}
	suite.RandomSeed = b.Seed
	suite.RandomizeAllSpecs = b.Shuffle
	suite.Timeout = suiteBound + target.ScenarioTime
	suite.GracePeriod = 2 * time.Second
	if b.Client != nil {
		// Only --max-time bounds the wait for a device, and a check ends its program in its own body.
		suite.Timeout, suite.GracePeriod = 0, ClientGrace
	}

	globals.Reset()
	register()
	ginkgo.BeforeEach(func() {
		start(ginkgo.CurrentSpecReport().FullText())
		if enough() {
			ginkgo.Skip(leftOut)
		}
	})
	if network.Of(&target) != network.System {
		// In virtual time a signal on Ginkgo's channel would be a fatal error.
		ginkgo.ReportBeforeSuite(func(ginkgo.Report) { signal.Reset(os.Interrupt, syscall.SIGTERM) })
	}
	if b.Rest {
		ginkgo.JustBeforeEach(func() { target.Permits.Rest(context.Background()) })
	}
	ginkgo.ReportAfterEach(func(r types.SpecReport) {
		if !filtered(r) && r.FailureMessage() != leftOut {
			a, _ := specreport.Attempt(r)
			done(r.FullText(), a)
		}
	})

	defer silence()()
	ginkgo.RunSpecs(discardT{}, specs.Suite, suite, reporter)
	// Ginkgo leaves its handler installed: give the signals back.
	signal.Reset(os.Interrupt, syscall.SIGTERM)
	return nil
}

// leftOut is the message of a spec that runSpecs did not begin.
const leftOut = "left out: the parent has taken it back"

// previewSpecs lists every spec without running any. A process
// that previews runs none afterwards.
func previewSpecs(register func()) (list []Listing) {
	globals.Reset()
	register()
	defer silence()()
	suite, reporter := configuration()
	for _, r := range ginkgo.PreviewSpecs(specs.Suite, suite, reporter).SpecReports {
		if r.LeafNodeType.Is(types.NodeTypeIt) {
			list = append(list, Listing{Check: specreport.Check(r), FullText: r.FullText(), Labels: r.Labels(), Serial: r.IsSerial})
		}
	}
	return list
}

// configuration returns Ginkgo's configuration with nothing of the command
// line or of an earlier run left in it.
func configuration() (types.SuiteConfig, types.ReporterConfig) {
	suite, reporter := ginkgo.GinkgoConfiguration()
	suite.LabelFilter, suite.FocusStrings, suite.SkipStrings = "", nil, nil
	suite.FocusFiles, suite.SkipFiles = nil, nil
	suite.FailFast, suite.DryRun = false, false
	suite.ParallelTotal, suite.ParallelProcess = 1, 1
	reporter.NoColor, reporter.SilenceSkips = true, true
	reporter.Verbose, reporter.VeryVerbose = false, false
	return suite, reporter
}

// silence keeps Ginkgo from printing, until the function it returns is called.
// What it says before it ends the process goes to stderr and stays.
func silence() func() {
	console := formatter.ColorableStdOut
	formatter.ColorableStdOut = io.Discard
	return func() { formatter.ColorableStdOut = console }
}

// filtered tells whether a spec was left out by the focus, or not reached when
// the suite was interrupted: both are skipped without a word.
func filtered(r types.SpecReport) bool {
	return r.State.Is(types.SpecStateSkipped|types.SpecStatePending) && r.FailureMessage() == "" && len(r.ReportEntries) == 0
}

// exactly returns a focus expression for just these specs: Ginkgo matches it
// against the suite's description, a space and the spec's full text.
func exactly(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = regexp.QuoteMeta(name)
	}
	return "^" + regexp.QuoteMeta(specs.Suite) + " (?:" + strings.Join(quoted, "|") + ")$"
}

// discardT is a ginkgo.GinkgoTestingT: the verdict comes from the reports.
type discardT struct{}

func (discardT) Fail() {}
