package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/reports"
)

// addReports adds the flags with which replay reports.
func (f *replayFlags) addReports(flags *pflag.FlagSet) {
	flags.StringVar(&f.out.baseline, "baseline", "", "fail only on findings that are not listed in `FILE`")
	flags.StringVar(&f.out.writeBaseline, "write-baseline", "", "add the findings and those of --baseline to the baseline `FILE`")
	flags.StringVar(&f.out.json, "json", "", "write the result to `FILE` as JSON, or - for stdout")
	flags.BoolVar(&f.strict, "strict", false, "count warnings as failures")
	settings.Declare(flags, settings.Shown, "baseline", "write-baseline", "json")
	settings.Declare(flags, settings.Repeated, "strict")
	f.out.addRenderings(flags)
	flags.Lookup("quiet").Usage = "print one line for each file, without the packets"
}

// report writes the reports, and returns the error with which the command ends. unplayed is the error of
// the first file that could not be played.
func (r *replayer) report(cmd *cobra.Command, info reports.RunInfo, unplayed error) error {
	result := r.result(info)
	code := result.ExitCode()
	if unplayed != nil && code != exitFail && code != exitInterrupted {
		result.Run.ExitCode, _ = exitCode(unplayed)
	} else {
		unplayed = exitWith(code)
	}
	if len(r.files) == 0 && !info.Interrupted {
		unplayed = exitf(code, "nothing was tested: no %s file was found; name a script, or a folder with scripts", finding.Extension)
	}
	outputs := r.out.outputs(cmd, result, files.Output{Path: r.out.json, Render: reports.JSON})
	if len(r.files) > 1 && !r.hasScripts() && !info.Interrupted {
		r.printCounts(result.Campaign.Scripts)
	}
	// The lines of the findings are all the text about them, and one file that was not played has only its error.
	_, message := exitCode(unplayed)
	text, taken := (r.hasScripts() || r.out.baseline != "") && message == "", slices.Contains(r.out.paths(), "-")
	err := errors.Join(files.Write(r.stdout, result, outputs), r.out.display.show(cmd, result, text && !taken, taken))
	return cmp.Or(err, unplayed)
}

func (r *replayer) printCounts(scripts []reports.Script) {
	n := map[reports.Verdict]int{}
	for _, s := range scripts {
		n[s.Verdict]++
	}
	warned := ""
	if n[reports.Warn] > 0 {
		warned = fmt.Sprintf(" %d with a warning,", n[reports.Warn])
	}
	fmt.Fprintf(r.lines, "%d files: %d failed,%s %d passed, %d not replayed\n",
		len(scripts), n[reports.Fail], warned, n[reports.Pass], n[reports.Error])
}

// result returns the result of the files that were played.
func (r *replayer) result(info reports.RunInfo) reports.Result {
	info.Duration = time.Since(info.Started)
	info.Versions, _ = protocol.Parse(nil)
	info.Target = reports.Target{
		URL: r.to.URL, Embedded: !r.to.named, TimeoutMs: float64(r.timeout.Milliseconds()),
		TopicPrefix: r.to.TopicPrefix, IDPrefix: r.to.IDPrefix,
	}
	info.Broker = describeBroker(r.profile, info.Versions, "", !r.to.named)
	c := reports.Campaign{Kind: "replay", Done: fmt.Sprintf("%d scripts", len(r.results))}
	if len(r.results) == 1 {
		c.Done = "1 script"
	}
	var faults []reports.Fault
	var leftovers []reports.Leftover
	for _, result := range r.results {
		c.Scripts, faults = append(c.Scripts, result.Script), append(faults, result.Faults...)
		for _, l := range result.Leftovers {
			if r.to.named && r.hooks.Start == "" { // any other broker has been stopped
				leftovers = append(leftovers, reports.Leftover(l))
			}
		}
	}
	result := reports.BuildCampaign(info, c, faults)
	for _, script := range r.results {
		result.Excused = append(result.Excused, script.Excused...)
	}
	const mostLeftovers = 1000
	result.Leftovers = leftovers[:min(len(leftovers), mostLeftovers)]
	result.LeftoversOmitted = len(leftovers) - len(result.Leftovers)
	return result
}
