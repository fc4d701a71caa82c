package child

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
)

// host is where a child runs: in a process of its own, or as a goroutine in virtual time.
type host interface {
	// prepare is told each batch before it begins.
	prepare(*Batch)
	// withGinkgo calls a function that runs specs.
	withGinkgo(func())
	// began is told the name of each spec that begins.
	began(name string)
	// interrupt makes the running spec clean up and end.
	interrupt()
}

// executor runs the batches that its parent sends. Batches of checks run one after the other, and the scenarios
// of families side by side.
type executor struct {
	host     host
	server   testserver.Host // for the checks of a client
	families *families
	retained *retainedShare
	orders   chan Batch
	answers  chan Answer

	mu  sync.Mutex // one line at a time
	out *json.Encoder

	asking  waitlock.Mutex // one request at a time
	running atomic.Bool    // a batch of checks
	enough  atomic.Bool    // the rest of the batch is to be given back
}

// MostQueued is how many batches with Queued a child may have at a time.
const MostQueued = 64

func newExecutor(stdin io.Reader, stdout io.Writer, h host) *executor {
	c := &executor{
		host:     h,
		families: newFamilies(),
		orders:   make(chan Batch, MostQueued),
		answers:  make(chan Answer, 1),
		out:      json.NewEncoder(stdout),
	}
	c.retained = &retainedShare{grants: make(chan time.Duration, 1), ask: func(n int) { _ = c.write(Line{Retain: n}) }}
	c.server.Awaiting = func(what string) { _ = c.write(Line{Awaiting: what}) }
	c.server.Started = func(group int) { _ = c.write(Line{Program: &group}) }
	go c.read(json.NewDecoder(stdin))
	return c
}

// read passes on what the parent sends. When there is no more, it interrupts the running spec and the scenarios,
// so that they clean up. Ginkgo may not listen yet: then it is told to leave out the specs. A second signal would
// end the cleaning.
func (c *executor) read(in *json.Decoder) {
	defer close(c.orders)
	for {
		var o Order
		if err := in.Decode(&o); err != nil {
			close(c.answers)
			close(c.retained.grants)
			c.enough.Store(true)
			c.families.stop()
			if c.running.Load() {
				c.host.interrupt()
			}
			return
		}
		if o.Answer != nil {
			c.answers <- *o.Answer
		}
		if o.RetainAfter != nil {
			c.retained.grants <- *o.RetainAfter
		}
		if o.GiveBack != 0 {
			c.enough.Store(true)
			_ = c.write(Line{Shard: o.GiveBack, Gave: true})
		}
		if o.Turns != 0 {
			c.families.queue.SetTurns(o.Turns)
		}
		if o.Batch != nil {
			c.enough.Store(false)
			c.orders <- *o.Batch
		}
	}
}

// run runs batches until there are no more, or until a signal comes. It returns when all scenarios have cleaned up.
func (c *executor) run(signals <-chan os.Signal) (err error) {
	defer c.server.Close()
	for orders := c.orders; orders != nil || c.families.playing > 0; {
		ended := false
		select {
		case <-signals:
			ended = true
		case b, more := <-orders:
			if more {
				err = c.runBatch(b)
			}
			ended = !more
		case t := <-c.families.played:
			c.families.playing--
			c.host.withGinkgo(func() { err = c.runTask(t) })
		}
		if ended || err != nil {
			orders = nil
			c.families.stop()
		}
	}
	return err
}

func (c *executor) runBatch(b Batch) (err error) {
	c.running.Store(!b.Queued)
	defer c.running.Store(false)
	c.host.prepare(&b)
	c.host.withGinkgo(func() {
		if b.Client != nil {
			err = c.runClientBatch(b)
		} else {
			err = c.runTask(c.newTask(b))
		}
	})
	return err
}

// write sends one line. An error means that the parent is gone; the end of
// stdin says so too.
func (c *executor) write(l Line) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.out.Encode(l)
}

// ask sends a request and waits for its answer.
func (c *executor) ask(l Line) error {
	c.asking.Lock()
	defer c.asking.Unlock()
	if err := c.write(l); err != nil {
		return fmt.Errorf("ask for a restart: %w", err)
	}
	a, ok := <-c.answers
	switch {
	case !ok:
		return errors.New("the parent is gone")
	case a.Error != "":
		return errors.New(a.Error)
	}
	return nil
}
