package play

import (
	"context"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

// connections counts the connections that a script opens.
func connections(s script.Script) (n int) {
	for _, st := range s {
		if st.Op == script.Open {
			n++
		}
	}
	return n
}

// fits reports whether the limit on connections lets the script open another.
func (p *player) fits() bool {
	if p.permits.Fits(1) {
		return true
	}
	p.pumpAll()
	for _, l := range p.links {
		if l.ended {
			_ = l.conn.Close()
		}
	}
	return p.permits.Fits(1)
}

// awaitPermit waits for the permits of a connection. As in a pause, the other connections are
// served meanwhile, so that their packets are logged at the right time.
func (p *player) awaitPermit(ctx context.Context) (permitted context.Context, done func(), err error) {
	if p.permits == nil {
		return ctx, func() {}, nil
	}
	granted := make(chan struct{})
	go func() {
		defer close(granted)
		permitted, done, err = p.permits.Await(ctx)
	}()
	for {
		select {
		case <-granted:
			return permitted, done, err
		case <-p.arrived:
			p.pumpAll()
		}
	}
}
