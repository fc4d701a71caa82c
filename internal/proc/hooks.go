package proc

import (
	"errors"
	"fmt"
	"time"
)

// Hooks are the shell commands with which a user lets mqttcheck drive a broker.
type Hooks struct {
	Start   string        // stays in the foreground, or may return if there is Stop
	Stop    string        // replaces SIGTERM
	Kill    string        // replaces SIGKILL
	Timeout time.Duration // for the broker to answer after Start (default DefaultReady)
}

// Check returns an error, in terms of the flags, for hooks that do not fit together.
func (h Hooks) Check() error {
	switch {
	case h.Timeout < 0:
		return fmt.Errorf("--start-timeout %s: write a time above 0, such as 2m", h.Timeout)
	case h.Start == "" && h.Stop != "":
		return errors.New("--stop needs --start, the command that starts the broker again")
	case h.Start == "" && h.Kill != "":
		return errors.New("--kill needs --start, the command that starts the broker again")
	}
	return nil
}

// CanKill tells whether the broker can be ended without warning. With a stop command, the
// process of the start command may be no more than the client of a container runtime.
func (h Hooks) CanKill() bool { return h.Start != "" && (h.Stop == "" || h.Kill != "") }

// Command returns the command of the hooks, without its listeners.
func (h Hooks) Command() Command {
	c := Command{Args: Shell(h.Start), Ready: h.Timeout, Scratch: true}
	if h.Stop != "" {
		c.Stop = Shell(h.Stop)
	}
	if h.Kill != "" {
		c.Kill = Shell(h.Kill)
	}
	return c
}
