package generate

import (
	"math"
	"slices"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// long is an interval, in seconds, that outlasts every conversation.
const long = 600

// dial makes a connection. An earlier one of the client stays as it is.
func (c *client) dial(v wire.Version) {
	c.version, c.state = v, Fresh
	c.connection = connection{connect: wire.Connect{ClientID: c.connect.ClientID}, aliases: map[uint32]string{}}
	c.aliased = c.five() && c.w.chance(20)
	c.w.step(script.Step{Client: c.index, Op: script.Open, Version: v})
}

func (w *writer) anyVersion() wire.Version { return oneOf(w, w.o.Versions...) }

// latestVersion is MQTT 5.0, if the broker offers it.
func (w *writer) latestVersion() wire.Version { return slices.Max(w.o.Versions) }

// open makes a connection and, mostly, sends CONNECT on it.
func (c *client) open() {
	c.dial(c.w.anyVersion())
	if c.w.c.Broken != c.index || !c.w.chance(15) {
		c.hello(c.anyConnect())
	}
}

func (c *client) ownID() string { return c.w.c.Prefix + "-" + script.Name(c.index) }

// anyConnect returns a CONNECT with any options.
func (c *client) anyConnect() wire.Connect {
	w := c.w
	p := wire.Connect{CleanStart: w.chance(50), KeepAlive: long, ClientID: c.ownID()}
	if w.chance(15) { // the Client Identifiers are four: take-over and resuming are common
		p.ClientID = w.c.Prefix + "-" + script.Name(w.IntN(4))
	}
	if w.chance(5) {
		p.ClientID, p.CleanStart = "", true
	}
	if w.chance(6) {
		p.KeepAlive = oneOf(w, 0, oneOf(w, grammar.LargeKeepAlives...))
	}
	if w.chance(25) {
		p.Will = c.will(w.topic(), byte(w.IntN(3)))
	}
	if c.five() {
		p.Properties = c.connectProperties()
	}
	return p
}

// will returns a Will Message with any properties.
func (c *client) will(topic string, qos byte) *wire.Will {
	w := c.w
	will := &wire.Will{Topic: topic, Payload: []byte(w.payload()), QoS: qos, Retain: w.chance(30)}
	if will.Retain && w.chance(10) {
		will.Payload = nil
	}
	if c.five() {
		if will.Properties = w.messageProperties(); w.chance(25) {
			will.Properties = append(will.Properties, numeric(wire.WillDelayInterval, w.interval()))
		}
	}
	return will
}

// hello sends CONNECT, and what a client sends again that goes on with its Session.
func (c *client) hello(p wire.Connect) {
	if p.CleanStart || p.ClientID != c.connect.ClientID {
		c.filters, c.unacked = nil, nil
	}
	c.send(p)
	c.connect, c.state = p, Connected
	again := c.unacked
	if c.unacked = nil; len(again) == 0 || c.w.chance(20) {
		return
	}
	c.w.fence(c)
	for _, p := range again {
		p.Dup = true
		if c.quota++; p.QoS == 2 {
			c.open2 = append(c.open2, p.ID)
		}
		c.send(p)
	}
}

// An option changes a CONNECT. MQTT 3.1.1 leaves out the properties.
type option func(*wire.Connect)

func having(id wire.PropertyID, n uint32) option {
	return func(p *wire.Connect) { p.Properties = set(p.Properties, numeric(id, n)) }
}

func withWill(will *wire.Will) option { return func(p *wire.Connect) { p.Will = will } }

func keepAlive(seconds uint16) option { return func(p *wire.Connect) { p.KeepAlive = seconds } }

func cleanStart(p *wire.Connect) { p.CleanStart = true }

// lasting connects the client to a Session that outlives the connection, or goes on with it.
func (c *client) lasting(v wire.Version, options ...option) {
	c.dial(v)
	p := wire.Connect{KeepAlive: long, ClientID: c.ownID()}
	if c.five() && c.w.chance(30) {
		p.Properties = c.connectProperties()
	}
	having(wire.SessionExpiryInterval, oneOf[uint32](c.w, 60, math.MaxUint32))(&p)
	for _, o := range options {
		o(&p)
	}
	c.hello(p)
}

// resume connects the client again, in the version that it had, and waits for the answer.
func (c *client) resume(options ...option) {
	c.lasting(c.version, options...)
	c.w.fence(c)
}

// anyEnding returns one that is legal for the connection.
func (c *client) anyEnding() grammar.Ending {
	w := c.w
	e := []grammar.Ending{grammar.Disconnect, grammar.Close, grammar.Reset, grammar.TakeOver}[w.pick(4, 3, 3, 2)]
	if e.By != grammar.ByDisconnect || !c.five() {
		return e
	}
	if w.chance(30) {
		e = grammar.WithWill
	} else if w.chance(15) {
		e.Disconnect.Code = oneOf(w, grammar.ClientCodes(wire.DISCONNECT)...)
	}
	if c.connect.Properties.Number(wire.SessionExpiryInterval, 0) > 0 && w.chance(30) {
		e = e.Expiring(w.interval())
	}
	e.Disconnect.Properties = append(e.Disconnect.Properties, c.reason()...)
	return e
}

// end ends the connection. One that is to be taken over stays open until the client connects again.
func (c *client) end(e grammar.Ending) {
	switch e.By {
	case grammar.ByTakeOver:
		return
	case grammar.ByDisconnect:
		c.send(e.Disconnect)
		c.do(script.Finish)
	case grammar.ByClose:
		c.do(script.Finish)
	case grammar.ByReset:
		c.do(script.Reset)
	case grammar.ByViolation:
		c.connectAgain()
		c.w.fence(c)
	}
	c.state = Closed
}

func (c *client) connectAgain() {
	c.write(wire.Bytes(c.version, wire.Connect{CleanStart: true, ClientID: c.w.c.Prefix + "-again"}), Misplaced)
}

// leave ends the connection in any way that is open to the client.
func (c *client) leave() {
	if c.w.c.Broken == c.index && c.w.chance(50) {
		c.end(grammar.Violation)
	} else {
		c.end(c.anyEnding())
	}
}

// vanish ends the connection without a word, or leaves it to be taken over.
func (c *client) vanish() { c.end(oneOf(c.w, grammar.Close, grammar.Reset, grammar.TakeOver)) }
