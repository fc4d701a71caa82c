package child

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/quota"
	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs"
)

// host is where a child runs: in a process of its own, or as a goroutine in virtual time.
type host interface {
	// began is told the name of each spec that begins.
	began(name string)
	// interrupt makes the running spec clean up and end.
	interrupt()
}

// executor runs the batches that its parent sends, one after the other.
type executor struct {
	host    host
	server  testserver.Host // for the checks of a client
	orders  chan Batch
	answers chan Answer
	signals chan os.Signal

	mu  sync.Mutex // one line at a time
	out *json.Encoder

	asking  waitlock.Mutex // one request at a time
	running atomic.Bool    // a batch
	enough  atomic.Bool    // the rest of the batch is to be given back
	quota   atomic.Int64   // of the last order that had one
}

func newExecutor(stdin io.Reader, stdout io.Writer, h host) *executor {
	c := &executor{
		host:    h,
		orders:  make(chan Batch, 1),
		answers: make(chan Answer, 1),
		signals: make(chan os.Signal, 1),
		out:     json.NewEncoder(stdout),
	}
	c.server.Awaiting = func(what string) { _ = c.write(Line{Awaiting: what}) }
	c.server.Started = func(group int) { _ = c.write(Line{Program: &group}) }
	go c.read(json.NewDecoder(stdin))
	return c
}

// read passes on what the parent sends. When there is no more, it interrupts
// the running spec, so that it cleans up. Ginkgo may not listen
// yet: then it is told to leave out the specs. A second signal would end the
// cleaning.
func (c *executor) read(in *json.Decoder) {
	defer close(c.orders)
	for {
		var o Order
		if err := in.Decode(&o); err != nil {
			close(c.answers)
			c.enough.Store(true)
			if c.running.Load() {
				c.host.interrupt()
			}
			return
		}
		if o.Answer != nil {
			c.answers <- *o.Answer
		}
		if o.GiveBack != 0 {
			c.enough.Store(true)
			_ = c.write(Line{Gave: o.GiveBack})
		}
		if o.Quota != 0 {
			c.quota.Store(int64(o.Quota))
		}
		if o.Batch != nil {
			c.quota.Store(0)
			c.enough.Store(false)
			c.orders <- *o.Batch
		}
	}
}

// run runs batches until there are no more, or until a signal comes.
func (c *executor) run() error {
	defer c.server.Close()
	for {
		// Ginkgo catches signals while specs run and runSpecs gives them back.
		signal.Notify(c.signals, os.Interrupt, syscall.SIGTERM)
		select {
		case <-c.signals:
			return nil
		case b, ok := <-c.orders:
			if !ok {
				return nil
			}
			if err := c.runBatch(b); err != nil {
				return err
			}
		}
	}
}

func (c *executor) runBatch(b Batch) error {
	c.running.Store(true)
	defer c.running.Store(false)
	if b.Client != nil {
		return c.runClientBatch(b)
	}
	target := b.Target
	target.Permits = permit.Of(b.Permits)
	quota.Follow(&target, &c.quota)
	watch := &hazard.Watch{Avoid: b.Avoid}
	if b.Restart {
		hazard.Set(&target, watch)
		target.Restart = func(kill bool) error { return c.ask(Line{Restart: true, Kill: kill}) }
	}
	if b.KeepEvidence {
		evidence.Set(&target, &evidence.Store{})
	}
	b.Target = target
	register := func() { specs.RegisterSections(target, b.Sections, protocol.Of(b.Version).Wire) }
	err := runSpecs(b, register, c.enough.Load,
		func(name string) {
			c.host.began(name)
			_ = c.write(Line{Start: name})
		},
		func(name string, a record.Attempt) {
			exchanges := watch.Take()
			if len(exchanges) > 1 && !b.Frail && !a.Interrupted && a.Played.Unplayed == 0 {
				exchanges = nil // those of a whole family are too many to send without a sign of trouble
			}
			_ = c.write(Line{End: name, Attempt: &a, Exchanges: exchanges, Evidence: evidence.Of(&target).Take(a)})
		})
	if err != nil {
		return c.write(Line{Fault: err.Error(), Done: true, Permits: surrender(target.Permits)})
	}
	return c.write(Line{Done: true, Permits: surrender(target.Permits)})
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

// returnTime bounds the wait for the connections of a batch to end.
const returnTime = 4 * time.Second

// surrender returns the permits of a child's batch, or nil if some are still in use.
func surrender(pool *permit.Pool) *permit.Share {
	if pool == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), returnTime)
	defer cancel()
	share, err := pool.Close(ctx)
	if err != nil {
		return nil
	}
	return &share
}
