package family

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// endingJourneys end a connection in each way, directly after each kind of packet.
func endingJourneys() *Family {
	base := departure{end: halfClosing(), session: []option{persistent}}
	return &Family{
		ID: "journey/ending", Name: "The will and the Session are handled correctly when a connection ends", Long: true,
		Statements: []string{"v311/MQTT-3.1.2-8", "v311/MQTT-3.14.4-3", "v5/MQTT-3.1.2-8", "v5/MQTT-3.14.4-3"},
		Needs:      []probe.Feature{probe.Sessions, probe.Wills},
		generator:  covering(3, base, slices.Concat(lastPackets(), ends(), departingClients()), departing),
	}
}

// A departure is the parameters of an ending journey.
type departure struct {
	// last returns the packets that the client sends last. It is nil if there are none.
	last func(*play, pair) []wire.Packet
	// early tells that the client sends them in one write with its CONNECT.
	early bool
	// end sends them, and ends the connection.
	end       func(c *client, last []wire.Packet)
	session   []option
	discarded bool // the next connection has Clean Start 1
	unwatched bool // the subscriber of the will is offline meanwhile
}

func departing(p *play, d departure) {
	var watching []option
	if d.unwatched {
		watching = []option{persistent}
	}
	watcher := p.connect("watcher", watching...)
	watcher.subscribe(p.filter("out", p.highestQoS()))
	c := pair{other: watcher}
	if d.unwatched {
		watcher.disconnect()
		c.other = p.connect("publisher")
		// A will that is missing only for an offline subscriber was not added to its Session.
		p.stage.Concerns(keys{"MQTT-3.1.2-5", "MQTT-4.5.0-1"}.in(p.v))
	}
	options := append(slices.Clip(d.session), withWill(p.message("out", 1)))
	var last []wire.Packet
	if d.early {
		var connect wire.Packet
		c.client, connect = p.beforeConnect(options...)
		c.client.connect, last = connect.(wire.Connect), []wire.Packet{connect}
	} else {
		c.client = p.connect("client", options...)
		c.client.subscribe(p.filter("in", p.highestQoS()))
	}
	if d.last != nil {
		last = append(last, d.last(p, c)...)
	}

	d.end(c.client, last)

	if d.unwatched {
		watcher.again(persistent)
	}
	p.settle()
	unfinished := c.client.toRetransmit(last)
	if d.discarded || d.early { // some brokers end a Session without subscriptions, which would hide other faults
		c.reconnect(nil)
	} else {
		c.reconnect(nil, persistent)
	}
	if c.client.connack.SessionPresent() && len(unfinished) > 0 {
		c.client.request(unfinished...)
	}
	c.other.publish(p.message("in", 1))
}

// toRetransmit returns the packets that a client has to send when it resumes its Session [section 4.4],
// given the last packets of its connection.
func (c *client) toRetransmit(last []wire.Packet) (list []wire.Packet) {
	for _, ack := range c.held {
		if ack.Type == wire.PUBREL {
			list = append(list, ack)
		}
	}
	for _, owed := range c.awaited {
		if owed.Type == wire.PUBCOMP {
			list = append(list, wire.Ack{Type: wire.PUBREL, ID: owed.id})
		}
		for _, packet := range last {
			if m, ok := packet.(wire.Publish); ok && m.QoS > 0 && m.ID == owed.id {
				m.Dup = true
				list = append(list, m)
			}
		}
	}
	return list
}

// lastPackets are the steps after which a connection ends. The factor "connected" marks the steps that need
// a CONNACK first, and "whole" keeps further packets from following a part of a packet.
func lastPackets() []choice[departure] {
	after := func(factors, id, words string, last func(*play, pair) []wire.Packet) choice[departure] {
		return choose("last "+factors, id, words, func(d *departure) { d.last = last })
	}
	request := func(id, name string, packet func(*play) wire.Packet) choice[departure] {
		return after("", id, "the client has just sent "+name, func(p *play, _ pair) []wire.Packet {
			return []wire.Packet{packet(p)}
		})
	}
	publish := func(id, words string, levels ...byte) choice[departure] {
		return after("", id, "the client has just published "+words, func(p *play, c pair) (list []wire.Packet) {
			for _, qos := range levels {
				list = append(list, numbered(p.message("out", qos), c.client.nextID()))
			}
			return list
		})
	}
	acknowledge := func(kind wire.Type, qos byte) choice[departure] {
		words := "the client has just sent " + kind.String()
		return after("connected", slug(kind.String()), words, func(p *play, c pair) (list []wire.Packet) {
			if c.client.hold(kind); kind == wire.PUBREL {
				c.client.publish(p.message("out", qos))
			} else {
				c.other.publish(p.message("in", qos))
			}
			p.settle()
			for _, ack := range c.client.held.Release() {
				list = append(list, ack)
			}
			return list
		})
	}
	torn := func(id, words string, n int, packet func(*play) wire.Packet) choice[departure] {
		return after("connected whole", id, "the client has sent "+words, func(p *play, _ pair) []wire.Packet {
			head, _ := cut(packet(p).Append(nil, p.v), n)
			return []wire.Packet{wire.Raw(head)}
		})
	}
	message := func(p *play) wire.Packet { return p.message("out", 0) }
	return []choice[departure]{
		publish("qos0", "at QoS 0", 0),
		publish("qos1", "at QoS 1", 1).with(probe.QoS1),
		publish("qos2", "at QoS 2", 2).with(probe.QoS2),
		publish("burst", "five messages", 0, 0, 0, 0, 1),
		request("subscribe", "SUBSCRIBE", func(p *play) wire.Packet { return subscribing(p.filter("more", 1)) }),
		request("unsubscribe", "UNSUBSCRIBE", func(p *play) wire.Packet { return p.unsubscribing("in") }),
		request("pingreq", "PINGREQ", func(*play) wire.Packet { return wire.Pingreq{} }),
		after("connected", "in-flight", "two deliveries are unacknowledged", func(p *play, c pair) []wire.Packet {
			c.client.hold(firstAcks...)
			c.other.publish(p.message("in", 1))
			c.other.publish(p.message("in", p.highestQoS()))
			p.settle()
			return nil
		}).with(probe.QoS1),
		acknowledge(wire.PUBACK, 1).with(probe.QoS1),
		acknowledge(wire.PUBREC, 2).with(probe.QoS2),
		acknowledge(wire.PUBREL, 2).with(probe.QoS2),
		acknowledge(wire.PUBCOMP, 2).with(probe.QoS2),
		torn("torn-header", "the first byte of a PUBLISH", 1, message),
		torn("torn-payload", "all but the last byte of a PUBLISH", -1, message),
		torn("torn-disconnect", "the first byte of a DISCONNECT", 1, func(*play) wire.Packet { return wire.Disconnect{} }),
	}
}

// ends are the ways to end a connection other than FIN. DISCONNECT is never followed by a reset, which may
// discard it unread. The factor "ordered" keeps a reset from a CONNECT without CONNACK: the server might
// process that CONNECT after the next one.
func ends() []choice[departure] {
	by := func(factors, id, words string, end func(*client, []wire.Packet)) choice[departure] {
		return choose("end "+factors, id, words, func(d *departure) { d.end = end })
	}
	return []choice[departure]{
		by("ordered", "reset", "the client resets the connection", func(c *client, last []wire.Packet) {
			c.sendLast(last...)
			c.reset()
		}),
		by("whole", "disconnect", "DISCONNECT and FIN follow at once", halfClosing(wire.Disconnect{})),
		by("whole", "will-requested", "DISCONNECT 0x04 and FIN follow at once", halfClosing(grammar.WithWill.Disconnect)).v5(),
		by("whole", "left-open", "DISCONNECT follows and the socket stays open", func(c *client, last []wire.Packet) {
			c.KeepOpen()
			c.sendLast(append(last, wire.Disconnect{})...)
			c.p.until(c.p.target.Timeout, func() bool { return c.accepted || !c.Open() })
			c.replaced()
		}),
		by("whole", "frozen", "the client freezes with its socket open and is taken over", func(c *client, last []wire.Packet) {
			c.sendLast(last...)
			c.answered()
			c.freeze()
		}),
	}
}

// halfClosing sends further packets in the same write as the last ones, and then FIN. The client reads on until
// the server closes: an answer to a closed socket would cause a reset.
func halfClosing(further ...wire.Packet) func(*client, []wire.Packet) {
	return func(c *client, last []wire.Packet) {
		c.sendLast(slices.Concat(last, further)...)
		c.CloseWrite()
		if !c.closed(c.p.target.Timeout) {
			c.drop()
		}
	}
}

// departingClients has masking choices where no Session is resumed afterwards.
func departingClients() []choice[departure] {
	return []choice[departure]{
		choose("connected ordered", "before-connack", "the client does not wait for CONNACK", func(d *departure) { d.early = true }).masking(),
		choose("session", "transient", "the Session ends with the connection", func(d *departure) { d.session = nil }).masking(),
		choose("session", "clean-start", "the next connection discards the Session", func(d *departure) { d.discarded = true }).masking(),
		choose("watcher", "unwatched", "no subscriber is connected", func(d *departure) { d.unwatched = true }),
	}
}
