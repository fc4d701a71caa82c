package reports

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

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
	return c.with([]string{selector}, nil)
}

// with returns the command with selectors and further flags.
func (c rerun) with(selectors, flags []string) string {
	parts := []string{c.before, shellJoin(selectors), c.after, shellJoin(flags)}
	if strings.HasPrefix(c.after, "#") { // a comment has to come last
		parts[2], parts[3] = parts[3], parts[2]
	}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), " ")
}

func (r Result) rerun() rerun {
	words := r.Run.Rerun
	if len(words) == 0 && !r.subject().IsClient() {
		words = r.formerRerun()
	}
	firstFlag := slices.IndexFunc(words, func(w string) bool { return strings.HasPrefix(w, "-") })
	if firstFlag < 0 {
		firstFlag = len(words)
	}
	before, after := shellJoin(words[:firstFlag]), shellJoin(words[firstFlag:])
	command := r.subject().either("mqttcheck run URL", "mqttcheck client")
	switch {
	case len(words) == 0:
		return rerun{command, "# and the flags of the run"}
	case len(before)+len(after) > maxRerun:
		return rerun{command, "# and the flags of the run, which are too long to repeat"}
	}
	return rerun{before, after}
}

// variableWord matches the only words that a shell may expand.
var variableWord = regexp.MustCompile(`^\$\{MQTTCHECK_[A-Z0-9_]+:\?\}$`)

// shellJoin quotes words for a POSIX shell.
func shellJoin(words []string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		w = Visible(w)
		safe := w != "" && !strings.ContainsFunc(w, func(r rune) bool {
			return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_./:=,@%+", r))
		})
		if variableWord.MatchString(w) {
			w = `"` + w + `"`
		} else if !safe {
			w = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
		quoted[i] = w
	}
	return strings.Join(quoted, " ")
}
