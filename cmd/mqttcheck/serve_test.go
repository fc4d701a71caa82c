//go:build unix

package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/nearest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

func TestServeUntilInterrupted_Integration(t *testing.T) {
	tier.Integration(t)
	for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
		t.Run(sig.String(), func(t *testing.T) {
			cmd := program(t, "serve", "--listen", "127.0.0.1:0", "--listen", "mqtt://127.0.0.1:0", "--policy", "sys=none")
			lines, talk := started(t, cmd)
			for range 2 {
				connects(t, listeningOn(t, lines))
			}
			if err := cmd.Process.Signal(sig); err != nil {
				t.Fatal(err)
			}
			if lines.Scan() {
				t.Errorf("and then on stdout: %q", lines.Text())
			}
			if err := cmd.Wait(); err != nil || talk.Len() > 0 {
				t.Errorf("it ended with %v, and said %q", err, talk)
			}
		})
	}
}

func TestServeOverTLSAndWebSocket_Integration(t *testing.T) {
	tier.Integration(t)
	cmd := program(t, "serve", "--listen", "wss://127.0.0.1:0/deep", "--listen", "ws://127.0.0.1:0", "-u", "ann", "-P", "open sesame")
	lines, talk := started(t, cmd)
	for _, flags := range [][]string{{"--insecure"}, nil} {
		if !lines.Scan() {
			t.Fatalf("serve printed no address: %v", lines.Err())
		}
		url := strings.TrimPrefix(lines.Text(), "listening on ")
		if code, _, talk := judge(t, append(flags, url, "v311/3.12", "-u", "ann", "-P", "wrong")...); code != exitBroker || !strings.Contains(talk, "refuses the credentials") {
			t.Errorf("%s with a wrong password: exit %d, %s", url, code, talk)
		}
		if code, _, talk := judge(t, append(flags, url, "v311/3.12", "-u", "ann", "-P", "open sesame")...); code != exitOK {
			t.Errorf("%s: exit %d, %s", url, code, talk)
		}
	}
	_ = cmd.Process.Signal(syscall.SIGTERM)
	if err := cmd.Wait(); err != nil || !strings.Contains(talk.String(), "generated a TLS certificate") {
		t.Errorf("it ended with %v, and said %q", err, talk)
	}
}

func TestServeWritesItsAuthorityForAsLongAsItRuns_Integration(t *testing.T) {
	tier.Integration(t)
	cmd := program(t, "serve", "--listen", "mqtts://127.0.0.1:0")
	folder := t.TempDir()
	cmd.Env = append(cmd.Environ(), "TMPDIR="+folder)
	lines, talk := started(t, cmd)
	if !lines.Scan() {
		t.Fatalf("serve printed no address: %v", lines.Err())
	}
	files, _ := filepath.Glob(filepath.Join(folder, "*.pem"))
	if len(files) != 1 {
		t.Fatalf("serve wrote %q", files)
	}
	url := strings.TrimPrefix(lines.Text(), "listening on ")
	if code, _, talk := judge(t, url, "v311/3.12", "--cafile", files[0]); code != exitOK {
		t.Errorf("exit %d, %s", code, talk)
	}
	_ = cmd.Process.Signal(syscall.SIGTERM)
	if err := cmd.Wait(); err != nil || !strings.Contains(talk.String(), "--cafile "+files[0]) {
		t.Errorf("it ended with %v, and said %q", err, talk)
	}
	if left, _ := filepath.Glob(files[0]); len(left) > 0 {
		t.Errorf("serve left %q", left)
	}
}

// started starts a command, and returns its stdout and its stderr.
func started(t *testing.T, cmd *exec.Cmd) (*bufio.Scanner, *bytes.Buffer) {
	t.Helper()
	talk := new(bytes.Buffer)
	cmd.Stderr = talk
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	return bufio.NewScanner(out), talk
}

// listeningOn reads the next address that serve prints.
func listeningOn(t *testing.T, lines *bufio.Scanner) (address string) {
	t.Helper()
	if !lines.Scan() {
		t.Fatalf("serve printed no address: %v", lines.Err())
	}
	address, ok := strings.CutPrefix(lines.Text(), "listening on mqtt://")
	if !ok || strings.HasSuffix(address, ":0") {
		t.Fatalf("serve printed %q", lines.Text())
	}
	return address
}

// connects demands that a CONNECT is accepted; the connection stays open to the
// end of the test.
func connects(t *testing.T, address string) {
	t.Helper()
	nc, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nc.Close() })
	_ = nc.SetDeadline(time.Now().Add(30 * time.Second))
	if _, err := io.WriteString(nc, "\x10\x0d\x00\x04MQTT\x04\x02\x00\x00\x00\x01a"); err != nil {
		t.Fatal(err)
	}
	answer := make([]byte, 4)
	if _, err := io.ReadFull(nc, answer); err != nil || string(answer) != "\x20\x02\x00\x00" {
		t.Fatalf("CONNACK % x, %v", answer, err)
	}
}

// The lists are read by programs: their form is fixed.
func TestListsOfServe(t *testing.T) {
	var out bytes.Buffer
	printDefects(&out)
	defect := regexp.MustCompile(`^[a-z0-9-]+\t[^\t ]+\t[^\t]+\.\t(run|warn|hook|deep|fuzz|incident|rare|soak)$`)
	lines := strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
	if n := len(lines) - strings.Count(out.String(), "\tFormer name of "); n != len(core.CurrentDefects()) {
		t.Errorf("%d lines for %d defects", n, len(core.CurrentDefects()))
	}
	for _, line := range lines {
		if !defect.MatchString(line) {
			t.Errorf("not the form of a defect: %q", line)
			continue
		}
		for _, key := range strings.Split(strings.Split(line, "\t")[1], ",") {
			if _, ok := normative.Lookup(key); !ok {
				t.Errorf("%q breaks no statement: %q", line, key)
			}
		}
	}
	out.Reset()
	printPolicies(&out)
	policy := regexp.MustCompile(`^[a-z0-9-]+=[A-Za-z0-9.:-]+\t[^\t ]+\t[^\t]+\.$`)
	for line := range strings.Lines(out.String()) {
		if !policy.MatchString(strings.TrimSuffix(line, "\n")) {
			t.Errorf("not the form of a policy: %q", line)
		}
	}
}

func TestNearestNames(t *testing.T) {
	names := []string{"dup-forwarded", "overlap", "retain", "retain-qos0", "sys"}
	for wrong, want := range map[string]string{
		"dup-forwardet": "dup-forwarded", "DUP-FORWARDED": "dup-forwarded", "overlaps": "overlap", "qos0": "retain-qos0", "sy": "sys",
	} {
		if got := nearest.Names(wrong, names); got[0] != want || len(got) != 3 {
			t.Errorf("nearest to %q: %q, want %q first", wrong, got, want)
		}
	}
	if got := fmt.Sprint(normative.Distance("kitten", "sitting"), normative.Distance("", "ab"), normative.Distance("ab", "")); got != "3 2 2" {
		t.Errorf("edits %s, want 3 2 2", got)
	}
}
