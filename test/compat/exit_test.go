package compat_test

import (
	"bufio"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
)

// serve runs the reference broker until the test ends and returns its URL.
func serve(t *testing.T, flags ...string) string {
	t.Helper()
	cmd := command(t, append([]string{"serve", "--listen", "127.0.0.1:0"}, flags...)...)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test's context kills it
	var said []string
	for in := bufio.NewScanner(out); in.Scan(); said = append(said, in.Text()) {
		if url := regexp.MustCompile(`mqtt://127\.0\.0\.1:\d+`).FindString(in.Text()); url != "" {
			return url
		}
	}
	t.Fatalf("serve names no address: %q", said)
	return ""
}

// listen returns the URL of a server that hands each connection to accept.
func listen(t *testing.T, accept func(net.Conn)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			accept(c)
		}
	}()
	return "mqtt://" + l.Addr().String()
}

func TestExitCodesAreKept(t *testing.T) {
	t.Parallel()
	names := strings.NewReplacer(
		"HEALTHY", serve(t),
		"FAULTY", serve(t, "--defect", "pingresp-flags"),
		"NOT_MQTT", listen(t, func(c net.Conn) { _, _ = c.Write([]byte("HTTP/1.1 400 Bad Request\r\n\r\n")); _ = c.Close() }),
		"FINDING", filepath.Join("testdata", "stored", "findings", "model-qos-too-high.mqr"),
		"MISSING", filepath.Join(t.TempDir(), "missing"),
	)
	for code, calls := range map[int][]string{
		0: {"version", "--version", "explain v5/MQTT-3.3.1-3", "run HEALTHY v5/3.12", "fuzz HEALTHY --max-conversations 5", "replay FINDING"},
		1: {"run FAULTY v5/3.12", "fuzz FAULTY --max-conversations 5 --shrink 100ms", "replay FINDING --defect delivered-at-granted-qos"},
		2: {"no-such-command", "run --no-such-flag", "run --defect no-such-defect", "run --baseline MISSING", "report MISSING", "fuzz", "replay MISSING"},
		3: {"run NOT_MQTT v5/3.12", "fuzz NOT_MQTT", "replay FINDING NOT_MQTT"},
		4: {"run v5/MQTT-4.4.0-1 --defect always-clean"},
		5: {"run v5/3.99", "run v311/3.12 --policy versions=5"},
	} {
		for _, line := range calls {
			t.Run(line, func(t *testing.T) {
				t.Parallel()
				args := strings.Fields(line)
				for i := range args {
					args[i] = names.Replace(args[i])
				}
				exits(t, code, args...)
			})
		}
	}
}

func TestTheAddressMayStandInTheEnvironment(t *testing.T) {
	t.Setenv("MQTTCHECK_URL", serve(t, "--defect", "pingresp-flags"))
	exits(t, 1, "run", "v5/3.12")
}

// TestAnInterruptExits130 interrupts a command once it has connected to a broker.
func TestAnInterruptExits130(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("a process cannot be sent an interrupt on Windows")
	}
	for _, name := range []string{"run", "fuzz"} {
		t.Run(name, func(t *testing.T) {
			connected := make(chan net.Conn, 64)
			cmd := command(t, name, listen(t, func(c net.Conn) { connected <- c }), "--timeout", "1m")
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			ended := make(chan error, 1)
			go func() { ended <- cmd.Wait() }()
			select {
			case c := <-connected:
				defer c.Close()
			case err := <-ended:
				t.Fatalf("it ended without connecting: %v", err)
			}
			if err := cmd.Process.Signal(os.Interrupt); err != nil {
				t.Fatal(err)
			}
			if err := <-ended; cmd.ProcessState.ExitCode() != 130 {
				t.Errorf("it ended with %v, want exit code 130", err)
			}
		})
	}
}
