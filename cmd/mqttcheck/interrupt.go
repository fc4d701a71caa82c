package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// doublePress is the time within which a second signal counts as the first: some
// terminals and process managers send two at once.
const doublePress = 500 * time.Millisecond

// interruptible catches the signals that end a run, until release is called. The
// first cancels ctx, so that the checks clean up; a later one closes abort.
func interruptible(parent context.Context) (ctx context.Context, abort <-chan struct{}, release func()) {
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) { // as it is under nohup
		signal.Notify(signals, syscall.SIGHUP)
	}
	ctx, cancel := context.WithCancel(parent)
	aborted := make(chan struct{})
	go escalate(signals, time.Now, cancel, aborted)
	return ctx, aborted, func() {
		signal.Stop(signals)
		close(signals)
		cancel()
	}
}

// escalate calls cancel at the first signal, and closes abort at a later one.
func escalate(signals <-chan os.Signal, now func() time.Time, cancel func(), abort chan<- struct{}) {
	if _, ok := <-signals; !ok {
		return
	}
	first := now()
	cancel()
	for range signals {
		if now().Sub(first) >= doublePress {
			close(abort)
			return
		}
	}
}
