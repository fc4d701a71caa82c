//go:build unix

package proc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

// actor is the environment variable that makes the test binary a program for
// the tests to start.
const actor = "MQTTCHECK_PROC_TEST"

func TestMain(m *testing.M) {
	switch part, address, _ := strings.Cut(os.Getenv(actor), " "); part {
	case "listen", "child", "stubborn", "saving":
		listen(part, address)
	case "attached", "detached":
		runContainer(address, part == "attached")
	case "reserve":
		port, _ := strconv.Atoi(address)
		fmt.Println(reserve(port))
		os.Exit(0)
	case "fail":
		fmt.Fprintln(os.Stderr, "cannot bind: the moon is in the way")
		os.Exit(7)
	case "silent":
		time.Sleep(time.Hour) // without cgo, the runtime would end an empty select as a deadlock
		os.Exit(0)
	case "noisy":
		line := strings.Repeat("x", 99)
		for range 5000 {
			fmt.Fprintln(os.Stderr, line)
		}
		fmt.Fprintln(os.Stderr, "last words")
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// listen accepts connections until it is killed. A "child" has a child of its
// own and prints its id; a "stubborn" one ignores SIGTERM, and a "saving" one
// takes its time to end on it.
func listen(part, address string) {
	if part == "child" {
		c := exec.Command(os.Args[0])
		c.Env = append(os.Environ(), actor+"=silent")
		c.Stdout, c.Stderr = os.Stdout, os.Stderr
		if err := c.Start(); err != nil {
			panic(err)
		}
		fmt.Printf("child=%d\n", c.Process.Pid)
	}
	if part == "stubborn" {
		signal.Ignore(syscall.SIGTERM)
	}
	if part == "saving" {
		term := make(chan os.Signal, 1)
		signal.Notify(term, syscall.SIGTERM)
		go func() {
			<-term
			time.Sleep(pipeDelay * 3 / 2)
			fmt.Println("saving") // into a closed pipe this is fatal
			if err := os.WriteFile("saved", nil, 0o600); err != nil {
				panic(err)
			}
			os.Exit(0)
		}()
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		panic(err)
	}
	for {
		nc, err := l.Accept()
		if err != nil {
			panic(err)
		}
		_ = nc.Close()
	}
}

// play returns the command of an actor and the address it was given.
func play(t *testing.T, part string) Command {
	t.Helper()
	port, err := FreePort()
	if err != nil {
		t.Fatal(err)
	}
	address := net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	return Command{Args: []string{os.Args[0]}, Env: []string{actor + "=" + part + " " + address}, Address: address, Ready: 20 * time.Second}
}

func start(t *testing.T, c Command) *Process {
	t.Helper()
	p, err := Start(context.Background(), c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Kill() })
	return p
}

// startWithChild starts an actor that has a child. Its port may answer before its output has been read.
func startWithChild(t *testing.T) *Process {
	t.Helper()
	p := start(t, play(t, "child"))
	if !await(time.Minute, nil, func() bool { return strings.HasSuffix(p.Output(), "\n") }) {
		t.Fatalf("the actor has printed no line: %q", p.Output())
	}
	return p
}

func answers(ctx context.Context, address string) bool {
	state, _ := port(address).State(ctx)
	return state == Answers
}

func TestStartWaitsForThePort_Integration(t *testing.T) {
	tier.Integration(t)
	c := play(t, "listen")
	p := start(t, c)
	if !answers(context.Background(), c.Address) {
		t.Fatal("started, but the port is closed")
	}
	if err := p.Alive(); err != nil {
		t.Fatal(err)
	}
	if err := p.Stop(); err != nil {
		t.Fatal(err)
	}
	if err := p.Alive(); err == nil || !strings.Contains(err.Error(), "signal: terminated") {
		t.Fatalf("after Stop Alive says %v", err)
	}
	if answers(context.Background(), c.Address) {
		t.Fatal("stopped, but the port is open")
	}
}

func TestDeathIsNoticedWithItsStatus_Integration(t *testing.T) {
	tier.Integration(t)
	p := start(t, play(t, "listen"))
	if err := syscall.Kill(p.PID(), syscall.SIGSEGV); err != nil {
		t.Fatal(err)
	}
	select {
	case <-p.Done():
	case <-time.After(20 * time.Second):
		t.Fatal("the death was not noticed")
	}
	if err := p.Alive(); err == nil {
		t.Fatal("alive after its death")
	}
	if err := p.Kill(); err != nil {
		t.Fatalf("killing a dead process: %v", err)
	}
}

func TestRestartMakesANewProcess_Integration(t *testing.T) {
	tier.Integration(t)
	for _, kill := range []bool{false, true} {
		p := start(t, play(t, "listen"))
		before := p.PID()
		if err := p.Restart(context.Background(), kill); err != nil {
			t.Fatalf("kill=%v: %v", kill, err)
		}
		if p.PID() == before {
			t.Fatalf("kill=%v: the same process", kill)
		}
		if err := p.Alive(); err != nil {
			t.Fatalf("kill=%v: %v", kill, err)
		}
	}
}

func TestUsageCountsWhatTheProcessTakes_Integration(t *testing.T) {
	tier.Integration(t)
	p := startWithChild(t)
	u, err := p.Usage()
	if err != nil {
		t.Skip(err)
	}
	if u.Memory < 1<<20 || u.Descriptors < 6 || u.Threads < 4 {
		t.Errorf("two processes take %+v", u)
	}
	if !strings.Contains(p.LastOutput(), "child=") {
		t.Errorf("output of this life: %q", p.LastOutput())
	}
	if err := p.Restart(context.Background(), true); err != nil {
		t.Fatal(err)
	}
	if strings.Count(p.LastOutput(), "child=") > 1 || strings.Count(p.Output(), "child=") < 1 {
		t.Errorf("of this life %q, of all %q", p.LastOutput(), p.Output())
	}
	if err := p.Kill(); err != nil {
		t.Fatal(err)
	}
	if u, err := p.Usage(); err == nil {
		t.Errorf("a dead process takes %+v", u)
	}
}

func TestStopKillsWhoIgnoresIt_Integration(t *testing.T) {
	tier.Integration(t)
	c := play(t, "stubborn")
	c.Grace = 100 * time.Millisecond
	p := start(t, c)
	if err := p.Stop(); err != nil {
		t.Fatal(err)
	}
	if err := p.Alive(); err == nil || !strings.Contains(err.Error(), "signal: killed") {
		t.Fatalf("after Stop Alive says %v", err)
	}
}

// underShell makes the program a child of a shell that SIGTERM ends at once.
func underShell(c Command) Command {
	c.Args = append(Shell(`"$0"; true`), c.Args...)
	return c
}

func TestStopWaitsForTheChildOfAShell_Integration(t *testing.T) {
	tier.Integration(t)
	c := underShell(play(t, "saving"))
	c.Dir, c.Grace = t.TempDir(), time.Minute
	if err := start(t, c).Stop(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(c.Dir, "saved")); err != nil {
		t.Errorf("it was not given the time to save: %v", err)
	}
}

func TestStopKillsTheChildOfAShellAfterTheGrace_Integration(t *testing.T) {
	tier.Integration(t)
	c := underShell(play(t, "stubborn"))
	c.Grace = 100 * time.Millisecond
	if err := start(t, c).Restart(context.Background(), false); err != nil {
		t.Fatal(err)
	}
}

func TestKillTakesTheChildrenAlong_Integration(t *testing.T) {
	tier.Integration(t)
	p := startWithChild(t)
	_, rest, ok := strings.Cut(p.Output(), "child=")
	if !ok {
		t.Fatalf("no child in %q", p.Output())
	}
	pid, err := strconv.Atoi(strings.TrimSpace(rest))
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Kill(); err != nil {
		t.Fatal(err)
	}
	// Killed and not yet reaped is dead too.
	deadline := time.Now().Add(20 * time.Second)
	for running(pid) {
		if time.Now().After(deadline) {
			t.Fatalf("the child %d lives on", pid)
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// running tells whether a process is there and no zombie.
func running(pid int) bool {
	status, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "stat"))
	if err != nil {
		return syscall.Kill(pid, 0) == nil && !errors.Is(err, os.ErrNotExist)
	}
	_, after, _ := strings.Cut(string(status), ") ")
	return !strings.HasPrefix(after, "Z")
}

func TestStartFailsWithTheReason_Integration(t *testing.T) {
	tier.Integration(t)
	c := play(t, "fail")
	_, err := Start(context.Background(), c)
	if err == nil || !strings.Contains(err.Error(), "exit 7") || !strings.Contains(err.Error(), "the moon is in the way") {
		t.Fatalf("got %v", err)
	}
	c = play(t, "silent")
	c.Ready = 100 * time.Millisecond
	if _, err := Start(context.Background(), c); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("one that never listens: %v", err)
	}
	if _, err := Start(context.Background(), Command{Args: []string{"/nonexistent/broker"}, Address: "127.0.0.1:1"}); err == nil {
		t.Fatal("a program that does not exist was started")
	}
}

func TestStartRefusesAnAddressInUse(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c := play(t, "listen")
	c.Address = l.Addr().String()
	if _, err := Start(context.Background(), c); !errors.Is(err, ErrInUse) {
		t.Fatalf("got %v", err)
	}
}

func TestOutputIsBounded_Integration(t *testing.T) {
	tier.Integration(t)
	_, err := Start(context.Background(), play(t, "noisy"))
	if err == nil || !strings.Contains(err.Error(), "last words") {
		t.Fatalf("got %v", err)
	}
	var out tail
	for range (maxHead + maxTail) / 50 {
		fmt.Fprintln(&out, strings.Repeat("x", 99))
	}
	fmt.Fprint(&out, "last words")
	text := out.String()
	if len(text) > maxHead+maxTail+100 || !strings.HasSuffix(text, "last words") || !strings.Contains(text, "bytes left out") {
		t.Fatalf("%d bytes, ends %q", len(text), text[len(text)-40:])
	}
}

func TestShellRunsALine(t *testing.T) {
	c := play(t, "listen")
	c.Args = Shell("exec " + os.Args[0] + " # and a comment")
	start(t, c)
}

func TestMosquitto_Integration(t *testing.T) {
	tier.Integration(t)
	Need(t, "mosquitto")
	p, url, err := StartMosquitto(context.Background(), t.TempDir(), "max_keepalive 600")
	if err != nil {
		t.Fatal(err)
	}
	defer p.Kill()
	if !strings.HasPrefix(url, "mqtt://127.0.0.1:") {
		t.Fatalf("URL %q", url)
	}
	if err := p.Restart(context.Background(), true); err != nil {
		t.Fatal(err)
	}
	if err := p.Stop(); err != nil {
		t.Fatal(err)
	}
}

// recorder is a TB that notes how a test would have ended.
type recorder struct{ skipped, failed string }

func (*recorder) Helper()                        {}
func (r *recorder) Skipf(f string, args ...any)  { r.skipped = fmt.Sprintf(f, args...) }
func (r *recorder) Fatalf(f string, args ...any) { r.failed = fmt.Sprintf(f, args...) }

func TestNeedSkipsOrFails(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	t.Setenv("REQUIRE_PROGRAMS", "")
	var r recorder
	Need(&r, "no-such-broker")
	if want := "no-such-broker is not installed: apt-get install -y --no-install-recommends no-such-broker"; r.skipped != want || r.failed != "" {
		t.Fatalf("skipped %q, failed %q", r.skipped, r.failed)
	}
	t.Setenv("REQUIRE_PROGRAMS", "1")
	r = recorder{}
	Need(&r, "no-such-broker")
	if !strings.Contains(r.failed, "REQUIRE_PROGRAMS=1") {
		t.Fatalf("skipped %q, failed %q", r.skipped, r.failed)
	}
}

// TestBusiestIsOneThread: many that have a little to do are not one that never rests.
func TestBusiestIsOneThread(t *testing.T) {
	before := Usage{Wanted: map[string]time.Duration{"a": 5, "b": 7, "ended": 100}}
	after := Usage{Wanted: map[string]time.Duration{"a": 8, "b": 9, "new": 2}}
	if n := after.Busiest(before); n != 3 {
		t.Errorf("the busiest thread worked for %d, not 3", n)
	}
}
