package proof

import (
	"fmt"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// A run computes at times and waits at others, so no fixed number of runs both fills the
// processors and leaves each enough of them. A lane lets a few runs in always, and more
// while processors are idle.
type lane struct {
	always, most int32
	rampUp       time.Duration // until a run that was let in shows in the load

	door    sync.Mutex
	last    time.Time
	running atomic.Int32
}

var (
	largeRuns  = &lane{always: 2, most: int32(8 * runtime.NumCPU()), rampUp: 2 * time.Second}
	serialRuns = &lane{always: 6, most: int32(8 * runtime.NumCPU()), rampUp: time.Second}
	smallRuns  = &lane{always: 6, most: int32(24 * runtime.NumCPU()), rampUp: 50 * time.Millisecond}
)

// admit waits until a run may begin.
func admit(c runner.Config) (done func()) {
	l := largeRuns
	if len(c.Select) > 0 && len(c.Select) <= 300 {
		l = smallRuns
	} else if c.Procs == 1 {
		l = serialRuns
	}
	l.door.Lock()
	defer l.door.Unlock()
	for idle := 0; l.running.Load() >= l.always; time.Sleep(10 * time.Millisecond) {
		if idle++; !hasIdleProcessor() {
			idle = 0
		}
		if idle >= 3 && l.running.Load() < l.most && time.Since(l.last) >= l.rampUp {
			break
		}
	}
	l.last = time.Now()
	l.running.Add(1)
	return func() { l.running.Add(-1) }
}

// hasIdleProcessor tells whether one would be idle without the caller. Only Linux says so.
func hasIdleProcessor() bool {
	text, _ := os.ReadFile("/proc/loadavg")
	var average float64
	var runnable int
	_, err := fmt.Sscanf(string(text), "%f %f %f %d/", &average, &average, &average, &runnable)
	return err == nil && runnable <= runtime.NumCPU()
}

// procsFor is how many children a run gets: few, since other runs go on beside it.
func procsFor(selectors []string) int {
	if len(selectors) == 0 {
		return 16
	}
	return min(1+len(selectors)/20, 8)
}
