package family

import (
	"fmt"
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// fullQueues publish more messages than the usual limits of 100 and 1,000 to a connected subscriber that
// acknowledges none. The broker may discard some. The rest keep their order, and later messages arrive.
func fullQueues() (list []row) {
	for _, count := range []int{130, 1200} {
		for qos := byte(1); qos <= 2; qos++ {
			words := fmt.Sprintf("%d messages at QoS %d for a connected subscriber that acknowledges late", count, qos)
			r := newRow("full-queue", fmt.Sprintf("%d-qos%d", count, qos), words, func(p *play) { p.overfill(count, qos) })
			list = append(list, r.with([]probe.Feature{1: probe.QoS1, 2: probe.QoS2}[qos]).deepIf(count > 1000 || qos == 2))
		}
	}
	return list
}

func (p *play) overfill(count int, qos byte) {
	p.stage.Endure()
	subscriber := p.connect("subscriber", having(number(wire.ReceiveMaximum, 1))).hold(firstAcks...)
	subscriber.subscribe(p.filter("a", qos))
	publisher := p.connect("publisher")
	batch := int(min(mostInFlight, publisher.Limit(wire.ReceiveMaximum, mostInFlight)))
	if qos == 2 && !p.is5() { // the server may discard what exceeds a window that it cannot announce
		batch = 1
	}
	acknowledged := func() bool { return len(publisher.awaited) == 0 || !publisher.Open() }
	for ; count > 0 && publisher.Open(); count -= batch {
		packets := make([]wire.Packet, batch)
		for i := range packets {
			packets[i] = p.message("a", qos)
		}
		publisher.ask(packets...)
		if !p.until(p.target.Timeout/2, acknowledged) {
			break // the broker may slow the publisher down instead of discarding
		}
	}
	if slices.ContainsFunc(p.clients, func(c *client) bool { return !c.Open() }) {
		p.stop(unsupported, "the broker disconnects a client when a queue is full")
	}
	subscriber.release()
	publisher.answered()
	p.settle()
	publisher.publishEach(p.message("a", qos), p.message("a", qos))
}
