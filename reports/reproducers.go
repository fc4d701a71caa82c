package reports

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/reports/internal/python"
)

// Reproducers returns the files that let a maintainer reproduce each failure, by name: an issue text
// ID.md and, where the failure was reduced to a script, ID.mqr and ID.py. A name is safe to use in any folder.
func Reproducers(r Result) map[string]string {
	files, taken := map[string]string{}, fileNames{}
	for _, f := range r.Findings {
		if f.verdict() != Fail || len(files) >= maxReproducerFiles {
			continue
		}
		for _, file := range r.reproducerFiles(f, taken.add(f.ID)) {
			files[file.Name] = file.Value
		}
	}
	return files
}

// Bounds against a hostile result.
const (
	maxReproducerFiles = 3000
	maxScriptBytes     = 1 << 20
)

// signature stands near the beginning of an issue text, as it does in a Python file.
const signature = "Written by mqttcheck"

// scriptHeader begins the script of a finding.
const scriptHeader = "mqttcheck-replay 3\nabout: "

// reproducer is what there is to run for a finding.
type reproducer struct {
	name           string // of its files, without an extension
	script, python string
	obstacle       string // a sentence that says why one of the two is missing
}

// reproducerFiles returns the name and content of each file for a finding, first those of the issue text.
func (r Result) reproducerFiles(f Finding, name string) []pair {
	rep := reproducer{name: name}
	rep.script, rep.python, rep.obstacle = r.programs(f)
	files := []pair{{name + ".md", r.issueText(f, rep)}}
	if rep.script != "" {
		files = append(files, pair{name + ".mqr", rep.script})
	}
	if rep.python != "" {
		files = append(files, pair{name + ".py", rep.python})
	}
	return files
}

// programs returns the script of a finding and its translation, or says why there is none.
func (r Result) programs(f Finding) (mqr, py, obstacle string) {
	const none = "There is no script, because "
	switch {
	case r.Campaign != nil, r.subject().IsClient():
		return "", "", ""
	case f.Script != "":
	case f.NotReduced != "":
		return "", "", none + "the exchange could not be reduced. The reason stands above."
	case f.Reduced:
		return "", "", none + "mqttcheck found no assertion that this broker fails and every conforming broker passes."
	case f.verdict() != Fail:
		return "", "", none + "mqttcheck reduces only failures."
	default:
		return "", "", none + "the run did not reduce this failure. A run reduces new failures, unless it is " +
			"a quick run or reducing is turned off."
	}
	_, steps, _ := strings.Cut(f.Script, "\n\n")
	hidden := func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }
	if len(f.Script) > maxScriptBytes || !strings.HasPrefix(f.Script, scriptHeader) || strings.ContainsFunc(f.Script, hidden) {
		return "", "", none + "the script in the result is damaged."
	}
	parsed, err := script.ParseText(steps)
	if err != nil {
		return "", "", none + "the script in the result is damaged: " + clip(err.Error(), maxTitle) + "."
	}
	if transport := r.transportOf(f); !transport.isPlain() {
		return f.Script, "", "There is no Python file, because it would use plain TCP and the fault was seen over " + transport.name() + "."
	}
	if py, err = python.File(parsed, f.title()); err != nil {
		return f.Script, "", "There is no Python file: " + clip(err.Error(), maxTitle) + "."
	}
	return f.Script, py, ""
}

// fileNames are the names that findings have taken, in lower case.
type fileNames map[string]int

// windowsDevice matches the names that are no files on Windows, whatever their extension.
var windowsDevice = regexp.MustCompile(`(?i)^(con|prn|aux|nul|com\d|lpt\d)(\.|$)`)

// add returns a new name for the files of a finding. It has only letters, digits, dots, hyphens and underscores.
func (taken fileNames) add(id string) string {
	name := cmp.Or(strings.Trim(anchorText(clip(id, 100)), ".-"), "finding")
	if windowsDevice.MatchString(name) {
		name = "finding-" + name
	}
	key := strings.ToLower(name)
	if taken[key]++; taken[key] > 1 {
		name += fmt.Sprint("_", taken[key])
	}
	return name
}
