package guard

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"sync"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Own is what belongs to a run.
type Own struct {
	Topics    string // how each Topic Name and Topic Filter begins
	ClientIDs string // how each Client Identifier begins
	Username  string
	Password  []byte
}

// For returns the guard of one connection, or nil if the rules allow everything.
func For(r Rules, v wire.Version, own Own) wire.Guard {
	if r == (Rules{}) {
		return nil
	}
	return &guard{state: state{
		Rules: r, Own: own, version: v,
		filters: map[string]bool{}, aliases: map[uint32]string{}, awaited: map[uint16]wire.Type{}, owed: map[answer]int{},
	}}
}

type guard struct {
	mu sync.Mutex
	state
}

// state is what has been sent and received on a connection.
type state struct {
	Rules
	Own
	version wire.Version

	connect  *wire.Connect
	connack  *wire.Connack
	left     bool // DISCONNECT or a WebSocket Close frame was sent
	unframed bool // it is not known where the next packet begins

	bytes, messages, subscribings int
	filters                       map[string]bool
	aliases                       map[uint32]string
	awaited                       map[uint16]wire.Type // the next packet in the flow of each Packet Identifier of the client
	owed                          map[answer]int       // acknowledgements that the client may send

	retains []string // the topics of the retained messages in the last write
}

type answer struct {
	wire.Type
	id uint16
}

// Check tells whether a write would be allowed.
func (g *guard) Check(data []byte, frames []wire.WSFrame) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, err := g.after(data, frames)
	return err
}

// Sending is Check for a write that follows unless it is refused. It delays a write that would
// retain a message too soon after the last one on its topic.
func (g *guard) Sending(data []byte, frames []wire.WSFrame) error {
	g.mu.Lock()
	next, err := g.after(data, frames)
	if err == nil {
		g.state = next
	}
	g.mu.Unlock()
	if err == nil && len(next.retains) > 0 {
		retained.await(next.retains, next.Service.RetainGap)
	}
	return err
}

// topicOf returns the Topic Name of a message, which may come from its Topic Alias.
func (s *state) topicOf(p wire.Publish) string {
	return cmp.Or(p.Topic, s.aliases[p.Properties.Number(wire.TopicAlias, 0)])
}

// after returns the state that a write would leave. A write is refused as a whole.
func (s state) after(data []byte, frames []wire.WSFrame) (state, error) {
	s.filters, s.aliases, s.awaited, s.owed = maps.Clone(s.filters), maps.Clone(s.aliases), maps.Clone(s.awaited), maps.Clone(s.owed)
	s.retains = nil
	if s.Safe && !validFrames(frames) {
		return s, Unsafe("send WebSocket frames that are not valid for MQTT")
	}
	for len(data) > 0 && !s.unframed {
		size, ok := wire.FrameSize(data)
		if s.unframed = !ok || size > len(data); s.unframed {
			break
		}
		if err := s.send(data[:size]); err != nil {
			return s, err
		}
		data = data[size:]
	}
	if s.Safe && s.unframed {
		return s, Unsafe("send an incomplete packet, or bytes that are not MQTT")
	}
	if most := s.Service.PacketBytes; most > 0 && len(data) > most {
		return s, s.Service.refuse(fmt.Sprintf("a packet of more than %d bytes", most))
	}
	s.left = s.left || len(frames) > 0 && frames[len(frames)-1].Op == wire.OpClose
	return s, nil
}

// send takes in one packet of the client.
func (s *state) send(raw []byte) error {
	p, _ := wire.Parse(raw[0], wire.Body(raw), s.version) // a broker may accept what does not parse to its end
	s.count(p, len(raw))
	if s.Safe {
		if what := s.harm(raw); what != "" {
			return Unsafe("%s", what)
		}
	}
	if what := s.excess(p, len(raw)); what != "" {
		return s.Service.refuse(what)
	}
	s.advance(p)
	return nil
}

// count adds a packet to what the limits are about.
func (s *state) count(p wire.Packet, size int) {
	s.bytes += size
	switch p := p.(type) {
	case wire.Publish:
		s.messages++
	case wire.Subscribe:
		s.subscribings++
		for _, sub := range p.Subscriptions {
			s.filters[sub.Filter] = true
		}
	case wire.Unsubscribe:
		s.subscribings++
		for _, filter := range p.Filters {
			delete(s.filters, filter)
		}
	}
}

// advance follows the flows through a packet of the client.
func (s *state) advance(p wire.Packet) {
	switch p := p.(type) {
	case wire.Connect:
		s.connect = &p
	case wire.Disconnect:
		s.left = true
	case wire.Subscribe:
		s.awaited[p.ID] = wire.SUBACK
	case wire.Unsubscribe:
		s.awaited[p.ID] = wire.UNSUBACK
	case wire.Publish:
		if alias, given := p.Properties.First(wire.TopicAlias); given {
			s.aliases[alias.Int] = s.topicOf(p)
		}
		if p.Retain && s.Service.RetainGap > 0 {
			s.retains = append(s.retains, s.topicOf(p))
		}
		if p.QoS > 0 {
			s.awaited[p.ID] = firstAck(p.QoS)
		}
	case wire.Ack:
		if a := (answer{p.Type, p.ID}); s.owed[a] > 1 {
			s.owed[a]--
		} else {
			delete(s.owed, a)
		}
		if p.Type == wire.PUBREL {
			s.awaited[p.ID] = wire.PUBCOMP
		}
	}
}

// Received follows the flows through a packet of the broker.
func (g *guard) Received(packet wire.Packet) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch p := packet.(type) {
	case wire.Connack:
		if g.connack == nil {
			g.connack = &p
		}
	case wire.Suback:
		delete(g.awaited, p.ID)
	case wire.Unsuback:
		delete(g.awaited, p.ID)
	case wire.Publish:
		if p.QoS > 0 {
			g.owed[answer{firstAck(p.QoS), p.ID}]++
		}
	case wire.Ack:
		switch {
		case p.Type == wire.PUBREL:
			g.owed[answer{wire.PUBCOMP, p.ID}]++
		case p.Type == wire.PUBREC && p.Code < 0x80:
			g.owed[answer{wire.PUBREL, p.ID}]++
			g.awaited[p.ID] = wire.PUBREL
		default:
			delete(g.awaited, p.ID)
		}
	}
}

func firstAck(qos byte) wire.Type {
	if qos == 1 {
		return wire.PUBACK
	}
	return wire.PUBREC
}

// validFrames tells whether frames are whole binary messages, with valid control frames among
// them [RFC 6455, sections 5.4 and 5.5].
func validFrames(frames []wire.WSFrame) bool {
	const longestControl = 125
	open := false
	for i, f := range frames {
		switch {
		case f.Unmasked || f.Reserved != 0 || f.Wide || f.Length != 0:
			return false
		case f.Op == wire.OpBinary && !open, f.Op == wire.OpContinuation && open:
			open = f.More
		case f.More || len(f.Payload) > longestControl:
			return false
		case f.Op == wire.OpPing, f.Op == wire.OpPong:
		case f.Op != wire.OpClose || i < len(frames)-1:
			return false
		case len(f.Payload) > 0 && !bytes.Equal(f.Payload, []byte{0x03, 0xe8}): // a normal closure
			return false
		}
	}
	return !open
}
