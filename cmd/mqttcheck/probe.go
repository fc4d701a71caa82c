package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/internal/engine/incident"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

const probeExitHelp = `Exit codes:
  0    no feature is broken
  1    a feature is broken: mqttcheck run shows the packets
  2    wrong usage, file or output path
  3    the broker cannot be reached, refuses the credentials, delivers no message, dies or stalls
  5    it offers no version that is asked for
  130  interrupted`

func (a *app) probeCommand() *cobra.Command {
	var f runFlags
	cmd := &cobra.Command{
		Use:     "probe [URL]",
		Short:   "Show which features a broker has",
		GroupID: "check",
		Long: "Tries the simplest form of each feature, as run does before its checks. A feature works, is\n" +
			"absent as the specification permits, or is broken: missing without being announced. It is\n" +
			"unknown if the attempt did not get that far. Without a URL, -h or MQTTCHECK_URL it probes\n" +
			"the embedded reference broker.\n\n" + urlHelp + "\n\n" + probeExitHelp,
		Example: "  mqttcheck probe mqtt://localhost:1883\n  mqttcheck probe mqtts://localhost --cafile ca.pem --json -",
		Args:    arguments(0, 1, "probe takes one address, such as mqtt://localhost:1883"),
		RunE:    func(cmd *cobra.Command, args []string) error { return a.probe(cmd, f, args) },
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	f.addProbe(cmd)
	f.addEmbedded(flags)
	flags.StringVar(&f.Reports.JSON, "json", "", "write the profile to `FILE` as JSON, or - for stdout")
	settings.Declare(flags, settings.Shown, "json")
	return cmd
}

// addProbe adds the flags that say where a broker is and how to measure it.
func (f *runFlags) addProbe(cmd *cobra.Command) {
	flags := cmd.Flags()
	f.conn.add(flags)
	f.addLimits(cmd)
	f.addNodes(flags)
	f.hooks.add(flags)
	flags.StringSliceVarP(&f.Versions, "protocol-version", "V", nil, "`VERSIONS` to show: 3.1.1, 5 (default: both)")
	flags.DurationVar(&f.Timeout, "timeout", probe.DefaultTimeout, "wait `D` for an expected packet")
	flags.DurationVar(&f.Settle, "settle", 0, "wait `D` after each SUBACK, for clusters")
	settings.Declare(flags, settings.Shown, "protocol-version")
	settings.Declare(flags, settings.Repeated, "timeout", "settle")
}

// profile is what probe prints.
type profile struct {
	URL              string            `json:"url"`
	Embedded         bool              `json:"embedded"`
	Name             string            `json:"name"`
	Offered          map[string]bool   `json:"offered"`
	Announced        map[string]string `json:"announced"`
	RoundTripMs      float64           `json:"roundTripMs"`
	ResumeDelayMs    float64           `json:"resumeDelayMs,omitempty"`
	QoS0DelayMs      float64           `json:"qos0DelayMs,omitempty"`
	ReconnectPauseMs float64           `json:"reconnectPauseMs,omitempty"`
	Features         []reports.Feature `json:"features"`
	Cluster          *clusterProfile   `json:"cluster,omitempty"`
	Findings         []reports.Finding `json:"findings,omitempty"` // the broker died or stalled
}

// measurement is a profile, with the times that the broker died or stalled while it was measured.
type measurement struct {
	preflight.Profile
	incidents []reports.Incident
}

// measure points f at its broker, and returns the profile and the keys of the versions asked for.
func (a *app) measure(cmd *cobra.Command, f *runFlags, urls []string) (measured measurement, versions []string, err error) {
	versions, err = protocol.Parse(f.Versions)
	output := files.Output{Path: f.Reports.JSON, Format: files.Profile}
	err = errors.Join(err, needPaths(cmd), files.Check(f.conn.inputs(), output))
	if err != nil {
		return measured, nil, exitf(exitUsage, "%w", err)
	}
	if err := checkWaits(f.Timeout, f.Settle); err != nil {
		return measured, nil, err
	}
	stop, err := f.aim(urls)
	if err != nil {
		return measured, nil, err
	}
	defer stop()
	ctx, abort, release := interruptible(cmd.Context())
	defer release()

	t, err := f.target()
	if err != nil {
		return measured, nil, err
	}
	f.Nodes = t.Nodes
	broker, err := a.startBroker(ctx, f.hooks, t, abort)
	if err != nil {
		return measured, nil, err
	}
	defer broker.Close()

	supervised := preflight.Supervisor(t, supervisor.ProcessOf(broker))
	investigator := incident.Investigator{Target: t, Broker: supervised, Say: func(format string, args ...any) {
		fmt.Fprintln(a.stderr, "mqttcheck:", message.OneLine(fmt.Sprintf(format, args...)))
	}}
	measured.Profile, err = investigator.Measure(ctx, versions)
	measured.incidents = investigator.Incidents()
	return measured, versions, exitOfPreflight(ctx, err)
}

// probe is the command probe.
func (a *app) probe(cmd *cobra.Command, f runFlags, urls []string) error {
	measured, versions, err := a.measure(cmd, &f, urls)
	if err != nil {
		return err
	}
	p := profileOf(f.URL, measured.Profile, versions)
	if len(measured.incidents) > 0 {
		p.Findings = reports.Build(reports.RunInfo{Incidents: measured.incidents}, nil).Findings
	}
	p.Embedded, p.Cluster = f.Origin.Embedded, clusterOf(f.Nodes, measured.Cluster)
	if f.Reports.JSON != "" {
		err = a.writeJSON(f.Reports.JSON, files.Profile, p)
	}
	if err == nil && f.Reports.JSON != "-" {
		err = written(a.stdout, func(w io.Writer) { p.print(w, versions, measured.NotOffered) })
	}
	if err == nil && len(p.Findings) > 0 {
		return exitWith(exitBroker)
	}
	if err == nil && slices.ContainsFunc(p.Features, func(f reports.Feature) bool { return f.State == string(probe.Broken) }) {
		return exitWith(exitFail)
	}
	return err
}

func profileOf(url string, m preflight.Profile, versions []string) profile {
	ms := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
	return profile{
		URL: reports.MaskURL(url), Name: m.Name, Offered: m.Offered, Announced: m.Announced,
		RoundTripMs: ms(m.RoundTrip), ResumeDelayMs: ms(m.ResumeDelay), QoS0DelayMs: ms(m.QoS0Delay), ReconnectPauseMs: ms(m.ReconnectPause),
		Features: m.Report(versions),
	}
}

func (p profile) print(w io.Writer, versions []string, notOffered map[string]string) {
	where := p.URL
	if p.Embedded {
		where = embeddedName
	}
	head := slices.DeleteFunc([]string{where, p.Name, fmt.Sprintf("round trip %.1f ms", p.RoundTripMs)}, func(s string) bool { return s == "" })
	fmt.Fprintln(w, message.OneLine(strings.Join(head, " · ")))
	if p.ReconnectPauseMs > 0 {
		fmt.Fprintf(w, "A Client Identifier can connect again after %.1f s.\n", p.ReconnectPauseMs/1000)
	}
	p.Cluster.print(w)
	for _, f := range p.Findings {
		fmt.Fprintf(w, "\n%s: %s\n", f.Title, message.OneLine(f.Observed))
		if len(f.Checks) > 1 {
			fmt.Fprintln(w, "  Trials:", strings.Join(f.Checks, ", "))
		}
		for line := range strings.Lines(f.Output) {
			fmt.Fprintln(w, "  |", message.OneLine(strings.TrimSpace(line)))
		}
	}
	for _, v := range versions {
		if !p.Offered[v] {
			fmt.Fprintf(w, "\nMQTT %s is not offered: %s\n", protocol.Of(v).Number, message.OneLine(notOffered[v]))
			continue
		}
		fmt.Fprintf(w, "\nMQTT %s\n", protocol.Of(v).Number)
		for _, f := range p.Features {
			if f.Version != v {
				continue
			}
			if f.Statement != "" {
				f.Detail += " (violates " + f.Statement + ")"
			}
			line := fmt.Sprintf("  %-26s%-9s%s", words.FeatureHeading(f.Name), f.State, message.OneLine(f.Detail))
			fmt.Fprintln(w, strings.TrimRight(line, " "))
		}
	}
	if len(p.Announced) > 0 && slices.Contains(versions, "v5") {
		fmt.Fprintln(w, "\nCONNACK announces")
		for _, name := range slices.Sorted(maps.Keys(p.Announced)) {
			fmt.Fprintf(w, "  %-35s %s\n", name, p.Announced[name])
		}
	}
}
