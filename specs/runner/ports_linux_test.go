package runner_test

import (
	"io"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// settings is the folder of the settings for TCP in a network namespace.
const settings = "/proc/sys/net/ipv4/"

// fewPorts is a range of 4,096 local ports.
const fewPorts = "50000 54095"

// withFewPorts runs the calling test once more, in a network namespace that has fewPorts and reuses none. It returns
// true there, and false in the first test.
func withFewPorts(t *testing.T) (inside bool) {
	const marker = "MQTTCHECK_TEST_IN_NAMESPACE"
	if os.Getenv(marker) != "" {
		raiseLoopback(t)
		if err := os.WriteFile(settings+"tcp_tw_reuse", []byte("0"), 0); err != nil {
			t.Skip(err)
		}
		setting(t, "ip_local_port_range", fewPorts)
		return true
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run", "^"+t.Name()+"$", "-depth", *wholeAt)
	cmd.Env = append(os.Environ(), marker+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	out, err := cmd.CombinedOutput()
	switch {
	case cmd.Process == nil, err == nil && strings.Contains(string(out), "--- SKIP"):
		t.Skipf("this system gives the test no network namespace: %v %s", err, out)
	case err != nil:
		t.Errorf("%v\n%s", err, out)
	default:
		t.Logf("%s", out)
	}
	return false
}

func raiseLoopback(t *testing.T) {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(socket)
	lo, err := unix.NewIfreq("lo")
	if err != nil {
		t.Fatal(err)
	}
	lo.SetUint16(unix.IFF_UP)
	if err := unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, lo); err != nil {
		t.Skip(err)
	}
}

func setting(t *testing.T, name, value string) {
	if err := os.WriteFile(settings+name, []byte(value), 0); err != nil {
		t.Error(err)
	}
}

// portThief leaves the clients of a run no port: first during the profile, and again when the scenarios are under way.
// It reads the progress of the run, and gives the ports back some time after each remark on the shortage.
type portThief struct {
	t      *testing.T
	broker *reference.Broker
	begun  *atomic.Bool // the checks have
	io.Writer
}

// take leaves only the broker's own port in the range.
func (p portThief) take() {
	port := p.broker.URL()[strings.LastIndex(p.broker.URL(), ":")+1:]
	setting(p.t, "ip_local_port_range", port+" "+port)
}

func (p portThief) takeFromScenarios() {
	const underWay = 10 // Sessions
	for len(p.broker.Holding().Sessions) < underWay && p.t.Context().Err() == nil {
		time.Sleep(time.Millisecond)
	}
	p.take()
}

func (p portThief) Write(line []byte) (int, error) {
	switch text := string(line); {
	case strings.Contains(text, sockerr.Remark):
		time.AfterFunc(2*time.Second, func() { setting(p.t, "ip_local_port_range", fewPorts) })
	case strings.HasPrefix(text, "0/") && !p.begun.Swap(true):
		go p.takeFromScenarios()
	}
	return p.Writer.Write(line)
}

// With -depth, the whole suite uses up the ports by itself, and the test takes minutes.
func TestARunWaitsForLocalPorts_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	if !withFewPorts(t) {
		return
	}
	remarks := 1
	broker := brokertest.Reference(t, reference.Options{})
	var talk strings.Builder
	c := runner.Config{URL: broker.URL(), Exclusive: true, Progress: &talk, Depth: probe.Depth(*wholeAt)}
	if *wholeAt == "" {
		c.Select = []string{"v311/3.1", "v5/journey/queued", "v5/sequence/retain-handling"}
		c.Timeout = 10 * time.Second
		c.MaxTime = 3 * time.Minute
		thief := portThief{t, broker, new(atomic.Bool), &talk}
		thief.take()
		c.Progress = thief
		remarks = 2
	}

	r, err := runner.Run(t.Context(), c)

	if err != nil || r.ExitCode() != 0 || len(r.Findings)+len(r.Leftovers) > 0 || r.Run.Scenarios.Unplayed > 0 {
		t.Errorf("%v: exit code %d, findings %+v, leftovers %+v, %+v\n%s", err, r.ExitCode(), r.Findings, r.Leftovers, r.Run.Scenarios, &talk)
	}
	for _, s := range r.Statements {
		for _, check := range s.Checks {
			if check.Verdict == reports.Inconclusive || check.Verdict == reports.Error {
				t.Errorf("%s is %s: %s", check.ID, check.Verdict, check.Reason)
			}
		}
	}
	if said := talk.String(); strings.Count(said, sockerr.Remark) < remarks || strings.Contains(said, "rejects clients") {
		t.Errorf("the run should name the shortage, and no fault of the broker:\n%s", said)
	}
	brokertest.HoldsNothing(t, broker)
	t.Logf("%.0f s for %+v", r.Run.DurationMs/1000, r.Run.Scenarios)
}
