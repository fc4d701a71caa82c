package scenario

import (
	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// RequireExclusive skips the check where other clients may be using the broker. It comes
// first in a check that needs a Client Identifier, or publishes on a topic, that
// is not the run's own; harm says what that would do to them.
func RequireExclusive(b *probe.Broker, harm string) {
	if b.Rules.Safe {
		probe.SkipFor("left out by --safe: it %s; %s", harm, setup.Change("run it on a test broker without", "safe"))
	}
	if !b.Exclusive {
		probe.SkipFor("%s; if nobody else uses the broker, %s", harm, setup.Add("exclusive", ""))
	}
}

// RequireClosed waits for the end of a connection, and ends the check if it stays open.
func RequireClosed(c *probe.Client) {
	if closed, _ := probe.BeClosed().Match(c); !closed {
		probe.Inconclusive("%s: the connection has not ended", c.Name())
	}
}

// Restarted skips the check if the restart that it needs has failed.
func Restarted(err error) {
	if err != nil {
		probe.SkipFor("the broker was not restarted as the check needs it: %v; %s", err, setup.Change("check", "start", "stop"))
	}
}
