package compat_test

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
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

// freeURL returns the URL of a port for a broker that mqttcheck starts.
func freeURL(t *testing.T) string {
	t.Helper()
	port, err := proc.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint("mqtt://127.0.0.1:", port)
}

// word matches an argument of a line in exits.txt, which may stand in single quotes.
var word = regexp.MustCompile(`'[^']*'|\S+`)

// This test runs the lines of exits.txt: an exit code and the arguments of mqttcheck.
func TestExitCodesAreKept_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	forEach(t, "exits.txt", func(t *testing.T, path string) {
		for _, line := range entries(t, path) {
			t.Run(line, func(t *testing.T) {
				t.Parallel()
				args := word.FindAllString(line, -1)
				code, err := strconv.Atoi(args[0])
				if err != nil {
					t.Fatal(err)
				}
				values := map[string]string{}
				for i := range args {
					args[i] = os.Expand(strings.Trim(args[i], "'"), func(name string) string {
						if values[name] == "" {
							values[name] = placeholder(t, filepath.Dir(path), name)
						}
						return values[name]
					})
				}
				exits(t, code, args[1:]...)
			})
		}
	})
}

// placeholder sets up what $NAME stands for in the exits.txt of a release's folder.
func placeholder(t *testing.T, folder, name string) string {
	switch name {
	case "HEALTHY":
		return serve(t)
	case "FAULTY":
		return serve(t, "--defect", "pingresp-flags")
	case "NOT_MQTT":
		return listen(t, func(c net.Conn) {
			_, _ = c.Write([]byte("HTTP/1.1 400 Bad Request\r\n\r\n"))
			_ = c.Close()
		})
	case "FREE":
		return freeURL(t)
	case "FREE_WS":
		return strings.Replace(freeURL(t), "mqtt:", "ws:", 1)
	case "MQTTCHECK":
		if runtime.GOOS == "windows" {
			t.Skip("the start command is written for a POSIX shell")
		}
		return `"` + binary + `"`
	case "MQTTCHECK_DIR":
		return `"$MQTTCHECK_DIR"` // for the shell of the start command
	case "RELEASE":
		return folder
	case "MISSING":
		return filepath.Join(t.TempDir(), "missing")
	}
	t.Fatalf("there is no placeholder $%s", name)
	return ""
}

// This test interrupts a command once it has connected to a broker.
func TestAnInterruptExits130_Integration(t *testing.T) {
	tier.Integration(t)
	if runtime.GOOS == "windows" {
		t.Skip("a process cannot be sent an interrupt on Windows")
	}
	t.Parallel()
	for _, name := range []string{"run", "probe", "init", "fuzz", "soak"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			connected := make(chan net.Conn, 64)
			cmd := command(t, name, listen(t, func(c net.Conn) { connected <- c }), "--timeout", "1m")
			cmd.Dir = t.TempDir()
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
