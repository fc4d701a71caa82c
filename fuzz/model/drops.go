package model

import "github.com/mqttcheck/mqttcheck/specs/wire"

// Kind is a kind of messages that a server may not pass on. In MQTT 3.1.1 it can
// acknowledge them all the same: nothing else tells the client.
type Kind string

// The kinds of messages. Large is a packet of more than SmallSize bytes.
const (
	Plain    Kind = "messages"
	Retained Kind = "messages with RETAIN 1"
	Large    Kind = "messages of more than 256 bytes"

	SmallSize = 256
)

// dropped is a kind of messages from clients of one version.
type dropped struct {
	version wire.Version
	kind    Kind
}

// Drops notes that the broker does not pass on messages of a kind: none of them counts
// as lost.
func (p *Profile) Drops(v wire.Version, k Kind) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dropped == nil {
		p.dropped = map[dropped]bool{}
	}
	p.dropped[dropped{v, k}] = true
}

// drops tells whether the broker is known not to pass on such a message. On nil it is false.
func (p *Profile) drops(v wire.Version, m wire.Publish, size int) bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	is := func(k Kind) bool { return p.dropped[dropped{v, k}] }
	return is(Plain) || m.Retain && is(Retained) || size > SmallSize && is(Large)
}
