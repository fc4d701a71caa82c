package peer

import "github.com/mqttcheck/mqttcheck/specs/wire"

// Tail is what a client has sent of a packet that is not complete.
type Tail []byte

// Follow takes the next bytes that the client sends, and returns the packets that they complete.
func (t *Tail) Follow(sent []byte) (whole [][]byte) {
	*t = append(*t, sent...)
	for {
		size, ok := wire.FrameSize(*t)
		if !ok || size > len(*t) {
			return whole
		}
		whole, *t = append(whole, (*t)[:size]), (*t)[size:]
	}
}

// Aliases are the Topic Aliases that a client has set on one connection. The clean-up needs them,
// because a message may be retained under an alias.
type Aliases map[uint32]string

// Resolve returns the topic of a PUBLISH with an alias. A Topic Name that is not empty sets the alias.
func (a *Aliases) Resolve(alias uint32, name string) string {
	if *a == nil {
		*a = Aliases{}
	}
	if name != "" {
		(*a)[alias] = name
	}
	return (*a)[alias]
}

// AssignedID returns the Client Identifier that a packet assigns, under which a Session may be stored.
func AssignedID(p wire.Packet) (id string, assigned bool) {
	connack, _ := p.(wire.Connack)
	property, assigned := connack.Properties.First(wire.AssignedClientIdentifier)
	return property.Str, assigned
}
