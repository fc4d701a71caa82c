package preflight

import (
	"context"
	"fmt"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// What a broker of MQTT 3.1.1 may lack, it does not announce: it shows in
// SUBACK, where a lower QoS may be granted and a filter refused
// [v311/MQTT-3.8.4-5] [v311/MQTT-3.8.3-2]. To retain messages is no option of
// 3.1.1 [v311/MQTT-3.3.1-5]: a broker that does not is for the checks.

// questions are the filters that the preflight asks for, each in a SUBSCRIBE of
// its own, below a topic of the run. The first one has to be granted: else the
// answers say something about the topic and not about the broker.
var questions = []wire.Subscription{
	{Filter: "", QoS: 0},
	{Filter: "", QoS: 1},
	{Filter: "", QoS: 2},
	{Filter: "/+/x", QoS: 0},
	{Filter: "/x/#", QoS: 0},
}

// inquire learns what a broker lacks in MQTT 3.1.1 by asking for it.
func (o *Profile) inquire(ctx context.Context, t probe.Target) {
	packets := make([]wire.Packet, 0, len(questions))
	for i, q := range questions {
		q.Filter = "mqttcheck/" + t.RunID + "/preflight" + q.Filter
		packets = append(packets, wire.Subscribe{ID: uint16(i + 1), Subscriptions: []wire.Subscription{q}})
	}
	visit(ctx, t, wire.V311, "asks", func(c visitor) { o.conclude(codesOf(c.answers(packets...))) })
}

// visitor is a client of the preflight that has been let in. It waits once for all
// that it asks for.
type visitor struct {
	conn     *wire.Conn
	deadline time.Time
}

// take waits for the next packet of a type.
func (c visitor) take(kind wire.Type) (wire.Packet, bool) {
	r, status := c.conn.Take(c.deadline, func(r wire.Received) bool { return r.Type == kind })
	return r.Packet, status == wire.Got
}

// answers sends packets, and returns all that comes until PINGREQ behind them is
// answered.
func (c visitor) answers(packets ...wire.Packet) []wire.Received {
	if c.conn.Send(append(packets, wire.Pingreq{})...) == nil {
		c.take(wire.PINGRESP)
	}
	return c.conn.All()
}

// visit has a client do something at the broker, if that lets it in. It reads no more
// than a check does, and leaves nothing behind: the session is a clean one.
func visit(ctx context.Context, t probe.Target, v wire.Version, name string, do func(visitor)) {
	wait := max(t.Timeout, probe.DefaultTimeout)
	limited, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	conn, err := wire.Dial(limited, wire.Address{URL: t.URL, TLS: t.TLS}, wire.Options{Name: "preflight", Version: v, MaxPacket: replyLimit})
	if err != nil {
		return // it was reachable a moment ago: the checks will tell
	}
	defer conn.Close()
	// An interruption ends the wait.
	stop := context.AfterFunc(limited, func() { _ = conn.Close() })
	defer stop()

	c := visitor{conn, time.Now().Add(wait)}
	if conn.Send(connectTo(t, name)) != nil {
		return
	}
	answer, _ := c.take(wire.CONNACK)
	if ack, ok := answer.(wire.Connack); ok && ack.Code == 0 {
		do(c)
		_ = conn.Send(wire.Disconnect{})
	}
}

// dropsPublishes tells whether a message that the broker acknowledges does not come to its
// own sender, who has subscribed to it: so MQTT 3.1.1 has a server turn down what a user
// may not publish [v311/MQTT-3.3.5-2]. In MQTT 5.0 PUBACK says it.
func dropsPublishes(ctx context.Context, t probe.Target) (lost bool) {
	visit(ctx, t, wire.V311, "hears", func(c visitor) {
		topic := "mqttcheck/" + t.RunID + "/preflight/heard"
		if c.conn.Send(wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}}) != nil {
			return
		}
		granted, _ := c.take(wire.SUBACK)
		if ack, ok := granted.(wire.Suback); !ok || len(ack.Codes) != 1 || ack.Codes[0] >= 0x80 {
			return
		}
		if c.conn.Send(wire.Publish{Topic: topic, QoS: 1, ID: 2, Payload: "heard"}) != nil {
			return
		}
		if _, taken := c.take(wire.PUBACK); taken {
			_, came := c.take(wire.PUBLISH)
			lost = !came
		}
	})
	return lost
}

// codesOf returns the SUBACK code for each question that was answered.
func codesOf(history []wire.Received) map[int]byte {
	codes := map[int]byte{}
	for _, r := range history {
		if p, ok := r.Packet.(wire.Suback); ok && len(p.Codes) == 1 && p.ID > 0 && int(p.ID) <= len(questions) {
			codes[int(p.ID)-1] = p.Codes[0]
		}
	}
	return codes
}

// conclude takes in the answers. What was not answered says nothing.
func (o *Profile) conclude(codes map[int]byte) {
	if code, ok := codes[0]; !ok || code != 0 {
		return
	}
	for qos := byte(1); qos <= 2; qos++ {
		switch code, ok := codes[int(qos)]; {
		case !ok:
		case code >= 0x80:
			o.Lacks[fmt.Sprintf("v311:qos%d", qos)] = fmt.Sprintf("SUBACK refuses QoS %d with 0x%02x", qos, code)
		case code < qos:
			o.Lacks[fmt.Sprintf("v311:qos%d", qos)] = fmt.Sprintf("SUBACK grants QoS %d where QoS %d is asked for", code, qos)
		}
	}
	plus, ok1 := codes[3]
	hash, ok2 := codes[4]
	if ok1 && ok2 && plus >= 0x80 && hash >= 0x80 {
		o.Lacks["v311:wildcard"] = fmt.Sprintf("SUBACK refuses filters with wildcards with 0x%02x", hash)
	}
}
