package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	fuzzing "github.com/mqttcheck/mqttcheck/fuzz/campaign"
	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/internal/base/layout"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/reports"
)

// fuzzFile is what fuzz --json writes.
type fuzzFile struct {
	SchemaVersion int             `json:"schemaVersion"`
	Broker        string          `json:"broker"`
	Seed          uint64          `json:"seed"`
	Seeds         []uint64        `json:"seeds,omitempty"` // of merged campaigns
	Summary       fuzzing.Summary `json:"summary"`
}

// summaryPath is where a campaign leaves its JSON for fuzz merge; "" without a folder.
func summaryPath(dir string) string {
	if dir == "" {
		return ""
	}
	return filepath.Join(dir, "summary.json")
}

// fuzzReports are the flags with which fuzz and fuzz merge report.
type fuzzReports struct {
	outputFlags
	strict bool
}

func (r *fuzzReports) add(flags *pflag.FlagSet) {
	flags.StringVar(&r.baseline, "baseline", "", "fail only on findings that are not listed in `FILE`")
	flags.StringVar(&r.writeBaseline, "write-baseline", "", "add the findings and those of --baseline to the baseline `FILE`")
	flags.BoolVar(&r.strict, "strict", false, "count warnings as failures")
	flags.StringVar(&r.json, "json", "", "write the summary to `FILE` as JSON, or - for stdout")
	settings.Declare(flags, settings.Shown, "baseline", "write-baseline", "json")
	settings.Declare(flags, settings.Repeated, "strict")
	r.addRenderings(flags)
}

// knownToFuzz returns the entries of a baseline as a campaign takes them.
func knownToFuzz(known []reports.Known) (entries []string) {
	for _, k := range known {
		switch {
		case k.Verdict != reports.Fail:
		case k.Statement == "fuzz":
			entries = append(entries, k.Check)
		case k.Check == "":
			entries = append(entries, k.Statement)
		}
	}
	return entries
}

// write writes the reports and prints the text. The JSON also goes into dir.
func (r fuzzReports) write(cmd *cobra.Command, info reports.RunInfo, file fuzzFile, dir string) (reports.Result, error) {
	summary, err := json.MarshalIndent(file, "", "  ")
	if err != nil {
		return reports.Result{}, err
	}
	info.Strict = r.strict
	result, err := reports.FuzzResult(info, summary)
	if err != nil {
		return result, err
	}
	asJSON := func(w io.Writer, _ reports.Result) error {
		_, err := fmt.Fprintf(w, "%s\n", summary)
		return err
	}
	return result, r.outputFlags.write(cmd, result, files.Output{Path: summaryPath(dir), Render: asJSON}, files.Output{Path: r.json, Render: asJSON})
}

func (a *app) tellFinding(f finding.File) {
	about := message.OneLine(f.About)
	if f.Statement != "" {
		about += " [" + f.Statement + "]"
	}
	fmt.Fprintf(a.stderr, "found %s: %s (%d packets, %d bytes, %s)\n",
		filepath.Base(cmp.Or(f.Path, f.Name())), about, f.Script.Packets(), f.Script.Size(), f.Minimised)
}

// fuzzProgress returns what prints the progress of a campaign: less often into a log.
func (a *app) fuzzProgress() func(fuzzing.Summary) {
	every, last := 5*time.Second, 0.0
	if layout.IsTerminal(a.stderr) {
		every = time.Second
	}
	return func(s fuzzing.Summary) {
		if s.Seconds-last < 0.9*every.Seconds() {
			return
		}
		last = s.Seconds
		fresh := slices.DeleteFunc(s.Findings, func(f fuzzing.Found) bool { return f.Known })
		fmt.Fprintf(a.stderr, "%5.0f s  %d test cases, %d packets, %d situations, %d findings\n", s.Seconds, s.Conversations, s.Packets, s.Cells, len(fresh))
	}
}
