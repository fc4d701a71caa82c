package testserver

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The topics of the echo contract.
const (
	echoFilter = "in/#"
	echoTopic  = "in/t"
)

// sentinelPrefix begins the payload of a message that only shows how far the client is.
const sentinelPrefix = "sentinel-"

// subscription returns the one that messages are sent for: that of the echo contract, or else the first with the
// highest QoS.
func (s *Server) subscription() wire.Subscription {
	best := wire.Subscription{Filter: OtherTopic, QoS: 1}
	for i, other := range s.peer.subscriptions {
		if other.Filter == echoFilter {
			return other
		}
		if i == 0 || other.QoS > best.QoS {
			best = other
		}
	}
	return best
}

// granted returns the highest QoS at which the server may send messages.
func (s *Server) granted() byte { return s.subscription().QoS }

// topic returns a Topic Name that the client has subscribed to.
func (s *Server) topic() string {
	filter := s.subscription().Filter
	if shared := strings.SplitN(filter, "/", 3); len(shared) == 3 && shared[0] == "$share" {
		filter = shared[2]
	}
	return strings.NewReplacer("+", "t", "#", "t").Replace(filter)
}

// NewMessage returns a message for the client with a payload and a Packet Identifier of its own.
func (s *Server) NewMessage(qos byte) wire.Publish {
	s.messages++
	m := wire.Publish{QoS: qos, Topic: s.topic(), Payload: fmt.Sprintf("m%d-%s", s.messages, s.token)}
	if qos > 0 {
		m.ID = s.newID()
	}
	return m
}

func (s *Server) newID() uint16 {
	s.peer.lastID = s.peer.lastID%0xffff + 1
	return s.peer.lastID
}

func (s *Server) sentinel(qos byte) wire.Publish {
	m := s.NewMessage(qos)
	m.Payload = sentinelPrefix + m.Payload
	return m
}

// The client's duties as the receiver of a message.
var (
	SendsPuback = clientjudge.Must("no-puback", "MQTT-4.3.2-2 MQTT-3.3.4-1 MQTT-4.5.0-2",
		"MQTT-4.3.2-4 MQTT-3.3.4-1 MQTT-4.5.0-2")
	SendsPubrec = clientjudge.Must("no-pubrec", "MQTT-4.3.3-2 MQTT-3.3.4-1 MQTT-4.5.0-2",
		"MQTT-4.3.3-8 MQTT-3.3.4-1 MQTT-4.5.0-2")
	SendsPubcomp = clientjudge.Must("no-pubcomp", "MQTT-4.3.3-2", "MQTT-4.3.3-11")
)

// AckDebt returns the duty to answer a PUBLISH at QoS 1 or 2, or a PUBREL.
func AckDebt(e Event) Debt {
	d, due := Debt{Rule: SendsPubcomp, Expected: "the client answers PUBREL with PUBCOMP", Triggers: []Event{e}},
		wire.PUBCOMP
	if qos := Message(e).QoS; qos > 0 {
		d.Rule, due = []clientjudge.Rule{SendsPuback, SendsPubrec}[qos-1], AckOf(qos)
		d.Expected = fmt.Sprintf("the client answers a PUBLISH at QoS %d with %s", qos, due)
	}
	d.Packet = Awaited{Type: due}.ForID(ID(e))
	d.Match = Acknowledges(due, e)
	return d
}

// Acknowledged returns the client's answer to a PUBLISH at QoS 1 or 2, or to a PUBREL.
func (s *Server) Acknowledged(e Event) Event { return s.AcknowledgedUnder(AckDebt(e).Rule, e) }

// AcknowledgedUnder is Acknowledged with the rule that a missing answer violates.
func (s *Server) AcknowledgedUnder(rule clientjudge.Rule, e Event) Event {
	d := AckDebt(e)
	d.Rule = rule
	ack := s.Collect(d)
	if code := ack.Packet.(wire.Ack).Code; code >= 0x80 && e.Type() == wire.PUBLISH {
		s.GiveUp("the client refused a message with Reason Code 0x%02x", code)
	}
	return ack
}

// Completed waits for all that the client owes for a delivery, whose PUBREL must not be withheld.
func (s *Server) Completed(delivery Event) {
	if Message(delivery).QoS == 0 {
		return
	}
	ack := s.Acknowledged(delivery)
	isPubrel := Acknowledges(wire.PUBREL, ack)
	later := s.history.Events[ack.ID:]
	if i := slices.IndexFunc(later, func(e Event) bool { return e.Kind == clientjudge.FromServer && isPubrel(e) }); i >= 0 {
		s.Acknowledged(later[i])
	}
}

// Deliver sends a message, and waits for all that the client owes for it.
func (s *Server) Deliver(m wire.Publish) Event {
	delivery := s.Send(m)
	s.Completed(delivery)
	return delivery
}

// NewEchoMessage is NewMessage at the lowest QoS that the client is known to echo.
func (s *Server) NewEchoMessage() wire.Publish {
	return s.NewMessage(byte(max(0, slices.Index(s.Profile.EchoesAt[:], true))))
}

// Echo returns the client's echo of a delivery. A missing echo may be the application's doing.
func (s *Server) Echo(delivery Event) Event {
	echo, ok := s.Await(delivery, 2*s.Timeout, Carries(delivery))
	if !ok {
		s.NeedConnection()
		if len(s.conn.held) == 0 { // otherwise the application may be waiting for the server
			s.needResponse(delivery, "echo")
		}
		s.GiveUp("the client did not echo a message")
	}
	return echo
}

// Echoes returns the first PUBLISH of each exchange in which the client has echoed a delivery.
func (s *Server) Echoes(delivery Event) (list []Event) {
	for _, e := range s.Sent(delivery, Carries(delivery)) {
		if !Message(e).Dup || len(list) == 0 {
			list = append(list, e)
		}
	}
	return list
}

// Sync returns when the client has processed all that the server has sent, and no exchange is open. It needs a
// client that subscribes, and no withheld answers.
func (s *Server) Sync() {
	sentinel := s.Deliver(s.sentinel(min(1, s.granted())))
	if s.Profile.Echoes {
		s.Echo(sentinel)
	}
	s.Settle()
	s.NeedConnection()
	if len(s.Echoes(sentinel)) > 1 {
		s.GiveUp("the application echoes a plain message more than once, so its echoes cannot be counted")
	}
}

// Barrier returns when the client has read all that the server has sent. Unlike Sync it needs no echo.
func (s *Server) Barrier() {
	if s.Profile.Subscribes && s.granted() > 0 {
		s.Deliver(s.sentinel(1))
	}
	s.Settle()
}

// Offer sends messages as fast as the client's Receive Maximum allows, for the sake of their echoes. It asks for no
// acknowledgement: an application may wait with those while the server withholds its own.
func (s *Server) Offer(qos byte, count int) {
	window := s.Window(count)
	for range count {
		if !s.await(s.Timeout, func() bool { return s.Connected() && len(s.conn.incoming) < window }) {
			break
		}
		s.Send(s.NewMessage(qos))
	}
	s.Settle()
}

// Publication has the client publish at a QoS, and returns its PUBLISH. A client without an echo is waited for.
func (s *Server) Publication(qos byte) Event {
	if s.Profile.EchoesAt[qos] {
		echo := s.Echo(s.Send(s.NewMessage(qos)))
		s.blocked = !s.await(s.Timeout, func() bool { return s.Connected() && len(s.conn.incoming) == 0 })
		s.NeedConnection()
		return echo
	}
	s.host.Awaiting(fmt.Sprintf("the client to publish at QoS %d", qos))
	const patience = time.Minute
	atQoS := func(e Event) bool { return e.Type() == wire.PUBLISH && Message(e).QoS == qos }
	s.NeedConnection()
	if i := slices.IndexFunc(s.conn.held, atQoS); i >= 0 {
		return s.conn.held[i]
	}
	e, ok := s.Await(s.Latest(), patience, atQoS)
	if !ok {
		s.NeedConnection()
		s.GiveUp("the client did not publish at QoS %d within a minute", qos)
	}
	return e
}

// MayBeBlocked tells that the client has echoed its latest Publication without acknowledging the message. The
// application may then be waiting for the server, and give up when the connection ends.
func (s *Server) MayBeBlocked() bool { return s.blocked }

// IsEcho tells whether a PUBLISH of the client has a payload of this check.
func (s *Server) IsEcho(e Event) bool { return strings.Contains(Message(e).Payload, "-"+s.token) }

// Window returns how many messages at QoS 1 and 2 the server may have in flight, up to a number.
func (s *Server) Window(most int) int {
	return max(1, min(most, int(s.Asked().Properties.Number(wire.ReceiveMaximum, 0xffff))))
}

// Say tells the user of a device what the check waits for.
func (s *Server) Say(awaited string) { s.host.Awaiting(awaited) }
