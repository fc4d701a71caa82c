package clientjudge

import (
	"fmt"
	"math"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The rules on Session State that has to be discarded. MQTT 3.1.1 lets a client go on with its state after
// Session Present 0.
var (
	DiscardsWhenLost  = Must("resends-after-session-lost", "", "MQTT-3.2.2-5")
	DiscardsWhenClean = Must("resends-after-clean-start", "MQTT-3.1.2-6", "MQTT-3.1.2-4")
	StateByClientID   = Must("resends-under-other-client-id", "MQTT-3.1.3-2", "MQTT-3.1.3-2")
)

// StoresSession is shown by any retransmission. Only a message that the application never gets speaks against it
// alone, and that may be the application's doing.
var StoresSession = Should("loses-qos-2-message", "MQTT-3.1.2-4 MQTT-4.1.0-1", "MQTT-3.1.2-23")

// identity is the Session that the client had on its latest connection.
type identity struct {
	clientID string
	connect  wire.EventID // 0 before the first
	// endsWithConnection tells that the client did not ask for the Session to be stored.
	endsWithConnection bool
}

// discarded has the flows of a Session that has ended.
type discarded struct {
	flows   map[uint16]*flow
	rule    Rule // the zero value if the client may go on with them
	trigger wire.EventID
	why     string
}

// Expiry returns how long a CONNECT asks for its Session to outlast the connection.
func Expiry(p wire.Connect) time.Duration {
	seconds := p.Properties.Number(wire.SessionExpiryInterval, 0)
	if wire.Version(p.Level) != wire.V5 && !p.CleanStart {
		seconds = math.MaxUint32
	}
	return time.Duration(seconds) * time.Second
}

func (j *judge) connecting(p wire.Connect) {
	if j.conn.connect.ID != 0 {
		j.require(SingleConnect, false, "a connection has one CONNECT", "the client sent a second one", j.conn.connect.ID)
		return
	}
	j.conn.connect = j.event
	if _, hasMethod := p.Properties.First(wire.AuthenticationMethod); !hasMethod {
		j.apply(NoAuth)
	}
	switch former := j.identity; {
	case former.connect == 0:
	case p.CleanStart:
		j.discard(DiscardsWhenClean, "its CONNECT has begun a clean Session")
	case p.ClientID != former.clientID:
		j.discard(StateByClientID, "its CONNECT has another Client Identifier")
	case former.endsWithConnection:
		j.discard(Rule{}, "")
	}
	j.identity = identity{p.ClientID, j.event.ID, Expiry(p) == 0}
}

func (j *judge) accepted(p wire.Connack) {
	j.conn.connack, j.conn.limits = j.event, p.Properties
	if assigned, ok := p.Properties.First(wire.AssignedClientIdentifier); ok {
		j.identity.clientID = assigned.Str
	}
	switch {
	case p.Code != 0:
	case !p.SessionPresent():
		j.discard(DiscardsWhenLost, "CONNACK has Session Present 0")
	case j.inFlight(func(*flow) bool { return true }) > 0:
		j.apply(StateByClientID)
	}
}

// discard ends the flows of earlier connections.
func (j *judge) discard(rule Rule, why string) {
	old := map[uint16]*flow{}
	for id, f := range j.flows {
		if f.conn != j.event.Conn {
			old[id] = f
			delete(j.flows, id)
		}
	}
	if len(old) == 0 {
		return
	}
	j.discarded = discarded{old, rule, j.event.ID, why}
	for _, f := range old {
		if f.finished == 0 {
			j.apply(rule)
		}
	}
}

// continuesDiscarded judges a retransmission that belongs to a flow of a Session that has ended.
func (j *judge) continuesDiscarded(f *flow) {
	d := j.discarded
	if d.rule == DiscardsWhenLost && !j.knowsConnack() {
		return
	}
	j.require(f.certain(d.rule), false, "the client discards its Session State, since "+d.why,
		fmt.Sprintf("the client sent a %s of the old Session again, with id %d", j.event.Type(), f.id), f.first, d.trigger)
}

// knowsConnack tells whether the client had read CONNACK when it sent the current packet. The server delays a
// CONNACK that matters, so a client that does not wait for it shows that.
func (j *judge) knowsConnack() bool {
	return j.conn.connack.ID != 0 && (!j.pipelines || j.conn.answered)
}
