// Package virtual runs tests in virtual time, on a network in memory. A wait then takes no real
// time, and no result depends on the load of the machine.
//
//	virtual.Test(t, func(t *testing.T, n network.Network) {
//		var c runner.Config
//		network.Set(&c, n)
//		fleet, err := embedded.Start(&c, defects, policies)
//		...
//		result, err := runner.Run(t.Context(), c)
//	})
//
// The checks of such a run execute in the test's own process, one after the other. So it shows
// neither how checks interfere with each other nor how the scheduler spreads them over processes.
//
// Code that is to run here has two rules to follow. A lock that is held while time passes comes
// from package waitlock. And a wait ends exactly at its deadline, not after it, so test
// !now.Before(deadline) rather than now.After(deadline).
package virtual

import (
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	_ "github.com/onsi/ginkgo/v2" // it registers its flags before init runs

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/memnet"
)

func init() {
	// Ginkgo ends the process if its flag set has had -count or -parallel. It keeps the old set,
	// which is never parsed.
	old := flag.CommandLine
	flag.CommandLine = flag.NewFlagSet(old.Name(), old.ErrorHandling())
	old.VisitAll(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "ginkgo.") {
			flag.Var(f.Value, f.Name, f.Usage)
		}
	})
}

// Test calls f in virtual time, with a network of its own. Tests that run checks need Suite instead.
func Test(t *testing.T, f func(t *testing.T, n network.Network)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		// The clock stops when the test ends. Connections and timers need a moment after the clean-up.
		t.Cleanup(func() { time.Sleep(time.Minute) })
		f(t, new(memnet.Network))
	})
}

// suiteTurn is held by the one test that may use Ginkgo's global state.
var suiteTurn sync.Mutex

// prepareSignals makes the goroutines and channels of package signal, which Ginkgo would
// otherwise make within a bubble.
var prepareSignals = sync.OnceFunc(func() {
	c := make(chan os.Signal, 1)
	signal.Notify(c, os.Interrupt)
	signal.Stop(c)
})

// Suite is Test for a function that runs checks, one run at a time.
func Suite(t *testing.T, f func(t *testing.T, n network.Network)) {
	t.Helper()
	prepareSignals()
	suiteTurn.Lock()
	defer suiteTurn.Unlock()
	// The goroutines of a run wait for each other, so a second processor is only woken in vain.
	// And most of a run's memory is garbage soon.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	defer func() {
		// Each batch leaves a goroutine of Ginkgo's interrupt handler behind.
		if r := recover(); r != nil && !strings.Contains(fmt.Sprint(r), "main bubble goroutine has exited") {
			panic(r)
		}
	}()
	Test(t, f)
}
