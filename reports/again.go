package reports

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// valueFlags are the flags of run that take a value; those of outputs and
// selectors are left out of the command that runs one statement again.
var valueFlags = map[string]struct{ keep bool }{
	"--json": {}, "--junit": {}, "--html": {}, "--markdown": {}, "--skip": {}, "-V": {}, "--seed": {}, "--procs": {},
	"--baseline": {}, "--write-baseline": {},
	"--depth": {true}, "--defect": {true}, "--policy": {true}, "--timeout": {true}, "--settle": {true},
	"-h": {}, "--host": {}, "-p": {}, "--port": {}, // the URL stands there
	"-u": {true}, "--username": {true}, "-P": {true}, "--password": {true}, "--start": {true},
	"--cafile": {true}, "--cert": {true}, "--key": {true}, "--server-name": {true}, "--also": {true},
	"--capath": {true}, "--key-passphrase-file": {true}, "--alpn": {true}, "--tls-alpn": {true}, "--ws-header": {true},
	"--password-file": {true}, "--topic-prefix": {true}, "--id-prefix": {true},
	"--preset": {true}, "--max-connections": {true}, "--connect-rate": {true}, "--reconnect-gap": {true},
	"--stop": {true}, "--kill": {true}, "--start-timeout": {true}, "--node": {true},
	"--config": {true}, "--variant": {true}, "--second-username": {true}, "--second-password": {true},
	"--denied-publish": {true}, "--denied-subscribe": {true}, "--auth-method": {true},
}

// defaultSeed is that of a run without --seed.
const defaultSeed = 1

// keptSwitches are the flags without a value that change what is checked.
var keptSwitches = []string{"--strict", "--slow", "--shuffle", "--insecure", "--exclusive", "--safe", "--checks-passwords"}

// Again returns the command that checks only the given statement, as this run
// did it.
func (r Result) Again(key string) string {
	if i := slices.IndexFunc(r.Statements, func(s Statement) bool { return s.ID == key }); i >= 0 {
		key = r.Statements[i].selector()
	}
	return r.rerun().Of(key)
}

// selector picks the checks that show the verdict of a statement again: its own,
// unless it was violated only in a scenario, or in a check of something else.
func (s Statement) selector() string {
	var seenIn string
	for _, c := range s.Checks {
		if c.Verdict != s.Verdict {
			continue
		}
		if c.SeenIn == "" && !c.generated() {
			return s.ID
		}
		seenIn = cmp.Or(seenIn, clip(cmp.Or(c.SeenIn, c.ID), maxKeyBytes))
	}
	return cmp.Or(seenIn, s.ID)
}

// rerun is the command of a run, before and after the place of a selector.
type rerun struct{ before, after string }

// maxRerun bounds a command in bytes: a report repeats it for each statement.
const maxRerun = 16 << 10

// Of returns the command with a selector.
func (c rerun) Of(selector string) string {
	return strings.TrimSpace(c.before + " " + shellJoin([]string{selector}) + " " + c.after)
}

func (r Result) rerun() rerun {
	words := []string{"mqttcheck", "run"}
	if r.Target.URL != "" && !r.Target.Embedded && !r.addressInFile() {
		words = append(words, r.Target.URL)
	}
	before := shellJoin(words)
	words = nil
	args := r.Run.Command
	for i := 0; i < len(args); i++ {
		name, _, assigned := strings.Cut(args[i], "=")
		flag, takesValue := valueFlags[name]
		switch {
		case slices.Contains(keptSwitches, args[i]):
			words = append(words, args[i])
		case takesValue && assigned:
			if flag.keep {
				words = append(words, args[i])
			}
		case takesValue && i+1 < len(args):
			if i++; flag.keep {
				words = append(words, name, args[i])
			}
		}
	}
	if r.Run.Seed != 0 && r.Run.Seed != defaultSeed {
		words = append(words, "--seed", strconv.FormatInt(r.Run.Seed, 10))
	}
	if after := shellJoin(words); len(before)+len(after) <= maxRerun {
		return rerun{before, after}
	}
	return rerun{"mqttcheck run URL", "# and the flags of the run, which are too long to repeat"}
}

// addressInFile tells whether the run had a target file and no address on its command line.
// The file may have more of the address than a result shows.
func (r Result) addressInFile() bool {
	inFile, args := false, r.Run.Command
	for i := 0; i < len(args); i++ {
		name, _, assigned := strings.Cut(args[i], "=")
		_, takesValue := valueFlags[name]
		switch {
		case name == "--host", name == "--port", strings.HasPrefix(name, "-h"), strings.HasPrefix(name, "-p"),
			!strings.HasPrefix(name, "-") && strings.Contains(name, "://"):
			return false
		case takesValue && !assigned:
			i++
		}
		inFile = inFile || name == "--config"
	}
	return inFile
}

// shellJoin quotes words for a POSIX shell.
func shellJoin(words []string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		w = Visible(w)
		safe := w != "" && !strings.ContainsFunc(w, func(r rune) bool {
			return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_./:=,@%+", r))
		})
		if !safe {
			w = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
		quoted[i] = w
	}
	return strings.Join(quoted, " ")
}
