package family

import (
	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ageSeconds is just above the usual periods of a broker's retries and clean-ups: 5, 10, 15 and 20 seconds.
const ageSeconds = 21

// agedJourneys hold state of each kind for ageSeconds, and then read it out. They are few and have no plain
// scenario, so that all of them wait at the same time. They cite few statements, since selecting a statement
// selects its families.
func agedJourneys() *Family {
	lasts := keys{"MQTT-4.1.0-2", "MQTT-4.1.0-1"}
	return &Family{
		ID: "journey/age", Name: "State is unchanged after 21 seconds", Timed: true,
		Statements: []string{lasts.in(wire.V311), lasts.in(wire.V5)}, Needs: []probe.Feature{probe.QoS1},
		generator: table(nil, []row{
			newRow("connected", "", "a subscriber stays connected", agedSubscriber()).about(lasts),
			newRow("persistent", "", "a subscriber with a persistent Session stays connected", agedSubscriber(persistent)).
				about(lasts).with(probe.Sessions),
			newRow("resumed", "", "a subscriber stays connected after a resume and a take-over", agedResumption).
				about(lasts).with(probe.Sessions),
			newRow("offline", "", "a subscriber is offline, with messages in flight and queued", agedQueue).with(probe.Sessions),
			newRow("unacknowledged", "", "deliveries stay unacknowledged", agedDeliveries).with(probe.Sessions),
			newRow("unreleased", "", "QoS 2 messages await PUBREL", agedPublications).with(probe.Sessions, probe.QoS2),
			newRow("retained", "", "a message and a will are retained without a subscriber", agedStore).
				with(probe.Retain, probe.Wills),
			newRow("wills", "", "clients with a will stay connected", agedWills).with(probe.Wills),
		}),
	}
}

// age lets ageSeconds pass. Clients stay silent unless their Keep Alive is too short for that.
func (p *play) age() {
	if p.target.Permits != nil {
		p.stop(skipped, "under a limit on connections the scenarios would wait one after the other: %s",
			setup.Without("max-connections", "connect-rate", "preset"))
	}
	p.settle()
	for range ageSeconds {
		p.sleep(1)
		for _, c := range p.clients {
			keepAlive := c.Limit(wire.ServerKeepAlive, uint32(c.connect.KeepAlive))
			if c.open() && keepAlive > 0 && keepAlive < 2*ageSeconds {
				c.ask(wire.Pingreq{})
			}
		}
	}
	p.settled = false
	p.settle()
}

// agedSubscriber has a subscription of each kind, and Topic Aliases in both directions.
func agedSubscriber(options ...option) func(*play) {
	options = append(options, having(number(wire.TopicAliasMaximum, 1)))
	return func(p *play) {
		c, publisher := p.connect("subscriber", options...), p.connect("publisher")
		c.subscribe(p.filter("a", 1))
		if p.target.Has(p.v, probe.Wildcards) {
			c.subscribe(p.filter("b/#", 1))
		}
		if p.is5() && p.target.Has(p.v, probe.Shared) {
			c.subscribe(shared("g", p.filter("c", 1)))
		}
		before, after := p.message("a", 1), p.message("a", 1)
		if p.is5() && p.target.Has(p.v, probe.TopicAliases) {
			before, after = aliasedAs(before, 1), p.byAlias(1)
		}
		publisher.publish(before)
		p.age()
		publisher.publishEach(p.message("a", 1), p.message("b/b", 1), p.message("c", 1), after)
	}
}

// agedResumption outlasts the timers of the Session's earlier connections.
func agedResumption(p *play) {
	c := pair{client: p.connectLasting("subscriber", expiring(ageSeconds/2))}
	c.client.drop()
	c.reconnect(nil, persistent, expiring(ageSeconds/2))
	c.client.freeze()
	c.reconnect(nil, persistent)
	p.age()
	p.connect("publisher").publish(p.message(kept, 1))
}

func agedQueue(p *play) {
	c := pair{p.connect("subscriber", persistent).hold(firstAcks...), p.connect("publisher")}
	c.client.subscribe(p.filter("a", p.highestQoS()))
	c.other.publishEach(p.message("a", 1), p.message("a", p.highestQoS()))
	p.settle()
	c.client.drop()
	c.other.publishEach(p.message("a", 1), p.message("a", p.highestQoS()), longLived(p.message("a", 1)))
	p.age()
	c.other.publish(p.message("a", 1))
	c.reconnect(nil, persistent)
}

// agedDeliveries stop before each acknowledgement. In MQTT 5.0 a further message waits for the send quota.
func agedDeliveries(p *play) {
	staying := p.connect("subscriber", having(number(wire.ReceiveMaximum, 2))).hold(firstAcks...)
	leaving := p.connect("other", persistent).hold(wire.PUBACK, wire.PUBCOMP)
	staying.subscribe(p.filter("a", p.highestQoS()))
	leaving.subscribe(p.filter("a", p.highestQoS()))
	p.connect("publisher").publishEach(p.message("a", 1), p.message("a", p.highestQoS()), p.message("a", 1))
	p.age()
	staying.release()
	leaving.drop()
	leaving.again(persistent)
}

// agedPublications has one publisher stay connected, and one retransmit its PUBLISH on a new connection.
func agedPublications(p *play) {
	p.connect("subscriber").subscribe(p.filter("a", 2))
	staying, leaving := p.connect("publisher").hold(wire.PUBREL), p.connectLasting("other").hold(wire.PUBREL)
	m := numbered(p.message("a", 2), leaving.nextID())
	staying.publish(p.message("a", 2))
	leaving.publish(m)
	leaving.drop()
	p.age()
	staying.release()
	if back := leaving.again(persistent); back.connack.SessionPresent() {
		m.Dup = true
		back.publish(m)
	}
}

func agedStore(p *play) {
	c := p.connect("publisher", withWill(retained(p.message("will", 1))))
	c.publishEach(retained(p.message("a", 1)), retained(longLived(p.message("b", 1))))
	c.drop()
	p.age()
	subscriber := p.connect("subscriber")
	for _, levels := range []string{"a", "b", "will"} {
		subscriber.subscribe(p.filter(levels, 1))
	}
}

// agedWills also shows a will that is published long after DISCONNECT has discarded it.
func agedWills(p *play) {
	p.connect("watcher").subscribe(p.filter("will", 1))
	p.connect("gone", withWill(p.message("will", 1))).disconnect()
	owner := p.connect("owner", withWill(longLived(p.message("will", 1))))
	p.age()
	owner.drop()
}

// longLived returns the message with a Message Expiry Interval that no scenario outlasts.
func longLived(m wire.Publish) wire.Publish {
	m.Properties = set(m.Properties, number(wire.MessageExpiryInterval, sessionSeconds))
	return m
}
