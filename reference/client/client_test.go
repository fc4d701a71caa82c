package client_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/client"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

var versions = map[string]packet.Version{"v311": packet.V311, "v5": packet.V5}

// start runs a client until the end of the test.
func start(t *testing.T, n network.Network, c client.Config) {
	network.Set(&c, n)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- client.Run(ctx, c) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

// A peer is the test's end of a connection.
type peer struct {
	net.Conn
	version   packet.Version
	buffer    []byte
	bytesRead int
}

func (p *peer) send(packets ...packet.Packet) {
	var b []byte
	for _, each := range packets {
		b = packet.Append(b, p.version, each)
	}
	_, _ = p.Write(b)
}

// frame returns the next packet undecoded, or the error of the read.
func (p *peer) frame() (first byte, body []byte, err error) {
	for {
		first, body, size, _ := packet.SplitFrame(p.buffer, p.version, func(packet.Rule) bool { return true })
		if size > 0 {
			p.buffer = p.buffer[size:]
			return first, body, nil
		}
		chunk := make([]byte, 4096)
		n, err := p.Read(chunk)
		if err != nil {
			return 0, nil, err
		}
		p.buffer = append(p.buffer, chunk[:n]...)
		p.bytesRead += n
	}
}

// receive returns the next packet, or nil if none arrives within the time.
func (p *peer) receive(t *testing.T, within time.Duration) packet.Packet {
	t.Helper()
	_ = p.SetReadDeadline(time.Now().Add(within))
	first, body, err := p.frame()
	if err != nil {
		return nil
	}
	decoded, err := (&packet.Decoder{Version: p.version}).Decode(first, body)
	if err != nil {
		t.Fatal(err)
	}
	return decoded
}

// checkEchoes publishes through the reference broker, and expects each message back once.
func checkEchoes(t *testing.T, n network.Network, scheme string, c client.Config, highestQoS byte) {
	broker := brokertest.Reference(brokertest.On(t, n), reference.Options{
		Listen: []string{"mqtt://127.0.0.1:0", scheme + "://127.0.0.1:0"},
	})
	c.URL, c.KeepAlive = broker.URLs()[1], 2
	if scheme == "mqtts" || scheme == "wss" {
		c.CAFile = filepath.Join(t.TempDir(), "ca.pem")
		if err := os.WriteFile(c.CAFile, broker.CA(), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	start(t, n, c)
	time.Sleep(10 * time.Second) // a client that did not ping would be offline by now

	conn, err := n.Dial(t.Context(), strings.TrimPrefix(broker.URL(), "mqtt://"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	p := &peer{Conn: conn, version: packet.V311}
	p.send(&packet.Connect{Version: p.version, CleanStart: true, ClientID: "observer"},
		&packet.Subscribe{ID: 1, Subscriptions: []packet.Subscription{{Filter: "out/#", QoS: 2}}})
	missing := map[string]bool{}
	for i := range uint16(24) {
		qos := byte(i % 3)
		p.send(&packet.Publish{Topic: fmt.Sprint("in/\ufeff", qos), QoS: qos, ID: i + 2, Payload: fmt.Append(nil, i)})
		missing[fmt.Sprintf("out/\ufeff%d at QoS %d: %d", qos, min(qos, highestQoS), i)] = true
	}
	for got := p.receive(t, time.Second); got != nil; got = p.receive(t, time.Second) {
		switch got := got.(type) {
		case *packet.Publish:
			echo := fmt.Sprintf("%s at QoS %d: %s", got.Topic, got.QoS, got.Payload)
			if !missing[echo] {
				t.Errorf("unexpected echo %q", echo)
			}
			delete(missing, echo)
		case *packet.Ack:
			if got.Kind == packet.PUBREC {
				p.send(&packet.Ack{Kind: packet.PUBREL, ID: got.ID})
			}
		}
	}
	if len(missing) > 0 {
		t.Errorf("missing echoes: %v", missing)
	}
}

func TestEchoesUnderEveryPolicyValue(t *testing.T) {
	for name, version := range versions {
		for _, policy := range client.Policies() {
			for _, value := range policy.Values {
				t.Run(name+"/"+policy.Name+"="+value, func(t *testing.T) {
					highestQoS := byte(2)
					if policy.Name == "highest-qos" {
						highestQoS = value[0] - '0'
					}
					c := client.Config{Version: version, Policies: map[string]string{policy.Name: value}}
					virtual.Test(t, func(t *testing.T, n network.Network) { checkEchoes(t, n, "mqtt", c, highestQoS) })
				})
			}
		}
	}
}

func TestEchoesOverEveryTransport(t *testing.T) {
	for _, scheme := range []string{"mqtts", "ws", "wss"} {
		t.Run(scheme, func(t *testing.T) {
			virtual.Test(t, func(t *testing.T, n network.Network) {
				checkEchoes(t, n, scheme, client.Config{Version: packet.V5}, 2)
			})
		})
	}
}

func TestAWrongConfigIsExplained(t *testing.T) {
	const url = "mqtt://127.0.0.1:1"
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for want, c := range map[string]client.Config{
		`nearest is "no-puback"`:  {URL: url, Version: packet.V5, Defects: []string{"no-pubak"}},
		`nearest is "window"`:     {URL: url, Version: packet.V5, Policies: map[string]string{"windows": "1"}},
		"are unlimited, 1, 5":     {URL: url, Version: packet.V5, Policies: map[string]string{"window": "2"}},
		"protocol level 0":        {URL: url},
		"mqtt, mqtts, ws or wss":  {URL: "http://127.0.0.1:1", Version: packet.V5},
		"go holds no certificate": {URL: "mqtts://127.0.0.1:1", Version: packet.V5, CAFile: "client.go"},
	} {
		if err := client.Run(ended, c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
