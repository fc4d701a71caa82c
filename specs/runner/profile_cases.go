package runner

import (
	"strconv"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// featureCases returns the versions and features of a broker or a client as cases for the gate.
func featureCases(b reports.Broker, versions []string) (cases []record.Attempt) {
	add := func(f reports.Feature) {
		o := record.Outcome{Verdict: record.Inconclusive}
		switch probe.SupportState(f.State) {
		case probe.Works:
			o.Verdict = record.Pass
		case probe.Absent:
			o.Verdict = record.Unsupported
		case probe.Broken:
			o = record.Outcome{Verdict: record.Fail, Statement: f.Statement}
			o.Identity.Rule = record.BrokenFeature(f.Name)
		}
		check := record.Check{ID: checkid.Profile(f.Version, f.Name)}
		cases = append(cases, record.Attempt{Check: check, Outcomes: []record.Outcome{o}})
	}
	for _, version := range versions {
		state := probe.Absent
		if b.Offered[version] {
			state = probe.Works
		}
		add(reports.Feature{Version: version, Name: "connect", State: string(state)})
	}
	for _, f := range b.Features {
		add(f)
	}
	return cases
}

// profileCases returns the features and the measured limits of a broker. Of a delay only its warning counts.
func (p plan) profileCases(profile preflight.Profile) []record.Attempt {
	limit := func(key string, n int) record.Observation {
		if n == 0 {
			return record.Observation{Key: key, Choice: "none-found"}
		}
		return record.Observation{Key: key, Choice: strconv.Itoa(n)}
	}
	limits := record.Attempt{Check: record.Check{ID: gate.Limits}, Observations: []record.Observation{
		limit("queued-messages", profile.QueueLimit),
		limit("keep-alive", int(profile.LongestKeepAlive)),
		limit("client-identifier-length", profile.LongestID),
	}}
	delay := func(kind string, measured time.Duration) record.Attempt {
		a := record.Attempt{Check: record.Check{ID: gate.Delay(kind)}}
		if measured > 0 {
			a.Outcomes = []record.Outcome{{Verdict: record.Warn, Identity: record.Identity{Rule: kind}}}
		}
		return a
	}
	features := featureCases(p.describe(profile), p.selection.Versions)
	return append(features, limits, delay("late-qos0", profile.QoS0Delay), delay("late-resume", profile.ResumeDelay))
}

// planCases notes in the record of a run which cases it was to play.
func planCases(run *record.Run, profile []record.Attempt, checks []scheduler.Check) {
	run.Profile = profile
	for _, a := range profile {
		run.Planned = append(run.Planned, a.ID)
	}
	for _, c := range checks {
		run.Planned = append(run.Planned, c.ID)
	}
}
