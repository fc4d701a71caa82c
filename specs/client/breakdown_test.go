package client_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	"github.com/mqttcheck/mqttcheck/internal/testkit/hidden"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reference/client"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// launch is how the reference client behaves in one launch. The zero value is healthy.
type launch struct {
	defects []string
	// It does something else in place of reading a packet of the type reads, or after writing one of the type writes.
	reads, writes wire.Type
	does          func(*frail, net.Conn)
	// sendBuffer is the size above which it closes the connection in place of writing a packet, or 0.
	sendBuffer int
}

// segfault is the exit code of a shell whose program got SIGSEGV.
const segfault = 139

func exits(code int) func(*frail, net.Conn) {
	return func(p *frail, _ net.Conn) {
		p.code = code
		p.cancel()
	}
}

func hangs(p *frail, _ net.Conn) { <-p.done }

func closes(_ *frail, c net.Conn) { _ = c.Close() }

func floods(_ *frail, c net.Conn) { _, _ = c.Write([]byte("\x30\xff\xff\xff\x7f")) }

// frail is one launch as a testserver.Program, and is the network of its client.
type frail struct {
	network.Network
	launch
	cancel context.CancelFunc
	done   <-chan struct{}
	exited chan struct{}
	code   int
}

func (p *frail) Exited() <-chan struct{} { return p.exited }
func (p *frail) Status() string          { return fmt.Sprint("exit ", p.code) }
func (p *frail) ExitCode() int           { return p.code }
func (p *frail) Crashed() bool           { return p.code == segfault }
func (p *frail) Output() string          { return "last words" }

func (p *frail) Stop() {
	p.cancel()
	<-p.exited
}

func (p *frail) Dial(ctx context.Context, address string) (net.Conn, error) {
	c, err := p.Network.Dial(ctx, address)
	return frailConn{c, p}, err
}

type frailConn struct {
	net.Conn
	p *frail
}

func (c frailConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 && c.p.reads != 0 && wire.Type(b[0]>>4) == c.p.reads {
		c.p.does(c.p, c.Conn)
		return 0, net.ErrClosed
	}
	return n, err
}

func (c frailConn) Write(b []byte) (int, error) {
	if c.p.sendBuffer > 0 && len(b) > c.p.sendBuffer {
		return 0, errors.Join(net.ErrClosed, c.Close())
	}
	n, err := c.Conn.Write(b)
	if n > 0 && wire.Type(b[0]>>4) == c.p.writes {
		c.p.does(c.p, c.Conn)
	}
	return n, err
}

// runLaunches runs the checks with some ids. The first launch measures the profile, and the last one is repeated.
func runLaunches(t *testing.T, ids string, strict bool, launches ...launch) (reports.Result, record.Run) {
	t.Helper()
	config := runner.ClientConfig{Start: "frail {url}", Select: strings.Fields(ids), Strict: strict}
	return runWith(t, config, func(c *runner.ClientConfig) error {
		started := 0
		*testserver.StarterIn(c) = func(l testserver.Launch) testserver.Program {
			started++
			return launches[min(started, len(launches))-1].start(network.Of(c), l)
		}
		return nil
	})
}

func (how launch) start(n network.Network, l testserver.Launch) *frail {
	ctx, cancel := context.WithCancel(context.Background())
	p := &frail{Network: n, launch: how, cancel: cancel, done: ctx.Done(), exited: make(chan struct{})}
	c := client.Config{URL: l.URL, Version: packet.Version(l.Version), KeepAlive: l.KeepAlive, Defects: how.defects}
	network.Set(&c, p)
	go func() {
		defer close(p.exited)
		_ = client.Run(ctx, c) // it ends only with its context
	}()
	return p
}

const receiveQoS1 = "v5/4.3.2/receive"

var (
	healthy = launch{}
	crashes = launch{reads: wire.PUBLISH, does: exits(segfault)}
)

func TestABreakdownSurvivesARetryThatPasses(t *testing.T) {
	for name, tc := range map[string]struct {
		check    string
		once     launch
		kind     string
		exitCode int
	}{
		"crash":                 {receiveQoS1, crashes, "client-crashed", 1},
		"crash after the check": {receiveQoS1, launch{writes: wire.PUBACK, does: exits(segfault)}, "client-crashed", 1},
		"crash after a refusal": {"v5/4.13/refused", launch{reads: wire.CONNACK, does: exits(segfault)}, "client-crashed", 1},
		"error":                 {receiveQoS1, launch{reads: wire.PUBLISH, does: exits(1)}, "client-exited", 1},
		"clean exit":            {receiveQoS1, launch{reads: wire.PUBLISH, does: exits(0)}, "client-exited", 0},
		"hang":                  {receiveQoS1, launch{reads: wire.PUBLISH, does: hangs}, "client-hung", 0},
		"hang in the set-up":    {receiveQoS1, launch{reads: wire.CONNACK, does: hangs}, "client-hung", 0},
		"flood":                 {receiveQoS1, launch{reads: wire.PUBLISH, does: floods}, "client-flooded", 0},
	} {
		t.Run(name, func(t *testing.T) {
			for strict, want := range map[bool]int{false: tc.exitCode, true: 1} {
				r, _ := runLaunches(t, tc.check, strict, healthy, tc.once, healthy)
				if len(r.Findings) != 1 || r.ExitCode() != want {
					t.Fatalf("strict %v: exit code %d, want %d and one finding: %+v", strict, r.ExitCode(), want, r.Findings)
				}
				f := r.Findings[0]
				marked := slices.ContainsFunc(f.Trace, func(e reports.Event) bool { return e.Role == reports.RoleViolation })
				if f.Kind != tc.kind || f.Output != "last words" || !marked || !slices.Equal(f.Checks, []string{tc.check}) {
					t.Errorf("got %+v, want %s with its output and trace", f, tc.kind)
				}
			}
		})
	}
}

func TestACrashInAFirstConnectionThatIsNotSelectedIsAFinding(t *testing.T) {
	r, _ := runLaunches(t, receiveQoS1, false, launch{writes: wire.PUBCOMP, does: exits(segfault)}, healthy)
	if r.ExitCode() != 1 || len(r.Findings) != 1 || r.Findings[0].Checks[0] != "v5/"+testserver.FirstCheck {
		t.Errorf("exit code %d with %+v", r.ExitCode(), r.Findings)
	}
}

func TestAnExitOfTheApplicationsChoiceIsExcused(t *testing.T) {
	for rule, tc := range map[record.Rule]struct {
		check    string
		launches []launch
	}{
		record.CleanExit:      {"v5/3.1/connect-format", []launch{{writes: wire.PUBLISH, does: exits(0)}}},
		record.ExitAfterError: {"v5/4.13/refused", []launch{healthy, {reads: wire.CONNACK, does: exits(1)}}},
	} {
		r, recorded := runLaunches(t, tc.check, true, tc.launches...)
		excused := func(a record.Attempt) bool { return a.Exit != nil && a.Exit.Excuse.Rule == rule }
		if len(r.Findings) > 0 || !slices.ContainsFunc(recorded.Attempts, excused) {
			t.Errorf("%s: exit code %d with %+v, want an excused exit", rule, r.ExitCode(), r.Findings)
		}
	}
}

func TestADroppedExitIsNoticed(t *testing.T) {
	r, recorded := runLaunches(t, receiveQoS1, false, healthy, crashes, healthy)
	r.Findings = nil
	if problems := hidden.In(recorded, r); len(problems) != 1 {
		t.Errorf("got %q, want the exit", problems)
	}
}

func TestABaselineAcceptsACrash(t *testing.T) {
	r, _ := runLaunches(t, "v5/3.1/first-connection "+receiveQoS1, false, healthy, crashes)
	var recorded, written strings.Builder
	earlier := r
	earlier.Recording = nil // as in the result of an earlier release
	if err := errors.Join(reports.WriteBaseline(&recorded, r), reports.WriteBaseline(&written, earlier)); err != nil {
		t.Fatal(err)
	}
	line := "fail client-crashed " + receiveQoS1
	if !strings.Contains(written.String(), line) {
		t.Fatalf("the baseline lacks %q:\n%s", line, &written)
	}
	released := strings.Replace(written.String(), line, "", 1)
	for baseline, want := range map[string]int{
		written.String(): 0, released: 0, line: 0, "fail client-crashed": 0,
		"fail client-crashed v5/1.5/bom": 1, released + "fail client-exited": 1,
		recorded.String(): 0, strings.Replace(recorded.String(), "crashed exit 139", "crashed exit 134", 1): 1,
	} {
		known, err := reports.ReadBaseline(strings.NewReader(baseline))
		if got := r.WithBaseline("known.txt", known).ExitCode(); err != nil || got != want {
			t.Errorf("exit code %d (%v), want %d with:\n%s", got, err, want, baseline)
		}
	}
}

func TestAnAbsenceAfterAnInconclusiveAttemptIsConfirmed(t *testing.T) {
	silent := launch{defects: []string{"no-puback"}}
	disconnects := launch{reads: wire.PUBLISH, does: closes}
	for want, third := range map[reports.Verdict]launch{
		reports.Fail: silent, reports.Warn: healthy, reports.Inconclusive: disconnects,
	} {
		r, recorded := runLaunches(t, receiveQoS1, false, healthy, disconnects, silent, third)
		if got := verdictOf(r, "v5/MQTT-4.3.2-4"); got != want || len(recorded.Attempts) != 4 {
			t.Errorf("got %s after %d attempts, want %s after 4", got, len(recorded.Attempts), want)
		}
	}
}
