package listener_test

import (
	"bufio"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gobwas/ws"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/listener"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
)

func dial(t *testing.T, n network.Network, transport listener.Transport) (*listener.Listener, net.Conn) {
	t.Helper()
	l, err := listener.Listen(n, "127.0.0.1:0", transport, listener.Certificate{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(l.Close)
	nc, err := n.Dial(t.Context(), l.Address())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nc.Close() })
	return l, nc
}

func TestPacketsAreReadAcrossWebSocketFrames(t *testing.T) {
	virtual.Test(t, func(t *testing.T, n network.Network) {
		l, nc := dial(t, n, listener.WS)
		if _, _, err := (ws.Dialer{Protocols: []string{"other", "mqtt"}}).Upgrade(nc, &url.URL{Host: "h", Path: "/"}); err != nil {
			t.Fatal(err)
		}
		for _, frame := range []ws.Frame{
			ws.NewFrame(ws.OpBinary, false, []byte("\x40\x02")), ws.NewPingFrame([]byte("p")),
			ws.NewFrame(ws.OpContinuation, true, []byte("\x00")), ws.NewBinaryFrame(nil), ws.NewPingFrame(nil),
			ws.NewBinaryFrame([]byte("\x01\xc0\x00")), ws.NewTextFrame([]byte("x")),
		} {
			if err := ws.WriteFrame(nc, ws.MaskFrame(frame)); err != nil {
				t.Fatal(err)
			}
		}
		c := <-l.Conns()
		defer c.Close()
		for _, want := range []listener.Input{{Raw: []byte("\x40\x02\x00\x01")}, {Raw: []byte("\xc0\x00")}, {End: listener.ErrTextFrame}} {
			if got := <-c.Input(); string(got.Raw) != string(want.Raw) || !errors.Is(got.End, want.End) {
				t.Errorf("got %v, want %v", got, want)
			}
		}
		if pong, err := ws.ReadFrame(nc); err != nil || pong.Header.OpCode != ws.OpPong || string(pong.Payload) != "p" {
			t.Errorf("got %v (%v), want a Pong", pong, err)
		}
	})
}

func TestAnotherTransportIsNamed(t *testing.T) {
	for _, tc := range []struct {
		transport   listener.Transport
		first, want string
	}{
		{listener.TCP, "\x16\x03\x01", "--transport tls"},
		{listener.TCP, "GET /mqtt", "--transport ws"},
		{listener.TCP, "POST / HTTP/1.1\r\n", "HTTP request"},
		{listener.WS, "\x10\x0c\x00", "--transport tcp"},
	} {
		virtual.Test(t, func(t *testing.T, n network.Network) {
			l, nc := dial(t, n, tc.transport)
			if _, err := nc.Write([]byte(tc.first)); err != nil {
				t.Fatal(err)
			}
			if time.Sleep(time.Second); !strings.Contains(l.Problem(), tc.want) {
				t.Errorf("%q: the problem is %q, want %q in it", tc.first, l.Problem(), tc.want)
			}
		})
	}
}

func TestTheSubprotocolIsChosenFromAllHeaders(t *testing.T) {
	for offered, want := range map[string]string{"mqttv3.1 mqtt": "mqtt", "mqtt other": "mqtt", "a b": "a", "": ""} {
		virtual.Test(t, func(t *testing.T, n network.Network) {
			l, nc := dial(t, n, listener.WS)
			request := "GET /mqtt HTTP/1.1\r\nHost: h\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n" +
				"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
			for name := range strings.FieldsSeq(offered) {
				request += "Sec-WebSocket-Protocol: " + name + "\r\n"
			}
			if _, err := io.WriteString(nc, request+"\r\n"); err != nil {
				t.Fatal(err)
			}
			response, err := http.ReadResponse(bufio.NewReader(nc), nil)
			if err != nil {
				t.Fatal(err)
			}
			c := <-l.Conns()
			defer c.Close()
			chosen := response.Header.Values("Sec-WebSocket-Protocol")
			if !slices.Equal(chosen, strings.Fields(want)) || !slices.Equal(c.Subprotocols, strings.Fields(offered)) {
				t.Errorf("%q: the server read %q and chose %q, want %q", offered, c.Subprotocols, chosen, want)
			}
		})
	}
}

func TestTheCertificateHasTheLoopbackAddressAsADNSName(t *testing.T) {
	c, _, err := listener.NewCertificate()
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(c.Chain, c.Key)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(pair.Leaf.DNSNames, "127.0.0.1") {
		t.Errorf("the DNS names are %q", pair.Leaf.DNSNames)
	}
}
