package client_test

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference/client"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// A script plays the server of one client.
type script struct {
	peer
	t        *testing.T
	listener net.Listener
}

func newScript(t *testing.T, n network.Network, c client.Config) *script {
	l, err := n.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &script{peer: peer{version: c.Version}, t: t, listener: l}
	t.Cleanup(func() { _ = l.Close() })
	c.URL = "mqtt://" + l.Addr().String()
	start(t, n, c)
	return s
}

// reconnect cuts the connection, and accepts the next.
func (s *script) reconnect() {
	if s.Conn != nil {
		_ = s.Close()
	}
	conn, err := s.listener.Accept()
	if err != nil {
		s.t.Fatal(err)
	}
	s.Conn, s.buffer = conn, nil
}

// expect compares all that the client sends until it is silent.
func (s *script) expect(want string) {
	s.t.Helper()
	names := strings.Fields("- CONNECT - PUBLISH PUBACK PUBREC PUBREL PUBCOMP SUBSCRIBE - UNSUBSCRIBE - " +
		"PINGREQ - DISCONNECT")
	var got []string
	for p := s.receive(s.t, 50*time.Millisecond); p != nil; p = s.receive(s.t, 50*time.Millisecond) {
		text := names[p.Type()]
		switch p := p.(type) {
		case *packet.Connect:
			text += map[bool]string{true: " clean"}[p.CleanStart]
		case *packet.Publish:
			text += fmt.Sprint(" ", p.ID, " ", p.Topic, map[bool]string{true: " dup"}[p.Dup])
		case *packet.Ack:
			text += fmt.Sprint(" ", p.ID)
		case *packet.Disconnect:
			text += fmt.Sprintf(" %#x", p.Code)
		}
		got = append(got, text)
	}
	if joined := strings.Join(got, ", "); joined != want {
		s.t.Errorf("the client sent %q, want %q", joined, want)
	}
}

// leaveInFlight leaves the echoes out/a and out/c without an answer, and out/b without PUBCOMP.
func (s *script) leaveInFlight() {
	s.t.Helper()
	s.reconnect()
	s.send(&packet.Connack{})
	s.expect("CONNECT, SUBSCRIBE")
	s.send(&packet.Suback{ID: 1, Codes: []packet.ReasonCode{2}},
		&packet.Publish{Topic: "in/a", QoS: 1, ID: 7},
		&packet.Publish{Topic: "in/b", QoS: 2, ID: 8},
		&packet.Publish{Topic: "in/c", QoS: 1, ID: 9},
		&packet.Ack{Kind: packet.PUBREC, ID: 3})
	s.expect("PUBACK 7, PUBLISH 2 out/a, PUBREC 8, PUBLISH 3 out/b, PUBACK 9, PUBLISH 4 out/c, PUBREL 3")
	s.reconnect()
}

func TestResumesWithinALowerReceiveMaximum(t *testing.T) {
	virtual.Test(t, func(t *testing.T, n network.Network) {
		s := newScript(t, n, client.Config{Version: packet.V5})
		s.leaveInFlight()
		one := uint16(1)
		s.send(&packet.Connack{SessionPresent: true, Properties: packet.Properties{ReceiveMaximum: &one}})
		s.expect("CONNECT, PUBLISH 2 out/a dup, PUBREL 3")
		s.send(&packet.Publish{Topic: "in/b", QoS: 2, ID: 8, Dup: true}, &packet.Ack{Kind: packet.PUBACK, ID: 2})
		s.expect("PUBREC 8")
		s.send(&packet.Ack{Kind: packet.PUBCOMP, ID: 3})
		s.expect("PUBLISH 4 out/c dup")
	})
}

func TestReactsToALostSession(t *testing.T) {
	for _, c := range []struct {
		version     packet.Version
		value, want string
	}{
		{packet.V5, "discard", "CONNECT, SUBSCRIBE"},
		{packet.V5, "keep", "CONNECT, SUBSCRIBE"},
		{packet.V311, "keep", "CONNECT, PUBLISH 2 out/a dup, PUBLISH 4 out/c dup, PUBREL 3, SUBSCRIBE"},
		{packet.V5, "republish", "CONNECT, PUBLISH 5 out/a, PUBLISH 6 out/c, SUBSCRIBE"},
		{packet.V5, "reconnect-clean", "CONNECT, DISCONNECT 0x0"},
	} {
		virtual.Test(t, func(t *testing.T, n network.Network) {
			s := newScript(t, n, client.Config{Version: c.version, Policies: map[string]string{"session-lost": c.value}})
			s.leaveInFlight()
			s.send(&packet.Connack{})
			s.expect(c.want)
		})
	}
}

func TestRetransmitsOnATimerIn311(t *testing.T) {
	virtual.Test(t, func(t *testing.T, n network.Network) {
		const again = "PUBLISH 2 out/a dup, PUBLISH 4 out/c dup, PUBREL 3"
		s := newScript(t, n, client.Config{Version: packet.V311, Policies: map[string]string{"retransmit": "on-timer"}})
		s.leaveInFlight()
		s.send(&packet.Connack{SessionPresent: true})
		s.expect("CONNECT, " + again)
		time.Sleep(time.Second)
		s.expect(again)
	})
}

func TestStartsCleanAfterAnUnknownSession(t *testing.T) {
	virtual.Test(t, func(t *testing.T, n network.Network) {
		s := newScript(t, n, client.Config{Version: packet.V5})
		s.reconnect()
		s.send(&packet.Connack{SessionPresent: true})
		s.expect("CONNECT, DISCONNECT 0x82")
		s.reconnect()
		s.expect("CONNECT clean")
	})
}
