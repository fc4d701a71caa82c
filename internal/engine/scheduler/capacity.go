package scheduler

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// capacity is what is known of the broker's limits. A broker may limit how many clients
// it takes, or be slow under load: that is no fault, and fewer checks run at a time.
type capacity struct {
	crowded    bool // it has turned away a CONNECT that it accepts otherwise
	slow       bool
	rejections map[string]int         // how often a check was turned away
	needs      map[string]permit.Size // of the checks that were short of permits
	refused    time.Time              // when a refusal last lowered the room
	throttled  time.Time              // when there were last more children than it has room for
	resized    time.Time              // when the room was last changed

	processes int // the most children, once the machine has refused to start one; else 0

	// At the last good control round trip: a dying broker turns clients away too.
	lastRoom    int
	lastCrowded bool
}

const (
	// maxRejections is how often a check may be turned away beside others, and again alone.
	maxRejections = 3
	// leastPace is how many checks run at a time however slow the broker is.
	leastPace = 4
	// farAway is the control round trip from which the link counts as long.
	farAway = 90 * time.Millisecond
)

// room is how many children the run begins with.
func (c *coordinator) room() int {
	most := MaxProcs
	switch {
	case c.virtual():
		most = 1
	case c.Procs > 0:
		most = min(c.Procs, MaxProcs)
	}
	if c.capacity.processes > 0 {
		most = min(most, c.capacity.processes)
	}
	return rations(c.Target.Permits.Size(), c.ration(), most)
}

// hasRoom tells whether the broker can take another check now.
func (c *coordinator) hasRoom(now time.Time) bool {
	if c.capacity.crowded && c.queues.slots() == 1 && len(c.watch.held) > 0 {
		return false // the control round trip is next
	}
	return !c.watch.full && !c.leaving() && c.lag(now) <= c.Target.Timeout/2 && c.queues.busy() < c.queues.slots()
}

// leaving tells whether children that are too many have yet to end: each has clients.
func (c *coordinator) leaving() bool {
	return (c.capacity.crowded || c.capacity.processes > 0) && len(c.workers) > c.queues.room
}

// moreProcesses is the remedy if no child can be started.
const moreProcesses = "raise the limit on processes (ulimit -u, or --pids-limit of a container), open files or memory"

// notStarted takes back a batch for which no child could be started. The run goes on with half
// of the children, since a limit on processes also counts the threads that they may yet need.
func (c *coordinator) notStarted(err error, k kind, checks []Check, permits permit.Share) {
	c.queues.first(k, checks...)
	if c.Target.Permits != nil {
		c.Target.Permits.Put(permits)
	}
	if len(c.workers) == 0 {
		c.end(fmt.Sprintf("no process for the checks can be started (%v): %s", cmp.Or(errors.Unwrap(err), err), moreProcesses))
		return
	}
	if c.capacity.processes == 0 {
		c.Progress.Say("this machine starts no more processes: fewer checks run at a time (--procs sets their number)")
	}
	most := max(1, min(c.queues.room, len(c.workers)/2))
	c.capacity.processes, c.capacity.lastRoom, c.queues.room = most, most, most
}

// throttle halves the number of checks, since a client that came at some time found the
// broker full. If fewer checks run by now, or soon will, that is enough.
func (c *coordinator) throttle(came time.Time) {
	d := c.queues
	if d.room == 1 || c.leaving() || came.Before(c.capacity.throttled) {
		return
	}
	d.room = max(1, min(d.room, len(c.workers))/2)
	c.capacity.refused = time.Now()
	c.capacity.crowded, c.doubts.changed = true, true
	c.capacity.throttled, c.capacity.resized = time.Now(), time.Now()
}

// turnedAway runs a check again that the broker had no room for: at first as before, then
// alone. If it is turned away even so, it is inconclusive.
func (c *coordinator) turnedAway(a attempt) {
	c.capacity.rejections[a.Name]++
	switch n := c.capacity.rejections[a.Name]; {
	case n > 2*maxRejections:
		c.giveUp(a, record.BrokerFull, noRoom)
		return
	case n >= maxRejections:
		a.kind = last
		c.isolation.makeSolitary(a.Name)
	}
	c.setAside(a, record.BrokerFull, noRoom)
	c.queues.again(a.kind, a.Check)
}

const noRoom = "the broker has no capacity for the clients of the check"

// limited tells whether a result may come from a limit of the broker: a client was
// refused by one that is known to be full, or was disconnected for the load. A family
// counts a refused scenario as not played, so its pass does not rest on the refusal.
func (c *coordinator) limited(r *result) bool {
	return !r.repeated && (r.facts.Waits.NoRoom && c.capacity.crowded && !r.Family || c.crowdedOut(r.attempt))
}

// crowdedOut tells whether an attempt may have gone wrong for a limit. A broker that is known to be
// full may refuse a check that runs alone as well, since other children keep their witnesses connected.
func (c *coordinator) crowdedOut(a attempt) bool {
	wrong := len(a.facts.Violations()) > 0 || a.verdict() == record.Inconclusive
	refused := a.facts.Waits.NoRoom && (c.capacity.crowded || a.shared && c.Target.ReconnectPause > 0)
	return wrong && (refused || a.shared && a.facts.Waits.SentAway)
}

// confirmCapacity takes in a good control round trip. A dying broker turns clients away too, so only a round trip
// that began after the last refusal shows that the broker was full.
func (c *coordinator) confirmCapacity(began time.Time) {
	if began.Before(c.capacity.refused) {
		return
	}
	if c.capacity.crowded && !c.capacity.lastCrowded {
		c.Progress.Say("the broker rejects clients: fewer checks run at a time")
	}
	c.capacity.lastRoom = c.queues.room
	c.capacity.lastCrowded = c.capacity.crowded
}

// forgetRefusals undoes the throttling since the last good control round trip, for a broker that was not full but gone.
func (c *coordinator) forgetRefusals() {
	c.queues.room = c.capacity.lastRoom
	c.capacity.crowded = c.capacity.lastCrowded
}

// adapt follows the lag of the control round trips with the number of checks. The lag
// also grows when this machine's CPUs are busy, and then fewer checks are right as well.
func (c *coordinator) adapt(lag time.Duration) {
	switch d := c.queues; {
	case lag > c.Target.Timeout/2:
		c.slowDown(d.busy())
	case lag < c.Target.Timeout/8:
		d.pace = min(d.pace+1+d.pace/8, c.room())
		// It may have been full of the clients of one check, or of another program.
		if d.left(plain, timing) > 0 && time.Since(c.capacity.resized) > c.Target.Timeout {
			d.room, c.capacity.resized = min(d.room+1+d.room/4, c.room()), time.Now()
		}
	}
}

// slowDown halves the number of checks for a broker that did not keep up with so many.
func (c *coordinator) slowDown(running int) {
	d := c.queues
	if running > d.pace || running <= leastPace {
		return // what was decided before has yet to take effect, or load is not the cause
	}
	d.pace = max(leastPace, running/2)
	if !c.capacity.slow {
		c.capacity.slow = true
		c.Progress.Say("responses are slow under load: fewer checks run at a time while that lasts")
	}
}
