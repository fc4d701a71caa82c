package probe

import (
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// script is a broker: its answers to a packet, and whether the connection stays open.
type script func(p wire.Packet) (answers []wire.Packet, open bool)

func healthy(p wire.Packet) ([]wire.Packet, bool) {
	switch p := p.(type) {
	case wire.Connect:
		return []wire.Packet{wire.Connack{}}, true
	case wire.Publish:
		if p.QoS > 0 {
			return []wire.Packet{wire.Ack{Type: wire.PUBACK, ID: p.ID}}, true
		}
	case wire.Pingreq:
		return []wire.Packet{wire.Pingresp{}}, true
	case wire.Disconnect:
		return nil, false
	}
	return nil, true
}

func (s script) serve(nc net.Conn, v wire.Version) {
	defer nc.Close()
	var in []byte
	for buf := make([]byte, 4096); ; {
		n, err := nc.Read(buf)
		if err != nil {
			return
		}
		in = append(in, buf[:n]...)
		for size, ok := wire.FrameSize(in); ok && size <= len(in); size, ok = wire.FrameSize(in) {
			p, _ := wire.Parse(in[0], wire.Body(in[:size]), v)
			in = in[size:]
			answers, open := s(p)
			if _, err := nc.Write(wire.Bytes(v, answers...)); err != nil || !open {
				return
			}
		}
	}
}

// begin starts a spec on a scripted broker. No wait is meant to run out.
func begin(t *testing.T, v wire.Version, s script) *Broker {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		for nc, err := l.Accept(); err == nil; nc, err = l.Accept() {
			go s.serve(nc, v)
		}
	}()
	b := New(Target{URL: "mqtt://" + l.Addr().String(), Timeout: time.Minute}, v)
	b.spec = newSpec(b.Target)
	t.Cleanup(func() {
		_ = l.Close()
		for _, c := range b.spec.clients {
			hangUpAll([]*Client{c}, (*Client).listened)
		}
	})
	return b
}

// retain publishes a retained message and waits for whatever comes of it.
func retain(b *Broker, topic string) {
	c := b.Connect("pub")
	c.Send(wire.Publish{Topic: topic, QoS: 1, ID: 1, Retain: true, Payload: "kept"})
	c.Answer(wire.PUBACK)
}

func wantLeft(t *testing.T, b *Broker, budget time.Duration, want ...leftover) {
	t.Helper()
	if got := b.spec.clean(b, time.Now().Add(budget)); !slices.Equal(got, want) {
		t.Errorf("left are %v, want %v", got, want)
	}
}

func TestCleanUpWaitsForASlowBroker(t *testing.T) {
	t.Parallel()
	var stored sync.Map
	b := begin(t, wire.V5, func(p wire.Packet) ([]wire.Packet, bool) {
		switch p := p.(type) {
		case wire.Publish:
			if p.Payload == "" {
				time.Sleep(300 * time.Millisecond)
			}
			stored.Store(p.Topic, p.Payload != "")
		case wire.Connect:
			stored.Store(p.ClientID, !p.CleanStart || p.Will != nil)
		}
		return healthy(p)
	})
	retain(b, b.Topic())
	retain(b, "$SYS/"+b.Topic())
	for range 2 * cleaners {
		b.Connect("persistent", Persistent)
	}
	b.Connect("delayed will", WithWill(wire.Will{Topic: b.Topic(), Properties: wire.Properties{{ID: wire.WillDelayInterval, Int: 600}}}))

	wantLeft(t, b, time.Minute)

	for name, there := range stored.Range {
		if there.(bool) {
			t.Errorf("%s is still there", name)
		}
	}
}

func TestCleanUpSaysWhatIsLeftAtItsDeadline(t *testing.T) {
	t.Parallel()
	var stalled atomic.Bool
	b := begin(t, wire.V5, func(p wire.Packet) ([]wire.Packet, bool) {
		if stalled.Load() {
			return nil, true
		}
		return healthy(p)
	})
	retain(b, "t")
	b.Connect("persistent", ID("s"), Persistent)
	stalled.Store(true)

	wantLeft(t, b, 100*time.Millisecond, leftover{"retained", "t"}, leftover{"session", "s"})
}

func TestOnlyWhatTheBrokerAcceptedIsALeftover(t *testing.T) {
	t.Parallel()
	for name, refuse := range map[string]func(wire.Publish) ([]wire.Packet, bool){
		"by closing": func(wire.Publish) ([]wire.Packet, bool) { return nil, false },
		"by a code": func(p wire.Publish) ([]wire.Packet, bool) {
			return []wire.Packet{wire.Ack{Type: wire.PUBACK, ID: p.ID, Code: 0x87}}, true
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := begin(t, wire.V5, func(p wire.Packet) ([]wire.Packet, bool) {
				if p, ok := p.(wire.Publish); ok && (p.Topic == "denied" || p.Topic == "stuck" && p.Payload == "") {
					return refuse(p)
				}
				if p, ok := p.(wire.Connect); ok && p.ClientID == "banned" {
					return []wire.Packet{wire.Connack{Code: 0x8a}}, false
				}
				return healthy(p)
			})
			for _, topic := range []string{"a", "denied", "m", "stuck", "z"} {
				retain(b, topic)
			}
			banned := b.Open("banned")
			banned.Send(b.ConnectPacket(ID("banned"), Persistent))
			banned.Answer(wire.CONNACK)

			wantLeft(t, b, time.Minute, leftover{"retained", "stuck"})
		})
	}
}

func TestCleanUpUsesTheOwnersCredentialsAndWaitsForCapacity(t *testing.T) {
	t.Parallel()
	var full atomic.Int32
	b := begin(t, wire.V311, func(p wire.Packet) ([]wire.Packet, bool) {
		if p, ok := p.(wire.Connect); ok && (string(p.Password) != "key" || full.Add(-1) >= 0) {
			return []wire.Packet{wire.Connack{Code: 3}}, false
		}
		return healthy(p)
	})
	b.Connect("owner", Credentials("owner", "key"), Persistent)
	full.Store(2)

	wantLeft(t, b, time.Minute)

	if full.Load() >= 0 {
		t.Error("no CONNECT of the clean-up was accepted")
	}
}

func TestCleanUpKeepsToTheMaximumQoS(t *testing.T) {
	t.Parallel()
	var cleared atomic.Bool
	b := begin(t, wire.V5, func(p wire.Packet) ([]wire.Packet, bool) {
		switch p := p.(type) {
		case wire.Connect:
			return []wire.Packet{wire.Connack{Properties: wire.Properties{{ID: wire.MaximumQoS}}}}, true
		case wire.Publish:
			cleared.Store(p.Payload == "" && p.QoS == 0)
		}
		return healthy(p)
	})
	c := b.Connect("pub")
	c.Send(wire.Publish{Topic: "t", Retain: true, Payload: "kept"})
	c.Ping()

	wantLeft(t, b, time.Minute)

	if !cleared.Load() {
		t.Error("the message is still there")
	}
}

func TestAMissingPUBACKConfirmsNothing(t *testing.T) {
	t.Parallel()
	b := begin(t, wire.V311, func(p wire.Packet) ([]wire.Packet, bool) {
		if _, ok := p.(wire.Publish); ok {
			return nil, true
		}
		return healthy(p)
	})
	b.Unseen = map[string]bool{"PUBACK": true}
	b.Connect("pub").Send(wire.Publish{Topic: "t", Retain: true, Payload: "kept"})

	wantLeft(t, b, time.Minute, leftover{"retained", "t"})
}
