package main

import (
	"bytes"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/brokertest"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// nameTap stands before a broker and notes the names in the packets of all clients.
type nameTap struct {
	url         string
	mu          sync.Mutex
	topics, ids map[string]bool
}

func tapNames(t *testing.T, broker string) *nameTap {
	tap := &nameTap{topics: map[string]bool{}, ids: map[string]bool{}}
	tap.url = brokertest.Listen(t, func(client net.Conn) {
		server, err := net.Dial("tcp", strings.TrimPrefix(broker, "mqtt://"))
		if err != nil {
			return
		}
		defer server.Close()
		var sent bytes.Buffer
		var both sync.WaitGroup
		both.Go(func() {
			forward(server, client, &sent)
			tap.note(sent.Bytes())
		})
		forward(client, server, io.Discard)
		both.Wait()
	})
	return tap
}

// forward copies one direction of a connection, and then its end.
func forward(to, from net.Conn, record io.Writer) {
	_, _ = io.CopyBuffer(io.MultiWriter(record, to), struct{ io.Reader }{from}, make([]byte, 4<<10))
	_ = to.(*net.TCPConn).CloseWrite()
}

func (tap *nameTap) note(stream []byte) {
	tap.mu.Lock()
	defer tap.mu.Unlock()
	filter := func(f string) {
		if parts := strings.SplitN(f+"/", "/", 3); parts[0] == "$share" && len(parts) == 3 {
			f = parts[2]
		}
		tap.topics[strings.TrimSuffix(f, "/")] = true
	}
	for v := wire.V311; len(stream) > 0; {
		size, ok := wire.FrameSize(stream)
		if !ok || size > len(stream) {
			return
		}
		packet, err := wire.Parse(stream[0], wire.Body(stream[:size]), v)
		if stream = stream[size:]; err != nil {
			return
		}
		switch p := packet.(type) {
		case wire.Connect:
			v, tap.ids[p.ClientID] = wire.Version(p.Level), true
			if p.Will != nil {
				tap.topics[p.Will.Topic] = true
			}
		case wire.Publish:
			tap.topics[p.Topic] = true
		case wire.Subscribe:
			for _, s := range p.Subscriptions {
				filter(s.Filter)
			}
		case wire.Unsubscribe:
			for _, f := range p.Filters {
				filter(f)
			}
		}
	}
}

func (tap *nameTap) expectOnly(t *testing.T, topics, ids string) {
	t.Helper()
	tap.mu.Lock()
	defer tap.mu.Unlock()
	delete(tap.topics, "") // it names no topic
	for prefix, names := range map[string]map[string]bool{topics: tap.topics, ids: tap.ids} {
		if len(names) < 1000 {
			t.Errorf("only %d names were seen for the prefix %s", len(names), prefix)
		}
		for name := range names {
			if !strings.HasPrefix(name, prefix) {
				t.Errorf("%.80q is outside the prefix %s", name, prefix)
			}
		}
	}
}
