package campaign

import (
	"context"
	"errors"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/auth"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// actions has for each kind of action a defect that no test case shows without it: the name of its
// finding, and what is left of that action in the minimised script.
var actions = []struct{ action, defect, finding, left string }{
	{"keep-alive", "keep-alive-ignored", "model-keep-alive-ignored", "pause "},
	{"heartbeat", "only-pings-keep-alive", "model-closed-for-nothing", "pause "},
	{"message-expiry", "expiry-ignored", "model-expired-message", "pause "},
	{"session-expiry", "expiry-runs-on", "model-", "pause "},
	{"will-delay", "will-despite-return", "model-will-after-return", "pause "},
	{"alias", "alias-never-changed", "model-", `23 00 0[12a]`},
	{"will-properties", "will-keeps-user-properties-only", "model-property-", "will"},
	{"disconnect-properties", "disconnect-expiry-ignored", "model-session-", "DISCONNECT.*Session Expiry"},
	{"auth", "auth-method-twice", "format-", `"mqttcheck-hmac"`},
	{"full-queue", "retained-flag-within-window", "model-retain", "RETAIN 1"},
	{"late-acknowledgement", "quota-lost-by-expiry", "model-", " ack"},
	{"slow-reader", "crash-slow-reader", "crash-", " stall "},
	{"many-clients", "crash-many-subscribers", "crash-", `(?s)(CONNECT.*){17}`},
	{"restart", "restart-drops-user-properties", "model-property-user-property", "restart\n"},
	{"websocket", "ws-fragments-lost", "", `frames binary\+more`},
}

func TestEachActionFindsADefect(t *testing.T) {
	long(t)
	for _, a := range actions {
		t.Run(a.action, func(t *testing.T) {
			o := Options{Seed: 1, Duration: 10 * time.Minute, Shrink: time.Minute}
			o.Address, o.Start, o.Login = brokerFor(t, a.action, a.defect)
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			var once sync.Once
			var found finding.File
			o.Found = func(f finding.File) {
				t.Log("found", f.ID)
				if strings.HasPrefix(f.Oracle+"-"+f.Key, a.finding) && regexp.MustCompile(a.left).MatchString(f.Script.String()) {
					once.Do(func() { found = f; stop() })
				}
			}
			s, err := Run(ctx, o)
			if err != nil || found.Script == nil {
				t.Fatalf("not found in %d test cases: %v; found: %v", s.Conversations, err, s.Seen)
			}
			t.Logf("%s after %d test cases and %.0f s: %d packets, %s, %s\n%s", found.ID, s.Conversations, s.Seconds, found.Script.Packets(), found.Minimised, found.Recurs, found.About)
			read, err := finding.Read(strings.NewReader(string(found.Format())))
			if err != nil {
				t.Fatal(err)
			}
			again, err := Replay(t.Context(), read, ReplayOptions{Address: o.Address, Start: o.Start, Login: o.Login})
			if err != nil || !again.Happened {
				t.Errorf("it does not happen again: %v\n%s", err, found.Script)
			}
		})
	}
}

// brokerFor starts a reference broker that has a defect, and what an action needs.
func brokerFor(t *testing.T, action, defect string) (address wire.Address, command *Command, login *play.Login) {
	o := reference.Options{Defects: []string{defect}}
	switch {
	case action == "restart":
		address, command = child(t, defect, "data="+t.TempDir())
		return address, command, nil
	case needsProcess(t, defect):
		address, command = child(t, defect)
		return address, command, nil
	case action == "websocket":
		o.Listen = []string{"ws://127.0.0.1:0"}
	case action == "auth":
		o.Policies = map[string]string{"auth-secret": reference.AuthSecret}
		login = &play.Login{Enhanced: auth.Methods{{Name: reference.AuthMethod, Password: reference.AuthSecret}}}
	}
	return start(t, network.System, o), nil, login
}

// The only test case of the campaign restarts the broker, which is no incident.
func TestARestartInAScriptIsNoCrash_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	o := Options{Seed: 1, First: 128, Most: 1, Patience: generous, timing: quick()}
	o.timing.onlyQuick = false
	starts := t.TempDir() + "/starts"
	o.Address, o.Start = child(t)
	o.Start.Args = []string{"sh", "-c", `echo >>"$0"; exec "$1"`, starts, o.Start.Args[0]}
	s, err := Run(t.Context(), o)
	lines, _ := os.ReadFile(starts)
	if err != nil || s.Conversations != 1 || s.Restarts != 0 || len(s.Findings) > 0 || len(lines) < 2 {
		t.Errorf("%d test cases, %d starts, %d after a crash, findings %v: %v", s.Conversations, len(lines), s.Restarts, s.Seen, err)
	}
}

// A worker goes on while slow test cases wait, also when there is no room for more.
func TestASlowTestCaseHoldsUpNoWorker(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		c, err := begin(t.Context(), Options{Address: start(t, nw, reference.Options{}), Workers: 1, Patience: generous, timing: quick()})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		for range mostSlow + 1 {
			c.dispatch(ctx, generate.Case{Script: script.Script{{Op: script.Pause, Pause: time.Hour}}})
		}
		c.dispatch(ctx, c.gen.Case(1))
		if done, waiting := c.snapshot().Conversations, len(c.slowRoom); done != 1 || waiting != mostSlow {
			t.Errorf("%d test cases are done, and %d wait", done, waiting)
		}
		cancel()
		c.slow.Wait()
	})
}

func TestReplaySaysWhatAScriptNeeds(t *testing.T) {
	for want, step := range map[error]script.Step{ErrNeedsRestart: {Op: script.Restart}, ErrNeedsWebSocket: {Op: script.Send, Frames: []script.Frame{{}}}} {
		if _, err := Replay(t.Context(), finding.File{Script: script.Script{step}}, ReplayOptions{}); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}
