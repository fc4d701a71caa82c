package testserver

import (
	"encoding/hex"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/listener"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// babbler is a program that connects, writes its bytes, and reads nothing.
type babbler struct{ stop func() }

func (babbler) Exited() <-chan struct{} { return nil }
func (babbler) Status() string          { return "" }
func (babbler) Output() string          { return "" }
func (b babbler) Stop()                 { b.stop() }

func playBytes(t *testing.T, v wire.Version, input []byte) (a record.Attempt) {
	virtual.Test(t, func(t *testing.T, n network.Network) {
		h := Host{Network: n, Awaiting: func(string) {}, Started: func(int) {}}
		h.Start = func(l Launch) Program {
			nc, err := n.Dial(t.Context(), l.Address)
			if err != nil {
				t.Fatal(err)
			}
			go func() { _, _ = nc.Write(input) }()
			return babbler{func() { _ = nc.Close() }}
		}
		target := Target{Command: "babbler", Transport: listener.TCP, Timeout: time.Second, StartTimeout: time.Second}
		a = h.Play(t.Context(), target, v, (*Server).Measure)
	})
	return a
}

// Whatever a client sends, the check ends, names only statements of its version, and hides the password.
func FuzzClientBytes(f *testing.F) {
	const password = "hunter2-hunter2"
	user := "ann"
	tag := wire.Properties{{ID: wire.UserProperty, Pair: [2]string{"k", password}}, {ID: wire.TopicAlias, Int: 1}}
	for _, v := range []wire.Version{wire.V311, wire.V5} {
		connect := wire.Connect{ClientID: password, Username: &user, Password: []byte(password), Will: &wire.Will{Topic: password}}
		whole := wire.Bytes(v, connect)
		f.Add(v == wire.V5, wire.Shorten(whole, len(whole)-4))
		f.Add(v == wire.V5, wire.Extend(whole, 0))
		f.Add(v == wire.V5, wire.Bytes(v, connect,
			wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: "$share/g/" + password + "/#", QoS: 2}}},
			wire.Publish{QoS: 2, ID: 1, Topic: password + "/a", Payload: password, Properties: tag},
			wire.Ack{Type: wire.PUBREL, ID: 1}, wire.Unsubscribe{ID: 2, Filters: []string{"a/" + password}}, wire.Auth{Properties: tag},
			wire.Disconnect{Code: 0x80}, wire.Pingreq{}))
	}
	f.Fuzz(func(t *testing.T, five bool, input []byte) {
		v, prefix := wire.V311, normative.V311
		if five {
			v, prefix = wire.V5, normative.V5
		}
		a := playBytes(t, v, input)
		for _, o := range a.Violations() {
			if s, ok := normative.Lookup(o.Statement); !ok || s.Version != prefix {
				t.Errorf("%s is no statement of %s", o.Statement, prefix)
			}
		}
		if passwordIn(input, v) != password {
			return
		}
		for _, e := range a.Trace {
			if strings.Contains(e.Text, password) || strings.Contains(e.Hex, hex.EncodeToString([]byte(password))) {
				t.Errorf("the trace shows the password: %s %s", e.Text, e.Hex)
			}
		}
	})
}

// passwordIn returns that of the CONNECT with which the input begins, or "".
func passwordIn(input []byte, v wire.Version) string {
	size, ok := wire.FrameSize(input)
	if !ok || size > len(input) {
		return ""
	}
	p, _ := wire.Parse(input[0], wire.Body(input[:size]), v)
	connect, _ := p.(wire.Connect)
	return string(connect.Password)
}
