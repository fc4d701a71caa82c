package scenario

import (
	"fmt"
	"time"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// keepAliveAssertions returns assertions on the connection of a client that has kept its Keep Alive.
// A server may end it for reasons of its own; in MQTT 5.0 it can say that this is one.
func keepAliveAssertions(b *probe.Broker, c *probe.Client) Gomega {
	if !b.V5() {
		return probe.Warns("v311/MQTT-3.1.2-24")
	}
	if bye, said := ServerDisconnect(c); said && bye.Code == 0x8d {
		return Default
	}
	return probe.Warns("v5/MQTT-3.1.2-22")
}

// RequireOwnKeepAlive ends the check where CONNACK replaces the client's Keep Alive.
func RequireOwnKeepAlive(b *probe.Broker, c *probe.Client) {
	if b.ServerKeepAlive(c) {
		probe.Unsupported("the server replaces the Keep Alive in CONNACK")
	}
}

// ExpectStaysConnected asserts that a client with a Keep Alive of one second stays connected
// while it sends a packet every so many seconds. Each has an answer, which shows that the
// broker has read it: one whose machine stands still reads none, and has to close.
func ExpectStaysConnected(b *probe.Broker, every float64, p wire.Packet, answer wire.Type) {
	last := time.Now()
	c := b.Connect("client", probe.KeepAlive(1))
	if own, ok := p.(wire.Publish); ok && answer == wire.PUBLISH {
		c.Subscribe(own.Topic, 0) // at QoS 0 the message itself is the answer
	}
	for start := time.Now(); time.Since(start) < b.Seconds(2.5); {
		c.Within(b.Seconds(every), wire.DISCONNECT)
		read := last // or later, the broker has read a packet
		last = time.Now()
		c.Send(p)
		a := c.Answer(answer)
		if !a.Came && last.Sub(read) > b.Seconds(1) {
			probe.Inconclusive("mqttcheck sent its packet late: this machine is too busy")
		}
		if !a.Came && time.Since(read) >= b.Seconds(1.5) {
			probe.Inconclusive("the broker may have read no packet for one and a half times the Keep Alive: the machine is too busy")
		}
		if !a.Came && !c.Gone() {
			probe.Inconclusive("no %s", answer)
		}
		keepAliveAssertions(b, c).Expect(a).To(probe.BeA(answer), "the server keeps the connection of a client that sends packets within its Keep Alive")
	}
}

// LongKeepAlives connects a client with each Keep Alive that an overflow would make short, and
// returns those whose Keep Alive the server has accepted.
func LongKeepAlives(b *probe.Broker) (clients []*probe.Client) {
	for _, seconds := range grammar.WrappingKeepAlives {
		c := b.Open(fmt.Sprintf("Keep Alive %d", seconds))
		c.Send(b.ConnectPacket(probe.KeepAlive(seconds)))
		if IsSuccess(c.Answer(wire.CONNACK)) && !b.ServerKeepAlive(c) {
			clients = append(clients, c)
		}
	}
	if len(clients) == 0 {
		probe.Unsupported("the server refuses or replaces each long Keep Alive")
	}
	return clients
}
