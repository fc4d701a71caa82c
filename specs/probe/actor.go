package probe

import (
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Actor is one network connection of a Stage.
type Actor struct {
	c    *Client
	read int
}

// Send writes packets, all in one write. A write that fails because the broker has closed is
// no fault: what follows shows it.
func (a *Actor) Send(packets ...wire.Packet) { a.c.Force(packets...) }

// SendBytes writes bytes as they are.
func (a *Actor) SendBytes(raw []byte) { a.c.SendBytes(raw) }

// SendFrames writes WebSocket frames as they are.
func (a *Actor) SendFrames(frames ...wire.WSFrame) { a.c.SendFrames(frames...) }

// Offered tells whether a packet keeps to the broker's profile and to the limits of its CONNACK.
func (a *Actor) Offered(p wire.Packet) bool {
	b := a.c.b
	has := func(features []Feature) bool { return !b.awaits(features...) && b.Has(b.Version, features...) }
	if !a.c.keepsLocal(p) || !has(a.c.lacksInContext(p)) {
		return false
	}
	var used []Feature
	switch p := p.(type) {
	case wire.Connect:
		if w := p.Will; w != nil {
			used = append(publishFeatures(wire.Publish{QoS: w.QoS, Retain: w.Retain}), Wills)
		}
		if !p.CleanStart {
			used = append(used, Sessions)
		}
		return has(used) && !b.refusesKeepAlive(p)
	case wire.Publish:
		if p.QoS > a.c.announcedQoS() || p.Properties.Number(wire.TopicAlias, 0) > a.Limit(wire.TopicAliasMaximum, 0) {
			return false
		}
		used = publishFeatures(p)
	case wire.Subscribe:
		used = subscribeFeatures(p)
	}
	most, limited := a.c.Announced(wire.MaximumPacketSize)
	return has(used) && (!limited || uint64(len(p.Append(nil, a.c.b.Version))) <= uint64(most))
}

// Limit returns the number that a property of the CONNACK has, or what its absence stands for.
func (a *Actor) Limit(id wire.PropertyID, absent uint32) uint32 { return a.c.Limit(id, absent) }

// Read returns the packets that have arrived since the last call.
func (a *Actor) Read() []wire.Received {
	packets, _ := a.c.conn.From(a.read)
	a.read += len(packets)
	return packets
}

// Waited records that the client has waited in vain for a packet of one of the types.
func (a *Actor) Waited(wait time.Duration, types ...wire.Type) { a.c.conn.Waited(wait, types...) }

// Open tells whether neither side has ended the connection.
func (a *Actor) Open() bool { return !a.c.ended && !a.c.Gone() }

// Disconnect sends a DISCONNECT and ends the connection.
func (a *Actor) Disconnect(p wire.Disconnect) { a.c.DisconnectWith(p) }

// Drop ends the connection with FIN.
func (a *Actor) Drop() { a.c.Drop() }

// Reset ends the connection with RST.
func (a *Actor) Reset() { a.c.Reset() }

// CloseWrite sends FIN. The client still reads.
func (a *Actor) CloseWrite() { a.c.CloseWrite() }

// KeepOpen keeps the socket open after the broker has closed its side, until Drop, Reset or the end of the stage.
func (a *Actor) KeepOpen() { a.c.conn.KeepOpen() }
