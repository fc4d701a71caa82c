package runner

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/base/retainrate"
	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/engine/catalog"
	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// plan is a Config that has been validated, with its defaults filled in.
type plan struct {
	Config
	address   target.Address
	target    probe.Target
	selection catalog.Selection
	all       []scheduler.Check // of the suite
	known     []reports.Known   // of the baseline
	updated   *gate.Baseline    // that Reports.Baseline has before the run, or nil
}

// newPlan reads a configuration. It touches no broker and writes no file.
func newPlan(c Config) (plan, error) {
	if c.Depth = cmp.Or(c.Depth, probe.DepthDefault); c.Depth == probe.DepthQuick {
		c.Timeout = cmp.Or(c.Timeout, probe.DefaultTimeout/2)
	}
	c.Timeout = cmp.Or(c.Timeout, probe.DefaultTimeout)
	p := plan{Config: c}
	for _, step := range []func() error{p.checkNumbers, p.readSelection, p.readTarget, p.readSetup, p.readLimits, p.checkOutputs} {
		if err := step(); err != nil {
			return plan{}, err
		}
	}
	return p, nil
}

func (p *plan) checkNumbers() error {
	switch {
	case p.Procs < 0 || p.Procs > scheduler.MaxProcs:
		return fmt.Errorf("--procs %d: between 1 and %d", p.Procs, scheduler.MaxProcs)
	case p.Timeout < 50*time.Millisecond || p.Timeout > time.Minute:
		return fmt.Errorf("--timeout %s: between 50ms and 1m", p.Timeout)
	case p.Settle < 0 || p.Settle > time.Minute:
		return fmt.Errorf("--settle %s: between 0 and 1m", p.Settle)
	case p.MaxTime < 0:
		return fmt.Errorf("--max-time %s: write a time above 0, such as 10m", p.MaxTime)
	case p.Second < 0:
		return fmt.Errorf("--second %s: write a time above 0", p.Second)
	}
	return nil
}

func (p *plan) readSelection() (err error) {
	s := &p.selection
	switch p.Depth {
	case probe.DepthQuick:
		if p.Slow {
			return errors.New("--depth quick leaves out what waits, and --slow adds it: give only one of them")
		}
	case probe.DepthDefault, probe.DepthDeep:
	default:
		return fmt.Errorf("--depth %q: write quick, default or deep", p.Depth)
	}
	s.Depth, s.Slow = p.Depth, p.Slow || p.Depth == probe.DepthDeep
	if s.Select, err = target.ParseSelectors(p.Select); err != nil {
		return err
	}
	if s.Skip, err = target.ParseSelectors(p.Skip); err != nil {
		return err
	}
	s.Versions, err = protocol.Parse(p.Versions)
	return err
}

func (p *plan) readTarget() error {
	switch {
	case p.URL == "":
		return errors.New("there is no address: set the URL of the broker, such as mqtt://localhost:1883")
	case p.Start != "" && p.Restart != nil:
		return errors.New("both Start and Restart are set: leave Restart out for a broker that the run starts")
	}
	if err := p.hooks().Check(); err != nil {
		return err
	}
	if err := preflight.ChoosePort(&p.URL, &p.Start, &p.Stop, &p.Kill); err != nil {
		return err
	}
	own, err := target.Parse(p.URL)
	if err != nil {
		return err
	}
	user, password := cmp.Or(p.Username, own.Username), cmp.Or(p.Password, own.Password)
	if p.address, _, err = target.Locate([]string{p.URL}, target.Flags{Username: &user, Password: &password}, ""); err != nil {
		return err
	}
	if user == "" && password != "" && slices.Contains(p.selection.Versions, normative.V311) {
		return errors.New("a password needs a user name in MQTT 3.1.1: give one, or check 5.0 alone")
	}
	also, err := target.Also(p.Also)
	if err != nil {
		return err
	}
	p.target = probe.Target{
		URL: p.address.URL(), TLS: p.TLS, Username: user, Password: []byte(password),
		Timeout: p.Timeout, Settle: p.Settle, Second: p.Second, Depth: p.Depth, Record: p.Record,
		Exclusive: p.Exclusive || p.Start != "" || p.Restart != nil,
		// No other run on the broker has these topics and Client Identifiers.
		RunID: strings.ToLower(rand.Text()[:6]),
	}
	network.Set(&p.target, network.Of(p))
	if network.Of(p) == network.System { // a network in memory has only the brokers of tests
		retainrate.Set(&p.target, &retainrate.Limit{})
	}
	if p.reduces() {
		evidence.Set(&p.target, &evidence.Store{})
	}
	for _, a := range also {
		p.target.Also = append(p.target.Also, a.URL())
	}
	p.target.NoKill = p.Start != "" && !p.hooks().CanKill()
	if p.target.Nodes, err = target.Nodes(p.address, p.Nodes); err != nil {
		return err
	}
	if p.target.Headers, err = target.Headers(p.Headers); err != nil {
		return err
	}
	p.target.TopicPrefix, p.target.IDPrefix, err = target.Prefixes(p.TopicPrefix, p.IDPrefix)
	return err
}

func (p plan) hooks() proc.Hooks {
	return proc.Hooks{Start: p.Start, Stop: p.Stop, Kill: p.Kill, Timeout: p.StartTimeout}
}

func (p *plan) checkOutputs() error {
	if err := files.CheckReproducers(p.Reports.Reproducers); err != nil {
		return err
	}
	// The baseline may be read and then written anew; no report may replace it.
	if err := files.Check([]string{p.Baseline}, p.reports()...); err != nil {
		return err
	}
	return files.Check(nil, append(p.reports(), files.Baseline(p.Reports.Baseline))...)
}

// readBaseline reads the known failures, and warns of lines that can match no check.
func (p *plan) readBaseline(show *progress) (err error) {
	if p.updated, err = files.RecordedIn(p.Reports.Baseline); err != nil || p.Baseline == "" {
		return err
	}
	cites := make(map[string][]string, len(p.all))
	for _, c := range p.all {
		cites[c.ID] = c.Keys
	}
	p.known, err = files.Read(os.Stdin, p.Baseline, func(in io.Reader) ([]reports.Known, error) {
		known, warnings, err := reports.LoadBaseline(in, cites)
		for _, warning := range warnings {
			show.Say("warning: %s: %s", p.Baseline, warning)
		}
		return known, err
	})
	return err
}

// reports returns the files to write, apart from the baseline.
func (p *plan) reports() []files.Output {
	r := p.Reports
	return append([]files.Output{files.JSON(r.JSON)}, files.Renderings(r.JUnit, r.HTML, r.Markdown)...)
}
