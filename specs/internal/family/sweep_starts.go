package family

import (
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// fieldStarts put a character that a server may strip at the very start of a field, ahead of the scenario's
// own prefix. No client relies on such a topic, which access rules may deny: a server that strips the
// character shows that on the topic without it.
func fieldStarts() (list []row) {
	for _, lead := range []struct {
		id, words, text string
		subject         keys
	}{
		{"bom", "U+FEFF", "\ufeff", keys{"MQTT-1.5.3-3", "MQTT-1.5.4-3"}},
		{"space", "a space", " ", both("4.7.3-spaces")},
	} {
		start := func(field, name string, run func(*play)) row {
			return newRow("start."+field, lead.id, lead.words+" at the start of "+name, run).about(lead.subject)
		}
		list = append(list,
			start("will-topic", "a Will Topic", func(p *play) {
				p.connect("subscriber").subscribe(p.filter("a", 1))
				will := p.message("a", 1)
				will.Topic = lead.text + will.Topic
				p.attempt("client", withWill(will)).drop()
				p.connect("other", withWill(p.message("a", 1))).drop() // the sentinel
			}).with(probe.Wills),
			start("subscribe", "a Topic Filter", func(p *play) {
				c := p.connect("client")
				c.subscribe(p.filter("b", 1))
				c.offer(subscribing(wire.Subscription{Filter: lead.text + p.topic("a"), QoS: 1}))
				c.publishEach(p.message("a", 1), p.message("b", 1))
			}),
			start("unsubscribe", "the Topic Filter of an UNSUBSCRIBE", func(p *play) {
				c := p.connect("client")
				c.subscribe(p.filter("a", 1))
				c.offer(wire.Unsubscribe{Filters: []string{lead.text + p.topic("a")}})
				c.publish(p.message("a", 1))
			}),
			start("response-topic", "a Response Topic", func(p *play) {
				m := p.message("a", 1)
				m.Properties = wire.Properties{text(wire.ResponseTopic, lead.text+p.topic("reply"))}
				p.connect("client").echo(m)
			}).only(wire.V5),
		)
	}
	return list
}

// offer sends a request about a topic outside the scenario's own, which the broker may refuse by closing.
func (c *client) offer(packet wire.Packet) {
	c.ask(packet)
	c.p.await(c.awaited[0].Type, prompt, func() bool { return len(c.awaited) == 0 || !c.Open() })
	if !c.Open() {
		c.p.stop(unsupported, "the broker does not accept a topic of the scenario")
	}
	c.answered()
}
