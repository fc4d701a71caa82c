package permit_test

import (
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/permit"
)

// Clients that need several connections at a time share a small pool. The clock is synctest's,
// which would also report a deadlock.
func TestPartsOfAPoolKeepItsBoundsTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		size := permit.Size{Connections: 5, Rate: 4}
		pool := permit.New(size)
		var mu sync.Mutex
		var opened []time.Time
		open, peak := 0, 0
		count := func(n int) {
			mu.Lock()
			defer mu.Unlock()
			if open, peak = open+n, max(peak, open+n); n > 0 {
				opened = append(opened, time.Now())
			}
		}
		dial := func() (net.Conn, error) {
			client, broker := net.Pipe()
			count(1)
			go func() {
				_, _ = broker.Read(make([]byte, 1))
				count(-1)
			}()
			return client, nil
		}
		var clients sync.WaitGroup
		for i := range 20 {
			clients.Go(func() {
				n := 1 + i%size.Connections
				part, _ := pool.Split(t.Context(), permit.Size{Connections: n})
				defer pool.Join(part)
				for range n {
					ctx, done, _ := part.Await(t.Context())
					if _, err := permit.Dial(ctx, dial); err != nil {
						t.Error(err)
					}
					done()
				}
				if part.Fits(1) || n > 1 && part.Waited() < time.Second {
					t.Errorf("a part with %d connections has room, or has waited only %s", n, part.Waited())
				}
			})
		}
		clients.Wait()
		if peak != size.Connections || len(opened) != 60 {
			t.Errorf("%d connections, %d at a time", len(opened), peak)
		}
		for i, at := range opened[size.Rate:] {
			if at.Sub(opened[i]) <= time.Second {
				t.Errorf("connection %d is one too many in its second", i+size.Rate)
			}
		}
	})
}
