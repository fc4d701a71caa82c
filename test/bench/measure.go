package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/footprint"
)

// measurement is what one run has cost, and what it has found.
type measurement struct {
	wall        time.Duration
	cpu         time.Duration // user and system time of mqttcheck and all its descendants
	peak        footprint.Footprint
	connections int
	outcome
}

// outcome is what a run has found.
type outcome struct {
	scenarios int      // how many were played
	failed    []string // the keys of the failed statements
	failures  int      // the findings that fail the run
	scripts   int      // the findings that have a script
	phases    []phase
}

// phase is an element of run.phases in a result.
type phase struct {
	Name       string
	StartMs    float64
	DurationMs float64
}

// measure runs a program once on a new mosquitto, whose configuration goes into the folder work.
// The result and the output of the run are kept as stem.json and stem.log.
func measure(ctx context.Context, program string, how mode, work, stem string) (measurement, error) {
	resultFile, logFile := stem+".json", stem+".log"
	if err := os.Remove(resultFile); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return measurement{}, err
	}
	log, err := os.Create(logFile)
	if err != nil {
		return measurement{}, err
	}
	defer log.Close()

	// Logging each connection would take processor time from the run.
	broker, url, err := proc.StartMosquitto(ctx, work, "log_type error")
	if err != nil {
		return measurement{}, err
	}
	defer func() { _ = broker.Stop() }()

	args := append([]string{"run", url, "--exclusive", "--json", resultFile}, how.flags...)
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "MQTTCHECK_") })
	m, err := costOf(cmd, broker.PID())
	if err != nil {
		return m, err
	}
	if ctx.Err() != nil {
		return m, errors.New("interrupted")
	}
	result, err := os.ReadFile(resultFile)
	if err == nil {
		m.outcome, err = parseOutcome(result)
	}
	if err != nil {
		return m, fmt.Errorf("%w; mqttcheck ended with %s, and its output is in %s", err, cmd.ProcessState, logFile)
	}
	return m, nil
}

// costOf runs a command to its end, whatever its exit code. The broker must be the only other child of this process.
func costOf(cmd *exec.Cmd, brokerPID int) (m measurement, err error) {
	before, err := openedConnections()
	if err != nil {
		return m, err
	}
	began := time.Now()
	if err := cmd.Start(); err != nil {
		return m, err
	}
	peak := footprint.Watch(cmd.Process.Pid, footprint.AllGenerations)
	err = cmd.Wait()
	m.wall = time.Since(began)
	m.peak = peak()
	if cmd.ProcessState == nil {
		return m, err
	}
	m.cpu = cpuTime(cmd.ProcessState) + endOrphans(brokerPID)
	after, err := openedConnections()
	m.connections = after - before
	return m, err
}

// cpuTime includes the descendants that the process has waited for.
func cpuTime(state *os.ProcessState) time.Duration { return state.UserTime() + state.SystemTime() }

// endOrphans ends the descendants that mqttcheck has not waited for, and returns their CPU time.
// After [proc.AdoptOrphans] they are children of this process.
func endOrphans(brokerPID int) (cpu time.Duration) {
	for {
		orphans := slices.DeleteFunc(footprint.Children(os.Getpid()), func(pid int) bool { return pid == brokerPID })
		if len(orphans) == 0 {
			return cpu
		}
		orphan, _ := os.FindProcess(orphans[0]) // it cannot fail on Linux
		_ = orphan.Kill()
		state, err := orphan.Wait()
		if err != nil {
			return cpu
		}
		cpu += cpuTime(state)
	}
}

// openedConnections returns how many TCP connections all programs of the machine have opened so far.
func openedConnections() (int, error) {
	snmp, err := os.ReadFile("/proc/net/snmp")
	if err != nil {
		return 0, err
	}
	return parseActiveOpens(string(snmp))
}

// parseActiveOpens reads /proc/net/snmp, which has a line of names and a line of values for each protocol.
func parseActiveOpens(snmp string) (int, error) {
	var rows [][]string
	for line := range strings.Lines(snmp) {
		if strings.HasPrefix(line, "Tcp:") {
			rows = append(rows, strings.Fields(line))
		}
	}
	if len(rows) == 2 {
		column := slices.Index(rows[0], "ActiveOpens")
		if column >= 0 && column < len(rows[1]) {
			return strconv.Atoi(rows[1][column])
		}
	}
	return 0, errors.New("/proc/net/snmp has no counter ActiveOpens")
}

// parseOutcome reads a result.json of any commit. A run that ended early is an error, because it would look cheap.
func parseOutcome(data []byte) (outcome, error) {
	var result struct {
		Run struct {
			Partial       bool
			PartialReason string
			Scenarios     struct{ Played int }
			Phases        []phase
		}
		Statements []struct{ ID, Verdict string }
		Findings   []struct{ Severity, Script string }
	}
	if err := json.Unmarshal(data, &result); err != nil {
		return outcome{}, err
	}
	if result.Run.Partial {
		return outcome{}, fmt.Errorf("the run ended early: %s", result.Run.PartialReason)
	}
	o := outcome{scenarios: result.Run.Scenarios.Played, phases: result.Run.Phases}
	for _, s := range result.Statements {
		if s.Verdict == "fail" {
			o.failed = append(o.failed, s.ID)
		}
	}
	for _, f := range result.Findings {
		if f.Severity == "failure" || f.Severity == "critical" {
			o.failures++
		}
		if f.Script != "" {
			o.scripts++
		}
	}
	return o, nil
}
