package proc

import (
	"errors"
	"io"
	"os/exec"
	"syscall"
	"time"
)

// appGrace bounds the wait between SIGTERM and SIGKILL for an App.
const appGrace = time.Second

// App is a command that runs once and listens nowhere, such as a client under test.
type App struct {
	job    *job
	exited chan struct{}
}

// StartApp runs a command line by the shell, with further environment variables.
func StartApp(line string, env []string) (*App, error) {
	c := Command{Args: Shell(line), Env: env}
	j, err := c.launch(c.Args, io.Discard, nil)
	if err != nil {
		return nil, err
	}
	a := &App{j, make(chan struct{})}
	go func() {
		defer close(a.exited)
		for <-j.done; j.runs(); { // the command may have put its program in the background
			time.Sleep(5 * pollInterval)
		}
	}()
	return a, nil
}

// Group returns the id of its process group, for EndGroup.
func (a *App) Group() int { return a.job.pid }

// Exited is closed when all its processes have ended.
func (a *App) Exited() <-chan struct{} { return a.exited }

// Status says how it has ended, once Exited is closed.
func (a *App) Status() string { return describe(a.job.err) }

// ExitCode returns its exit code, or -1 if it has none, once Exited is closed.
func (a *App) ExitCode() int {
	var exit *exec.ExitError
	switch {
	case a.job.err == nil:
		return 0
	case errors.As(a.job.err, &exit):
		return exit.ExitCode()
	}
	return -1
}

// Crashed tells whether the signal of a program error has ended it, once Exited is closed.
func (a *App) Crashed() bool {
	return bySignal(a.job.err, syscall.SIGSEGV, syscall.SIGBUS, syscall.SIGABRT, syscall.SIGFPE, syscall.SIGILL)
}

// Output returns the beginning and the end of what it has written, with secrets masked.
func (a *App) Output() string { return a.job.output.String() }

// Stop ends all its processes.
func (a *App) Stop() {
	a.job.signal(group.terminate)
	await(appGrace, nil, func() bool { return !a.job.runs() })
	a.job.signal(group.kill)
	await(killDelay, a.job.done, func() bool { return !a.job.runs() })
	killOrphans() // before the wait for the output, which they may hold open
	a.job.kill()
}
