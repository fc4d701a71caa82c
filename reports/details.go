package reports

import (
	"fmt"
	"slices"
	"strings"
)

// pair is a name and its text.
type pair struct{ Name, Value string }

// maxTitle bounds what is shown of the title of a finding, in bytes.
const maxTitle = 300

// details returns what every format says of a check beside its reason, expected and
// observed. The texts are visible.
func (c Check) details() []pair {
	var list []pair
	if c.SeenIn != "" {
		list = append(list, pair{"Seen in", Visible(clip(c.SeenIn, maxKeyBytes))})
	}
	if c.BlockedBy != "" {
		list = append(list, pair{"Blocked by", Visible(clip(c.BlockedBy, maxKeyBytes))})
	}
	if c.FollowsFrom != "" {
		list = append(list, pair{"Caused by", Visible(clip(c.FollowsFrom, maxKeyBytes))})
	}
	if len(c.Rules) > 0 {
		list = append(list, pair{"Graded by", Visible(clip(strings.Join(c.Rules, ", "), maxKeyBytes))})
	}
	switch c.Confirmation {
	case confirmed:
		list = append(list, pair{"Second run", "confirmed: it was missing again, with a longer wait"})
	case intermittent:
		list = append(list, pair{"Second run", "intermittent: it did not recur when the check ran alone; this is the first run"})
	case late:
		list = append(list, pair{"Second run", "late, not lost: it came after " + duration(c.LateMs)})
	}
	return list
}

// qualified returns what came of a check with that in front which changes its meaning.
func (c Check) qualified(text string) string {
	switch {
	case c.Confirmation == intermittent:
		return "intermittent: " + text
	case c.Confirmation == late:
		return fmt.Sprintf("late, after %s: %s", duration(c.LateMs), text)
	case !strings.Contains(text, c.BlockedBy): // it may say so itself
		return fmt.Sprintf("blocked by %s: %s", Visible(clip(c.BlockedBy, maxKeyBytes)), text)
	}
	return text
}

// profile says in a line for each version which features do not work.
func (r Result) profile() []pair {
	var list []pair
	for _, version := range []string{"v311", "v5"} {
		var states []string
		names := map[string][]string{}
		measured := 0
		for _, f := range r.Broker.Features {
			if f.Version != version {
				continue
			}
			if measured++; f.State == "works" {
				continue
			}
			if names[f.State] == nil {
				states = append(states, f.State)
			}
			names[f.State] = append(names[f.State], f.Name)
		}
		if measured == 0 {
			continue
		}
		var parts []string
		working := measured
		for _, state := range states {
			parts = append(parts, state+": "+strings.Join(names[state], ", "))
			working -= len(names[state])
		}
		parts = slices.Insert(parts, 0, fmt.Sprintf("%d of %d features work", working, measured))
		list = append(list, pair{VersionName(version), oneLine(clip(strings.Join(parts, "; "), 1000))})
	}
	return list
}
