package footprint

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
)

func TestASampleCountsTheChosenGenerations(t *testing.T) {
	child := exec.CommandContext(t.Context(), "sleep", "3600")
	if err := child.Start(); err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() { _ = child.Wait() }) // the end of the test's context kills it

	if lists, _ := filepath.Glob("/proc/self/task/*/children"); len(lists) == 0 {
		t.Skip("this kernel does not list the children of a process")
	}
	if got := Children(os.Getpid()); !slices.Equal(got, []int{child.Process.Pid}) {
		t.Errorf("the children are %v, want %d", got, child.Process.Pid)
	}
	for generations, want := range map[int]int{0: 1, 1: 2, AllGenerations: 2} {
		var w watcher
		w.sample(os.Getpid(), generations)
		if got := w.peak; got.Processes != want || got.KB == 0 {
			t.Errorf("%d generations take %+v, want some memory in %d processes", generations, got, want)
		}
	}
}

func TestThePeakFollowsGrowingMemory(t *testing.T) {
	const grownKB = 64 << 10
	var w watcher
	w.sample(os.Getpid(), 0)
	before := w.peak.KB
	block := bytes.Repeat([]byte{1}, grownKB<<10)
	w.sample(os.Getpid(), 0)
	runtime.KeepAlive(block)
	if w.peak.KB < grownKB || w.peak.KB <= before {
		t.Errorf("the peak went from %d to %d kB when the process took %d kB more", before, w.peak.KB, grownKB)
	}
}
