package family

import (
	"fmt"
	"strconv"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// crowdSizes are just above those at which a small array is full or a table grows.
var crowdSizes = []int{3, 5, 9, 17}

// crowds have many of what a server keeps in one list, and then remove the first and one in the middle.
func crowds() (list []row) {
	for _, n := range crowdSizes {
		add := func(group string, v wire.Version, words string, run func(*play), needs ...probe.Feature) {
			list = append(list, newRow("many."+group, strconv.Itoa(n), fmt.Sprintf(words, n), run).only(v).with(needs...))
		}
		// thinOut publishes to all clients, and again after each of two has left.
		thinOut := func(p *play, s wire.Subscription, messages int) {
			clients := p.connectMany("subscriber", n)
			for _, c := range clients {
				c.subscribe(s)
			}
			publisher := p.connect("publisher")
			for _, leave := range []func(){func() {}, func() { clients[n/2].unsubscribe(s.Filter) }, clients[0].disconnect} {
				leave()
				for range messages {
					publisher.publish(p.message("a", 1))
				}
				p.settle()
			}
		}
		add("subscribers", 0, "%d subscribers of one topic, of which two leave", func(p *play) { thinOut(p, p.filter("a", 1), 1) })
		add("members", wire.V5, "%d members of a Shared Subscription, of which two leave", func(p *play) { thinOut(p, shared("g", p.filter("a", 1)), n) }, probe.Shared)
		add("groups", wire.V5, "%d Shared Subscriptions with one filter", func(p *play) {
			for i, c := range p.connectMany("member", n) {
				c.subscribe(shared("g"+strconv.Itoa(i), p.filter("a", 1)))
			}
			p.connect("publisher").publish(p.message("a", 1))
		}, probe.Shared)
		add("wills", 0, "%d connections with a will that end together", func(p *play) {
			p.connect("subscriber").subscribe(p.filter("will", 1))
			var owners []*client
			for i := range n {
				owners = append(owners, p.connect("owner "+strconv.Itoa(i+1), withWill(p.message("will", 1))))
			}
			for _, c := range owners {
				c.drop()
			}
		}, probe.Wills)
		add("identifiers", wire.V5, "%d overlapping subscriptions with a Subscription Identifier each", func(p *play) {
			c := p.connect("client")
			for i := range n {
				c.subscribeWith(wire.Subscribe{
					Properties: set(nil, number(wire.SubscriptionIdentifier, uint32(i+1))), Subscriptions: []wire.Subscription{p.filter(nthMatching(i), 1)},
				})
			}
			c.publish(p.message(matchedByAll, 1))
		}, probe.Wildcards, probe.SubscriptionIDs)
		add("aliases", wire.V5, "%d Topic Aliases of the client, and one fewer for the server", func(p *play) {
			c := p.connect("client", having(number(wire.TopicAliasMaximum, uint32(n-1))))
			var setting, using []wire.Publish
			for i := range n {
				c.subscribe(p.filter(strconv.Itoa(i), 1))
				setting, using = append(setting, aliasedAs(p.message(strconv.Itoa(i), 1), uint32(i+1))), append(using, p.byAlias(uint32(i+1)))
			}
			c.publish(append(setting, using...)...)
		}, probe.TopicAliases)
		add("user-properties", wire.V5, "a message with %d User Properties", func(p *play) {
			m := p.message("a", 1)
			for i := range n {
				m.Properties = append(m.Properties, userProperty(strconv.Itoa((n-i)%4), strconv.Itoa(i)))
			}
			p.connect("client").echo(m)
		})
	}
	return list
}

func (p *play) connectMany(name string, n int) (clients []*client) {
	for i := range n {
		clients = append(clients, p.connect(name+" "+strconv.Itoa(i+1)))
	}
	return clients
}

// matchedByAll is a topic that every filter of nthMatching matches.
const matchedByAll = "a/a/a/a/a"

// nthMatching returns the filter that has + in each level whose bit is set in n.
func nthMatching(n int) string {
	filter := []byte(matchedByAll)
	for level := 0; n>>level > 0; level++ {
		if n>>level&1 == 1 {
			filter[2*level] = '+'
		}
	}
	return string(filter)
}
