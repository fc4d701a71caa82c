package proc

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"
)

// Starved returns for how long a process has been ready to run and has had to wait for a
// processor. Of its threads the one counts that has waited longest.
func Starved(pid int) (most time.Duration) {
	for _, t := range threadTimes(filepath.Join("/proc", strconv.Itoa(pid))) {
		most = max(most, t.waited)
	}
	return most
}

// threadTime is for how long a thread has run, and has waited for a processor.
type threadTime struct{ ran, waited time.Duration }

// threadTimes returns those of the process with a folder in /proc, by a name for each thread.
func threadTimes(dir string) map[string]threadTime {
	times := map[string]threadTime{}
	paths, _ := filepath.Glob(filepath.Join(dir, "task", "*", "schedstat"))
	for _, path := range paths {
		var t threadTime
		text, _ := os.ReadFile(path) // a thread may have ended
		if _, err := fmt.Sscan(string(text), &t.ran, &t.waited); err == nil {
			times[path] = t
		}
	}
	return times
}
