package record

import (
	"cmp"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Check identifies a check or a generated scenario.
type Check struct {
	ID       string   `json:"id"`
	Name     string   `json:"name"`
	Source   string   `json:"source"`             // file:line
	Cites    []string `json:"cites"`              // keys of statements; the first is the subject
	Position int      `json:"position,omitempty"` // in the suite
	// Watches are statements that the check gives a client the occasion to violate. Unlike those that it
	// cites, they pass only if a rule applied to some packet.
	Watches []string `json:"watches,omitempty"`
}

// StatementOf returns the statement that an outcome of the check belongs to.
func (c Check) StatementOf(o Outcome) string {
	if len(c.Cites) == 0 {
		return o.Statement
	}
	return cmp.Or(o.Statement, c.Cites[0])
}

// Attempt is one execution of a check.
type Attempt struct {
	Check
	Conditions
	Duration time.Duration `json:"duration"`
	// Number counts the attempts of a broker's checks as they arrive, from 1, so that a test can find a gap.
	Number int `json:"number,omitempty"`
	// Interrupted tells that the check was stopped before its end.
	Interrupted bool `json:"interrupted,omitempty"`
	// Exit is set if the client under test has exited.
	Exit *Exit `json:"exit,omitempty"`
	// Breakdown is set if the client under test has hung or has flooded the server.
	Breakdown *Breakdown `json:"breakdown,omitempty"`
	// Faults are those of mqttcheck, such as a panic.
	Faults []string `json:"faults,omitempty"`

	Outcomes     []Outcome     `json:"outcomes,omitempty"`
	Validation   Validation    `json:"validation,omitzero"`
	Observations []Observation `json:"observations,omitempty"`
	Waits        Waits         `json:"waits,omitzero"`
	Leftovers    []Leftover    `json:"leftovers,omitempty"`

	Traits   []string `json:"traits,omitempty"` // see judge.Traits
	Trace    []Event  `json:"trace,omitempty"`
	Exchange []Event  `json:"exchange,omitempty"` // the trace without the clean-up, if the run asks for it

	// Played, Cases and Scenarios are those of a family. See [Attempt.Split].
	Played    Played    `json:"played,omitzero"`
	Cases     []Case    `json:"cases,omitempty"`
	Scenarios []Attempt `json:"scenarios,omitempty"`

	// Confirmations come only from callers of reports.Build, who make their own second attempts.
	Confirmations []Confirmation `json:"confirmations,omitempty"`
}

// Violations returns the failures and warnings of the check and the judge, each with its statement.
// Those with an excuse are left out.
func (a Attempt) Violations() (list []Outcome) {
	for _, o := range slices.Concat(a.Outcomes, a.Validation.Judged) {
		if o.Accuses() {
			o.Statement = a.StatementOf(o)
			list = append(list, o)
		}
	}
	return list
}

// Conditions are what the scheduler knows about an attempt.
type Conditions struct {
	// Repeat tells that the run has an earlier attempt of the check.
	Repeat bool `json:"repeat,omitempty"`
	// AfterLimit tells that the earlier attempt may have met a limit of the broker.
	AfterLimit bool `json:"afterLimit,omitempty"`
	// Obstacle, if set, kept the attempt from being a fair one.
	Obstacle Obstacle `json:"obstacle,omitempty"`
	// Void tells that the attempt does not give its check a verdict, usually because the check runs again.
	// A void attempt has an obstacle.
	Void bool `json:"void,omitempty"`
	// Why describes the obstacle.
	Why string `json:"why,omitempty"`
}

// Obstacle is a reason why a check got no fair attempt.
type Obstacle string

// The obstacles.
const (
	RunEnded      Obstacle = "run-ended"
	BrokerFull    Obstacle = "broker-full"
	BrokerDied    Obstacle = "broker-died"
	BrokerStalled Obstacle = "broker-stalled" // or stopped routing, because of this check
	LaterIncident Obstacle = "later-incident" // the broker stopped serving because of the earlier attempt
	ChildFailed   Obstacle = "child-failed"   // our own process hung or died

	BrokerRestarted Obstacle = "broker-restarted" // it died, and something other than mqttcheck started it again
	BrokerSlow      Obstacle = "broker-slow"      // or served nobody for a time, for which the check is not known to be the cause
	TooFewPermits   Obstacle = "too-few-permits"  // the check waited for the run's own limit on connections
	LocalShortage   Obstacle = "local-shortage"   // this machine was out of ports or file descriptors
	Experiment      Obstacle = "experiment"       // the check has its verdict, and ran again for another purpose
)

// Validation is the result of the rules that apply to every check.
type Validation struct {
	Applied   []string         `json:"evidence"`         // format rules that applied to some packet
	Malformed []wire.Violation `json:"violations"`       // packets that violate one
	Sent      []string         `json:"sent,omitempty"`   // statements on the Reason Codes that arrived
	Judged    []Outcome        `json:"judged,omitempty"` // what the judge found in the history
}

// Observation is implementation-defined behaviour.
type Observation struct {
	Key     string `json:"key"`
	Value   string `json:"value"`
	Section string `json:"section"`
	Choice  string `json:"choice,omitempty"`
}

// Leftover is something that the clean-up could not remove from the broker.
type Leftover struct {
	Kind string `json:"kind"` // "session" or "retained"
	Name string `json:"name"` // the Client Identifier or Topic Name
}

// Waits is what the scheduler learns from an attempt. probe.Waits describes the fields.
type Waits struct {
	Expired        map[string]int  `json:"expired,omitempty"`
	Seen           map[string]bool `json:"seen,omitempty"`
	NoRoom         bool            `json:"noRoom,omitempty"`
	TurnedAway     bool            `json:"turnedAway,omitempty"`
	SentAway       bool            `json:"sentAway,omitempty"`
	Retained       bool            `json:"retained,omitempty"`
	ShortOfPermits bool            `json:"shortOfPermits,omitempty"`
	Shortage       bool            `json:"shortage,omitempty"`
	Unanswered     bool            `json:"unanswered,omitempty"`
	Aftermath      time.Duration   `json:"aftermath,omitempty"`
	Longest        time.Duration   `json:"longest,omitempty"`
	LongestFor     string          `json:"longestFor,omitempty"`
}

// Confirmation is what a second attempt shows about the absences with one statement and cause.
type Confirmation struct {
	Statement string        `json:"statement"`
	Cause     string        `json:"cause"`
	Result    Recurrence    `json:"result"`
	After     time.Duration `json:"after,omitempty"`  // for Late
	Reason    string        `json:"reason,omitempty"` // for Unconfirmed
}

// Recurrence is the result of a Confirmation.
type Recurrence string

// The results of a confirmation.
const (
	Confirmed    Recurrence = "confirmed"    // the packet was missing again
	Intermittent Recurrence = "intermittent" // it arrived in time
	Late         Recurrence = "late"         // it arrived after the timeout of the first attempt
	Unconfirmed  Recurrence = "unconfirmed"  // the second attempt did not get that far
)
