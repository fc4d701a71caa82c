// Package proc supervises a broker: it runs the start command, waits until the broker
// answers at its addresses, keeps the end of what it says, notices when it dies, ends it
// by signals or by the stop and kill commands, and starts it again.
package proc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

// Defaults of a Command, and the bounds of waits.
const (
	DefaultReady = 120 * time.Second // slow brokers need more than a minute
	DefaultGrace = 10 * time.Second  // between SIGTERM and SIGKILL
	dialTimeout  = 500 * time.Millisecond
	pollInterval = 20 * time.Millisecond
	knockPause   = 200 * time.Millisecond // between connections to something that accepts them
	slowStart    = 10 * time.Second       // after which the user is told what is waited for
	pipeDelay    = time.Second            // for grandchildren that hold the output open
	killDelay    = time.Second            // for killed processes to disappear
)

// Command tells how a broker is started and ended.
type Command struct {
	// Args are the program and its arguments. It stays in the foreground, unless there is Stop.
	Args []string
	// Stop and Kill are programs that end the broker, in place of SIGTERM and SIGKILL.
	Stop, Kill []string
	// Dir is the working folder; empty for that of this process.
	Dir string
	// Env is added to the environment of this process.
	Env []string
	// Scratch adds the variable MQTTCHECK_DIR: a new folder, kept until Close.
	Scratch bool
	// Address is the host:port at which the broker listens once it is ready.
	Address string
	// Listeners replace Address: the broker is ready when all of them answer.
	Listeners []Listener
	// Ready bounds the wait for that (default DefaultReady), and for Stop and Kill.
	Ready time.Duration
	// Grace bounds the wait between SIGTERM and SIGKILL (default DefaultGrace).
	Grace time.Duration
	// Abort, once closed, turns an orderly stop into a kill.
	Abort <-chan struct{}
	// Output receives the lines that the start command writes, over all its lives, with secrets masked.
	Output io.Writer
	// Say receives a line about a slow start, and the error of Close.
	Say func(line string)
}

// hooked tells whether the broker may run outside the processes of its start command.
func (c Command) hooked() bool { return c.Stop != nil || c.Kill != nil }

// ErrInUse is the error of Start when something listens at the address before
// the broker was started: what one would then talk to is another broker.
var ErrInUse = errors.New("something listens there already")

// ErrCrashed matches the error of Alive after a signal that reports a fault, such as SIGSEGV.
var ErrCrashed = errors.New("the broker has crashed")

// failure is a whole message of one line, which matches a kind of error.
type failure struct {
	text   string
	kind   error
	status string // see Status
}

func (f failure) Error() string        { return "proc: " + f.text }
func (f failure) Is(target error) bool { return target == f.kind }

func failf(kind error, format string, args ...any) error {
	return failure{text: fmt.Sprintf(format, args...), kind: kind}
}

// Status returns the exit code or the signal in an error of Alive, in words. It is empty if neither is known.
func Status(err error) string {
	var f failure
	errors.As(err, &f)
	return f.status
}

// Process is a broker that was started. It is safe for concurrent use.
type Process struct {
	command Command
	output  *tail
	scratch string // the folder of Command.Scratch
	home    string // its parent
	// idle is, for each listener, the most that it shows without the broker: a
	// forwarder in front of it goes on accepting.
	idle []State

	turn   sync.Mutex // held while the broker is started or ended
	forced bool       // see Forced
	closed bool       // by Close

	mu   sync.Mutex
	life *life
}

// life is the time from one start of the broker to its end.
type life struct {
	*job // of the start command

	once  sync.Once
	gone  chan struct{} // closed when the broker is known to have ended
	cause error         // valid once gone is closed

	// Under Process.turn:
	over   bool // by Stop or Kill
	killed bool // it did not end in an orderly way
}

func (l *life) die(cause error) {
	l.once.Do(func() {
		l.cause = cause
		close(l.gone)
	})
}

// Start starts a broker and waits until it is ready. After an error nothing of it is left
// running. The context bounds the wait only: the broker lives until Close, Stop or Kill.
func Start(ctx context.Context, c Command) (*Process, error) {
	if len(c.Args) == 0 {
		return nil, errors.New("proc: no command")
	}
	c.Ready, c.Grace = cmp.Or(c.Ready, DefaultReady), cmp.Or(c.Grace, DefaultGrace)
	if c.Listeners == nil {
		c.Listeners = []Listener{port(c.Address)}
	}
	if c.Say == nil {
		c.Say = func(string) {}
	}
	p := &Process{command: c, output: &tail{secrets: c.secrets()}}
	for _, l := range c.Listeners {
		state, _ := l.State(ctx)
		if state == Answers || state == Accepts && c.Stop == nil {
			return nil, failf(ErrInUse, "%s: %s: stop it, or leave out --start to test it as it runs", l.Name, ErrInUse)
		}
		p.idle = append(p.idle, max(state, Unreachable))
	}
	if c.Scratch {
		if err := p.makeScratch(); err != nil {
			_ = os.RemoveAll(p.home)
			return nil, fmt.Errorf("proc: %w", err)
		}
	}
	if err := p.start(ctx); err != nil {
		_ = os.RemoveAll(p.home)
		return nil, err
	}
	return p, nil
}

func (p *Process) start(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	c := p.command
	j, err := c.launch(c.Args, p.output, c.Output)
	if err != nil {
		return fmt.Errorf("proc: %w", err)
	}
	l := &life{job: j, gone: make(chan struct{})}
	go func() {
		// With a stop command, one that returns has left the broker running.
		if <-j.done; j.err != nil || c.Stop == nil {
			l.die(p.exit(j))
		}
	}()
	p.mu.Lock()
	p.life = l
	p.mu.Unlock()
	if err := p.awaitReady(ctx, l); err != nil {
		p.abandon(l)
		return err
	}
	return nil
}

func (p *Process) exit(j *job) error {
	var kind error
	if bySignal(j.err, syscall.SIGSEGV, syscall.SIGABRT, syscall.SIGBUS, syscall.SIGILL, syscall.SIGFPE) {
		kind = ErrCrashed
	}
	status := describe(j.err)
	return failure{text: p.command.Args[0] + " has ended: " + status, kind: kind, status: status}
}

// awaitReady waits until every listener has answered.
func (p *Process) awaitReady(ctx context.Context, l *life) error {
	c := p.command
	limited, cancel := context.WithTimeout(ctx, c.Ready)
	defer cancel()
	slow := time.After(slowStart)
	seen := "no answer"
	for waiting := c.Listeners; len(waiting) > 0; {
		at, pause := waiting[0], pollInterval
		state, now := at.State(limited)
		if state == Answers {
			waiting = waiting[1:]
			continue
		}
		if state == Accepts {
			pause = knockPause
		}
		if limited.Err() == nil {
			seen = now
		}
		select {
		case <-l.gone:
			if l.err == nil {
				return failf(nil, "the start command returned before %s answered: keep the broker in the foreground, or add --stop COMMAND%s", at.Name, l.said())
			}
			return failf(nil, "the start command failed before %s answered (%s)%s", at.Name, describe(l.err), l.said())
		case <-limited.Done():
			if ctx.Err() != nil {
				return ctx.Err()
			}
			return failf(context.DeadlineExceeded, "%s is not ready %s after the start command (%s): check the address, or raise --start-timeout%s", at.Name, c.Ready, seen, l.said())
		case <-slow:
			c.Say(fmt.Sprintf("waiting up to %s for the broker to start at %s (%s)", c.Ready, at.Name, seen))
		case <-time.After(pause):
		}
	}
	return nil
}

func (p *Process) current() *life {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.life
}

// Done is closed when the broker has ended; Restart makes a new one. The death of a broker
// whose start command has returned shows only when Alive is called.
func (p *Process) Done() <-chan struct{} { return p.current().gone }

// PID returns the process id of the start command.
func (p *Process) PID() int { return p.current().pid }

// Alive returns nil while the broker runs, and otherwise an error that says
// how it ended.
func (p *Process) Alive() error {
	l := p.current()
	if closed(l.done) && !closed(l.gone) {
		if l.err != nil || p.command.Stop == nil {
			l.die(p.exit(l.job))
		} else if i := slices.IndexFunc(p.command.Listeners, refuses); i >= 0 {
			l.die(failf(nil, "the broker no longer listens at %s", p.command.Listeners[i].Name))
		}
	}
	if closed(l.gone) {
		return l.cause
	}
	return nil
}

func refuses(l Listener) bool {
	ctx, cancel := context.WithTimeout(context.Background(), dialTimeout)
	defer cancel()
	state, _ := l.State(ctx)
	return state == Closed
}

// Output returns what the start command wrote on stdout and stderr, over all its
// lives: the beginning and the end where it is long.
func (p *Process) Output() string { return p.output.String() }

// Restart ends the broker, in an orderly way or by a kill, starts it again and waits
// until it is ready.
func (p *Process) Restart(ctx context.Context, kill bool) error {
	return p.RestartWith(ctx, kill, func(bool) {})
}

// RestartWith is Restart, and calls ended between the end of the broker and its start, with what
// Forced will return. That function must not call the methods that start or end the broker, or Forced.
func (p *Process) RestartWith(ctx context.Context, kill bool, ended func(forced bool)) error {
	p.turn.Lock()
	defer p.turn.Unlock()
	if p.closed {
		return errors.New("proc: the broker has been stopped for good")
	}
	l, began := p.current(), time.Now()
	if err := p.end(l, kill); err != nil {
		return err
	}
	p.forced = kill || l.killed || time.Since(began) >= p.command.Grace
	ended(p.forced)
	return p.start(ctx)
}

// Forced tells whether the last Restart may have ended the broker without letting it finish: the
// broker was killed, or took the whole grace period. A stop command such as docker stop kills
// after that time, and does not say so.
func (p *Process) Forced() bool {
	p.turn.Lock()
	defer p.turn.Unlock()
	return p.forced
}
