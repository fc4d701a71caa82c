package trait

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Frame is a packet as the broker reads it from a connection, whatever the steps that wrote it.
type Frame struct {
	Packet  wire.Packet // nil if it does not parse
	Version wire.Version

	on           *stream
	raw          []byte
	err          error
	whole, first bool
	strangeAlias bool // it uses a Topic Alias that was never set, or one beyond the usual limits
}

func (f Frame) kind() wire.Type { return wire.Type(f.raw[0] >> 4) }

// stream is what a client has sent on its connection.
type stream struct {
	version wire.Version
	tail    []byte
	frames  int
	aliases map[uint32]bool
}

// Frames returns the packets of a script, and what is left of unfinished ones.
func Frames(s script.Script) (frames []Frame) {
	var all []*stream
	now := map[int]*stream{}
	for _, st := range s {
		if st.Op == script.Open {
			now[st.Client] = &stream{version: st.Version, aliases: map[uint32]bool{}}
			all = append(all, now[st.Client])
		}
		c := now[st.Client]
		if st.Op != script.Send || c == nil {
			continue
		}
		for c.tail = append(slices.Clip(c.tail), st.Bytes...); len(c.tail) > 0; {
			size, ok := wire.FrameSize(c.tail)
			if !ok || size == 0 || size > len(c.tail) {
				break
			}
			frames, c.tail = append(frames, c.read(c.tail[:size])), c.tail[size:]
		}
	}
	for _, c := range all {
		if len(c.tail) > 0 {
			frames = append(frames, Frame{raw: c.tail, Version: c.version})
		}
	}
	return frames
}

func (c *stream) read(raw []byte) Frame {
	f := Frame{on: c, raw: raw, whole: true, first: c.frames == 0}
	c.frames++
	const level = 6 // after the Protocol Name
	if body := wire.Body(raw); f.first && f.kind() == wire.CONNECT && len(body) > level && (body[level] == byte(wire.V311) || body[level] == byte(wire.V5)) {
		c.version = wire.Version(body[level])
	}
	p, err := wire.Parse(raw[0], wire.Body(raw), c.version)
	if f.Version, f.err = c.version, err; err == nil {
		f.Packet = p
	}
	if p, ok := f.Packet.(wire.Publish); ok && has(p.Properties, wire.TopicAlias) {
		const usual = 10
		alias := p.Properties.Number(wire.TopicAlias, 0)
		c.aliases[alias] = c.aliases[alias] || p.Topic != ""
		f.strangeAlias = !c.aliases[alias] || alias == 0 || alias > usual
	}
	return f
}

// Topics returns the Topic Names and Topic Filters of a packet. A PUBLISH that does not parse
// has its topic too, since a lenient broker may forward or retain it.
func (f Frame) Topics() (names []string) {
	switch p := f.Packet.(type) {
	case wire.Connect:
		if p.Will != nil {
			return []string{p.Will.Topic}
		}
	case wire.Publish:
		return []string{p.Topic}
	case wire.Subscribe:
		for _, sub := range p.Subscriptions {
			names = append(names, sub.Filter)
		}
	case wire.Unsubscribe:
		return p.Filters
	case nil:
		if !f.whole || f.kind() != wire.PUBLISH {
			return nil
		}
		if body := wire.Body(f.raw); len(body) >= 2 && len(body) >= 2+int(body[0])<<8+int(body[1]) {
			return []string{string(body[2 : 2+int(body[0])<<8+int(body[1])])}
		}
	}
	return names
}

// Foreign returns the topics and Client Identifiers of a script that are not below the prefix.
func Foreign(s script.Script, prefix string) (names []string) {
	for _, f := range Frames(s) {
		for _, name := range f.Topics() {
			if parts := strings.SplitN(name, "/", 3); len(parts) > 1 && parts[0] == "$share" {
				name = strings.Join(parts[2:], "")
			}
			if name != "" && !strings.HasPrefix(name, prefix+"/") {
				names = append(names, "topic "+name)
			}
		}
		if p, ok := f.Packet.(wire.Connect); ok && p.ClientID != "" && !strings.HasPrefix(p.ClientID, prefix) {
			names = append(names, "client "+p.ClientID)
		}
	}
	return names
}
