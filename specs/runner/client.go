package runner

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/base/version"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// RunClient tests an MQTT client, writes the reports and returns the result. It is the engine of
// `mqttcheck client`, and otherwise behaves as [Run] does, with [ErrNoClient] in place of [ErrNoBroker].
func RunClient(ctx context.Context, c ClientConfig) (reports.Result, error) {
	started := time.Now()
	p, err := newClientPlan(c)
	if err != nil {
		return reports.Result{}, runError{ErrConfig, err}
	}
	if p.all, err = scheduler.ClientChecks(); err != nil {
		return reports.Result{}, err
	}
	show := clientProgress{newProgress(c.Progress, c.Quiet)}
	if err := p.readBaseline(show.progress); err != nil {
		return reports.Result{}, runError{ErrConfig, err}
	}
	checks, err := p.selection.Checks(p.all)
	if err != nil {
		return reports.Result{}, runError{ErrNoChecks, err}
	}
	remove, err := p.certify()
	if err != nil {
		return reports.Result{}, runError{ErrConfig, err}
	}
	defer remove()
	if p.Origin.Embedded {
		show.Say("testing the embedded reference client; to test yours, give --start or --listen")
	} else if p.client.Listen != "" {
		show.Say("listening at %s for up to %s", p.client.Transport.URL(p.client.Listen), p.maxTime())
	}

	limited, cancel := context.WithDeadlineCause(ctx, started.Add(p.maxTime()), scheduler.ErrTimeUp)
	defer cancel()
	o := scheduler.ClientOptions{
		Target: p.client, Procs: p.Procs, Network: network.Of(&c), Start: *testserver.StarterIn(&c), Abort: c.Abort,
		Progress: show,
	}
	out := scheduler.RunClient(limited, o, p.all, checks)
	tested := slices.DeleteFunc(slices.Clone(checks), func(c scheduler.Check) bool { return !out.Contacts[c.Version].Usable })
	planCases(&out.Record, p.clientProfile(out), tested)
	isDevice := p.client.Listen != "" // it may need its user for each check
	if len(tested) > 0 && out.Stopped == "" && !isDevice {
		o.Progress = remarksOnly(show)
		p.repeatForBaselines(limited, &out.Record, time.Since(started), p.replayer(o), show.progress)
		if ctx.Err() != nil {
			out.Stopped = scheduler.StopInterrupted
		}
	}
	record.Publish(ctx, out.Record)
	info := p.clientInfo(out)
	info.Started, info.Duration = started, time.Since(started)
	return p.conclude(ctx, info, out, show)
}

// replayer plays some of the checks again. The first connection in each version measures the profile.
func (p clientPlan) replayer(o scheduler.ClientOptions) replayer {
	return func(ctx context.Context, ids []string, _ bool) (record.Run, bool) {
		wanted := slices.Clone(ids)
		for _, id := range ids {
			if version, _, _ := strings.Cut(id, "/"); gate.InProfile(id) {
				wanted = append(wanted, version+"/"+testserver.FirstCheck)
			}
		}
		out := scheduler.RunClient(ctx, o, p.all, among(p.all, wanted))
		out.Record.Profile = p.clientProfile(out)
		return out.Record, out.Stopped == ""
	}
}

// clientProfile returns the cases of the versions that were tried.
func (p clientPlan) clientProfile(out scheduler.ClientOutcome) []record.Attempt {
	client := p.clientInfo(out).Broker
	return featureCases(client, slices.Sorted(maps.Keys(client.Offered)))
}

// conclude builds and writes the result. A client that no check could run on is an error, unless its first
// connection has shown a failure.
func (p clientPlan) conclude(
	ctx context.Context, info reports.RunInfo, out scheduler.ClientOutcome, show clientProgress,
) (reports.Result, error) {
	contacts := slices.Collect(maps.Values(out.Contacts))
	if slices.ContainsFunc(contacts, func(c scheduler.Contact) bool { return c.Usable }) {
		show.finish()
		for _, version := range info.Versions {
			if c := out.Contacts[version]; !c.Usable && c.Problem != "" && c.OtherVersion == "" {
				show.Remark(version, "not tested: "+c.Problem)
				if out.Stopped == "" && !c.LacksVersion() {
					info.BrokerGone = true
					info.PartialReason = reports.VersionName(version) + " was not tested (-V selects one version): " + c.Problem
				}
			}
		}
		result := reports.Build(info, nil)
		return result, p.write(result, show.progress)
	}
	if ctx.Err() != nil {
		return reports.Result{}, ctx.Err()
	}
	why, kind := p.whyUnusable(out)
	info.PartialReason, info.NotOffered = why, nil
	result := reports.Build(info, nil)
	if result.Summary.ByVerdict.Fail+result.Summary.ByVerdict.Error > 0 {
		return result, p.write(result, show.progress)
	}
	info.BrokerGone, p.Reports.Baseline = kind == ErrNoClient, ""
	if err := p.write(reports.Build(info, nil), show.progress); err != nil {
		show.Say("warning: %v", err)
	}
	return reports.Result{}, runError{kind, errors.New(why)}
}

// whyUnusable returns the reason and the kind of error for a client that is usable in no version.
func (p clientPlan) whyUnusable(out scheduler.ClientOutcome) (why string, kind error) {
	var contacts []scheduler.Contact
	for _, version := range p.selection.Versions {
		if c, tried := out.Contacts[version]; tried {
			contacts = append(contacts, c)
		}
	}
	i := slices.IndexFunc(contacts, func(c scheduler.Contact) bool { return c.Connected })
	if i < 0 {
		i = slices.IndexFunc(contacts, func(c scheduler.Contact) bool { return c.OtherVersion == "" })
	}
	switch {
	case i < 0:
		return "the client offers none of the versions that the selected checks are about: " + contacts[0].Problem,
			ErrNoChecks
	case out.Stopped != "":
		why = fmt.Sprintf("no client completed a connection within --max-time %s", p.maxTime())
		return why + contacts[i].Obstacle, ErrNoClient
	}
	return contacts[i].Problem, ErrNoClient
}

func (p clientPlan) clientInfo(out scheduler.ClientOutcome) reports.RunInfo {
	info := reports.RunInfo{
		Role: reports.ClientRole, ID: strings.ToLower(rand.Text()[:6]), Tool: cmp.Or(p.Origin.Version, version.Module()),
		Command: p.Origin.Command, Rerun: p.Origin.Rerun,
		Versions: p.selection.Versions, Selectors: p.selectors(), Strict: p.Strict, Cited: p.cited(),
		PartialReason: out.Stopped, Interrupted: out.Stopped == scheduler.StopInterrupted, NotOffered: map[string]string{},
		Target: reports.Target{
			URL: p.client.Transport.URL(cmp.Or(p.client.Listen, "127.0.0.1")), Embedded: p.Origin.Embedded,
			TimeoutMs: float64(p.Timeout.Milliseconds()),
		},
		Broker:       reports.Broker{Name: p.Name, Offered: map[string]bool{}},
		BaselineFile: p.Baseline, Known: p.known,
	}
	if p.Depth != probe.DepthDefault { // a client's result without a depth has the default
		info.Depth = string(p.Depth)
	}
	*record.In(&info) = out.Record
	for version, c := range out.Contacts {
		if c.Usable && p.client.Listen != "" { // the device was not asked for another version
			info.Versions = []string{version}
		}
	}
	for _, version := range info.Versions {
		c, tried := out.Contacts[version]
		if !tried || !c.Connected && !c.LacksVersion() {
			continue
		}
		info.Broker.Offered[version] = c.Connected
		if !c.Connected {
			info.NotOffered[version], _, _ = strings.Cut(c.Problem, "\n")
		}
		if c.Usable {
			info.Broker.Announced = c.Announced
			info.Broker.Features = append(info.Broker.Features, clientFeatures(version, c.Profile)...)
		}
	}
	return info
}

func clientFeatures(version string, p testserver.Profile) (list []reports.Feature) {
	add := func(name string, works bool) {
		state := "absent"
		if works {
			state = "works"
		}
		list = append(list, reports.Feature{Version: version, Name: name, State: state})
	}
	add("echo", p.Echoes)
	add("qos2", p.CompletesQoS2)
	add("reconnect", p.Reconnects)
	add("session", p.Persistent)
	return list
}

// clientProgress is the progress of a client's run.
type clientProgress struct{ *progress }

func (p clientProgress) Begin(total int) { p.begin(total) }

func (p clientProgress) Awaiting(check, what string) {
	if !p.quiet {
		p.Say("%s: waiting for %s", check, what)
	}
}

func (p clientProgress) Remark(version, text string) {
	first, output, _ := strings.Cut(text, "\n")
	p.Say("%s: %s", reports.VersionName(version), first)
	message.Lines(p.out, output)
}
