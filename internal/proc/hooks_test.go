//go:build unix

package proc

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

// runContainer imitates the client of a container runtime: the broker runs in a session of its
// own, where no signal to the client reaches it, and its id is in the file pid.
func runContainer(address string, attached bool) {
	c := exec.Command(os.Args[0])
	c.Env, c.SysProcAttr = append(os.Environ(), actor+"=listen "+address), &syscall.SysProcAttr{Setsid: true}
	if err := c.Start(); err != nil {
		panic(err)
	}
	if err := errors.Join(os.WriteFile("new", []byte(strconv.Itoa(c.Process.Pid)), 0o600), os.Rename("new", "pid")); err != nil {
		panic(err)
	}
	if attached && c.Wait() != nil {
		os.Exit(128 + int(c.ProcessState.Sys().(syscall.WaitStatus).Signal()))
	}
	os.Exit(0)
}

// The hooks for runContainer. Each leaves a line in the file log.
const (
	awaitID       = "until test -e pid; do sleep 0.01; done; "
	stopContainer = awaitID + "echo stop >>log; kill $(cat pid) && rm pid"
	killContainer = awaitID + "echo kill >>log; kill -9 $(cat pid) && rm pid"
)

// container returns the command for a broker in a container, which the test removes in any case.
func container(t *testing.T, part, stop, kill string) Command {
	t.Parallel()
	c, hooks := play(t, part), Hooks{Stop: stop, Kill: kill}.Command()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	c.Args, c.Stop, c.Kill, c.Dir = []string{self}, hooks.Stop, hooks.Kill, t.TempDir()
	t.Cleanup(func() {
		if pid, err := strconv.Atoi(read(c, "pid")); err == nil {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	})
	return c
}

func read(c Command, name string) string {
	text, _ := os.ReadFile(filepath.Join(c.Dir, name))
	return strings.Join(strings.Fields(string(text)), " ")
}

// A stop command such as docker stop -t 1 kills before the grace period is over.
func TestAStopCommandThatKillsIsForced_Integration(t *testing.T) {
	tier.Integration(t)
	for name, k := range map[string]struct {
		stop   string
		forced bool
	}{"SIGTERM": {stopContainer, false}, "SIGKILL": {killContainer, true}} {
		t.Run(name, func(t *testing.T) {
			c := container(t, "attached", k.stop, "")
			c.Grace = time.Hour
			wantForced(t, start(t, c), k.forced)
		})
	}
}

func TestAStopThatIsIgnoredIsForced_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	c := play(t, "listen")
	c.Grace = time.Hour
	wantForced(t, start(t, c), false)
	c = play(t, "stubborn")
	c.Grace = 10 * time.Millisecond
	wantForced(t, start(t, c), true)
}

func wantForced(t *testing.T, p *Process, want bool) {
	t.Helper()
	told := !want
	err := p.RestartWith(t.Context(), false, func(forced bool) { told = forced })
	if err != nil || told != want || p.Forced() != want {
		t.Errorf("forced: told %v, asked %v, want %v; %v", told, p.Forced(), want, err)
	}
}

func TestHooksDriveAContainer_Integration(t *testing.T) {
	tier.Integration(t)
	for _, part := range []string{"attached", "detached"} {
		t.Run(part, func(t *testing.T) {
			c := container(t, part, stopContainer, killContainer)
			c.Say = func(line string) {
				if strings.HasPrefix(line, "warning") {
					t.Error(line)
				}
			}
			p := start(t, c)
			for _, kill := range []bool{false, true} {
				if err := errors.Join(p.Restart(t.Context(), kill), p.Alive()); err != nil {
					t.Fatalf("kill=%v: %v", kill, err)
				}
			}
			p.Close()
			if got := read(c, "log"); got != "stop kill stop" || answers(t.Context(), c.Address) {
				t.Errorf("the hooks that ran are %q, and the port is open: %v", got, answers(t.Context(), c.Address))
			}
			if p.Restart(t.Context(), false) == nil {
				t.Error("it was started again after Close")
			}
		})
	}
}

func TestTheDeathOfADetachedBrokerIsNoticed_Integration(t *testing.T) {
	tier.Integration(t)
	c := container(t, "detached", "exit 1", "exit 1")
	p := start(t, c)
	if err := c.hook("kill", Shell(killContainer), nil); err != nil {
		t.Fatal(err)
	}
	if !await(time.Minute, nil, func() bool { return p.Alive() != nil }) {
		t.Fatal("it counts as alive")
	}
	if err := p.Stop(); err != nil {
		t.Errorf("a hook that fails on a dead broker is an error: %v", err)
	}
}

func TestAHookThatFailsIsNamedAndTheOtherEndsTheBroker_Integration(t *testing.T) {
	tier.Integration(t)
	for _, tc := range []struct {
		name, stop, kill string
		killing          bool
		want             string
	}{
		{"stop fails", "echo no such container; exit 4", killContainer, false, "the stop command failed (exit 4); it said: no such container"},
		{"stop hangs", "sleep 600", killContainer, false, "the stop command did not return within"},
		{"stop does nothing", "true", killContainer, false, "after the stop command: check that --stop ends it"},
		{"kill fails", stopContainer, "exit 5", true, "the kill command failed (exit 5)"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := container(t, "detached", tc.stop, tc.kill)
			p := start(t, c)
			if tc.name == "stop hangs" || tc.name == "stop does nothing" {
				// The bounds are short for the first hook only, which is not going to succeed.
				if p.command.Grace = 50 * time.Millisecond; tc.name == "stop hangs" {
					p.command.Ready = 50 * time.Millisecond
				}
				_, err := p.stopInOrder(p.current())
				if p.command.Ready, p.command.Grace = c.Ready, DefaultGrace; err == nil || !strings.Contains(err.Error(), tc.want) {
					t.Errorf("got %v, want %q", err, tc.want)
				}
				return
			}
			if err := p.Restart(t.Context(), tc.killing); err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("got %v, want %q", err, tc.want)
			}
			if !await(time.Minute, nil, func() bool { return !answers(t.Context(), c.Address) }) {
				t.Error("the broker is left running")
			}
		})
	}
}

// A forwarder accepts connections long before the broker behind it answers.
func TestAnInterruptedStartRemovesTheContainer_Integration(t *testing.T) {
	tier.Integration(t)
	c := container(t, "detached", stopContainer, "")
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	c.Listeners = []Listener{{Name: "forwarder", State: func(ctx context.Context) (State, string) {
		if read(c, "pid") == "" {
			return Closed, ""
		}
		interrupt()
		return Accepts, ""
	}}}

	_, err := Start(ctx, c)

	if !errors.Is(err, context.Canceled) || read(c, "log") != "stop" {
		t.Errorf("got %v, and the hooks that ran are %q", err, read(c, "log"))
	}
}

func TestAStartCommandThatReturnsNeedsAStopCommand_Integration(t *testing.T) {
	tier.Integration(t)
	c := play(t, "listen")
	c.Args = Shell("true")
	if _, err := Start(t.Context(), c); err == nil || !strings.Contains(err.Error(), "add --stop") {
		t.Errorf("got %v", err)
	}
}

func TestTheScratchFolderLastsUntilClose_Integration(t *testing.T) {
	tier.Integration(t)
	c := play(t, "listen")
	c.Scratch, c.Args = true, append(Shell(`echo life >>"$MQTTCHECK_DIR/lives"; exec "$0"`), c.Args...)
	p := start(t, c)
	if err := p.Restart(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	lives := read(Command{Dir: p.scratch}, "lives")
	p.Close()
	if _, err := os.Stat(p.scratch); lives != "life life" || err == nil {
		t.Errorf("it had %q, and is still there: %v", lives, err == nil)
	}
}

func TestAnotherUserCanWriteToTheScratchFolder_Integration(t *testing.T) {
	tier.Integration(t)
	c := play(t, "listen")
	c.Scratch = true
	p := start(t, c)
	defer p.Close()
	for dir, want := range map[string]os.FileMode{p.home: 0o711, p.scratch: 0o777} {
		if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: %v, %v; want the mode %v", dir, info, err, want)
		}
	}
}

func TestTheStartCommandMayCleanUpAfterTheKillCommand_Integration(t *testing.T) {
	tier.Integration(t)
	c := play(t, "listen")
	c.Dir, c.Grace = t.TempDir(), time.Minute
	c.Args = append(Shell(`mkdir name || exit 1; "$0" & echo $! >pid; wait; sleep 0.3; rmdir name`), c.Args...)
	c.Kill = Shell(`until test -s pid; do sleep 0.01; done; kill -9 $(cat pid)`)
	if err := start(t, c).Restart(t.Context(), true); err != nil {
		t.Error(err)
	}
}
