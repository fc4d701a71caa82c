package proc

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Starved returns for how long a process has been ready to run and has had to wait for a
// processor. Of its threads the one counts that has waited longest.
func Starved(pid int) (most time.Duration) {
	threads, _ := filepath.Glob(filepath.Join("/proc", strconv.Itoa(pid), "task", "*", "schedstat"))
	for _, path := range threads {
		text, _ := os.ReadFile(path) // a thread may have ended
		if f := strings.Fields(string(text)); len(f) > 1 {
			waited, _ := strconv.ParseInt(f[1], 10, 64)
			most = max(most, time.Duration(waited))
		}
	}
	return most
}
