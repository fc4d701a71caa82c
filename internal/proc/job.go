package proc

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// job is one execution of a command, with all its descendants.
type job struct {
	pid    int
	output *tail
	done   chan struct{} // closed when the command itself has ended
	err    error         // of Wait; valid once done is closed

	mu    sync.Mutex
	group group
	empty bool // no process is left, so the id of the group may be another's by now
}

// launch starts a command in a group of its own, and copies its output to all. If masked is not nil, it
// receives the output without secrets. The output is read for as long as any process writes it:
// exec.Cmd would close the pipe after the leader has ended, and a broker that logs while it
// shuts down would die of SIGPIPE.
func (c Command) launch(args []string, all, masked io.Writer) (*job, error) {
	in, out, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer out.Close()
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = c.Dir, append(os.Environ(), c.Env...), out, out
	j := &job{output: &tail{secrets: c.secrets()}, done: make(chan struct{})}
	if j.group, err = startGroup(cmd); err != nil {
		_ = in.Close()
		return nil, err
	}
	j.pid = cmd.Process.Pid
	copied := make(chan struct{})
	go func() {
		defer close(copied)
		defer in.Close()
		kept := io.MultiWriter(all, j.output)
		if masked == nil {
			_, _ = io.Copy(kept, in)
			return
		}
		copyMasked(masked, io.TeeReader(in, kept), j.output.secrets)
	}()
	go func() {
		defer close(j.done)
		j.err = cmd.Wait()
		j.runs()
		select {
		case <-copied:
		case <-time.After(pipeDelay):
		}
	}()
	return j, nil
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// runs tells whether any process of the job is running. The leader says nothing about the
// others: a shell ends on SIGTERM while the broker that it started is still saving its state.
func (j *job) runs() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.empty && !j.group.runs() {
		j.empty = true
		j.group.release()
	}
	return !j.empty
}

func (j *job) signal(send func(group)) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.empty {
		send(j.group)
	}
}

// kill ends all processes of the job and waits for them: they may hold the broker's address.
func (j *job) kill() {
	j.signal(group.kill)
	<-j.done
	await(killDelay, nil, func() bool { return !j.runs() })
}

// await tells whether a condition came to hold before the time was over or abort was closed.
func await(limit time.Duration, abort <-chan struct{}, holds func() bool) bool {
	over := time.After(limit)
	for !holds() {
		select {
		case <-over:
			return false
		case <-abort:
			return false
		case <-time.After(pollInterval):
		}
	}
	return true
}

// said is the last line of the output, for an error.
func (j *job) said() string {
	const most = 300
	lines := strings.Split(strings.TrimSpace(j.output.String()), "\n")
	last := strings.TrimSpace(lines[len(lines)-1])
	if len(last) > most {
		last = strings.ToValidUTF8(withoutLastWord(last[:most]), "")
	}
	if last == "" {
		return ""
	}
	return "; it said: " + last
}

// describe says how a process ended.
func describe(err error) string {
	if err == nil {
		return "exit 0"
	}
	var e *exec.ExitError
	if !errors.As(err, &e) {
		return err.Error()
	}
	if status, ok := e.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return "signal: " + status.Signal().String()
	}
	return fmt.Sprintf("exit %d", e.ExitCode())
}

// bySignal tells whether the error of a command shows that one of the signals has ended it, or has ended
// the program that it ran: shells and container runtimes then exit with 128 plus the signal.
func bySignal(err error, signals ...syscall.Signal) bool {
	var e *exec.ExitError
	if !errors.As(err, &e) {
		return false
	}
	status, ok := e.Sys().(syscall.WaitStatus)
	if ok && status.Signaled() {
		return slices.Contains(signals, status.Signal())
	}
	return slices.Contains(signals, syscall.Signal(e.ExitCode()-128))
}
