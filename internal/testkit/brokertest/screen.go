package brokertest

import (
	"bufio"
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A Sieve sees a packet with the CONNECT of its client, and tells whether the broker gets the packet.
type Sieve func(client wire.Connect, v wire.Version, p wire.Packet) bool

// Screen forwards the clients of a listener to the broker at an mqtt:// URL, until the listener is closed.
// It asks the sieve about one packet at a time.
func Screen(n network.Network, l net.Listener, url string, sieve Sieve) {
	var mu sync.Mutex
	serial := func(client wire.Connect, v wire.Version, p wire.Packet) bool {
		mu.Lock()
		defer mu.Unlock()
		return sieve(client, v, p)
	}
	for client, err := l.Accept(); err == nil; client, err = l.Accept() {
		back, err := n.Dial(context.Background(), strings.TrimPrefix(url, "mqtt://"))
		if err != nil {
			_ = client.Close()
			continue
		}
		go func() {
			_, _ = io.Copy(client, back)
			_ = client.Close()
		}()
		go sift(client, back, serial)
	}
}

// Screened returns the URL of a Screen in front of a broker, which lasts as long as the test.
func Screened(t testing.TB, url string, sieve Sieve) string {
	t.Helper()
	l, err := NetworkOf(t).Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go Screen(NetworkOf(t), l, url, sieve)
	return "mqtt://" + l.Addr().String()
}

func sift(client, back net.Conn, sieve Sieve) {
	defer back.Close()
	packets := bufio.NewScanner(client)
	packets.Buffer(nil, 16<<20)
	packets.Split(func(data []byte, _ bool) (int, []byte, error) {
		if size, ok := wire.FrameSize(data); ok && size <= len(data) {
			return size, data[:size], nil
		}
		return 0, nil, nil
	})
	var connect wire.Connect
	for packets.Scan() {
		raw := packets.Bytes()
		p, _ := wire.Parse(raw[0], wire.Body(raw), wire.Version(connect.Level))
		if c, ok := p.(wire.Connect); ok {
			connect = c
		}
		if sieve(connect, wire.Version(connect.Level), p) {
			_, _ = back.Write(raw) // the other direction notices a close
		}
	}
}

// OnUnknownUnsubscribe returns a sieve that calls crash when a client unsubscribes from a filter that it does not have.
func OnUnknownUnsubscribe(crash func()) Sieve {
	subscribed := map[[2]string]bool{}
	return func(client wire.Connect, _ wire.Version, p wire.Packet) bool {
		switch p := p.(type) {
		case wire.Subscribe:
			for _, s := range p.Subscriptions {
				subscribed[[2]string{client.ClientID, s.Filter}] = true
			}
		case wire.Unsubscribe:
			for _, filter := range p.Filters {
				if !subscribed[[2]string{client.ClientID, filter}] {
					crash()
					return false
				}
				delete(subscribed, [2]string{client.ClientID, filter})
			}
		}
		return true
	}
}
