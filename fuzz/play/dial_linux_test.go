package play

import (
	"context"
	"syscall"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/reference"
)

// afterAttempt is a context that calls do once Dial has made an attempt: Dial asks for
// the deadline before and after each.
type afterAttempt struct {
	context.Context
	do    func()
	asked int
}

func (c *afterAttempt) Deadline() (time.Time, bool) {
	if c.asked++; c.asked == 2 {
		c.do()
	}
	return c.Context.Deadline()
}

// TestAShortageIsNoFaultOfTheBroker has no descriptor left for a while.
func TestAShortageIsNoFaultOfTheBroker(t *testing.T) {
	address := start(t, network.System, reference.Options{})
	var usual syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &usual); err != nil {
		t.Skip(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 3, Max: usual.Max}); err != nil {
		t.Skip(err)
	}
	restore := func() { _ = syscall.Setrlimit(syscall.RLIMIT_NOFILE, &usual) }
	defer restore()
	log := Play(&afterAttempt{Context: t.Context(), do: restore}, parse(t, "A open 5"), Options{Address: address, Patience: generous})
	if log.Refused() || !log.Short {
		t.Errorf("refused: %v, short: %v", log.Refused(), log.Short)
	}
}
