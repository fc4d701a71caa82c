package family

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A route is a way in which a subscription brings messages.
type route struct {
	id, words string
	only      wire.Version
	needs     []probe.Feature
	run       func(p *play, s wire.Subscription, messages []wire.Publish)
}

var (
	liveRoute = route{"live", "live messages", 0, nil, func(p *play, s wire.Subscription, messages []wire.Publish) {
		p.connect("subscriber").subscribe(s)
		p.connect("publisher").publish(messages...)
	}}
	retainedRoute = route{"retained", "retained messages", 0, []probe.Feature{probe.Retain}, func(p *play, s wire.Subscription, messages []wire.Publish) {
		for i := range messages {
			messages[i].Retain = true
		}
		p.connect("publisher").publish(messages...)
		p.barrier()
		p.connect("subscriber").subscribe(s)
	}}
	sharedRoute = route{"shared", "messages for a Shared Subscription", wire.V5, []probe.Feature{probe.Shared}, func(p *play, s wire.Subscription, messages []wire.Publish) {
		liveRoute.run(p, shared("g", s), messages)
	}}
	queuedRoute = route{"queued", "queued messages", 0, []probe.Feature{probe.Sessions}, func(p *play, s wire.Subscription, messages []wire.Publish) {
		c := p.connect("subscriber", persistent)
		c.subscribe(s)
		c.disconnect()
		p.connect("publisher").publish(messages...)
		p.barrier()
		c.again(persistent)
	}}
)

func (r route) row(group, value, words string, run func(*play)) row {
	return newRow(r.id+"."+group, value, words+", against "+r.words, run).only(r.only).with(r.needs...)
}

func matching() []row {
	return slices.Concat(everyFilter(), filterGroups(), filterPairs(), dollarTopics())
}

// root is the level above those that a sweep varies, so that a filter has a parent to match.
const root = "t"

// paths returns the root followed by every sequence of up to some levels, the shortest first.
func paths(depth int, levels ...string) []string {
	list := []string{root}
	for i := 0; strings.Count(list[i], "/") < depth; i++ {
		for _, level := range levels {
			list = append(list, list[i]+"/"+level)
		}
	}
	return list
}

// filters returns those of up to some levels. The level b would only mirror a.
func filters(depth int) (list []string) {
	for _, path := range paths(depth, "a", "", "+") {
		if list = append(list, path); strings.Count(path, "/") < depth {
			list = append(list, path+"/#")
		}
	}
	return list
}

// neighbours returns the few topics that just match a filter or just fail to: a retained store may be small.
func neighbours(filter string) []string {
	stem, _ := strings.CutSuffix(filter, "/#")
	named, empty := strings.ReplaceAll(stem, "+", "b"), strings.ReplaceAll(stem, "+", "")
	parent := named[:max(len(root), strings.LastIndex(named, "/"))]
	list := []string{named, empty, parent, named + "/", named + "/a", named + "/a/b", named + "b", strings.Replace(named, "/", "//", 1)}
	slices.Sort(list)
	return slices.Compact(list)
}

func (p *play) messages(topics []string) (list []wire.Publish) {
	for _, topic := range topics {
		list = append(list, p.message(topic, 1))
	}
	return list
}

func wildcardsIn(filter string) []probe.Feature {
	if strings.ContainsAny(filter, "+#") {
		return []probe.Feature{probe.Wildcards}
	}
	return nil
}

const matchingDepth = 3

func everyFilter() (list []row) {
	for _, filter := range filters(matchingDepth + 1) {
		depth := strings.Count(filter, "/")
		for _, r := range []route{liveRoute, retainedRoute, sharedRoute} {
			list = append(list, r.row("filter", spelled(filter), "the filter "+strconv.Quote(filter), func(p *play) {
				topics := neighbours(filter)
				if r.id == liveRoute.id && depth <= matchingDepth {
					topics = append(topics, paths(min(depth+1, matchingDepth), "a", "b", "")...)
					slices.Sort(topics)
				}
				r.run(p, p.filter(filter, 1), p.messages(slices.Compact(topics)))
			}).with(wildcardsIn(filter)...).deepIf(depth > matchingDepth))
		}
	}
	return list
}

// filterGroups have clients with related filters, which share the nodes of a server's tree, and
// then one of them fewer.
func filterGroups() (list []row) {
	related := []string{"t/a", "t/a/a", "t/+", "t/#", "t/a/#", "t/+/a", "t/a/+"}
	for i, leaving := range related {
		list = append(list, newRow("related", spelled(leaving), fmt.Sprintf("seven related filters of different clients, of which %q is unsubscribed", leaving), func(p *play) {
			var clients []*client
			for j, filter := range related {
				clients = append(clients, p.connect("subscriber "+strconv.Itoa(j+1)))
				clients[j].subscribe(p.filter(filter, 1))
			}
			clients[i].unsubscribe(p.topic(leaving))
			clients[i].publish(p.messages([]string{"t", "t/a", "t/b", "t/a/a", "t/a/b", "t/b/a"})...)
		}).with(probe.Wildcards))
	}
	return list
}

// filterPairs have one Session with two related filters, in either order.
func filterPairs() (list []row) {
	related := []string{"t/a", "t/+", "t/#", "t/a/a", "t/+/a", "t/a/+", "t/+/+", "t/+/#", "t/+/a/+"}
	for i, first := range related {
		for j, second := range related {
			if i == j {
				continue
			}
			list = append(list, newRow("pair", spelled(first)+".and."+spelled(second), fmt.Sprintf("the filters %q and %q of one client", first, second), func(p *play) {
				c := p.connect("client")
				c.subscribe(p.filter(first, 1))
				c.subscribe(p.filter(second, 1))
				c.publish(p.messages([]string{"t", "t/a", "t/b", "t/a/a", "t/a/b", "t/b/a", "t/b/a/b"})...)
			}).with(probe.Wildcards).deepIf(i > j && (i+j)%2 == 0))
		}
	}
	return list
}

// dollarTopics are about section 4.7.2. A server may refuse a message on a topic that begins
// with $, so that is sent last and at QoS 0.
func dollarTopics() (list []row) {
	// wild returns a filter of the scenario whose first level is +.
	wild := func(p *play, levels string) wire.Subscription {
		_, rest, _ := strings.Cut(p.topic(levels), "/")
		return wire.Subscription{Filter: "+/" + rest, QoS: 1}
	}
	dollar := func(m wire.Publish) wire.Publish {
		m.Topic = "$" + m.Topic
		return m
	}
	for _, filter := range []string{"t/a", "t/+", "t/#", "t/a/#", "+/+", "#"} {
		id, words := spelled(filter), fmt.Sprintf("the filter %q and a topic that begins with $", "+/.../"+filter)
		for _, r := range []route{liveRoute, retainedRoute, sharedRoute, queuedRoute} {
			list = append(list, r.row("dollar", id, words, func(p *play) {
				r.run(p, wild(p, filter), []wire.Publish{p.message("t/a", 1), dollar(p.message("t/a", 0))})
			}).with(probe.Wildcards), r.row("dollar-subscribed", id, words+" and has a subscriber", func(p *play) {
				p.connect("explicit").subscribe(wire.Subscription{Filter: "$" + p.topic(filter)})
				r.run(p, wild(p, filter), []wire.Publish{p.message("t/a", 1), dollar(p.message("t/a", 0))})
			}).with(probe.Wildcards))
		}
		list = append(list, newRow("will.dollar", id, words+", that of a will", func(p *play) {
			p.connect("subscriber").subscribe(wild(p, filter))
			p.attempt("client", withWill(dollar(p.message("t/a", 0)))).drop()
			p.connect("control", withWill(p.message("t/a", 1))).drop()
		}).with(probe.Wildcards, probe.Wills), newRow("alias.dollar", id, words+", behind a Topic Alias", func(p *play) {
			aliased := p.byAlias(1)
			aliased.QoS = 0
			liveRoute.run(p, wild(p, filter), []wire.Publish{aliasedAs(p.message("t/a", 1), 1), aliasedAs(dollar(p.message("t/a", 0)), 1), aliased})
		}).only(wire.V5).with(probe.Wildcards, probe.TopicAliases))
	}
	for _, filter := range []string{"t/$a", "t/+", "t/#", "t/+/a", "t/$SYS/#", "t/$share/g/a"} {
		for _, r := range []route{liveRoute, retainedRoute, sharedRoute} {
			list = append(list, r.row("inner-dollar", spelled(filter), fmt.Sprintf("the filter %q and $ in a later level", filter), func(p *play) {
				r.run(p, p.filter(filter, 1), p.messages([]string{"t/$a", "t/a$", "t/$", "t/a", "t/$SYS/a", "t/$share/g/a"}))
			}).with(wildcardsIn(filter)...).about(keys{v5: "4.7.2-dollar-inside"}))
		}
	}
	return list
}
