// Package outside uses mqttcheck as another module does, through its released API only.
package outside

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func start(t *testing.T, o reference.Options) *reference.Broker {
	b := must(reference.Start(o))
	t.Cleanup(func() { _ = b.Close() })
	return b
}

// dial connects to a broker and sends packets.
func dial(t *testing.T, b *reference.Broker, v wire.Version, packets ...wire.Packet) *wire.Conn {
	t.Helper()
	c := must(wire.Dial(t.Context(), wire.Address{URL: b.URL()}, wire.Options{Name: "client", Version: v}))
	t.Cleanup(func() { _ = c.Close() })
	if err := c.Send(packets...); err != nil {
		t.Fatal(err)
	}
	return c
}

// next returns the next packet of a type.
func next[P wire.Packet](t *testing.T, c *wire.Conn) P {
	t.Helper()
	r, status := c.Take(time.Now().Add(time.Minute), func(r wire.Received) bool { _, ok := r.Packet.(P); return ok })
	if status != wire.Got {
		t.Fatalf("no %T came: %v", *new(P), c.All())
	}
	return r.Packet.(P)
}

func TestAClientTalksToTheReferenceBroker(t *testing.T) {
	b := start(t, reference.Options{
		Listen:   []string{"ws://127.0.0.1:0/mqtt"},
		Users:    []core.User{{Name: "ann", Password: "secret"}},
		Policies: map[string]string{"maximum-qos": "1"},
		Defects:  []string{"pingresp-flags"},
	})
	user := "ann"
	c := dial(t, b, wire.V5,
		wire.Connect{ClientID: "a", CleanStart: true, Username: &user, Password: []byte("secret")},
		wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: "a/+", QoS: 1}}},
		wire.Publish{Topic: "a/b", QoS: 1, ID: 2, Payload: "hello"},
	)
	if ack := next[wire.Connack](t, c); ack.Code != 0 || ack.Properties.Number(wire.MaximumQoS, 2) != 1 {
		t.Errorf("got %v", ack)
	}
	if p := next[wire.Publish](t, c); p.Topic != "a/b" || p.QoS != 1 || p.Payload != "hello" {
		t.Errorf("got %v", p)
	}
	if err := c.Send(wire.Pingreq{}); err != nil {
		t.Fatal(err)
	}
	next[wire.Pingresp](t, c)
	if len(c.Violations()) != 1 {
		t.Errorf("the flags of PINGRESP give %v", c.Violations())
	}
}

func TestTheCoreAnswersEvents(t *testing.T) {
	s := must(core.New(core.Config{}))
	now := time.Unix(1e9, 0)
	s.Handle(now, core.Opened{Conn: 1})
	var sent []byte
	for _, o := range s.Handle(now, core.Received{Conn: 1, Bytes: wire.Bytes(wire.V311, wire.Connect{ClientID: "a"}, wire.Pingreq{})}) {
		if send, ok := o.(core.Send); ok && send.Conn == 1 {
			sent = append(sent, send.Bytes...)
		}
	}
	if want := wire.Bytes(wire.V311, wire.Connack{}, wire.Pingresp{}); !bytes.Equal(sent, want) {
		t.Errorf("sent % x, want % x", sent, want)
	}
	if h := s.Holding(); !slices.Equal(h.Sessions, []string{"a"}) {
		t.Errorf("holds %+v", h)
	}
}

func TestADefectNamesItsStatements(t *testing.T) {
	const key = "v5/MQTT-3.3.1-3"
	if d := must(core.LookupDefect("dup-forwarded")); !slices.Contains(d.Breaks, key) || d.Shows != core.Run {
		t.Errorf("got %+v", d)
	}
	if s, ok := normative.Lookup(key); !ok || s.Version != normative.V5 || s.Section != "3.3.1.1" || s.Level() != "MUST" {
		t.Errorf("got %+v", s)
	}
}

// TestAStoredDataFolderIsRestored finds all that write.sh left with the broker.
func TestAStoredDataFolderIsRestored(t *testing.T) {
	b := start(t, reference.Options{Data: "stored/data"})
	h := b.Holding()
	held := slices.Sorted(slices.Values(slices.Concat(h.Sessions, h.Subscriptions, h.Retained)))
	if !slices.Equal(held, []string{"five", "five q/#", "r/1", "three", "three q/2"}) {
		t.Errorf("holds %+v", h)
	}

	five := dial(t, b, wire.V5, wire.Connect{ClientID: "five"})
	if !next[wire.Connack](t, five).SessionPresent() {
		t.Error("the Session of MQTT 5.0 is gone")
	}
	for _, want := range []wire.Publish{{Topic: "q/1", Payload: "in flight", Dup: true}, {Topic: "q/2", Payload: "queued"}} {
		p := next[wire.Publish](t, five)
		if p.Topic != want.Topic || p.Payload != want.Payload || p.Dup != want.Dup || p.QoS != 1 || p.Properties.Number(wire.SubscriptionIdentifier, 0) != 7 {
			t.Errorf("got %v, want %v at QoS 1 with Subscription Identifier 7", p, want)
		}
	}

	reader := dial(t, b, wire.V5, wire.Connect{ClientID: "reader"}, wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: "r/#", QoS: 2}}})
	p := next[wire.Publish](t, reader)
	if content, _ := p.Properties.First(wire.ContentType); p.Topic != "r/1" || p.Payload != "retained" || !p.Retain || p.QoS != 1 || content.Str != "text" {
		t.Errorf("the retained message is %v", p)
	}

	// The broker still waits for PUBREL 9, so it does not forward the repeated PUBLISH.
	three := dial(t, b, wire.V311, wire.Connect{ClientID: "three"},
		wire.Publish{Topic: "r/2", QoS: 2, ID: 9, Dup: true, Payload: "open"}, wire.Publish{Topic: "r/2", QoS: 2, ID: 10, Payload: "sentinel"})
	if !next[wire.Connack](t, three).SessionPresent() {
		t.Error("the Session of MQTT 3.1.1 is gone")
	}
	if p := next[wire.Publish](t, three); p.Topic != "q/2" || p.Payload != "queued" {
		t.Errorf("the queued message is %v", p)
	}
	if p := next[wire.Publish](t, reader); p.Payload != "sentinel" {
		t.Errorf("a QoS 2 message is forwarded twice: %v", p)
	}
}
