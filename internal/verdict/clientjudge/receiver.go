package clientjudge

import (
	"fmt"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The rules on the client's acknowledgements. The checks find those that are missing.
var (
	MatchingID  = Must("acknowledges-unknown-identifier", "MQTT-2.3.1-6", "MQTT-2.2.1-5")
	MatchingAck = Must("wrong-acknowledgement", "MQTT-3.3.4-1", "MQTT-3.3.4-1")
	PubackOrder = Must("puback-out-of-order", "MQTT-4.6.0-2", "MQTT-4.6.0-2")
	PubrecOrder = Must("pubrec-out-of-order", "MQTT-4.6.0-3", "MQTT-4.6.0-3")
)

// delivery is a PUBLISH of the server at QoS 1 or 2.
type delivery struct {
	Event
	qos      byte
	answered bool
}

func (j *judge) deliver(p wire.Publish) {
	if _, known := j.delivered[p.Payload]; !known {
		j.delivered[p.Payload] = j.event
	}
	if p.QoS == 0 {
		j.conn.qos0 = j.event.ID
	} else {
		j.deliveries[p.ID] = &delivery{Event: j.event, qos: p.QoS}
	}
}

// unanswered tells whether a delivery on this connection still waits for its PUBACK or PUBREC.
func (j *judge) unanswered(qos byte) bool {
	for _, d := range j.deliveries {
		if d.Conn == j.event.Conn && d.qos == qos && !d.answered {
			return true
		}
	}
	return false
}

func (j *judge) acknowledging(p wire.Ack) {
	if p.Type == wire.PUBREL {
		j.releasing(p)
		return
	}
	d := j.deliveries[p.ID]
	switch {
	case d == nil && p.ID != 0 && p.ID <= j.EarlierID:
	case d == nil && p.Type == wire.PUBACK && j.conn.qos0 != 0 && !j.unanswered(1):
		j.require(MatchingAck, false, "a PUBLISH at QoS 0 is not acknowledged", "the client sent PUBACK", j.conn.qos0)
	case d == nil && len(j.deliveries) > 0:
		j.unknownIdentifier(p)
	case d != nil && p.Type != wire.PUBCOMP:
		j.answering(d, p)
	}
}

func (j *judge) unknownIdentifier(p wire.Ack) {
	j.require(MatchingID, false, fmt.Sprintf("%s has the Packet Identifier of the PUBLISH that it belongs to", p.Type),
		fmt.Sprintf("it has Packet Identifier %d, which no such PUBLISH has", p.ID))
}

// answering judges the PUBACK or PUBREC for a delivery.
func (j *judge) answering(d *delivery, p wire.Ack) {
	due, order := wire.PUBACK, PubackOrder
	if d.qos == 2 {
		due, order = wire.PUBREC, PubrecOrder
	}
	j.apply(MatchingID)
	fits := j.require(MatchingAck, p.Type == due, fmt.Sprintf("a PUBLISH at QoS %d is answered with %s", d.qos, due),
		fmt.Sprintf("the client sent %s", p.Type), d.ID)
	if !fits || d.answered || d.Conn != j.event.Conn {
		return
	}
	d.answered, j.conn.answered = true, true
	j.answersInOrder(order, d.ID, j.unanswered(d.qos))
	for _, f := range j.flows {
		f.settled = f.settled || j.conn.connack.ID < f.finished && f.finished < d.ID
	}
}

// answersInOrder judges the place of the current acknowledgement, which answers request. The rule is put to the
// test only while several requests are waiting.
func (j *judge) answersInOrder(rule Rule, request wire.EventID, othersWait bool) {
	t := j.event.Type()
	if last := j.conn.lastAnswer[t]; last.request > request {
		j.require(rule, false, fmt.Sprintf("%s packets are sent in the order of the packets that they answer", t),
			fmt.Sprintf("this %s came after the %s for a later packet", t, t), request, last.answer)
		return
	}
	if j.conn.lastAnswer[t] = (answering{request, j.event.ID}); othersWait {
		j.apply(rule)
	}
}
