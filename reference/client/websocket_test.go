package client_test

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference/client"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// describeFrames sends CONNACK joined with a PUBLISH, and then a PUBLISH in a text frame. It
// returns the subprotocol, the type of the client's frames and the identifiers of its PUBACKs.
func describeFrames(ws *websocket.Conn) string {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	kind, _, _ := ws.Read(ctx)
	connack := packet.Append(nil, packet.V311, &packet.Connack{})
	_ = ws.Write(ctx, websocket.MessageBinary, packet.Append(connack, packet.V311, message(1, 1, "other")))
	_ = ws.Write(ctx, websocket.MessageText, packet.Append(nil, packet.V311, message(1, 2, "other")))
	var acknowledged []byte
	for {
		_, b, err := ws.Read(ctx)
		if err != nil {
			return fmt.Sprintf("%q %v %v", ws.Subprotocol(), kind, acknowledged)
		}
		if packet.Type(b[0]>>4) == packet.PUBACK {
			acknowledged = append(acknowledged, b[3])
		}
	}
}

func TestWebSocketFrames(t *testing.T) {
	for _, c := range []struct {
		defects []string
		want    string
	}{
		{nil, `"mqtt" MessageBinary [1]`},
		{[]string{"no-subprotocol"}, `"" MessageBinary [1]`},
		{[]string{"sends-text-frames"}, `"mqtt" MessageText [1]`},
		{[]string{"accepts-text-frames"}, `"mqtt" MessageBinary [1 2]`},
		{[]string{"one-packet-per-frame"}, `"mqtt" MessageBinary []`},
	} {
		virtual.Test(t, func(t *testing.T, n network.Network) {
			l, err := n.Listen("127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			seen := make(chan string, 1)
			server := http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				_ = l.Close() // one connection is enough
				if ws, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{"mqtt"}}); err == nil {
					seen <- describeFrames(ws)
					_ = ws.CloseNow()
				}
			})}
			go func() { _ = server.Serve(l) }()
			start(t, n, client.Config{URL: "ws://" + l.Addr().String() + "/mqtt", Version: packet.V311, Defects: c.defects})
			if got := <-seen; got != c.want {
				t.Errorf("with the defects %v: %s, want %s", c.defects, got, c.want)
			}
		})
	}
}
