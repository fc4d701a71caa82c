package judge

import (
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// stage writes a history, and notes the marks that its violation has to have. Steps take no
// time, waits do.
type stage struct {
	version wire.Version
	history wire.History
	now     time.Duration

	queueLimit int
	nextID     uint16
	last       wire.Mark // the violation or what is missing
	trigger    wire.EventID
	retains    bool // the profile says so
}

func (s *stage) profile() Profile {
	p := profile
	p.Retains, p.QueueLimit = s.retains, s.queueLimit
	return p
}

// later lets all that has happened take effect.
func (s *stage) later() *stage {
	s.now += 10 * time.Second
	return s
}

var profile = Profile{
	Listeners: []string{"mqtt://a", "mqtts://a"}, TopicPrefixes: []string{"t/", "$t/"}, ClientPrefix: "c",
	Patience: 2 * time.Second, Second: time.Second,
}

const (
	topic  = "t/a"
	shared = "$share/g/" + topic
)

// client is one connection on the stage.
type client struct {
	*stage
	index int
}

type option func(*wire.Connect)

func persistent(p *wire.Connect) {
	p.CleanStart = false
	p.Properties = append(p.Properties, number(wire.SessionExpiryInterval, 3600))
}

func with(ps ...wire.Property) option {
	return func(p *wire.Connect) { p.Properties = append(p.Properties, ps...) }
}

func will(ps ...wire.Property) option {
	return func(p *wire.Connect) {
		p.Will = &wire.Will{Topic: topic, Payload: []byte("will"), QoS: 1, Properties: ps}
	}
}

func number(id wire.PropertyID, n uint32) wire.Property { return wire.Property{ID: id, Int: n} }
func user(name string) wire.Property {
	return wire.Property{ID: wire.UserProperty, Pair: [2]string{name, "v"}}
}

func (s *stage) openAt(url, id string, options ...option) client {
	c := client{s, len(s.history.Conns)}
	s.history.Conns = append(s.history.Conns, wire.ConnInfo{Name: id, Version: s.version, URL: url})
	p := wire.Connect{ClientID: id, CleanStart: true}
	for _, o := range options {
		o(&p)
	}
	return c.send(p)
}

func (s *stage) open(id string, options ...option) client {
	return s.openAt("mqtt://a", id, options...)
}

func (s *stage) connect(id string, options ...option) client {
	return s.open(id, options...).get(wire.Connack{})
}

func (s *stage) resume(id string, options ...option) client {
	return s.open(id, append(options, persistent)...).get(wire.Connack{Flags: 1})
}

func (s *stage) id() uint16 {
	s.nextID = s.nextID%60000 + 1
	return s.nextID
}

func (c client) step(s wire.Step) client {
	s.Conn, s.At, s.Event = c.index, c.now, wire.EventID(len(c.history.Steps)+1)
	c.history.Steps = append(c.history.Steps, s)
	return c
}

func (c client) send(p wire.Packet) client {
	return c.step(wire.Step{Kind: wire.StepSent, Bytes: p.Append(nil, c.version)})
}

func (c client) get(p wire.Packet) client {
	raw := p.Append(nil, c.version)
	p, err := wire.Parse(raw[0], wire.Body(raw), c.version)
	return c.step(wire.Step{Kind: wire.StepReceived, Packet: wire.Received{Type: wire.Type(raw[0] >> 4), Raw: raw, Packet: p, Err: err}})
}

func (c client) waitFor(d time.Duration, kind wire.Type) client {
	c.now += d
	return c.step(wire.Step{Kind: wire.StepWaited, Wait: d, Awaited: []wire.Type{kind}})
}

func (c client) wait(kind wire.Type) client { return c.waitFor(5*time.Second, kind) }
func (c client) cut() client                { return c.step(wire.Step{Kind: wire.StepCut}) }
func (c client) ended() client              { return c.step(wire.Step{Kind: wire.StepEnded}) }
func (c client) leave() client              { return c.send(wire.Disconnect{}).ended() }
func (c client) ping() client               { return c.send(wire.Pingreq{}).get(wire.Pingresp{}) }

func (c client) subscribeWith(s wire.Subscription, ps ...wire.Property) client {
	id := c.id()
	return c.send(wire.Subscribe{ID: id, Properties: ps, Subscriptions: []wire.Subscription{s}}).get(wire.Suback{ID: id, Codes: []byte{s.QoS}})
}

func (c client) subscribe(filter string, qos byte) client {
	return c.subscribeWith(wire.Subscription{Filter: filter, QoS: qos})
}

func (c client) unsubscribe(filter string) client {
	id := c.id()
	return c.send(wire.Unsubscribe{ID: id, Filters: []string{filter}}).get(wire.Unsuback{ID: id, Codes: []byte{0}})
}

func ack(kind wire.Type, id uint16) wire.Ack { return wire.Ack{Type: kind, ID: id} }

// publish sends a message and completes its exchange.
func (c client) publish(p wire.Publish) client {
	return c.publishAs(c.id(), p)
}

func (c client) publishAs(id uint16, p wire.Publish) client {
	p.ID = id
	c.send(p)
	switch p.QoS {
	case 1:
		c.get(ack(wire.PUBACK, p.ID))
	case 2:
		c.get(ack(wire.PUBREC, p.ID)).send(ack(wire.PUBREL, p.ID)).get(ack(wire.PUBCOMP, p.ID))
	}
	return c
}

// deliver has a message come, and completes its exchange after the mark.
func (c client) deliver(p wire.Publish) client {
	p.ID = c.id()
	c.get(p).violates()
	switch p.QoS {
	case 1:
		c.send(ack(wire.PUBACK, p.ID))
	case 2:
		c.send(ack(wire.PUBREC, p.ID)).get(ack(wire.PUBREL, p.ID)).send(ack(wire.PUBCOMP, p.ID))
	}
	return c
}

func (c client) latest() wire.EventID { return wire.EventID(len(c.history.Steps)) }

// violates, misses and triggers note that the latest step has that role.
func (c client) violates() client {
	c.last = wire.Mark{Event: c.latest(), Role: wire.RoleViolation}
	return c
}

func (c client) misses() client {
	c.last = wire.Mark{Event: c.latest(), Role: wire.RoleMissing}
	return c
}

func (c client) triggers() client {
	c.trigger = c.latest()
	return c
}

func msg(payload string, qos byte, ps ...wire.Property) wire.Publish {
	return wire.Publish{Topic: topic, Payload: payload, QoS: qos, ID: 1, Properties: ps}
}

func retained(p wire.Publish) wire.Publish { p.Retain = true; return p }
func dup(p wire.Publish) wire.Publish      { p.Dup = true; return p }

func on(name string, p wire.Publish) wire.Publish     { p.Topic = name; return p }
func numbered(id uint16, p wire.Publish) wire.Publish { p.ID = id; return p }

// subscribeAnywhere has a filter that reaches beyond the tester's topics.
var subscribeAnywhere = wire.Subscribe{ID: 9, Subscriptions: []wire.Subscription{{Filter: "$share/g/+/a", QoS: 1}}}
