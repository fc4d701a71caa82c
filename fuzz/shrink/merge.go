package shrink

import (
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// merge lets one client do what two do: a message comes back to a subscriber that
// publishes it.
func (k *shrinker) merge() bool {
	clients := k.best.Clients()
	for _, into := range clients {
		for _, from := range clients {
			if from != into && (k.try(merged(k.best, into, from, false)) || k.try(merged(k.best, into, from, true))) {
				return true
			}
		}
	}
	return false
}

// merged has what one client sends go over the connections of another, where it stands or
// behind all else. Its own are not made: CONNECT and what ends them is left out.
func merged(s script.Script, into, from int, last bool) script.Script {
	var less, behind script.Script
	versions := map[int]wire.Version{}
	for _, st := range s {
		if st.Op == script.Open {
			versions[st.Client] = st.Version
		}
		if !st.OfClient() || st.Client != from {
			less = append(less, st)
			continue
		}
		switch {
		case st.Op == script.Fence:
		case st.Op == script.Send && len(st.Bytes) > 0 && wire.Type(st.Bytes[0]>>4) != wire.CONNECT:
			st.Bytes = translated(st.Bytes, versions[from], versions[into])
		default:
			continue
		}
		st.Client = into
		if last {
			behind = append(behind, st)
		} else {
			less = append(less, st)
		}
	}
	return append(less, behind...)
}

// apart is what the Packet Identifiers of a client are raised by when another sends its
// packets: that may have the same ones open.
const apart = 100

// translated is a packet of one client as another sends it, in its version; what is not
// well formed stays as it is.
func translated(b []byte, from, to wire.Version) []byte {
	if !wellFormed(b, from) {
		return b
	}
	p, _ := wire.Parse(b[0], wire.Body(b), from)
	switch packet := p.(type) {
	case wire.Publish:
		if packet.QoS > 0 {
			packet.ID += apart
		}
		p = packet
	case wire.Subscribe:
		packet.ID += apart
		p = packet
	case wire.Unsubscribe:
		packet.ID += apart
		p = packet
	case wire.Ack:
		if packet.Type == wire.PUBREL {
			packet.ID += apart
		}
		p = packet
	}
	return wire.Bytes(to, p)
}
