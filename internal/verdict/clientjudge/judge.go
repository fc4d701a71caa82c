package clientjudge

import (
	"fmt"
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Judge returns the violations in a history, the first of each rule, and the statements whose rules applied.
func Judge(h History) record.Validation {
	j := &judge{
		History: h, echoes: h.FollowsContract, applied: map[string]bool{}, violated: map[Rule]bool{},
		delivered: map[string]Event{}, deliveries: map[uint16]*delivery{}, flows: map[uint16]*flow{},
		diagnosed: map[placed]bool{}, echoTopics: map[string]string{}, latestFor: map[string]Event{},
	}
	j.survey()
	for _, j.event = range h.Events {
		switch j.event.Kind {
		case Opened:
			j.opened()
		case FromServer:
			j.fromServer()
		case FromClient:
			j.fromClient()
		case TextFrame:
			j.require(BinaryFrames, false, "MQTT packets travel in binary WebSocket frames", "the client sent a text frame")
		case ClientClosed, LeftOpen:
			j.ended()
		}
	}
	return record.Validation{Applied: slices.Sorted(maps.Keys(j.applied)), Judged: j.outcomes}
}

// judge is the state of the walk through a history.
type judge struct {
	History
	event Event // the one that is being judged
	conn  connection

	applied  map[string]bool
	violated map[Rule]bool
	outcomes []record.Outcome

	// pipelines tells that the client sends packets without waiting for CONNACK.
	pipelines bool
	// echoes tells that the client republishes payloads unchanged.
	echoes bool

	identity   identity
	delivered  map[string]Event     // the first PUBLISH of the server with each payload
	deliveries map[uint16]*delivery // the latest with each Packet Identifier
	flows      map[uint16]*flow     // of the client's messages in this Session
	discarded  discarded
	oldAliases map[uint32]wire.EventID // those that earlier connections have set
	diagnosed  map[placed]bool
	echoTopics map[string]string // by payload: the topic on which its echo is due
	latestFor  map[string]Event  // by the topic of its echo: the latest PUBLISH of the server
}

// connection is what holds for one Network Connection.
type connection struct {
	webSocket           bool
	connect, disconnect Event // of the client
	connack             Event
	limits              wire.Properties // of CONNACK
	// provoked tells that the server has violated the specification. Only the format of an echo is judged then.
	provoked bool
	answered bool // the client has acknowledged a delivery, and has therefore read CONNACK

	aliases       map[uint32]wire.EventID
	serverAliases map[uint32]wire.EventID
	qos0          wire.EventID            // the latest delivery at QoS 0
	lastAnswer    map[wire.Type]answering // by the type of the client's acknowledgement
	lastResent    [3]*flow                // by QoS
	acknowledged  bool                    // the server has answered some PUBLISH
}

// answering is an acknowledgement of the client with the packet that it answers.
type answering struct{ request, answer wire.EventID }

// survey learns what the whole history shows of the client's habits.
func (j *judge) survey() {
	payloads, accepted := map[string]bool{}, 0
	for _, e := range j.Events {
		p, isPublish := e.Packet.(wire.Publish)
		switch {
		case e.Kind == FromServer && e.Type() == wire.CONNACK:
			accepted = e.Conn
		case e.Kind == FromServer && isPublish:
			payloads[p.Payload] = true
		case e.Kind == FromClient:
			j.pipelines = j.pipelines || e.Conn != accepted && e.Type() != wire.CONNECT
			j.echoes = j.echoes || isPublish && payloads[p.Payload]
		}
	}
}

// require applies a rule to the current event. The triggers are the events that obliged the client.
func (j *judge) require(r Rule, holds bool, expected, observed string, triggers ...wire.EventID) bool {
	if holds {
		j.apply(r)
		return true
	}
	if j.conn.provoked && j.event.Type() == wire.PUBLISH {
		r = echoesInvalid.And(r)
	}
	marks := append(Trigger(triggers...), wire.Mark{Event: j.event.ID, Role: wire.RoleViolation})
	j.report(Violation{Rule: r, Expected: expected, Observed: observed, Marks: marks})
	return false
}

// apply notes that the history has put rules to the test.
func (j *judge) apply(rules ...Rule) {
	for _, r := range rules {
		for _, key := range r.Keys(j.Version) {
			j.applied[key] = true
		}
	}
}

func (j *judge) report(x Violation) {
	if !j.violated[x.Rule] {
		j.violated[x.Rule], j.outcomes = true, append(j.outcomes, x.Outcomes(j.History)...)
	}
}

// The rules on a connection as a whole.
var (
	ConnectFirst    = Must("packet-before-connect", "MQTT-3.1.0-1", "MQTT-3.1.0-1")
	SingleConnect   = Must("second-connect", "MQTT-3.1.0-2", "MQTT-3.1.0-2")
	NoAuth          = Must("auth-without-method", "", "MQTT-4.12.0-7")
	SilentAfterEnd  = Must("packet-after-disconnect", "MQTT-3.14.4-2", "MQTT-3.14.4-1")
	ClosesAfterEnd  = Must("open-after-own-disconnect", "MQTT-3.14.4-1", "MQTT-3.14.4-2")
	BinaryFrames    = Must("sends-text-frame", "MQTT-6.0.0-1", "MQTT-6.0.0-1")
	OffersMQTT      = Must("no-mqtt-subprotocol", "MQTT-6.0.0-3", "MQTT-6.0.0-3")
	closesWithError = Must("open-after-own-disconnect", "", "MQTT-4.13.2-1")
	// echoesInvalid is for any rule on a PUBLISH that the application has asked for after an invalid one.
	echoesInvalid = Should("echoes-invalid-packet", "", "")
)

func (j *judge) opened() {
	if len(j.conn.aliases) > 0 {
		j.oldAliases = j.conn.aliases
	}
	j.conn = connection{
		webSocket: j.event.WebSocket, aliases: map[uint32]wire.EventID{}, lastAnswer: map[wire.Type]answering{},
		serverAliases: map[uint32]wire.EventID{},
	}
	if j.conn.webSocket {
		j.require(OffersMQTT, slices.Contains(j.event.Subprotocols, wire.Subprotocol),
			`the WebSocket handshake offers the subprotocol "mqtt"`, "the handshake does not offer it")
	}
}

func (j *judge) fromServer() {
	j.conn.provoked = j.conn.provoked || j.event.Invalid
	switch p := j.event.Packet.(type) {
	case wire.Connack:
		j.accepted(p)
	case wire.Publish:
		j.deliver(p)
		j.expectEcho(p)
	case wire.Ack:
		j.serverAcknowledges(p)
	}
}

func (j *judge) fromClient() {
	e, c := j.event, &j.conn
	if c.disconnect.ID != 0 {
		j.require(SilentAfterEnd, false, "no packet follows DISCONNECT",
			"the client sent "+e.Type().String()+" after it", c.disconnect.ID)
		return
	}
	if c.webSocket {
		j.apply(BinaryFrames)
	}
	if c.provoked && e.Type() != wire.DISCONNECT {
		if p, ok := e.Packet.(wire.Publish); ok && e.Err == nil {
			j.publishFields(p)
		}
		return
	}
	if c.connect.ID == 0 && !j.require(ConnectFirst, e.Type() == wire.CONNECT,
		"the first packet on a connection is CONNECT", "the first packet is "+e.Type().String()) {
		return
	}
	if !j.wellFormed() {
		return
	}
	j.withinSize()
	switch p := e.Packet.(type) {
	case wire.Connect:
		j.connecting(p)
	case wire.Publish:
		j.publishing(p)
		j.echoing(p)
	case wire.Ack:
		j.acknowledging(p)
	case wire.Subscribe:
		j.requesting(p.ID)
	case wire.Unsubscribe:
		j.requesting(p.ID)
	case wire.Disconnect:
		c.disconnect = e
	case wire.Auth:
		connect, _ := c.connect.Packet.(wire.Connect)
		_, hasMethod := connect.Properties.First(wire.AuthenticationMethod)
		j.require(NoAuth, hasMethod, "no AUTH follows a CONNECT without an Authentication Method",
			"the client sent AUTH", c.connect.ID)
	}
}

// ended judges how a connection went on after the client's DISCONNECT.
func (j *judge) ended() {
	p, disconnected := j.conn.disconnect.Packet.(wire.Disconnect)
	if !disconnected {
		return
	}
	rule := ClosesAfterEnd
	if p.Code >= 0x80 {
		rule = rule.And(closesWithError)
	}
	j.apply(SilentAfterEnd)
	if j.event.Kind == ClientClosed {
		j.apply(rule)
		return
	}
	missing := wire.Mark{Event: j.event.ID, Role: wire.RoleMissing, Client: Name(j.event.Conn),
		Text: "the close of the connection", AwaitsClose: true}
	j.report(Violation{
		Rule: rule, Absence: true, Marks: append(Trigger(j.conn.disconnect.ID), missing),
		Expected: "the client closes the connection after its DISCONNECT", Observed: "the connection stayed open",
	})
}

// Name returns the name of a connection in traces.
func Name(conn int) string {
	if conn <= 1 {
		return "client"
	}
	return fmt.Sprintf("client #%d", conn)
}
