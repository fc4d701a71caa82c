package family

import (
	"strconv"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// largeNumbers are intervals and limits that a server may take for negative, zero or very short.
func largeNumbers() (list []row) {
	add := func(group string, n uint32, words string, run func(*play)) *row {
		value := strconv.FormatUint(uint64(n), 10)
		list = append(list, newRow(group, value, words+" of "+value, run))
		return &list[len(list)-1]
	}
	// away lets a timer fire that is a moment long, and then has a message wait for the subscriber.
	away := func(p *play, c *client, m wire.Publish, leave wire.Disconnect) {
		c.subscribe(p.filter("a", 1))
		c.disconnectWith(leave)
		p.connect("publisher").publish(m)
		p.sleep(0.1)
		c.again(persistent)
	}
	for _, n := range grammar.LargeSeconds {
		first := len(list)
		add("connect.session-expiry", n, "a Session Expiry Interval", func(p *play) {
			away(p, p.connect("subscriber", persistent, expiring(n)), p.message("a", 1), wire.Disconnect{})
		})
		add("disconnect.session-expiry", n, "a DISCONNECT with a Session Expiry Interval", func(p *play) {
			away(p, p.connect("subscriber", persistent), p.message("a", 1), wire.Disconnect{Properties: set(nil, number(wire.SessionExpiryInterval, n))})
		})
		add("queued.message-expiry", n, "a queued message with a Message Expiry Interval", func(p *play) {
			m := p.message("a", 1)
			m.Properties = set(nil, number(wire.MessageExpiryInterval, n))
			away(p, p.connect("subscriber", persistent), m, wire.Disconnect{})
		})
		add("will.delay", n, "a Will Delay Interval", func(p *play) {
			will := p.message("will", 1)
			will.Properties = set(nil, number(wire.WillDelayInterval, n))
			p.connect("subscriber").subscribe(p.filter("will", 1))
			p.connectLasting("owner", withWill(will)).drop()
			p.sleep(0.1)
		})
		add("connect.maximum-packet-size", n, "a Maximum Packet Size", func(p *play) {
			p.connect("client", having(number(wire.MaximumPacketSize, n))).echo(p.message("a", 1))
		})
		for i := first; i < len(list); i++ {
			list[i] = list[i].only(wire.V5).with(probe.Sessions)
		}
	}
	for _, n := range grammar.LargeKeepAlives {
		add("connect.keep-alive", uint32(n), "a Keep Alive", func(p *play) {
			c := p.attempt("client", keepAlive(n))
			p.sleep(0.1)
			c.echo(p.message("a", 1))
		})
		add("connect.receive-maximum", uint32(n), "a Receive Maximum", func(p *play) {
			p.connect("client", having(number(wire.ReceiveMaximum, uint32(n)))).echo(p.message("a", 1))
		}).token.only = wire.V5
	}
	return list
}
