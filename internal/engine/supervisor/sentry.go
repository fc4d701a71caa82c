package supervisor

import (
	"context"
	"slices"
	"sync/atomic"
	"time"
)

// IdleClient is a client that sends nothing after its CONNECT.
type IdleClient struct {
	// Ended is closed when the connection has ended.
	Ended <-chan struct{}
	// Flooded tells that the client has closed the connection itself, because the broker sent too much.
	Flooded func() bool
	// Term is how long the client can stay idle without giving the broker a reason to close the connection.
	Term  time.Duration
	Leave func()
}

// Connector connects an idle client to one node of the broker. The context bounds only the handshake.
type Connector func(context.Context) (*IdleClient, *Fault)

// Watch keeps an idle client connected to each node, so that Look notices a restart between two round trips.
// The caller has to call StopWatching.
func (b *Broker) Watch(ctx context.Context, nodes []Connector) {
	b.StopWatching()
	for _, connect := range nodes {
		s := &sentry{connect: connect}
		s.post(ctx)
		b.sentries = append(b.sentries, s)
	}
}

// Watching tells whether a death would close the connection of an idle client.
func (b *Broker) Watching() bool {
	return slices.ContainsFunc(b.sentries, func(s *sentry) bool { return s.done != nil })
}

// StopWatching disconnects the idle clients.
func (b *Broker) StopWatching() {
	for _, s := range b.sentries {
		s.reset()
	}
	b.sentries = nil
}

// closeSpread is how far apart the connections of a dying broker may end.
const closeSpread = 100 * time.Millisecond

// MakeRoom stops watching a broker that is full. A dying broker rejects clients too, so the watch goes on
// if an idle client loses its connection at about the same time.
func (b *Broker) MakeRoom() {
	deadline := time.Now().Add(closeSpread)
	for _, s := range b.sentries {
		if s.done != nil {
			select {
			case <-s.client.Load().Ended:
			case <-time.After(time.Until(deadline)):
			}
		}
		s.collect()
		if s.closed {
			return
		}
	}
	b.StopWatching()
}

// collectSentries takes in what the sentries have seen. It tells whether one has newly lost its connection to
// a broker that may still be alive.
func (b *Broker) collectSentries() (closed bool) {
	for _, s := range b.sentries {
		known := s.closed
		s.collect()
		closed = closed || s.closed && !known && !s.refused
	}
	return closed
}

// askSentries combines the result of a round trip with what the sentries have seen.
func (b *Broker) askSentries(ctx context.Context, trip *Fault) *Fault {
	serves := trip == nil || trip.State == Interrupted
	refused := trip != nil && (trip.State == Dead || trip.State == Interrupted)
	fault := trip
	for _, s := range b.sentries {
		switch {
		case s.closed && (s.refused || refused):
			fault = &Fault{State: Dead, Certain: true, Seen: "it closed an idle connection, and a new connection was refused"}
			s.refused = false
		case s.closed && fault == nil:
			fault = &Fault{State: Interrupted, Seen: "it closed an idle connection"}
		}
		if serves && s.done == nil {
			s.post(ctx)
		}
	}
	if fault != nil && fault.Full() {
		b.MakeRoom()
		fault.MayRestart = len(b.sentries) > 0
	}
	return fault
}

// sentry keeps an idle client on one node, and connects again the moment that the broker closes the connection.
// The close alone proves no death, and neither does a refused connection. Together they do.
type sentry struct {
	connect Connector
	client  atomic.Pointer[IdleClient]
	cancel  context.CancelFunc
	done    chan sighting // nil while no goroutine stands guard
	sighting
}

// sighting is what a sentry has seen since it was posted.
type sighting struct{ closed, refused, flooded bool }

// post connects the idle client. If that fails, the next look tries again.
func (s *sentry) post(ctx context.Context) {
	if s.flooded {
		return
	}
	s.sighting = sighting{}
	client, fault := s.connect(ctx)
	if fault != nil {
		return
	}
	s.client.Store(client)
	ctx, s.cancel = context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan sighting, 1)
	s.done = done
	go func() { done <- s.guard(ctx) }()
}

// guard returns when the connection or the context has ended. It replaces the client after each term.
func (s *sentry) guard(ctx context.Context) sighting {
	defer func() { s.client.Load().Leave() }()
	for {
		client := s.client.Load()
		select {
		case <-ctx.Done():
			return sighting{}
		case <-client.Ended:
			if client.Flooded() {
				return sighting{flooded: true}
			}
			return sighting{closed: true, refused: s.isRefused(ctx)}
		case <-time.After(client.Term):
		}
		next, fault := s.connect(ctx)
		if fault != nil {
			continue
		}
		if hasEnded(client) {
			next.Leave()
			continue
		}
		s.client.Store(next)
		client.Leave()
	}
}

// isRefused tells whether nobody listens. The listener of a dying process, or a proxy, may accept connections
// for a moment longer.
func (s *sentry) isRefused(ctx context.Context) bool {
	const longestPause = 200 * time.Millisecond
	for pause := time.Duration(0); pause < longestPause && ctx.Err() == nil; pause = 2*pause + time.Millisecond {
		time.Sleep(pause)
		client, fault := s.connect(ctx)
		if fault == nil {
			client.Leave()
			return false
		}
		if fault.State != Closing {
			return fault.State == Dead
		}
	}
	return false
}

// collect waits for the sighting if the connection has ended.
func (s *sentry) collect() {
	client := s.client.Load()
	// A client that has just been replaced has ended too.
	if s.done != nil && hasEnded(client) && client == s.client.Load() {
		s.sighting = <-s.done
		s.done = nil
		s.cancel()
	}
}

// reset disconnects the client and forgets the sighting.
func (s *sentry) reset() {
	if s.done != nil {
		s.cancel()
		<-s.done
		s.done = nil
	}
	s.sighting = sighting{}
}

func hasEnded(c *IdleClient) bool {
	select {
	case <-c.Ended:
		return true
	default:
		return false
	}
}
