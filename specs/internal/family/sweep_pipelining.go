package family

import (
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// pipelining has requests in the same write as the CONNECT or the DISCONNECT of their connection.
func pipelining() (list []row) {
	requests := []struct {
		id, words string
		packet    func(*play) wire.Packet
	}{
		{"publish", "a PUBLISH at QoS 1", func(p *play) wire.Packet { return p.message("a", 1) }},
		{"publish-qos0", "a PUBLISH at QoS 0", func(p *play) wire.Packet { return p.message("a", 0) }},
		{"subscribe", "a SUBSCRIBE", func(p *play) wire.Packet { return wire.Subscribe{Subscriptions: []wire.Subscription{p.filter("b", 1)}} }},
		{"pingreq", "a PINGREQ", func(*play) wire.Packet { return wire.Pingreq{} }},
	}
	connects := []struct {
		id, words string
		leave     exit // of the connection before
		options   []option
	}{
		{"resume", "resumes a Session", (*client).disconnect, []option{persistent}},
		{"take-over", "takes over a connection", func(*client) {}, []option{persistent}},
		{"clean-take-over", "takes over a connection and discards its Session", func(*client) {}, nil},
	}
	for _, request := range requests {
		list = append(list, newRow("before-disconnect", request.id, "a DISCONNECT in one write with "+request.words, func(p *play) {
			p.connect("subscriber").subscribe(p.filter("a", 1), p.filter("will", 1))
			c := p.connect("client", withWill(p.message("will", 1)))
			c.ask(request.packet(p), wire.Disconnect{})
			if c.replaced(); c.Open() {
				c.drop()
			}
		}).with(probe.Wills))
		for _, connect := range connects {
			list = append(list, newRow("behind-"+connect.id, request.id, request.words+" in one write with a CONNECT that "+connect.words, func(p *play) {
				other := p.connect("other")
				other.subscribe(p.filter("a", 1))
				before := p.connectLasting("client")
				connect.leave(before)
				before.redialWith(connect.options, request.packet(p)).answered()
				before.replaced()
				other.publish(p.message(kept, 1))
			}).with(probe.Sessions))
		}
	}
	return list
}
