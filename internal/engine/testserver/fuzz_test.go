package testserver

import (
	"encoding/hex"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// judgeBytes returns the record of a connection on which a client has sent the input, and got only a CONNACK.
func judgeBytes(v wire.Version, input []byte) record.Attempt {
	s := &Server{Version: v, peer: &peerState{}, token: "test", conns: 1, history: clientjudge.History{Version: v}}
	s.record(Event{Kind: clientjudge.Opened})
	for {
		size, ok := wire.FrameSize(input)
		if !ok || size > len(input) {
			break
		}
		p, err := wire.Parse(input[0], wire.Body(input[:size]), v)
		s.peer.learnSecrets(p)
		if e := s.record(Event{Kind: clientjudge.FromClient, Raw: input[:size], Packet: p, Err: err}); e.ID == 2 {
			s.record(Event{Kind: clientjudge.FromServer, Raw: wire.Connack{}.Append(nil, v), Packet: wire.Connack{}})
		}
		input = input[size:]
	}
	s.attempt.Validation = clientjudge.Judge(s.history)
	s.attempt.Trace = s.trace()
	return s.attempt
}

// Whatever a client sends, the judge names only statements of its version, and the trace hides the password.
func FuzzClientBytes(f *testing.F) {
	const password = "hunter2-hunter2"
	user := "ann"
	tag := wire.Properties{{ID: wire.UserProperty, Pair: [2]string{"k", password}}, {ID: wire.TopicAlias, Int: 1}}
	for _, v := range []wire.Version{wire.V311, wire.V5} {
		connect := wire.Connect{ClientID: password, Username: &user, Password: []byte(password),
			Will: &wire.Will{Topic: password}}
		whole := wire.Bytes(v, connect)
		f.Add(v == wire.V5, wire.Shorten(whole, len(whole)-4))
		f.Add(v == wire.V5, wire.Extend(whole, 0))
		f.Add(v == wire.V5, wire.Bytes(v, connect,
			wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: "$share/g/" + password + "/#", QoS: 2}}},
			wire.Publish{QoS: 2, ID: 1, Topic: password + "/a", Payload: password, Properties: tag},
			wire.Ack{Type: wire.PUBREL, ID: 1}, wire.Unsubscribe{ID: 2, Filters: []string{"a/" + password}},
			wire.Auth{Properties: tag},
			wire.Disconnect{Code: 0x80}, wire.Pingreq{}))
	}
	f.Fuzz(func(t *testing.T, five bool, input []byte) {
		v, prefix := wire.V311, normative.V311
		if five {
			v, prefix = wire.V5, normative.V5
		}
		a := judgeBytes(v, input)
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
