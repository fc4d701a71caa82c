package scenario

import "github.com/mqttcheck/mqttcheck/specs/probe"

// HighestQoS returns the highest QoS at which, by the profile, a client can both publish
// and subscribe.
func HighestQoS(b *probe.Broker) byte {
	for i, f := range []probe.Feature{probe.QoS1, probe.QoS2} {
		key := f.Key(b.Version)
		if _, lacks := b.Lacks[key]; lacks || b.Features[key].State == probe.Absent || b.Features[key].State == probe.Broken {
			return byte(i)
		}
	}
	return 2
}

// OrdinaryQoS returns 1, or 0 on a broker without QoS 1. It is for packets that a check sends as they
// are: only the steps of the set-up fall back to QoS 0 by themselves.
func OrdinaryQoS(b *probe.Broker) byte {
	if b.LimitedToQoS0() {
		return 0
	}
	return 1
}

// QoSUpTo returns the QoS, or 1 in place of 2 where the client cannot publish at QoS 2.
// Unlike HighestQoS it follows the client's own CONNACK, and never lowers a QoS to 0.
func QoSUpTo(c *probe.Client, qos byte) byte { return min(qos, max(1, c.MaximumQoS())) }

// QoSFrom returns the QoS levels from the lowest given up to QoSUpTo(c, 2).
func QoSFrom(c *probe.Client, lowest byte) []byte { return []byte{0, 1, 2}[lowest : QoSUpTo(c, 2)+1] }

// AlternatingQoS returns n levels of QoS, 1 and 2 by turns.
func AlternatingQoS(n uint32) []byte {
	levels := make([]byte, n)
	for i := range levels {
		levels[i] = 1 + byte(i%2)
	}
	return levels
}

// Tries is how often a message is published of which one is to come: at QoS 0 each may be
// lost.
func Tries(qos byte) int {
	if qos == 0 {
		return 3
	}
	return 1
}
