package findings

import (
	"encoding/hex"
	"fmt"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// exchange writes a trace of MQTT 5.0. Its events have no texts, so a test fails if the package needs any.
type exchange struct {
	events []dissect.Event
	ms     float64
}

// subscribed begins an exchange with a publisher, and a subscriber that has the given properties in its CONNECT.
func subscribed(properties ...wire.Property) *exchange {
	return new(exchange).
		send("pub", wire.Connect{ClientID: "p"}).receive("pub", wire.Connack{}).
		send("sub", wire.Connect{ClientID: "s", Properties: properties}).receive("sub", wire.Connack{}).
		send("sub", wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: "t", QoS: 2}}})
}

func (x *exchange) add(e record.Event) *exchange {
	x.ms++
	e.Ms = x.ms
	x.events = append(x.events, dissect.Event{Event: e})
	return x
}

func (x *exchange) packet(client, dir string, p wire.Packet) *exchange {
	raw := wire.Bytes(wire.V5, p)
	return x.add(record.Event{
		Client: client, Dir: dir, Type: wire.Type(raw[0] >> 4).String(), Hex: hex.EncodeToString(raw), Size: len(raw),
	})
}

func (x *exchange) send(client string, p wire.Packet) *exchange { return x.packet(client, "send", p) }

func (x *exchange) receive(client string, p wire.Packet) *exchange {
	return x.packet(client, "recv", p)
}

func (x *exchange) note(client string, kind wire.NoteKind) *exchange {
	return x.add(record.Event{Client: client, Dir: "note", Note: kind})
}

// mark gives the last event a role.
func (x *exchange) mark(role wire.Role) *exchange {
	x.events[len(x.events)-1].Role = role
	return x
}

func (x *exchange) trigger() *exchange { return x.mark(wire.RoleTrigger) }

func (x *exchange) wrong() *exchange { return x.mark(wire.RoleViolation) }

func (x *exchange) missing(client, awaited string) *exchange {
	x.note(client, "").mark(wire.RoleMissing)
	x.events[len(x.events)-1].Awaited = awaited
	return x
}

// resume continues the Session of the subscriber on the connection "again".
func (x *exchange) resume() *exchange {
	return x.note("sub", wire.NoteClientClose).
		send("again", wire.Connect{ClientID: "s"}).receive("again", wire.Connack{Flags: 1}).trigger()
}

func message(id uint16, payload string, properties ...wire.Property) wire.Publish {
	return wire.Publish{QoS: 1, ID: id, Topic: "t", Payload: payload, Properties: properties}
}

// expire publishes a message and waits until it has expired.
func (x *exchange) expire() *exchange {
	x.send("pub", message(50, "expiring", wire.Property{ID: wire.MessageExpiryInterval, Int: 1}))
	x.ms += 2000
	return x
}

func (x *exchange) backlog() *exchange {
	for id := range uint16(25) {
		x.send("pub", message(id+1, fmt.Sprint(id)))
	}
	return x
}

func (x *exchange) lose() *exchange {
	return x.send("pub", message(99, "last")).trigger().missing("sub", "PUBLISH")
}

func (x *exchange) deliverWrongly(properties ...wire.Property) *exchange {
	return x.send("pub", message(99, "last", properties...)).trigger().receive("sub", message(1, "last")).wrong()
}

// fails returns the exchange as the failure of a check.
func (x *exchange) fails(statement, check string) Violation {
	return Violation{Statement: statement, Check: "v5/" + check, Fails: true, Trace: x.events}
}
