package client

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

const (
	// answerTimeout is how long the client waits for CONNACK. It waits for PINGRESP as long as the
	// Keep Alive, but no longer than this.
	answerTimeout = 10 * time.Second
	// retransmitAfter is the timer of the policy retransmit.
	retransmitAfter = time.Second
)

// A task is something to do at a certain time.
type task struct {
	due time.Time
	do  func()
}

// after schedules a function, which is cancelled by the end of the connection.
func (c *connection) after(d time.Duration, do func()) {
	due := time.Now().Add(d)
	// The tasks stay sorted, so the task that runs is always the first.
	i := 0
	for i < len(c.tasks) && !c.tasks[i].due.After(due) {
		i++
	}
	c.tasks = slices.Insert(c.tasks, i, task{due, func() {
		c.tasks = c.tasks[1:]
		do()
	}})
}

// nextTask returns the task that is due first, if there is any.
func (c *connection) nextTask() (task, bool) {
	candidates := slices.Concat(c.tasks, c.keepAliveTasks(), c.retransmissionTasks())
	if len(candidates) == 0 {
		return task{}, false
	}
	return slices.MinFunc(candidates, func(a, b task) int { return a.due.Compare(b.due) }), true
}

func (c *connection) keepAliveTasks() (tasks []task) {
	if c.keepAlive == 0 { // [v5/3.1.2.10-keep-alive-zero] [v311/3.1.2.10-keep-alive-zero]
		return nil
	}
	if !c.pingSent.IsZero() { // [v5/3.1.2.10-no-pingresp] [v311/3.1.2.10-no-pingresp]
		tasks = append(tasks, task{c.pingSent.Add(min(c.keepAlive, answerTimeout)), c.giveUp})
	}
	idle := c.keepAlive / 2
	if c.policy.pingLate {
		idle = c.keepAlive
	}
	if c.policy.pingOften { // [v5/3.1.2.10-ping-any-time] [v311/3.1.2.10-ping-any-time]
		idle = c.keepAlive / 20
	}
	if !c.faults.withholdsPing.holds(c) { // [v5/MQTT-3.1.2-20] [v311/MQTT-3.1.2-23]
		tasks = append(tasks, task{c.lastSent.Add(idle), c.ping})
	}
	return tasks
}

func (c *connection) ping() {
	c.send(&packet.Pingreq{})
	c.lastSent = time.Now() // even if the server's size limit allows no packet at all
	if c.pingSent.IsZero() {
		c.pingSent = c.lastSent
	}
}

// giveUp closes the connection to a server that does not answer.
func (c *connection) giveUp() { c.end = ownClose }

// retransmissionTasks is empty in MQTT 5.0, which retransmits only on a new connection.
// [v5/MQTT-4.4.0-1] MQTT 3.1.1 does not forbid other times. [v311/4.4-only-resend-on-reconnect]
func (c *connection) retransmissionTasks() []task {
	onTimer := c.policy.retransmitOnTimer || c.faults.retransmitsWhileConnected
	if !onTimer || !c.established || len(c.session.flights) == 0 {
		return nil
	}
	oldest := slices.MinFunc(c.session.flights, func(a, b *flight) int { return a.sent.Compare(b.sent) })
	if !oldest.active() {
		return nil
	}
	return []task{{oldest.sent.Add(retransmitAfter), func() {
		c.session.deactivateFlights() // all are retransmitted, which keeps their order
		c.transmit()
	}}}
}
