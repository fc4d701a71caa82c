package campaign

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/core"
)

// limiting matches the values of policies that take away much of the protocol or of the speed.
// They would hide what other values do.
var limiting = regexp.MustCompile(`^(versions|topic-access|reconnects|shared|retain|wildcards|delay)=|^(maximum|granted)-qos.*=0$|^server-reference=connect|^closes=(late|delayed)`)

// policySets returns the defaults, each limiting value alone, and sets of about seven values in
// which each other value appears twice, with different partners.
func policySets() [][]string {
	const rounds, perRound = 2, 16
	sets, policies, random := [][]string{nil}, core.CurrentPolicies(), rand.New(rand.NewPCG(1, 1))
	for round := range rounds {
		random.Shuffle(len(policies), func(i, j int) { policies[i], policies[j] = policies[j], policies[i] })
		mixed, dealt := make([][]string, perRound), 0
		for _, p := range policies {
			for _, value := range p.Values[1:] {
				if setting := p.Name + "=" + value; !limiting.MatchString(setting) {
					mixed[dealt%perRound] = append(mixed[dealt%perRound], setting)
					dealt++
				} else if round == 0 {
					sets = append(sets, []string{setting})
				}
			}
		}
		sets = append(sets, mixed...)
	}
	return sets
}

// TestSoak fuzzes the healthy reference in a process of its own: whatever is found is a fault of
// the fuzzer. All campaigns share the time of -for.
func TestSoak(t *testing.T) {
	long(t)
	const together = 8 // with -parallel 8
	sets := policySets()
	for i, policies := range sets {
		t.Run(fmt.Sprint(i, "-", strings.Join(policies, ",")), func(t *testing.T) {
			t.Parallel()
			o := Options{Seed: 100 + uint64(i), Duration: together * *duration / time.Duration(len(sets))}
			o.Address, o.Start = child(t, policies...)
			if level, ok := strings.CutPrefix(strings.Join(policies, ""), "topic-access="); ok {
				o.Address.TopicPrefix = level + "/"
			}
			s, err := Run(t.Context(), o)
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("%d test cases, %d packets in %.0f s; notes: %q", s.Conversations, s.Packets, s.Seconds, s.Notes)
			for _, f := range s.Findings {
				t.Errorf("%s (%s): %s\n%s", f.ID, f.Seed, f.About, f.Script)
			}
			if s.Ended != "" || s.Restarts > 0 || s.Conversations == 0 {
				t.Errorf("ended: %q, %d restarts", s.Ended, s.Restarts)
			}
		})
	}
}
