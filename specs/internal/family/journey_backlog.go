package family

import (
	"slices"
	"strconv"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// usualWindow is how many messages many servers keep in flight to a client without a Receive Maximum.
const usualWindow = 20

// A backlog is the parameters of a journey through a full window.
type backlog struct {
	window int // the subscriber's Receive Maximum; 0 for none
	// qos returns the QoS of the i-th message, given the size of the window.
	qos func(i, window int) byte
	// prefers are the acknowledgements that the subscriber sends ahead of older ones of other types.
	prefers         []wire.Type
	queued, resumed bool
}

// backlogJourneys fill a subscriber's window twice over with messages of mixed QoS. The subscriber then
// acknowledges step by step, while further messages are published.
func backlogJourneys() *Family {
	mix := func(id, words string, qos func(i, window int) byte) choice[backlog] {
		return choose("mix", id, words, func(b *backlog) { b.qos = qos })
	}
	window := func(n int) choice[backlog] {
		size := strconv.Itoa(n)
		return choose("window", "window-"+size, "the Receive Maximum is "+size, func(b *backlog) { b.window = n }).v5()
	}
	prefer := func(id, words string, types ...wire.Type) choice[backlog] {
		return choose("order", id, words, func(b *backlog) { b.prefers = types })
	}
	choices := []choice[backlog]{
		mix("qos2-run", "a run at QoS 2 interrupts messages at QoS 1", interruptedBy(2, 1)),
		mix("qos1-run", "a run at QoS 1 interrupts messages at QoS 2", interruptedBy(1, 2)),
		mix("with-qos0", "every third message has QoS 0", func(i, _ int) byte { return byte(2 - i%3) }),
		window(1), window(3),
		prefer("qos1-first", "QoS 1 is acknowledged first", wire.PUBACK),
		prefer("qos2-first", "QoS 2 is acknowledged first", wire.PUBREC, wire.PUBCOMP),
		// A resumed Session starts with a new window, which may hide a fault of the old one.
		choose("route", "queued", "the subscriber is offline at first", func(b *backlog) { b.queued = true }).
			with(probe.Sessions).masking(),
		choose("route", "resumed", "the subscriber reconnects halfway", func(b *backlog) { b.resumed = true }).
			with(probe.Sessions).masking(),
	}
	alternating := backlog{qos: func(i, _ int) byte { return byte(1 + i%2) }}
	return &Family{
		ID: "journey/backlog", Long: true, Name: "Messages of mixed QoS keep their order when the window is full",
		Statements: []string{"v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-5"}, Needs: []probe.Feature{probe.QoS1, probe.QoS2},
		generator: covering(3, alternating, choices, draining),
	}
}

// interruptedBy gives one QoS to a run that follows the first message and is as long as the window.
func interruptedBy(run, others byte) func(i, window int) byte {
	return func(i, window int) byte {
		if i > 0 && i <= window {
			return run
		}
		return others
	}
}

func draining(p *play, b backlog) {
	var options []option
	window := usualWindow
	if b.window > 0 {
		window, options = b.window, append(options, having(number(wire.ReceiveMaximum, uint32(b.window))))
	}
	if b.queued || b.resumed {
		options = append(options, persistent)
	}
	c := pair{p.connect("subscriber", options...).hold(allAcks...), p.connect("publisher")}
	c.client.subscribe(p.filter("a", 2))
	if b.queued {
		c.client.disconnect()
	}
	// With the later messages there are fewer than judge.LeastQueue, so each has to arrive.
	for i := range 2*window + 3 {
		c.other.publish(p.message("a", b.qos(i, window)))
	}
	if b.queued {
		c.reconnect(allAcks, options...)
	}
	for round := range 3 {
		for range 2 {
			p.barrier()
			c.client.releaseFirstOf(b.prefers)
		}
		p.barrier()
		if b.resumed && round == 1 {
			c.client.drop()
			c.reconnect(allAcks, options...)
		}
		c.other.publishEach(p.message("a", 1), p.message("a", 2))
	}
	c.client.release()
}

// releaseFirstOf sends the oldest held acknowledgement that has one of the types, or else the oldest of all.
// Only acknowledgements of one type have an order [v5/MQTT-4.6.0-2] [v5/MQTT-4.6.0-3].
func (c *client) releaseFirstOf(types []wire.Type) {
	if i := slices.IndexFunc(c.held, func(a wire.Ack) bool { return slices.Contains(types, a.Type) }); i > 0 {
		c.held = slices.Concat(c.held[i:i+1], c.held[:i], c.held[i+1:])
	}
	c.releaseOne()
}
