package defects

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// webSocketDefects break section 6, WebSocket.
var webSocketDefects = []Defect{
	{
		Name: "ws-text-accepted", Shows: Run,
		About:  "A WebSocket text frame is read like a binary one.",
		Breaks: []string{"v311/MQTT-6.0.0-1", "v5/MQTT-6.0.0-1"},
		apply:  func(f *faults) { f.webSocket.TakesText = true },
	},
	{
		Name: "ws-text-ignored", Shows: Run,
		About:  "A WebSocket text frame is discarded, and the connection stays open.",
		Breaks: []string{"v311/MQTT-6.0.0-1", "v5/MQTT-6.0.0-1"},
		apply:  func(f *faults) { f.webSocket.TakesText, f.webSocket.LosesText = true, true },
	},
	{
		Name: "ws-text-sent", Shows: Run,
		About:  "The server sends its packets in WebSocket text frames.",
		Breaks: []string{"v311/MQTT-6.0.0-1", "v5/MQTT-6.0.0-1"},
		apply:  func(f *faults) { f.webSocket.SendsText = true },
	},
	{
		Name: "ws-frame-is-packet", Shows: Run,
		About:  "A WebSocket frame that ends within a packet closes the connection.",
		Breaks: []string{"v311/MQTT-6.0.0-2", "v5/MQTT-6.0.0-2"},
		apply: func(f *faults) {
			f.webSocket.Payload = func(b []byte) ([]byte, bool) { return b, len(wholePackets(b, len(b))) == len(b) }
		},
	},
	{
		Name: "ws-one-packet-a-frame", Shows: Run,
		About:  "Only the first of several packets in a WebSocket frame is read.",
		Breaks: []string{"v311/MQTT-6.0.0-2", "v5/MQTT-6.0.0-2"},
		apply: func(f *faults) {
			f.webSocket.Payload = func(b []byte) ([]byte, bool) {
				if first := wholePackets(b, 1); len(first) > 0 {
					return first, true
				}
				return b, true
			}
		},
	},
	{
		Name: "ws-fragments-lost", Shows: Run,
		About:  "Only the first frame of a fragmented WebSocket message is read.",
		Breaks: []string{"v311/MQTT-6.0.0-2", "v5/MQTT-6.0.0-2"},
		apply:  func(f *faults) { f.webSocket.JoinsFragments = false },
	},
	{
		Name: "ws-ping-cuts", Shows: Warn,
		About:  "The fragments of a WebSocket message that follow a ping are discarded.",
		Breaks: []string{"v311/MQTT-6.0.0-2", "v5/MQTT-6.0.0-2"},
		apply:  func(f *faults) { f.webSocket.KeepsOverPing = false },
	},
	{
		Name: "ws-header-in-one-read", Shows: Warn,
		About:  "A WebSocket frame whose first byte arrives alone closes the connection.",
		Breaks: []string{"v311/MQTT-6.0.0-2", "v5/MQTT-6.0.0-2"},
		apply:  func(f *faults) { f.webSocket.JoinsHeaders = false },
	},
	{
		Name: "ws-no-subprotocol", Shows: Warn,
		About:  "The handshake of a WebSocket is answered without a subprotocol.",
		Breaks: []string{"v311/MQTT-6.0.0-4", "v5/MQTT-6.0.0-4"},
		apply:  func(f *faults) { f.webSocket.Subprotocol = func([]string) string { return "" } },
	},
	{
		Name: "ws-first-subprotocol", Shows: Run,
		About:  "MQTT is served over WebSocket under the first subprotocol that the client offers.",
		Breaks: []string{"v311/MQTT-6.0.0-4", "v5/MQTT-6.0.0-4"},
		apply: func(f *faults) {
			f.webSocket.RequiresSubprotocol = false
			f.webSocket.Subprotocol = func(offered []string) string {
				if len(offered) == 0 {
					return ""
				}
				return offered[0]
			}
		},
	},
	{
		Name: "ws-query-refused", Shows: Warn,
		About:  "A WebSocket whose URI has a query is closed after its handshake.",
		Breaks: []string{"v311/6-uri-no-impact", "v5/6-uri-no-impact"},
		apply:  func(f *faults) { f.webSocket.TakesQuery = false },
	},
	{
		Name: "ws-list-returned", Shows: Run,
		About:  "The handshake of a WebSocket returns the whole list of subprotocols that the client offers.",
		Breaks: []string{"v311/MQTT-6.0.0-4", "v5/MQTT-6.0.0-4"},
		apply: func(f *faults) {
			f.webSocket.Subprotocol = func(offered []string) string { return strings.Join(offered, ", ") }
		},
	},
	{
		Name: "ws-frame-cut", Shows: Run,
		About:  "Only the first 4096 bytes of a WebSocket frame are read.",
		Breaks: []string{"v311/MQTT-6.0.0-2", "v5/MQTT-6.0.0-2"},
		apply: func(f *faults) {
			f.webSocket.Payload = func(b []byte) ([]byte, bool) { return b[:min(len(b), 4096)], true }
		},
	},
	{
		Name: "ws-empty-close-unanswered", Shows: Warn,
		About:  "A WebSocket Close frame without a status code gets no Close frame back.",
		Breaks: []string{"v311/6-close-frame-answered", "v5/6-close-frame-answered"},
		apply:  func(f *faults) { f.webSocket.AnswersEmptyClose = false },
	},
}

// wholePackets returns the whole packets that b begins with, at most so many.
func wholePackets(b []byte, most int) []byte {
	n := 0
	for range most {
		_, _, size, err := packet.SplitFrame(b[n:], packet.V5, func(packet.Rule) bool { return true })
		if err != nil || size == 0 {
			break
		}
		n += size
	}
	return b[:n]
}
