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
