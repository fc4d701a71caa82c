package reports

import (
	"cmp"
	"strings"
)

// transport is the scheme of a listener's address.
type transport string

// transportNames has all transports but plain TCP.
var transportNames = map[transport]string{"mqtts": "TLS", "ws": "WebSocket", "wss": "WebSocket with TLS"}

func schemeOf(url string) string {
	scheme, _, _ := strings.Cut(url, "://")
	return scheme
}

// transportOf returns the transport over which the exchange of a finding was recorded.
func (r Result) transportOf(f Finding) transport {
	t := transport(cmp.Or(f.Transport, schemeOf(r.Target.URL)))
	if t.isPlain() {
		return "mqtt"
	}
	return t
}

func (t transport) isPlain() bool { return transportNames[t] == "" }

func (t transport) name() string { return transportNames[t] }

// placeholder returns an address for a reader to fill in.
func (t transport) placeholder() string {
	if strings.HasPrefix(string(t), "ws") {
		return string(t) + "://HOST:PORT/PATH"
	}
	return string(t) + "://HOST:PORT"
}
