package soak

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// cutPoint is how far a client gets with the packet at which a fault strikes.
type cutPoint int

const (
	beforePacket cutPoint = iota // it does not process the packet, as if the network had lost it
	beforeAnswer                 // it processes it, and what it sends is lost
	withinAnswer                 // it writes half a packet
	afterAnswer                  // it writes all that it has to
	cutPoints
)

// strike is the next fault of a client. The seed decides all of it.
type strike struct {
	fault   Fault // "" for none
	packets int   // until it is due
	due     time.Duration
	at      wire.Type
	point   cutPoint
	reset   bool
	pause   time.Duration
}

const (
	defaultFaultEvery = 5000 // packets
	// A client whose packets are slow meets a fault every faultInterval on average, and all
	// clients together at most faultsPerSecond.
	faultInterval   = 2 * time.Second
	faultsPerSecond = 50
	// targetWait is for how many packets a fault that is due waits for its type of packet.
	targetWait = 30
)

// faultWeights has each fault of a connection as often as it is drawn.
var faultWeights = []Fault{ledger.Cut, ledger.Cut, ledger.Cut, ledger.TakeOver, ledger.TakeOver, ledger.Move, ledger.Move, ledger.Stall}

// draw decides the next fault. After one that ended a connection, a subscriber's may follow
// at once, while the broker retransmits.
func (c *client) draw(reconnects bool) {
	r, random := c.run, c.random
	_, subscribes := c.role.(*subscriber)
	possible := slices.DeleteFunc(slices.Clone(faultWeights), func(f Fault) bool {
		return !slices.Contains(r.Faults, f) || f != ledger.Stall && (!c.persistent || subscribes && r.Target.ResumeDelay > 0)
	})
	if len(possible) == 0 {
		return
	}
	every := r.FaultEvery
	if every == 0 {
		every = defaultFaultEvery
	}
	interval := max(faultInterval, time.Duration(len(r.clients))*time.Second/faultsPerSecond)
	targets := c.role.targets()
	c.next = strike{
		fault: possible[random.IntN(len(possible))], packets: random.IntN(2 * every), due: r.now() + time.Duration(random.Int64N(int64(2*interval))),
		at: targets[random.IntN(len(targets))], point: cutPoint(random.IntN(int(cutPoints))), reset: random.IntN(2) == 0,
		// Most pauses are short, and a few take half a timeout.
		pause: time.Duration(math.Pow(random.Float64(), 6) * float64(r.Target.Timeout/2)),
	}
	if soon := random.IntN(5) == 0; soon && reconnects && subscribes {
		c.next.packets = random.IntN(8)
	}
}

// strikes reports whether the next fault strikes at a packet.
func (c *client) strikes(t wire.Type) bool {
	s := &c.next
	if s.packets--; s.packets > 0 && c.cell.clock >= s.due {
		s.packets = 0
	}
	return s.fault != "" && s.packets <= 0 && (t == s.at || s.packets < -targetWait) && c.run.loading.Load() && c.role.steady()
}

// inflict injects the fault that is due at the next packet. If that ends the
// connection it returns how long to stay offline.
func (c *client) inflict(ctx context.Context) (offline time.Duration, ended bool) {
	r, l, s := c.run, c.link, c.next
	if s.fault == ledger.Move && r.immobile.Load() {
		c.draw(false)
		return 0, false
	}
	r.count(&r.faults, string(s.fault))
	if s.fault == ledger.Stall {
		c.cell.locked(func() {
			c.cell.happened(l.conn, s.fault, fmt.Sprintf("the client stops reading for %s", s.pause.Round(time.Millisecond)))
		})
		pause(ctx, s.pause)
		c.draw(false)
		return 0, false
	}
	unread := ""
	if s.point == beforePacket {
		unread = fmt.Sprintf(", without reading a %s", wire.Type(l.unread[0][0]>>4))
	} else {
		c.cell.locked(func() {
			c.muted = s.point != afterAnswer
			c.receive()
			c.role.pump()
			c.muted = false
		})
		_ = l.Flush(r.patience) // the connection ends anyway
	}
	c.draw(true)
	if s.fault == ledger.Move {
		c.node = (c.node + 1 + c.random.IntN(len(r.nodes)-1)) % len(r.nodes)
		unread += fmt.Sprintf("; it moves to node %d", c.node+1)
	}
	switch {
	case s.fault == ledger.TakeOver, s.fault == ledger.Move && s.reset:
		c.ended(s.fault, wire.NoteRemark, "the client leaves the connection open and takes it over"+unread)
		c.displaced = l
		return 0, true
	case s.reset:
		c.ended(s.fault, wire.NoteClientReset, "the client resets the connection (RST)"+unread)
	default:
		c.ended(s.fault, wire.NoteClientClose, "the client closed the connection"+unread)
	}
	l.end(s.reset)
	return s.pause, true
}

// restart stops or kills the broker while the clients are at work, and starts it again.
// A stop that had to be forced counts as a kill.
func (r *run) restart(ctx context.Context, fault Fault) error {
	r.restarting.Lock()
	defer r.restarting.Unlock()
	r.begun.Add(1)
	r.down.Store(true)
	defer r.down.Store(false)
	kill := fault == ledger.Kill
	if kill {
		r.recordRestart(fault, "the broker is killed and restarted")
	} else {
		r.tellCells("", "the broker is told to stop")
	}
	err := r.supervisor.Restart(ctx, kill, func(forced bool) {
		switch {
		case kill:
		case forced:
			fault = ledger.Kill
			r.note("The broker was told to stop, but was killed or took the whole grace period. Such a restart counts as a kill.")
			r.recordRestart(fault, "the broker has not stopped in an orderly way; it is killed and restarted")
		default:
			r.recordRestart(fault, "the broker has stopped, and is restarted")
		}
	})
	r.outputs = append(r.outputs, r.supervisor.LastLines(restartLines))
	if err != nil || !r.excuses(fault) {
		return err
	}
	r.kills.Add(1)
	for _, c := range r.cells {
		c.locked(func() { c.ledger.Killing(false) })
	}
	for _, c := range r.clients {
		c.poke() // those on other nodes are still connected
	}
	return nil
}

// excuses reports whether a fault permits the broker to lose, duplicate and reorder messages.
func (r *run) excuses(fault Fault) bool { return fault == ledger.Kill && !r.Durable }

func (r *run) recordRestart(fault Fault, text string) {
	r.restarts = append(r.restarts, ledger.Event{At: r.now(), Kind: ledger.Note, Fault: fault, Bytes: []byte(text)})
	r.count(&r.faults, string(fault))
	r.tellCells(fault, text)
}

// tellCells records an event of the broker in each ledger.
func (r *run) tellCells(fault Fault, text string) {
	for _, c := range r.cells {
		c.locked(func() {
			if c.happened(nil, fault, text); r.excuses(fault) {
				c.ledger.Killing(true)
			}
		})
	}
}
