package soak

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// session is what a client knows of its Session on the broker.
type session struct {
	// home is the node that may have one, and previous the connection that last had it. Without
	// that, the client expects none.
	home     int
	stored   bool
	previous *link
	left     ledger.Event // how previous ended
	// doubtful tells that Session Present 1 may be that of another Session, or of an older
	// state: after a kill, and after a CONNECT whose CONNACK was not seen.
	doubtful bool
	// spoilt tells that the Session has to be discarded before the client goes on.
	spoilt          bool
	kills, restarts int64 // of the run, at the last attempt to connect and the last success
}

// Pauses between attempts to connect.
const (
	firstBackoff = 20 * time.Millisecond
	lastBackoff  = time.Second
)

// connect tries until the client has a connection, and reports false if ctx ends first.
func (c *client) connect(ctx context.Context) bool {
	for wait := time.Duration(0); pause(ctx, wait); wait = min(max(2*wait, firstBackoff), lastBackoff) {
		err := c.attempt(ctx)
		if c.displaced != nil {
			c.displaced.end(false)
			c.displaced = nil
		}
		switch {
		case err == nil:
			return true
		case ctx.Err() != nil:
		case errors.Is(err, errUnreachable):
			c.run.refused.Store(true)
			if !c.run.Durable { // it may have crashed
				c.doubtful = true
				c.cell.locked(c.cell.ledger.Doubt)
			}
		case errors.Is(err, errUnanswered):
			// A durable Session survives that CONNECT, like any other.
			c.doubtful = !c.run.Durable || c.previous == nil
		}
	}
	return false
}

var errSpoilt = errors.New("the Session has to be discarded")

func (c *client) attempt(ctx context.Context) error {
	r := c.run
	r.restarting.RLock()
	defer r.restarting.RUnlock()
	if kills := r.kills.Load(); kills != c.kills {
		c.kills, c.doubtful = kills, true
	}
	if c.doubtful {
		c.doubtful = false
		c.cell.locked(func() { c.spoilt = c.role.forget() || c.spoilt })
	}
	if c.spoilt && c.stored {
		if err := c.discard(ctx, c.home); err != nil {
			return err
		}
		c.stored, c.previous = false, nil
	}
	c.spoilt = false
	l, err := c.handshake(ctx, c.node, !c.persistent)
	if !c.stored && c.persistent && (err == nil || errors.Is(err, errUnanswered)) {
		c.stored, c.home = true, c.node
	}
	if err != nil {
		return err
	}
	c.cell.lock()
	if c.previous != nil && (!c.persistent || !l.connack.SessionPresent()) {
		c.lost(l)
	}
	if !c.spoilt {
		c.link, c.previous, c.home, c.restarts = l, l, c.node, int64(len(r.restarts))
		c.cell.ledger.Happened(l.conn.Opening[1])
		c.role.resume()
	}
	c.cell.unlock()
	if c.spoilt {
		l.end(false)
		return errSpoilt
	}
	return nil
}

// lost takes note that a connection has not got the Session of the previous one.
func (c *client) lost(l *link) {
	r, previous := c.run, c.previous
	restarts := r.restarts[c.restarts:]
	// The take-over is the cause only if the broker resumes a Session after a plain reconnect.
	takenOver := c.displaced != nil && slices.Contains(r.Profile.Resumes, c.version)
	sub, _ := c.role.(*subscriber)
	subscribed := sub != nil && sub.subscribed && sub.granted > 0
	// A node that does not share Sessions still has the old one, which would take a group's messages.
	c.spoilt, c.previous = c.role.forget() || c.home != c.node, nil
	if !c.persistent {
		return
	}
	// The broker may have seen the end of the connection before the client did.
	margin := r.patience / 4
	if r.Durable {
		margin = r.Target.Timeout
	}
	expiry := previous.connack.Properties.Number(wire.SessionExpiryInterval, sessionExpiry)
	if l.opened-c.left.At+margin >= time.Duration(expiry)*time.Second {
		r.note("The broker grants a Session Expiry Interval of %d s. Sessions that may have expired do not count as lost.", expiry)
		return
	}
	after, statement, binding := "a reconnect", sessionStatements[c.version], false
	switch {
	case len(restarts) > 0:
		after = "a restart"
	case c.home != c.node:
		after = "a move to another node"
		if !r.immobile.Swap(true) {
			r.note("A Session did not follow its client to another node, so no more clients were moved.")
		}
	case takenOver:
		// A Session lasts at least as long as its connection [section 4.1]. Only the subscription
		// shows that this one had any state.
		after, statement, binding = "a take-over", takeOverStatements[c.version], subscribed
	}
	expected := "the Session survives " + after
	if !binding {
		if r.count(&r.sessionsLost, after); !r.Durable {
			return
		}
		expected += ", as --expect durable demands"
	}
	asked, denied := previous.conn.Opening[0], l.conn.Opening[1]
	asked.Role, denied.Role = wire.RoleTrigger, wire.RoleViolation
	r.add(&ledger.Violation{
		Statement: statement, Cause: sessionLost, Times: 1,
		Expected: expected, Observed: "CONNACK has Session Present 0",
		Trace: ledger.Trace(append([]ledger.Event{asked, denied, c.left}, restarts...)...),
	})
}

const sessionLost = causes.SessionLost

// sessionStatements demand that a Session is stored.
var sessionStatements = map[wire.Version]string{wire.V311: "v311/MQTT-3.1.2-4", wire.V5: "v5/MQTT-3.1.2-23"}

// takeOverStatements demand that a CONNECT which takes a connection over resumes its Session.
var takeOverStatements = map[wire.Version]string{wire.V311: "v311/MQTT-3.1.4-3", wire.V5: "v5/MQTT-3.1.4-4"}

// judgeMissingSessions fails a broker that is expected to be durable, and whose Sessions did not
// work in the preflight. The load need not show that: it may interrupt no connection.
func (r *run) judgeMissingSessions() {
	for _, c := range r.clients {
		statement := sessionStatements[c.version]
		reported := func(v *ledger.Violation) bool { return v.Cause == sessionLost && v.Statement == statement }
		if !r.Durable || !r.lacks(c.version, probe.Sessions) || slices.ContainsFunc(r.violations, reported) {
			continue
		}
		r.add(&ledger.Violation{
			Statement: statement, Cause: sessionLost, Times: 1,
			Expected: "the Session survives a reconnect, as --expect durable demands",
			Observed: "before the load began, " + r.Profile.Features[probe.Sessions.Key(c.version)].Seen,
		})
	}
}

// cleanUp discards all Sessions, and returns those that may be left.
func (r *run) cleanUp() (left []reports.Leftover) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	// It goes on for as long as the broker answers.
	limit := r.patience/4 + r.Target.ReconnectPause
	idle := time.AfterFunc(limit, cancel)
	defer idle.Stop()
	go func() {
		select {
		case <-r.Abort:
			cancel()
		case <-ctx.Done():
		}
	}()
	var all sync.WaitGroup
	for _, c := range r.clients {
		all.Go(func() {
			for wait := time.Duration(0); c.stored && pause(ctx, wait); wait = min(max(2*wait, firstBackoff), lastBackoff) {
				switch err := c.discard(ctx, c.home); {
				case err == nil:
					c.stored = false
					idle.Reset(limit)
				case errors.Is(err, errUnreachable) && wait > 4*firstBackoff:
					return
				}
			}
		})
	}
	all.Wait()
	for _, c := range r.clients {
		if c.stored {
			left = append(left, reports.Leftover{Kind: "session", Name: c.id})
		}
	}
	return left
}

// invalidPacket is the cause of all violations that package wire finds.
const invalidPacket = "packet"

// malformed records the rules of package wire that the last of some events violates.
func (c *client) malformed(violations []wire.Violation, events []ledger.Event) {
	for _, v := range violations {
		marked := events[len(events)-1]
		marked.Role = wire.RoleViolation
		c.run.add(&ledger.Violation{
			Statement: v.Key, Cause: invalidPacket, Times: 1, Expected: v.Expected, Observed: v.Observed,
			Trace: ledger.Trace(append([]ledger.Event{marked}, events...)...),
		})
	}
}
