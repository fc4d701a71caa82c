package proof

import (
	"bytes"
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// A run of all checks for each of some nine hundred defects would take an hour. But the server is a
// pure function of its events, so the screen can tell which checks a defect disturbs without running
// them. It records every event of a run on the healthy broker, and replays them on a server with the
// defect. A check whose connections all get the same bytes at the same times cannot come out
// differently, and is left out.
//
// The screen does not see what a defect changes outside the server, in the shell or in the profile
// that the preflight measures. And the checks that are left then run without the others. So some
// defects meet all checks anyway, and so does a sample of the rest: see prover.screens.

// A recorder makes a tape for each server of the runs on its networks.
type recorder struct {
	mu     sync.Mutex
	checks map[string]string // by the address of a client: the name of the check that it belongs to
	tapes  []*tape
	// senders has, for each packet type, the checks in which the healthy broker sends it.
	senders map[packet.Type]map[string]bool
}

// A tape is all that one healthy server was told, and what it did.
type tape struct {
	config  core.Config
	events  []timedEvent
	checks  map[core.ConnID]string // "" for the preflight and the control round trips
	outputs map[core.ConnID][]timedOutput
}

type timedEvent struct {
	at time.Time
	core.Event
}

// timedOutput is a core.Send, or a core.Close if closes is set.
type timedOutput struct {
	at     time.Time
	bytes  []byte
	stream string
	closes bool
}

func (o timedOutput) equal(other timedOutput) bool {
	return o.at.Equal(other.at) && o.closes == other.closes && o.stream == other.stream && bytes.Equal(o.bytes, other.bytes)
}

// on returns n with the recorder listening in.
func (r *recorder) on(n network.Network) network.Network {
	r.checks = map[string]string{}
	return &recordedNetwork{n, r}
}

type recordedNetwork struct {
	network.Network
	*recorder
}

func (n *recordedNetwork) Dial(ctx context.Context, address string) (net.Conn, error) {
	nc, err := n.Network.Dial(ctx, address)
	if err == nil {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.checks[nc.LocalAddr().String()] = network.CheckOf(ctx)
	}
	return nc, err
}

// Observe is called by the reference broker.
func (r *recorder) Observe(config core.Config) func(net.Addr, time.Time, core.Event) {
	tp := &tape{config: config, checks: map[core.ConnID]string{}}
	r.tapes = append(r.tapes, tp)
	return func(client net.Addr, at time.Time, ev core.Event) {
		if received, ok := ev.(core.Received); ok {
			ev = core.Received{Conn: received.Conn, Bytes: bytes.Clone(received.Bytes)}
			if _, known := tp.checks[received.Conn]; !known { // at Opened, Dial may not have returned yet
				tp.checks[received.Conn] = r.checkAt(client)
			}
		}
		if closed, ok := ev.(core.Closed); ok {
			tp.checks[closed.Conn] = r.checkAt(client)
		}
		tp.events = append(tp.events, timedEvent{at, ev})
	}
}

func (r *recorder) checkAt(client net.Addr) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.checks[client.String()]
}

// finish notes what a healthy server does with the events of each tape.
func (r *recorder) finish(t *testing.T) {
	r.senders = map[packet.Type]map[string]bool{}
	for _, tp := range r.tapes {
		tp.outputs = map[core.ConnID][]timedOutput{}
		tp.replay(tp.server(t), func(conn core.ConnID, out timedOutput) {
			tp.outputs[conn] = append(tp.outputs[conn], out)
			if len(out.bytes) == 0 {
				return
			}
			kind := packet.Type(out.bytes[0] >> 4)
			if r.senders[kind] == nil {
				r.senders[kind] = map[string]bool{}
			}
			r.senders[kind][tp.checks[conn]] = true
		})
	}
}

// company returns an undisturbed hand-written check for each packet type. A run stops waiting for
// a type that it has never seen, so the disturbed checks alone could come out as inconclusive.
func (r *recorder) company(all []scheduler.Check, disturbed map[string]bool) map[string]bool {
	names := map[string]bool{}
	for _, senders := range r.senders {
		if i := slices.IndexFunc(all, func(c scheduler.Check) bool { return isExample(c) && senders[c.Name] && !disturbed[c.Name] }); i >= 0 {
			names[all[i].Name] = true
		}
	}
	return names
}

// disturbed returns the names of the checks that a server with the defects would treat differently.
func (r *recorder) disturbed(t *testing.T, defects ...string) map[string]bool {
	checks := map[string]bool{}
	for _, tp := range r.tapes {
		matched := make(map[core.ConnID]int, len(tp.outputs))
		tp.replay(tp.server(t, defects...), func(conn core.ConnID, out timedOutput) {
			if want, i := tp.outputs[conn], matched[conn]; i >= len(want) || !out.equal(want[i]) {
				checks[tp.checks[conn]] = true
			}
			matched[conn]++
		})
		for conn, want := range tp.outputs {
			if matched[conn] != len(want) {
				checks[tp.checks[conn]] = true
			}
		}
	}
	delete(checks, "")
	return checks
}

func (tp *tape) server(t *testing.T, defects ...string) *core.Server {
	config := tp.config
	config.Defects = defects
	s, err := core.New(config)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// replay gives a server the events of the tape, and the ticks that it asks for between them.
func (tp *tape) replay(s *core.Server, see func(core.ConnID, timedOutput)) {
	handle := func(at time.Time, ev core.Event) {
		for _, out := range s.Handle(at, ev) {
			switch out := out.(type) {
			case core.Send:
				see(out.Conn, timedOutput{at: at, bytes: out.Bytes, stream: out.Stream})
			case core.Close:
				see(out.Conn, timedOutput{at: at, closes: true})
			}
		}
	}
	for _, e := range tp.events {
		for at, ok := s.Deadline(); ok && at.Before(e.at) && s.Err() == nil; at, ok = s.Deadline() {
			handle(at, core.Tick{})
		}
		handle(e.at, e.Event)
	}
}

// changesShell tells whether a defect takes effect outside the server.
func changesShell(t *testing.T, d core.Defect) bool {
	var blank tape
	return strings.HasPrefix(d.Name, "ws-") || blank.server(t, d.Name).Shell() != core.Shell{}
}

func TestWhichDefectsAreScreened(t *testing.T) {
	for name, want := range map[string]bool{"dup-forwarded": true, "ws-one-packet-a-frame": false, "will-of-another": false} {
		if got := screens(t, lookup(t, name)); got != want {
			t.Errorf("%s is screened: %v, want %v", name, got, want)
		}
	}
}

func TestTheScreenFindsWhatADefectDisturbs_Integration(t *testing.T) {
	tier.Integration(t)
	const ping, dup = "v5/3.12.4/pingresp", "v5/3.3.1.1"
	p, r := newProver(t), new(recorder)
	broker{recorder: r}.judge(t, runner.Config{Select: []string{ping, dup}})
	r.finish(t)

	healthy, faulty := p.named(r.disturbed(t)), p.named(r.disturbed(t, "dup-forwarded"))

	if len(healthy) > 0 {
		t.Errorf("without a defect these checks are disturbed: %q", healthy)
	}
	if len(faulty) == 0 || slices.Contains(faulty, ping) {
		t.Errorf("dup-forwarded disturbs %q, want some checks of %s and not %s", faulty, dup, ping)
	}
}
