package family

import (
	"math"
	"strconv"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// beyondWrap is how many messages make Packet Identifiers wrap around.
const beyondWrap = math.MaxUint16 + 100

// endurance is about what shows only after many repetitions in one Session.
func endurance() []*Family {
	rows := []row{
		newRow("wrap-around", "", "more deliveries than there are Packet Identifiers, of which the first stays in flight", (*play).wrapPastDelivery),
		newRow("qos2", "", "5,000 messages at QoS 2 in one Session", func(p *play) {
			p.connect("subscriber", persistent).subscribe(p.filter("a", 2))
			p.flood(5000, 2)
		}).with(probe.QoS2, probe.Sessions),
		newRow("subscriptions", "", "500 subscriptions of one Session, of which every other is removed", (*play).manySubscriptions),
		newRow("aliases", "", "500 changes of Topic Aliases in both directions", (*play).manyAliases).only(wire.V5).with(probe.TopicAliases),
		newRow("resumptions", "", "a Session that is resumed 200 times, each time with a message in flight", (*play).manyResumptions).with(probe.Sessions),
	}
	return []*Family{{
		ID: "endurance/session", Name: "A Session keeps working", Deep: true,
		Statements: []string{"v311/MQTT-2.3.1-1", "v5/MQTT-2.2.1-4"}, Needs: []probe.Feature{probe.QoS1},
		generator: table(nil, rows),
	}}
}

// flood publishes messages no faster than the first client of the play receives them.
func (p *play) flood(count int, qos byte) {
	p.stage.Endure()
	subscriber, publisher := p.clients[0], p.connect("publisher")
	for ; count > 0; count -= mostInFlight {
		batch := make([]wire.Publish, mostInFlight)
		for i := range batch {
			batch[i] = p.message("a", qos)
		}
		subscriber.deliveries = nil
		publisher.publish(batch...)
		if !p.await(wire.PUBLISH, prompt, func() bool { return len(subscriber.deliveries) >= len(batch) || !subscriber.Open() }) || !subscriber.Open() {
			p.stage.Waited(p.target.Timeout)
			p.stop(blocked, "the broker has stopped delivering")
		}
	}
}

// wrapPastDelivery acknowledges the first delivery only if the broker sends no other until then.
func (p *play) wrapPastDelivery() {
	c := p.connect("subscriber").hold(wire.PUBACK)
	c.subscribe(p.filter("a", 1))
	c.publish(p.message("a", 1))
	p.settle()
	c.hold().publish(p.message("a", 1))
	if !p.await(wire.PUBLISH, prompt, func() bool { return len(c.deliveries) > 1 }) {
		c.release()
	}
	p.settle()
	p.flood(beyondWrap, 1)
}

func (p *play) manySubscriptions() {
	const count = 500
	c := p.connect("client")
	for i := range count {
		c.subscribe(p.filter(strconv.Itoa(i), 1))
	}
	for i := 0; i < count; i += 2 {
		c.unsubscribe(p.topic(strconv.Itoa(i)))
	}
	// Few enough for the judge to demand each.
	for i := 0; i < count; i += 9 {
		c.publish(p.message(strconv.Itoa(i), 1))
	}
}

func (p *play) manyAliases() {
	const count, topics = 500, 7
	subscriber, publisher := p.connect("subscriber", having(number(wire.TopicAliasMaximum, topics-2))), p.connect("publisher")
	for i := range topics {
		subscriber.subscribe(p.filter(strconv.Itoa(i), 1))
	}
	most := max(1, publisher.Limit(wire.TopicAliasMaximum, 0))
	for i := range uint32(count) {
		publisher.publish(aliasedAs(p.message(strconv.Itoa(int(i%topics)), 1), i%most+1), p.byAlias(i%most+1))
	}
}

func (p *play) manyResumptions() {
	c, publisher := p.connect("subscriber", persistent), p.connect("publisher")
	c.subscribe(p.filter("a", 1))
	for range 200 {
		c.hold(wire.PUBACK)
		publisher.publish(p.message("a", 1))
		p.settle()
		c.disconnect()
		c = c.again(persistent)
		p.settle()
	}
}
