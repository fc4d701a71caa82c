package family

import (
	"fmt"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ackForms send each acknowledgement in each encoding that has a Reason Code and no properties. The
// exchange then has to be over: the send quota or the Packet Identifier is free for the next message.
func ackForms() (list []row) {
	subjects := map[wire.Type]string{
		wire.PUBACK: "3.4.2.1-puback-short-form", wire.PUBREC: "3.5.2.1-pubrec-short-form",
		wire.PUBREL: "3.6.2.1-pubrel-short-form", wire.PUBCOMP: "3.7.2.1-pubcomp-short-form",
	}
	quotaOf := map[wire.Type]string{
		wire.PUBACK: "4.9-quota-puback-error", wire.PUBREC: "4.9-quota-pubrec-error", wire.PUBCOMP: "4.9-quota-puback-error",
	}
	for _, in := range inAcks {
		codes := []byte{0, errorCode(in.kind)}
		if in.kind == wire.PUBREL { // its error code denies the message that it releases
			codes = codes[:1]
		}
		for _, code := range codes {
			subject := subjects[in.kind]
			if failure(code) { // a server may mistake the code in any encoding
				subject = quotaOf[in.kind]
			}
			for _, form := range []struct {
				id, words string
				tail      []byte
			}{{"code-only", "no Property Length", []byte{code}}, {"property-length", "a Property Length of 0", []byte{code, 0}}} {
				words := fmt.Sprintf("%s with Reason Code 0x%02x and %s", in.name, code, form.words)
				r := newRow(in.id+".form", hex(code)+"."+form.id, words, func(p *play) { p.acknowledgeAs(in.kind, form.tail) })
				list = append(list, r.only(wire.V5).with(in.needs...).about(keys{v5: subject}))
			}
		}
	}
	return list
}

// acknowledgeAs sends one acknowledgement with some bytes after its Packet Identifier, and then another message.
func (p *play) acknowledgeAs(kind wire.Type, tail []byte) {
	qos := byte(2)
	if kind == wire.PUBACK {
		qos = 1
	}
	subscriber, publisher := p.connect("subscriber", having(number(wire.ReceiveMaximum, 1))), p.connect("publisher")
	subscriber.subscribe(p.filter("a", qos))
	c := subscriber
	if kind == wire.PUBREL {
		c = publisher
	}
	c.hold(kind)
	publisher.publish(numbered(p.message("a", qos), 1))
	if p.settle(); len(c.held) == 0 {
		p.stop(unsupported, "the broker does not deliver at QoS %d", qos)
	}
	ack := c.held[0]
	c.holds, c.held = nil, nil
	c.write = func(raw []byte) { c.SendBytes(wire.Extend(raw, tail...)) }
	c.ask(ack)
	c.write = nil
	c.answered()
	p.settle()
	publisher.publish(numbered(p.message("a", qos), 1))
}
