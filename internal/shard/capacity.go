package shard

import (
	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/reports"
)

// A broker may limit how many clients it takes, or how fast they come. What a check
// sees of that is nobody's fault: it runs again, with fewer beside it.

// maxRejections is how often a check runs again although no fewer run beside it.
const maxRejections = 3

// overCapacity tells whether a check that does not speak for the broker is to run again
// because that had no room for a client. Where that stays so with one check at a time
// the check is inconclusive. What accuses the broker, or cannot be decided, runs again
// also where it is not known yet that there is too little room: the first client that it
// turns away may be the one that is judged, or one of the set-up.
func (c *coordinator) overCapacity(r types.SpecReport) (types.SpecReport, bool) {
	waits, name := waitsOf(r), r.FullText()
	fewer := waits.TurnedAway && c.throttle()
	verdict := reports.Judge(r, c.Strict)
	open := verdict == reports.Fail || verdict == reports.Warn || verdict == reports.Inconclusive
	full := waits.TurnedAway || waits.NoRoom && c.crowded
	if !full && !(open && (waits.NoRoom || waits.SentAway && !c.checks[name].Serial)) {
		return r, false
	}
	if !fewer {
		c.rejections[name]++
	}
	if c.rejections[name] <= maxRejections && c.stop == "" {
		return r, true
	}
	if !full {
		return r, false // all others are taken: it is for what the client asks, or does
	}
	return overrule(r, reports.Inconclusive, "the broker has no room for the clients of the check"), false
}

// throttle has fewer checks run at a time from now on; it reports whether that is
// possible.
func (c *coordinator) throttle() bool {
	before := c.scheduler.slots()
	fewer := c.scheduler.halve()
	if now := c.scheduler.slots(); now < before {
		c.crowded = true
		c.Progress.Say("the broker turns clients away: from now on %d of the checks run at a time", now)
	}
	return fewer
}

// leaving tells whether children that are too many have yet to end: each has clients.
func (c *coordinator) leaving() bool { return c.crowded && len(c.workers) > c.scheduler.slots() }
