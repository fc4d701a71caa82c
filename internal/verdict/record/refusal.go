package record

import (
	"bytes"
	"encoding/hex"
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// reportsFailure tells whether a packet of the broker has a code for a failure.
func reportsFailure(p wire.Packet, raw []byte) bool {
	switch p := p.(type) {
	case wire.Connack:
		return p.Code != 0
	case wire.Disconnect:
		return len(raw) > 2 // it has a Reason Code
	}
	return slices.ContainsFunc(wire.Codes(p), func(code byte) bool { return code >= 0x80 })
}

// HasRefusal tells whether the broker has reported a failure in a trace, or has sent DISCONNECT.
func HasRefusal(trace []Event) bool {
	speaks311 := map[string]bool{}
	for _, e := range trace {
		raw, err := hex.DecodeString(e.Hex)
		if err != nil || len(raw) < 2 {
			continue
		}
		kind := wire.Type(raw[0] >> 4)
		body := wire.Body(raw)
		switch {
		case e.Dir == "send" && kind == wire.CONNECT:
			speaks311[e.Client] = bytes.HasPrefix(body, []byte("\x00\x04MQTT\x04"))
		case e.Dir != "recv":
		case kind == wire.DISCONNECT:
			return true
		default:
			version := wire.V5
			if speaks311[e.Client] || kind == wire.CONNACK && len(body) == 2 {
				version = wire.V311
			}
			if p, _ := wire.Parse(raw[0], body, version); reportsFailure(p, raw) {
				return true
			}
		}
	}
	return false
}
