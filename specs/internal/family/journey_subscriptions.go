package family

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// subscriptionJourneys give one Session several subscriptions, in each order of their filters, QoS and options.
func subscriptionJourneys() *Family {
	base := several{filters: []string{"a/b", "c"}, qos: [2]byte{1, 1}}
	return &Family{
		ID: "journey/subscriptions", Long: true, Name: "Each subscription of a Session gets its messages",
		Statements: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"}, Needs: []probe.Feature{probe.QoS1},
		generator: covering(4, base, slices.Concat(filterSets(), unequalOptions(), severalRoutes()), serving),
	}
}

// several is the parameters of a journey to several subscriptions.
type several struct {
	filters []string // "g:c" stands for the filter c with the ShareName g
	// The subscriptions take turns in using the two elements of each array.
	qos                                   [2]byte
	identified, noLocal, asPublished, end [2]bool

	onePacket, narrow       bool
	queued, resumed, stored bool
}

func filterSets() []choice[several] {
	of := func(id string, filters ...string) choice[several] {
		var names []string
		for _, filter := range filters {
			if group, levels, isShared := strings.Cut(filter, ":"); isShared {
				filter = levels + " in group " + group
			}
			names = append(names, filter)
		}
		c := choose("filters", id, "the filters are "+strings.Join(names, " and "), func(s *several) { s.filters = filters })
		all := strings.Join(filters, "")
		if strings.ContainsAny(all, "+#") {
			c = c.with(probe.Wildcards)
		}
		if strings.Contains(all, ":") {
			c = c.v5().with(probe.Shared)
		}
		return c
	}
	return []choice[several]{
		of("exact-hash", "a/b", "a/#"), of("hash-exact", "a/#", "a/b"), of("plus-exact", "a/+", "a/b"),
		of("hash-plus", "a/#", "+/b"), of("three", "a/b", "a/+", "#"),
		of("two-shared", "g:a/b", "h:c"), of("two-groups", "g:a/b", "h:a/b"), of("one-group", "g:a/b", "g:#"),
		of("shared-plain", "g:#", "a/b"), of("plain-shared", "a/b", "g:c", "h:a/b"),
	}
}

func unequalOptions() (list []choice[several]) {
	for _, qos := range [][2]byte{{0, 1}, {1, 0}, {1, 2}, {2, 1}, {2, 2}} {
		words := fmt.Sprintf("the first has QoS %d and the second QoS %d", qos[0], qos[1])
		c := choose("qos", fmt.Sprintf("qos%d-qos%d", qos[0], qos[1]), words, func(s *several) { s.qos = qos })
		if max(qos[0], qos[1]) == 2 {
			c = c.with(probe.QoS2)
		}
		list = append(list, c)
	}
	for i, nth := range []string{"first", "second"} {
		one := func(factors, id, words string, set func(*several)) choice[several] {
			return choose(factors, nth+"-"+id, "the "+nth+" "+words, set)
		}
		list = append(list,
			one(nth, "identified", "has a Subscription Identifier", func(s *several) { s.identified[i] = true }).
				v5().with(probe.SubscriptionIDs),
			one("option", "no-local", "has No Local", func(s *several) { s.noLocal[i] = true }).v5().with(probe.NoLocal),
			one("option", "as-published", "has Retain As Published", func(s *several) { s.asPublished[i] = true }).
				v5().with(probe.RetainAsPublished, probe.Retain),
			one("end", "ends", "is then unsubscribed", func(s *several) { s.end[i] = true }),
		)
	}
	return list
}

func severalRoutes() []choice[several] {
	return []choice[several]{
		choose("first second", "one-packet", "they are in one SUBSCRIBE", func(s *several) { s.onePacket = true }),
		choose("window", "window-2", "the Receive Maximum is 2", func(s *several) { s.narrow = true }).v5(),
		choose("route", "queued", "the subscriber is offline", func(s *several) { s.queued = true }).with(probe.Sessions),
		choose("route", "in-flight", "the subscriber reconnects before it acknowledges", func(s *several) { s.resumed = true }).
			with(probe.Sessions),
		choose("route", "retained", "a retained message matches", func(s *several) { s.stored = true }).with(probe.Retain),
	}
}

// subscribe makes the subscriptions, and returns the filters that are to be unsubscribed later.
func (s several) subscribe(c *client) (ending []string) {
	var packet wire.Subscribe
	for i, filter := range s.filters {
		sub := c.p.filter(filter, s.qos[i%2])
		if group, levels, isShared := strings.Cut(filter, ":"); isShared {
			sub = shared(group, c.p.filter(levels, sub.QoS))
		} else {
			sub.NoLocal = s.noLocal[i%2]
		}
		sub.RetainAsPublished = s.asPublished[i%2]
		if s.end[i%2] {
			ending = append(ending, sub.Filter)
		}
		if s.identified[i%2] {
			packet.Properties = set(nil, number(wire.SubscriptionIdentifier, uint32(i+1)))
		}
		packet.Subscriptions = append(packet.Subscriptions, sub)
		if !s.onePacket || i == len(s.filters)-1 {
			c.subscribeWith(packet)
			packet = wire.Subscribe{}
		}
	}
	return ending
}

func serving(p *play, s several) {
	var options []option
	if s.queued || s.resumed {
		options = append(options, persistent)
	}
	if s.narrow {
		options = append(options, having(number(wire.ReceiveMaximum, 2)))
	}
	qos := max(s.qos[0], s.qos[1])
	c := pair{p.connect("subscriber", options...).hold(firstAcks...), p.connect("publisher")}
	if s.stored {
		c.other.publish(retained(p.message("a/b", qos)))
		p.barrier()
	}
	ending := s.subscribe(c.client)
	if s.queued {
		c.client.disconnect()
	}
	for _, levels := range []string{"a/b", "c", "a/b"} {
		m := p.message(levels, qos)
		m.Retain = s.asPublished != [2]bool{}
		c.other.publish(m)
	}
	p.settle()
	if s.resumed {
		c.client.drop()
	}
	if s.queued || s.resumed {
		c.reconnect(firstAcks, options...)
		p.settle()
	}
	c.client.release()
	if len(ending) > 0 {
		p.settle()
		c.client.unsubscribe(ending...)
	}
	if len(ending) > 0 || s.noLocal != [2]bool{} {
		c.client.publishEach(p.message("a/b", qos), p.message("c", qos))
	}
}
