package probe

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Most checks use QoS 1 only because it is reliable. On a broker without QoS 1 their set-up falls
// back to QoS 0: Publish and wills use it, and Subscribe accepts it as a grant. A check that is
// about QoS 1 or 2, or needs a message to be queued, declares QoS1 or QoS2 and never falls back.

// qos0 is the profile's round trip at QoS 0.
const qos0 Feature = "qos0"

// LimitedToQoS0 tells whether the profile has seen QoS 0 deliver promptly, and no delivery at QoS 1.
func (b *Broker) LimitedToQoS0() bool {
	qos1 := b.support(QoS1)
	notGranted := qos1.State == Works && qos1.Seen != "" // the only reservation that this trial makes
	return (b.missing(QoS1) || notGranted) && b.support(qos0).State == Works && b.QoS0Delay == 0
}

// fallBack tells whether the running check may use QoS 0 in place of this QoS, and notes that it does.
func (b *Broker) fallBack(qos byte) bool {
	if qos != 1 || !b.LimitedToQoS0() || b.spec.hasDeclared(QoS1, QoS2) {
		return false
	}
	b.spec.fellBack.Store(true)
	return true
}

// sendsAtQoS0 is fallBack for a message or a will. They keep QoS 1 if the broker accepts that.
func (b *Broker) sendsAtQoS0(qos byte, retain bool) bool {
	if !b.missing(QoS1) || !b.fallBack(qos) {
		return false
	}
	if retain {
		b.requireRetainAtQoS0()
	}
	return true
}

// requireRetainAtQoS0 ends the check unless the profile, which had no QoS 1 either, got its retained
// message. A server may discard those at QoS 0 (3.3.1.3).
func (b *Broker) requireRetainAtQoS0() {
	if b.require(Retain); b.support(Retain).State != Works {
		Unsupported("the broker has no QoS 1, and was not seen to retain a message at QoS 0")
	}
}

// withOfferedWill returns the packet, or a copy of a CONNECT whose will has fallen back to QoS 0.
func (b *Broker) withOfferedWill(p wire.Packet) wire.Packet {
	connect, ok := p.(wire.Connect)
	if !ok || connect.Will == nil || !b.sendsAtQoS0(connect.Will.QoS, connect.Will.Retain) {
		return p
	}
	will := *connect.Will
	will.QoS, connect.Will = 0, &will
	return connect
}

// requireQoSOf ends a check that has fallen back, and now sends the bytes of a PUBLISH at QoS 1. The
// broker would reject that for its QoS, whatever else is wrong with it.
func (c *Client) requireQoSOf(raw []byte) {
	const typeAndQoS, publishAtQoS1 = 0xf6, 0x32
	if len(c.tail) == 0 && len(raw) > 0 && raw[0]&typeAndQoS == publishAtQoS1 && c.MaximumQoS() == 0 {
		c.b.spec.declare(QoS1)
	}
}

// declare notes premises of the running check. It ends a check that needs more than QoS 0 after all.
func (s *spec) declare(features ...Feature) {
	for _, f := range features {
		s.declared.Store(f, true)
	}
	if s.fellBack.Load() && s.hasDeclared(QoS1, QoS2) {
		Unsupported("the check needs QoS 1 or 2, and the broker delivers only at QoS 0")
	}
}

// hasDeclared tells whether any of the features is a premise of the running check.
func (s *spec) hasDeclared(features ...Feature) bool {
	return slices.ContainsFunc(features, func(f Feature) bool {
		_, declared := s.declared.Load(f)
		return declared
	})
}
