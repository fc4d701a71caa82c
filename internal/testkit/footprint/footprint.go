// Package footprint samples the memory and the size of a tree of processes, for benchmarks.
// It reads the /proc of Linux. On other systems every figure is 0.
package footprint

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// AllGenerations makes [Watch] sample every descendant.
const AllGenerations = math.MaxInt

// interval is long, because the sampling shares its processors with the processes that it measures.
const interval = time.Second

// Footprint is what a tree of processes takes.
type Footprint struct {
	KB        int // the sum of the proportional set sizes (PSS), in which a shared page counts once
	Processes int
}

// Watch samples a process and some generations of its descendants, until the function that it returns is called.
// That function returns the highest value of each figure.
func Watch(pid, generations int) (peak func() Footprint) {
	stop := make(chan struct{})
	result := make(chan Footprint)
	go func() {
		var w watcher
		for {
			select {
			case <-time.After(interval):
				w.sample(pid, generations)
			case <-stop:
				result <- w.peak
				return
			}
		}
	}()
	return func() Footprint {
		close(stop)
		return <-result
	}
}

// watcher keeps the highest values of its samples.
type watcher struct {
	peak      Footprint
	peakPages int // of private memory
}

// sample leaves out the processes that have ended. The kernel has to visit every page to compute a proportional
// set size, so sample asks for that size only when the private memory, which is cheap to read, is at a new peak.
func (w *watcher) sample(pid, generations int) {
	pids := tree(pid, generations)
	var pages, running int
	for _, pid := range pids {
		var size, resident, shared int
		_, _ = fmt.Sscan(read(pid, "statm"), &size, &resident, &shared)
		if size > 0 {
			running++
			pages += resident - shared
		}
	}
	w.peak.Processes = max(w.peak.Processes, running)
	if pages <= w.peakPages {
		return
	}
	w.peakPages = pages
	total := 0
	for _, pid := range pids {
		var kB int
		_, rest, _ := strings.Cut(read(pid, "smaps_rollup"), "\nPss:")
		_, _ = fmt.Sscan(rest, &kB)
		total += kB
	}
	w.peak.KB = max(w.peak.KB, total)
}

// read returns a file of a process in /proc, or "" if the process has ended.
func read(pid int, name string) string {
	text, _ := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), name))
	return string(text)
}

// tree returns the ids of a process and of some generations of its descendants.
func tree(pid, generations int) []int {
	pids := []int{pid}
	if generations > 0 {
		for _, child := range Children(pid) {
			pids = append(pids, tree(child, generations-1)...)
		}
	}
	return pids
}

// Children returns the ids of the children of a process, including those that have ended and were not waited for.
func Children(pid int) (children []int) {
	lists, _ := filepath.Glob(filepath.Join("/proc", strconv.Itoa(pid), "task", "*", "children"))
	for _, list := range lists {
		text, _ := os.ReadFile(list) // the thread may have ended
		for _, word := range strings.Fields(string(text)) {
			if child, err := strconv.Atoi(word); err == nil {
				children = append(children, child)
			}
		}
	}
	return children
}
