package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	fuzzing "github.com/mqttcheck/mqttcheck/fuzz/campaign"
	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/reports"
)

// fuzzMergeCommand puts the results of several campaigns together.
func (a *app) fuzzMergeCommand() *cobra.Command {
	var r fuzzReports
	cmd := &cobra.Command{
		Use:   "merge OUT DIR...",
		Short: "Merge the results of several campaigns",
		Long: "Merges the folders that campaigns wrote with --out, such as those of CI jobs with different\n" +
			"seeds. OUT gets the best script of each finding, and the reports are those of one campaign.\n\n" +
			"It exits with 0 whatever was found. With --baseline it exits as that campaign would have.",
		Example: "  mqttcheck fuzz merge all job-1 job-2 --baseline known.txt --junit fuzz.xml",
		Args:    arguments(2, 0, "fuzz merge takes an output folder and at least one input folder"),
		RunE:    func(cmd *cobra.Command, args []string) error { return a.fuzzMerge(cmd, r, args[0], args[1:]) },
	}
	cmd.Flags().SortFlags = false
	r.add(cmd.Flags())
	return cmd
}

func (a *app) fuzzMerge(cmd *cobra.Command, r fuzzReports, out string, dirs []string) error {
	if err := makeFolder("OUT", out, fuzzing.FindingsDir(out)); err != nil {
		return err
	}
	var inputs []string
	for _, dir := range dirs {
		inputs = append(inputs, summaryPath(dir))
	}
	if err := checkMergedSummary(summaryPath(out), inputs); err != nil {
		return err
	}
	known, err := r.prepare(cmd, inputs)
	if err != nil {
		return err
	}
	n, err := fuzzing.Merge(out, dirs)
	if err != nil {
		return exitf(exitUsage, "%w", err)
	}
	all := fuzzFile{SchemaVersion: 1}
	var summaries []fuzzing.Summary
	for _, dir := range dirs {
		file, err := files.Read(nil, summaryPath(dir), readFuzzFile)
		if errors.Is(err, fs.ErrNotExist) {
			continue // an earlier release wrote only the findings
		} else if err != nil {
			return exitf(exitUsage, "%w", err)
		}
		if file.Seeds == nil {
			file.Seeds = []uint64{file.Seed}
		}
		all.Broker, all.Seed, all.Seeds = file.Broker, file.Seed, append(all.Seeds, file.Seeds...)
		summaries = append(summaries, file.Summary)
	}
	all.Summary = fuzzing.Sum(out, summaries)
	info := reports.RunInfo{Tool: version(), Command: a.args, BaselineFile: r.baseline, Known: known}
	for _, f := range all.Summary.Findings {
		for id := range strings.FieldsSeq(f.ID) {
			if f.Known && r.baseline == "" {
				info.BaselineFile, info.Known = "that of the campaigns", append(info.Known, reports.Known{Verdict: reports.Fail, Statement: "fuzz", Check: id})
			}
		}
	}
	if !r.display.quiet {
		to := a.stdout
		if cmd.Flags().NFlag() > 0 { // a report may take stdout
			to = a.stderr
		}
		fmt.Fprintf(to, "%d findings in %s\n", n, fuzzing.FindingsDir(out))
	}
	result, err := r.write(cmd, info, all, out)
	if err != nil || r.baseline == "" {
		return err
	}
	return exitWith(result.ExitCode())
}

// checkMergedSummary protects the summary of the first job in "fuzz merge job-*". If the output folder is also
// an input, its summary becomes part of the merged summary, so nothing is lost.
func checkMergedSummary(path string, inputs []string) error {
	isInput := files.CheckDistinct(inputs, []string{path}) != nil
	if isInput {
		return files.Check(nil, files.JSON(path))
	}
	return files.Check(nil, files.Output{Path: path, Format: files.Merged})
}

// maxFuzzFile bounds the summary of a campaign, which has at most 50 traces.
const maxFuzzFile = 64 << 20

func readFuzzFile(in io.Reader) (file fuzzFile, err error) {
	const remedy = "run the campaign again, or remove the file"
	text := transform.NewReader(io.LimitReader(in, maxFuzzFile), unicode.BOMOverride(transform.Nop))
	switch err := json.NewDecoder(text).Decode(&file); {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return file, errors.New("the summary is incomplete: " + remedy)
	case err != nil:
		return file, fmt.Errorf("this is not the JSON that fuzz --out writes (%s): %s", strings.TrimPrefix(err.Error(), "json: "), remedy)
	case file.SchemaVersion != 1:
		return file, errors.New("this is no summary that fuzz --out wrote: " + remedy)
	}
	return file, nil
}
