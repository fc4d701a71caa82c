package proc

import (
	"cmp"
	"context"
	"io"
	"os"
	"strings"
	"syscall"
	"time"
)

// Stop asks the broker to end, by the stop command or SIGTERM to all its processes, and
// kills what remains when the grace is over. It returns when the addresses are free. A
// broker that has ended already is no error.
func (p *Process) Stop() error { return p.endCurrent(false) }

// Kill is Stop without warning. With a stop command and no kill command it is Stop.
func (p *Process) Kill() error { return p.endCurrent(true) }

// Close stops the broker for good, and passes an error to Command.Say. It does nothing
// on a nil Process.
func (p *Process) Close() {
	if p == nil {
		return
	}
	p.turn.Lock()
	defer p.turn.Unlock()
	p.closed = true
	defer os.RemoveAll(p.home) // what a container wrote may belong to another user
	if err := p.end(p.current(), false); err != nil {
		p.warn(err)
	}
}

func (p *Process) warn(err error) {
	p.command.Say("warning: " + strings.TrimPrefix(err.Error(), "proc: "))
}

func (p *Process) endCurrent(kill bool) error {
	p.turn.Lock()
	defer p.turn.Unlock()
	return p.end(p.current(), kill)
}

// end ends a life by all means, and returns the first that failed.
func (p *Process) end(l *life, kill bool) error {
	if l.over {
		return nil
	}
	l.over = true
	c := p.command
	// The hooks also run for a dead broker, whose container they may remove. They may then fail.
	served := c.hooked() && p.Alive() == nil && p.busy(Answers) != ""
	var err error
	stopped := false
	if !kill && !closed(c.Abort) || c.Kill == nil && c.Stop != nil {
		stopped, err = p.stopInOrder(l)
	}
	if !stopped && c.Kill != nil {
		err = cmp.Or(err, c.hook("kill", c.Kill, nil))
		if err == nil { // the start command may still clean up, as docker run --rm does
			await(c.Grace, c.Abort, func() bool { return closed(l.done) })
		}
	}
	if err != nil {
		// The hooks have failed. A stop command may still work, and so may a signal: the
		// client of a container runtime passes it on.
		if kill && c.Stop != nil && c.Kill != nil {
			_, _ = p.stopInOrder(l)
		}
		l.signal(group.terminate)
		await(c.Grace, c.Abort, func() bool { return !l.runs() })
	}
	l.kill()
	l.killed = !stopped || bySignal(l.err, syscall.SIGKILL)
	l.die(p.exit(l.job))
	if !served {
		err = nil
	}
	return p.confirmEnd(l, err, kill)
}

// stopInOrder tells whether the broker has ended when it was asked to.
func (p *Process) stopInOrder(l *life) (bool, error) {
	c := p.command
	if c.Stop == nil {
		l.signal(group.terminate)
		return await(c.Grace, c.Abort, func() bool { return !l.runs() }) && (c.Kill == nil || p.busy(Accepts) == ""), nil
	}
	abort := c.Abort
	if c.Kill == nil {
		abort = nil // nothing else can end it
	}
	if err := c.hook("stop", c.Stop, abort); err != nil {
		return false, err
	}
	if !await(c.Grace, abort, func() bool { return p.busy(Accepts) == "" }) {
		if closed(abort) {
			return false, nil
		}
		return false, failf(nil, "the broker still listened %s after the stop command: check that --stop ends it", c.Grace)
	}
	// It may still be saving its state. What else the start command has left is told to end.
	if ended := func() bool { return !l.runs() }; !await(c.Grace, abort, ended) {
		l.signal(group.terminate)
		await(killDelay, abort, ended)
	}
	return true, nil
}

// confirmEnd waits until the addresses are free: a forwarder outlives its container by a moment.
func (p *Process) confirmEnd(l *life, failed error, kill bool) error {
	c := p.command
	wait := killDelay
	if c.hooked() && failed == nil {
		wait = c.Grace
	}
	var name string
	switch {
	case await(wait, nil, func() bool { name = p.busy(Accepts); return name == "" }):
		return failed
	case failed != nil:
		return failf(nil, "%s; the broker is still running at %s", strings.TrimPrefix(failed.Error(), "proc: "), name)
	case kill && c.Kill != nil:
		_, _ = p.stopInOrder(l) // so that it is not left running
		return failf(nil, "the broker still listened at %s after the kill command: check that --kill ends it", name)
	}
	return failf(nil, "the broker is still running at %s after its start command has ended: end it yourself, and give --stop a command that does", name)
}

// busy returns the name of a listener that shows at least a state, and more than it does
// without the broker; "" if there is none.
func (p *Process) busy(least State) string {
	for i, l := range p.command.Listeners {
		if state, _ := l.State(context.Background()); state >= least && state > p.idle[i] {
			return l.Name
		}
	}
	return ""
}

// abandon ends a broker that did not become ready. The start command goes first, so that
// it does not go on to create what the hooks are to remove.
func (p *Process) abandon(l *life) {
	l.over = true
	c := p.command
	l.signal(group.terminate)
	await(killDelay, c.Abort, func() bool { return !l.runs() })
	l.kill()
	l.die(p.exit(l.job))
	if (c.Stop == nil || c.hook("stop", c.Stop, nil) != nil) && c.Kill != nil {
		_ = c.hook("kill", c.Kill, nil) // there may be nothing to kill
	}
	// An interrupted start has not seen whether the broker got as far as to listen.
	if err := p.confirmEnd(l, nil, false); err != nil {
		p.warn(err)
	}
}

// hookTime bounds a stop or kill command. docker stop takes as long as the default grace
// before it kills.
func (c Command) hookTime() time.Duration { return max(c.Ready, c.Grace*3/2) }

// hook runs the stop or kill command to its end, or until abort is closed.
func (c Command) hook(name string, args []string, abort <-chan struct{}) error {
	j, err := c.launch(args, io.Discard, nil)
	if err != nil {
		return failf(nil, "the %s command cannot be run: %v", name, err)
	}
	select {
	case <-j.done:
	case <-abort:
		j.kill()
		return nil
	case <-time.After(c.hookTime()):
		j.kill()
		return failf(context.DeadlineExceeded, "the %s command did not return within %s: check --%s, or raise --start-timeout%s", name, c.hookTime(), name, j.said())
	}
	if j.err != nil {
		return failf(nil, "the %s command failed (%s)%s", name, describe(j.err), j.said())
	}
	return nil
}
