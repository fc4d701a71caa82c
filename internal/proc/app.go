package proc

import (
	"io"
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
