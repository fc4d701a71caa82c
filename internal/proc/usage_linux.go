package proc

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// clockTick is the unit of times in /proc: 1/100 s on every Linux that Go runs on.
const clockTick = 10 * time.Millisecond

// shadowSize is less than AddressSanitizer, MemorySanitizer and ThreadSanitizer reserve on a
// 64-bit machine, and more than any ordinary program does.
const shadowSize = 12 << 40

// Usage reads what the process and its children take at this moment.
func (p *Process) Usage() (Usage, error) {
	u := Usage{Wanted: map[string]time.Duration{}}
	if p.command.hooked() {
		return u, errors.New("with --stop or --kill the broker need not be a process of the start command")
	}
	group, err := members(p.PID())
	if err != nil {
		return u, fmt.Errorf("proc: %w", err)
	}
	found := false
	for _, m := range group {
		found = m.runs() && u.add(m) || found
	}
	if !found {
		return u, fmt.Errorf("proc: %s is not there any more", p.command.Args[0])
	}
	return u, nil
}

// add adds one process, unless it is ending.
func (u *Usage) add(m member) bool {
	number := func(s string) int64 { n, _ := strconv.ParseInt(s, 10, 64); return n }
	// One that is being killed has no memory any more.
	statm, err := os.ReadFile(filepath.Join(m.dir, "statm"))
	pages := strings.Fields(string(statm))
	if err != nil || len(pages) < 3 || number(pages[0]) == 0 {
		return false
	}
	u.Memory += (number(pages[1]) - number(pages[2])) * int64(os.Getpagesize())
	u.Sanitized = u.Sanitized || number(pages[0])*int64(os.Getpagesize()) >= shadowSize
	u.CPU += time.Duration(number(m.stat[statUser])+number(m.stat[statSystem])) * clockTick
	u.Threads += int(number(m.stat[statThreads]))
	for thread, t := range threadTimes(m.dir) {
		u.Wanted[thread] = t.ran + t.waited
	}
	if open, err := os.ReadDir(filepath.Join(m.dir, "fd")); err == nil {
		u.Descriptors += len(open)
	}
	return true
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
