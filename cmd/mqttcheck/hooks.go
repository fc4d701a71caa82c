package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// hookHelp explains the hooks.
const hookHelp = `The --start command must stay in the foreground; it is ended with SIGTERM, followed by SIGKILL
after ten seconds. For a container or a service, add --stop and --kill: then the start command
may also return at once. The broker is ready when it answers a CONNECT. $MQTTCHECK_DIR is a
folder for its data, empty at the first start and removed at the end. Write {port} in the URL
and in these commands to use a free port.`

// hookFlags are the commands that drive a broker, the same for all that connect to one.
type hookFlags struct{ proc.Hooks }

func (h *hookFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&h.Start, "start", "", "start and restart the broker with `COMMAND`, which is not shown in reports")
	flags.DurationVar(&h.Timeout, "start-timeout", proc.DefaultReady, "wait `D` for a started broker to answer, and for --stop and --kill to return")
	flags.StringVar(&h.Stop, "stop", "", "stop the broker with `COMMAND` instead of SIGTERM, such as 'docker stop NAME'")
	flags.StringVar(&h.Kill, "kill", "", "kill the broker with `COMMAND` instead of SIGKILL, such as 'docker kill NAME'")
	settings.Declare(flags, settings.Secret, "start", "stop", "kill")
	settings.Declare(flags, settings.Repeated, "start-timeout")
}

// check vets the flags. named tells whether the broker's address was given.
func (h hookFlags) check(named bool) error {
	switch err := h.Check(); {
	case err != nil:
		return exitf(exitUsage, "%w", err)
	case h.Timeout == 0 && h.Start != "":
		return exitf(exitUsage, "--start-timeout 0s: write a time above 0, such as 2m")
	case h.Start != "" && !named:
		return exitf(exitUsage, "--start needs the address at which the broker will listen, such as mqtt://localhost:1883")
	case h.Start != "":
		// Who reads the output may leave early: that must not leave the broker running.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	}
	return nil
}

// choosePort replaces {port} in the address among the arguments, and in the hooks.
func choosePort(flags *pflag.FlagSet, args []string) error {
	i := slices.IndexFunc(args, target.HasAnyPort)
	if i < 0 {
		return nil
	}
	start, stop, kill := flags.Lookup("start").Value, flags.Lookup("stop").Value, flags.Lookup("kill").Value
	h := proc.Hooks{Start: start.String(), Stop: stop.String(), Kill: kill.String()}
	if err := preflight.ChoosePort(&args[i], &h.Start, &h.Stop, &h.Kill); err != nil {
		return exitf(exitUsage, "%w", err)
	}
	return errors.Join(start.Set(h.Start), stop.Set(h.Stop), kill.Set(h.Kill))
}

// supervised returns the command that drives the broker of a target, nil without --start.
func (a *app) supervised(h hookFlags, t probe.Target, abort <-chan struct{}) *proc.Command {
	t.Permits = nil // the attempts to reach a starting broker are not counted, and a campaign holds all permits
	return preflight.Supervised(h.Hooks, t, abort, func(line string) { fmt.Fprintln(a.stderr, message.OneLine(line)) })
}

// startBroker starts the broker if there is --start, and returns it or nil. The caller
// defers its Close.
func (a *app) startBroker(ctx context.Context, h hookFlags, t probe.Target, abort <-chan struct{}) (*proc.Process, error) {
	command := a.supervised(h, t, abort)
	if command == nil {
		return nil, nil
	}
	p, err := proc.Start(ctx, *command)
	switch {
	case err == nil:
		return p, nil
	case ctx.Err() != nil:
		return nil, exitWith(exitInterrupted)
	}
	return nil, exitf(exitBroker, "cannot start the broker: %s", preflight.Redact(t, message.Of(err)))
}
