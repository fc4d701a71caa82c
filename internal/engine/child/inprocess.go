package child

import (
	"context"
	"io"
	"net"
	"sync"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
)

// No other process can reach a network that a test has made in memory. On such a network the
// child is a goroutine, and the run is taken to be in virtual time (see internal/testkit/virtual). Ginkgo's
// state is global, so there is one child at a time.

// ginkgoTurn is held while specs run in this process: a child may still be ending when the next begins.
var ginkgoTurn waitlock.Mutex

// goroutine is a child in this process. It is also the network of its checks, so that their
// connections end with it, as those of a process do.
type goroutine struct {
	network.Network
	lines *io.PipeReader
	ended chan struct{}

	mu    sync.Mutex
	check string            // the name of the running spec
	open  map[net.Conn]bool // nil when the child has ended
}

// StartGoroutine starts a child whose checks connect over n.
// start replaces the command of a client under test.
func StartGoroutine(n network.Network, start testserver.Starter) *Child {
	stdin, orders := io.Pipe()
	lines, stdout := io.Pipe()
	g := &goroutine{Network: n, lines: lines, ended: make(chan struct{}), open: map[net.Conn]bool{}}
	go func() {
		defer close(g.ended)
		defer stdout.Close()
		defer g.closeAll()
		_, _ = io.WriteString(stdout, Ready)
		c := newExecutor(stdin, stdout, g)
		c.server.Network, c.server.Start = g, start
		_ = c.run(nil) // it fails only when the child is killed
	}()
	return &Child{Stdin: orders, Stdout: lines, Kill: g.kill, Wait: g.wait}
}

// kill cuts the child off from the parent and the broker. Its spec then ends by itself.
func (g *goroutine) kill() {
	_ = g.lines.Close()
	g.closeAll()
}

func (g *goroutine) wait() error {
	<-g.ended
	return nil
}

func (g *goroutine) prepare(b *Batch) { network.Set(&b.Target, g) }

func (g *goroutine) withGinkgo(run func()) {
	ginkgoTurn.Lock()
	defer ginkgoTurn.Unlock()
	run()
}

// interrupt lets the running spec go on to its end: Ginkgo takes an interruption only as a signal.
func (g *goroutine) interrupt() {}

func (g *goroutine) began(check string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.check = check
}

func (g *goroutine) Dial(ctx context.Context, address string) (net.Conn, error) {
	g.mu.Lock()
	ctx = network.ForCheck(ctx, g.check)
	g.mu.Unlock()
	nc, err := g.Network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.open == nil {
		_ = nc.Close()
		return nil, net.ErrClosed
	}
	g.open[nc] = true
	return nc, nil
}

func (g *goroutine) closeAll() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for nc := range g.open {
		_ = nc.Close() // most are closed already
	}
	g.open = nil
}
