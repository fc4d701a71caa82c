package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// example is a check that has run against the reference broker, with its packets.
type example struct {
	result    reports.Result
	statement reports.Statement
	check     reports.Check
}

// mostTried is how many checks are tried for an example: one may not apply to the reference broker.
const mostTried = 3

// simplest orders the checks of a statement by how well they show it, and leaves out
// those that are generated or take long.
func simplest(key string, checks []scheduler.Check) []scheduler.Check {
	checks = slices.DeleteFunc(slices.Clone(checks), func(c scheduler.Check) bool { return c.Family || c.Slow || c.Deep })
	cost := func(c scheduler.Check) []int {
		ranks := make([]int, 3)
		for i, worse := range []bool{c.Keys[0] != key, c.Timing, c.Serial} {
			if worse {
				ranks[i] = 1
			}
		}
		return append(ranks, len(c.Needs), strings.Count(c.ID, "/")) // a slash for each parameter
	}
	slices.SortStableFunc(checks, func(a, b scheduler.Check) int { return slices.Compare(cost(a), cost(b)) })
	return checks[:min(len(checks), mostTried)]
}

// recordExample runs checks of a statement against the embedded reference broker, until one
// shows conforming behaviour. It returns nil if none does.
func recordExample(ctx context.Context, key string, checks []scheduler.Check) (*example, error) {
	if len(checks) == 0 {
		return nil, nil
	}
	config := runner.Config{Record: true}
	fleet, err := embedded.Start(&config, nil, nil)
	if err != nil {
		return nil, fmt.Errorf("the embedded reference broker does not start: %w", err)
	}
	defer fleet.Close()
	for _, tried := range checks {
		config.Select = []string{tried.ID}
		result, err := runner.Run(ctx, config)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		for _, s := range result.Statements {
			for _, c := range s.Checks {
				if s.ID == key && c.ID == tried.ID && len(c.Trace) > 0 && (c.Verdict == reports.Pass || c.Verdict == reports.Info) {
					return &example{result, s, c}, nil
				}
			}
		}
	}
	return nil, nil
}
