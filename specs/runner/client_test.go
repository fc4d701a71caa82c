//go:build unix

package runner_test

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// badClientArg makes the test binary a program that connects and then misbehaves.
const badClientArg = "__bad_client"

func init() {
	if len(os.Args) != 4 || os.Args[1] != badClientArg {
		return
	}
	fmt.Println("bad client with password hunter2hunter2")
	nc, err := net.Dial("tcp", "127.0.0.1:"+os.Args[3])
	if err != nil {
		os.Exit(9)
	}
	user := "ann-the-user"
	send := func(p wire.Packet) bool {
		_, err := nc.Write(p.Append(nil, wire.V311))
		return err == nil
	}
	send(wire.Connect{ClientID: "bad", Username: &user, Password: []byte("hunter2hunter2")})
	switch os.Args[2] {
	case "exits":
		_, _ = io.ReadFull(nc, make([]byte, 4))
		os.Exit(7)
	case "crashes":
		_, _ = io.ReadFull(nc, make([]byte, 4))
		debug.SetTraceback("crash")
		panic("no such login: hunter2hunter2")
	case "floods":
		for i := 0; i < 1_000_000 && send(wire.Publish{Topic: "t", Payload: "x"}); i++ {
		}
	case "lies":
		send(wire.Raw("\x30\xff\xff\xff\x7f"))
	}
	time.Sleep(time.Minute) // the program hangs until mqttcheck ends it
	os.Exit(0)
}

func TestAProgramThatCannotBeTestedIsNamedWithItsOutput_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	bad := func(how string) string { return fmt.Sprintf("'%s' %s %s {port}", os.Args[0], badClientArg, how) }
	for name, tc := range map[string]struct{ command, want string }{
		"is not found": {"no-such-program {url}", "did not connect; the program exited (exit 127)"},
		"never connects": {"echo waiting at {host}:{port}; sleep 60",
			"did not connect within 3s\nIts output ends with:\n  waiting at 127.0.0.1:"},
		"exits":  {bad("exits"), "the program exited (exit 7)\nIts output ends with:\n  bad client with password ***"},
		"hangs":  {bad("hangs"), "it seems to hang\nIts output ends with:\n  bad client"},
		"floods": {bad("floods"), "floods the server"},
		"lies":   {bad("lies"), "floods the server"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := runner.ClientConfig{Start: tc.command, Versions: []string{"3.1.1"}, Timeout: time.Second}
			if name == "never connects" {
				c.StartTimeout = 3 * time.Second
			}
			c.Reports.JSON = filepath.Join(t.TempDir(), "result.json")
			_, err := runner.RunClient(t.Context(), c)
			if !errors.Is(err, runner.ErrNoClient) || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("got %v, want ErrNoClient with %q", err, tc.want)
			}
			if stored, _ := os.ReadFile(c.Reports.JSON); !bytes.Contains(stored,
				[]byte(`"exitCode": 3`)) || bytes.Contains(stored, []byte("hunter2")) {
				t.Error("the result lacks exit code 3, or has the password")
			}
		})
	}
}

func TestNoProcessOfAProgramIsLeftBehind_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	dir := t.TempDir()
	stubborn := func(name string) string {
		return fmt.Sprintf(`sh -c 'trap "" TERM; echo $$ > %s/%s; sleep 60'`, dir, name)
	}
	command, names := ": {port}; "+stubborn("child")+" & ", []string{"child"}
	if runtime.GOOS == "linux" {
		command, names = command+"setsid "+stubborn("detached")+" & ", append(names, "detached")
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	pids := make(chan int, len(names))
	go func() {
		defer cancel()
		for _, name := range names {
			for ctx.Err() == nil {
				text, _ := os.ReadFile(filepath.Join(dir, name))
				if pid, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil {
					pids <- pid
					break
				}
				time.Sleep(10 * time.Millisecond) // polls for the file of another process
			}
		}
	}()
	if _, err := runner.RunClient(ctx, runner.ClientConfig{Start: command + "wait",
		Versions: []string{"5"}}); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want an interruption", err)
	}
	for range names {
		if pid := <-pids; syscall.Kill(pid, 0) == nil {
			t.Errorf("process %d is still there", pid)
		}
	}
}

func TestTheReferenceClientPassesAsAProgram_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	c := runner.ClientConfig{Transport: "wss", Select: []string{"v311/4.4/send/qos2-after-pubrel", "v5/6"}}
	if err := embedded.UseClient(&c, nil, nil); err != nil {
		t.Fatal(err)
	}
	if result := runner.TestClient(t, c); result.Summary.Checks != 5 {
		t.Errorf("%d checks ran, want 5", result.Summary.Checks)
	}
}

func TestACrashAtTheStartIsNotTakenForAMissingVersion_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	for ending, want := range map[string]int{"kill -SEGV $$": 3, "echo panic: nil map; exit 2": 3, "echo no 5.0; exit 2": 0} {
		c := runner.ClientConfig{Select: []string{"v311/1.5/bom", "v5/1.5/bom"}}
		if err := embedded.UseClient(&c, nil, nil); err != nil {
			t.Fatal(err)
		}
		c.Start = "if test {version} = 5; then\n" + ending + "\nfi; " + c.Start
		result, err := runner.RunClient(t.Context(), c)
		counts := result.Summary.ByVerdict
		if err != nil || result.ExitCode() != want || (counts.Unsupported > 0) != (want == 0) || counts.Pass == 0 {
			t.Errorf("%s: exit code %d with %+v: %v", ending, result.ExitCode(), counts, err)
		}
	}
}

func TestAProgramThatCrashesOnceFails_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	c := runner.ClientConfig{Select: []string{"v311/4.3.2/receive"}}
	if err := embedded.UseClient(&c, nil, nil); err != nil {
		t.Fatal(err)
	}
	const secondLaunch = "ulimit -c 0; echo >> '%s/launches'; test $(wc -l < '%[1]s/launches') = 2"
	c.Start = fmt.Sprintf(secondLaunch+" && exec '%s' %s crashes {port}; %s", t.TempDir(), os.Args[0], badClientArg, c.Start)

	result, err := runner.RunClient(t.Context(), c)

	if err != nil || result.ExitCode() != 1 || len(result.Findings) != 1 {
		t.Fatalf("exit code %d (%v) with %+v", result.ExitCode(), err, result.Findings)
	}
	if f := result.Findings[0]; f.Kind != "client-crashed" || !strings.Contains(f.Output, "no such login: ***") {
		t.Errorf("got %+v, want a crash with its masked output", f)
	}
}

func freePort(t *testing.T) string {
	t.Helper()
	port, err := proc.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	return strconv.Itoa(port)
}

// sensor is a device of MQTT 5.0 that publishes once on each connection, with a wrong DUP flag, and subscribes to
// nothing. Each of its strings is a secret.
func sensor(ctx context.Context, port string) {
	user := "SECRET-user"
	tag := wire.Properties{{ID: wire.UserProperty, Pair: [2]string{"SECRET-name", "SECRET-value"}}}
	packets := wire.Bytes(wire.V5,
		wire.Connect{
			ClientID: "SECRET-id", CleanStart: true, Username: &user, Password: []byte("SECRET-password"), Properties: tag,
			Will: &wire.Will{Topic: "wills/SECRET-will", Payload: []byte("SECRET-last"), Properties: tag},
		},
		wire.Publish{Dup: true, Topic: "sensors/SECRET-key", Payload: "SECRET-reading", Properties: tag},
		wire.Publish{Topic: "SECRET-user/state", Payload: "SECRET-state"})
	for ctx.Err() == nil {
		if nc, err := net.Dial("tcp", "127.0.0.1:"+port); err == nil {
			_, _ = nc.Write(packets)
			_ = nc.SetDeadline(time.Now().Add(20 * time.Second))
			_, _ = io.Copy(io.Discard, nc)
			_ = nc.Close()
		}
		time.Sleep(20 * time.Millisecond) // the device's delay before it reconnects
	}
}

func TestADeviceIsTestedWithoutShowingItsSecrets_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	port, dir := freePort(t), t.TempDir()
	go sensor(t.Context(), port)
	var progress bytes.Buffer
	c := runner.ClientConfig{
		Listen: port, Timeout: 500 * time.Millisecond, Progress: &progress,
		Select: []string{"v311/3.3/publish-format", "v5/3.3/publish-format", "v5/1.5/bom"},
		Reports: runner.Reports{
			JSON: filepath.Join(dir, "r.json"), JUnit: filepath.Join(dir, "r.xml"), HTML: filepath.Join(dir, "r.html"),
			Markdown: filepath.Join(dir, "r.md"),
		},
	}
	result, err := runner.RunClient(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]reports.Verdict{"v5/MQTT-3.3.1-2": reports.Fail, "v5/MQTT-1.5.4-3": reports.Skip}
	if !slices.Equal(result.Run.Versions, []string{"v5"}) {
		t.Errorf("the versions are %v, want that of the device", result.Run.Versions)
	}
	for _, s := range result.Statements {
		if verdict, ok := want[s.ID]; ok && s.Verdict != verdict || s.Verdict == reports.Skip && !strings.Contains(s.Reason, "echo client") {
			t.Errorf("%s is %s: %s", s.ID, s.Verdict, s.Reason)
		}
	}
	for _, line := range []string{"listening at mqtt://127.0.0.1:" + port,
		"v5/3.3/publish-format: waiting for the client to connect"} {
		if !strings.Contains(progress.String(), line) {
			t.Errorf("the progress lacks %q:\n%s", line, &progress)
		}
	}
	for _, path := range []string{c.Reports.JSON, c.Reports.JUnit, c.Reports.HTML, c.Reports.Markdown} {
		report, _ := os.ReadFile(path)
		if !bytes.Contains(report, []byte("sensors/")) {
			t.Errorf("%s lacks the packet", path)
		}
		if bytes.Contains(report, []byte("SECRET")) || bytes.Contains(report, []byte(hex.EncodeToString([]byte("SECRET")))) {
			t.Errorf("%s has a secret", path)
		}
	}
}

func TestListeningEndsAtTheTimeLimit_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	_, err := runner.RunClient(t.Context(), runner.ClientConfig{Listen: freePort(t), MaxTime: time.Second})
	if !errors.Is(err, runner.ErrNoClient) || !strings.Contains(err.Error(), "within --max-time 1s") {
		t.Errorf("got %v, want ErrNoClient for the time", err)
	}
}
