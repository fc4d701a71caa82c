// Package client has the checks for MQTT clients: Ginkgo specs in which a scripted server provokes a library or a
// device. Run them with RunClient or TestClient of package runner.
//
// A check cites the statements that it puts to the test, and watches those that depend on a feature which the
// client may or may not use. Most checks only make the client act: package clientjudge then reads every packet.
// The checks themselves assert what is missing, and how often a message is echoed.
package client

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/base/label"
	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/internal/verdict/specreport"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The names that every check uses.
type (
	server = testserver.Server
	event  = testserver.Event
	rule   = clientjudge.Rule
)

// sections register the checks.
var sections = []func(suite){
	firstConnection, formats, receiving, framing, payloads, sending, flowControl, limits,
	receivingAcrossCuts, sendingAcrossCuts, keepAlive, variations, endurance, closing,
}

func init() { testserver.RegisterChecks = register }

// register adds the checks of a version to the current Ginkgo suite.
func register(host *testserver.Host, target testserver.Target, version string) {
	c := suite{host, target, protocol.Of(version)}
	Describe("A client of MQTT "+c.version.Number, func() {
		for _, section := range sections {
			section(c)
		}
	})
}

// suite is what the checks of one version share.
type suite struct {
	host    *testserver.Host
	target  testserver.Target
	version protocol.Version
}

func (c suite) v5() bool { return c.version.Wire == wire.V5 }

// id gives a check its stable id, without the version.
func (c suite) id(id string) Labels { return Label(checkid.Label(c.version.Key + "/" + id)) }

// cites names the rules whose statements pass if the check does.
func (c suite) cites(rules ...rule) Labels { return c.labels("", rules) }

// watches names rules whose statements pass only if they applied to some packet.
func (c suite) watches(rules ...rule) Labels { return c.labels(label.Watches, rules) }

func (c suite) labels(prefix string, rules []rule) (labels Labels) {
	for _, r := range rules {
		for _, key := range r.Keys(c.version.Wire) {
			labels = append(labels, prefix+normative.Label(key))
		}
	}
	return labels
}

// needs declares the premises of a check.
func needs(list ...testserver.Need) (labels Labels) {
	for _, need := range list {
		labels = append(labels, label.ClientNeeds+string(need))
	}
	return labels
}

// timing marks a check that waits for several seconds, so that it begins early.
var timing = Label(label.Timing)

// deep marks a check that runs only with --depth deep.
var deep = Label(label.Deep)

// provoking marks a check that a device meets last. After an invalid packet or an error it may not come back, and
// some libraries keep a limit of CONNACK for all later connections.
var provoking = Label(label.Disruptive)

// play returns the body of a check.
func (c suite) play(steps func(s *server)) func(SpecContext) {
	return func(ctx SpecContext) {
		a := c.host.Play(ctx, c.target, c.version.Wire, steps)
		claimOwn(&a, specreport.Check(CurrentSpecReport()))
		specreport.Attach(a, func(name string, value any) { AddReportEntry(name, value, ReportEntryVisibilityNever) })
		for _, o := range a.Outcomes {
			if o.Verdict == record.Fail {
				Fail(o.Statement + ": " + o.Expected + ", but " + o.Observed)
			}
		}
	}
}

// claimOwn makes the judge's violations of the rules that a check is about its own outcomes.
func claimOwn(a *record.Attempt, check record.Check) {
	own := map[string]bool{}
	for _, o := range a.Validation.Judged {
		own[o.Cause] = own[o.Cause] || slices.Contains(check.Cites, o.Statement) || slices.Contains(check.Watches,
			o.Statement)
	}
	var claimed, others []record.Outcome
	for _, o := range a.Validation.Judged {
		if own[o.Cause] {
			claimed = append(claimed, o)
		} else {
			others = append(others, o)
		}
	}
	a.Outcomes, a.Validation.Judged = append(claimed, a.Outcomes...), others
}

func number(id wire.PropertyID, value uint32) wire.Property { return wire.Property{ID: id, Int: value} }
