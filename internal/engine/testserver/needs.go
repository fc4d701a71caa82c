package testserver

import (
	"fmt"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Need is a premise of a check.
type Need string

// The premises.
const (
	NeedsStay      Need = "stay" // the client keeps its connection open
	NeedsEcho      Need = "echo"
	NeedsReconnect Need = "reconnect"
	NeedsSession   Need = "session"
	NeedsAliases   Need = "aliases" // the client accepts Topic Aliases
	NeedsWebSocket Need = "websocket"
	NeedsStream    Need = "stream" // no WebSocket
	NeedsStart     Need = "start"  // the program is started for this check alone
)

// Receives returns the premise that the client subscribes at a QoS or above.
func Receives(qos byte) Need { return Need(fmt.Sprint("receives-qos", qos)) }

// Publishes returns the premise that the client publishes at a QoS: an echo, or a message of its own.
func Publishes(qos byte) Need { return Need(fmt.Sprint("publishes-qos", qos)) }

// Echoes returns the premise that the client echoes a message at its QoS.
func Echoes(qos byte) Need { return Need(fmt.Sprint("echoes-qos", qos)) }

// Lacks returns the verdict of a check for which one of its premises does not hold.
func (t Target) Lacks(needs []Need) (record.Outcome, bool) {
	has := func(n Need) bool { return slices.Contains(needs, n) }
	lacks := func(v record.Verdict, format string, args ...any) (record.Outcome, bool) {
		return record.Outcome{Verdict: v, Reason: fmt.Sprintf(format, args...)}, true
	}
	// A started program has promised to be an echo client. A device has not.
	p, broken := t.Profile, record.Inconclusive
	if t.Listen != "" {
		broken = record.Skip
	}
	const noEcho = "it needs an echo client, which republishes in/X on out/X"
	switch {
	case has(NeedsWebSocket) && !t.Transport.WebSocket():
		return lacks(record.Skip, "it needs --transport ws or wss")
	case has(NeedsStream) && t.Transport.WebSocket():
		return lacks(record.Skip, "it needs --transport tcp or tls")
	case has(NeedsStart) && t.Listen != "":
		return lacks(record.Skip, "it needs a program that has just started: give --start")
	case has(NeedsStay) && !p.Stays:
		return lacks(broken, "it needs a client that stays connected and responds")
	case has(NeedsEcho) && !p.Echoes:
		return lacks(broken, noEcho)
	}
	for qos := range byte(3) {
		publishes := p.EchoesAt[qos] || p.PublishesAt[qos]
		switch {
		case !p.Echoes && has(Echoes(qos)):
			return lacks(broken, noEcho)
		case !p.Echoes && has(Publishes(qos)) && !publishes:
			return lacks(broken, noEcho+", or a client that publishes at QoS %d within seconds of its first connection", qos)
		case has(Receives(qos)) && !(p.Subscribes && p.Stays):
			return lacks(broken, "it needs a client that subscribes and stays connected")
		case has(Receives(qos)) && p.Granted < qos:
			return lacks(record.Unsupported, "the client does not subscribe at QoS %d", qos)
		case has(Echoes(qos)) && !p.EchoesAt[qos], has(Publishes(qos)) && !publishes:
			return lacks(record.Unsupported, "the client does not echo a message at QoS %d", qos)
		}
	}
	switch {
	case has(NeedsSession) && !p.Persistent:
		return lacks(record.Unsupported, "the client asks for no Session that outlasts its connection")
	case (has(NeedsReconnect) || has(NeedsSession)) && !p.Reconnects:
		return lacks(record.Inconclusive, "the client did not reconnect within --start-timeout after the server had closed its connection")
	case has(NeedsAliases) && p.AliasMaximum == 0:
		return lacks(record.Unsupported, "the client accepts no Topic Aliases")
	}
	return record.Outcome{}, false
}
