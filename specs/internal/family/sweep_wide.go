package family

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// wideText has 160 bytes in 40 characters.
var wideText = strings.Repeat("\U0001f600", 40)

// wideTexts set a Maximum Packet Size that a text exceeds in bytes, and not in characters.
func wideTexts() []row {
	limited := func(p *play, size int) *client {
		return p.attempt("client", having(number(wire.MaximumPacketSize, uint32(size))))
	}
	// tooWide publishes a message that is too large, and then one that fits. Other scenarios try the exact limit.
	tooWide := func(id, where string, message func(*play) wire.Publish) row {
		return newRow("size-limit.wide-"+id, "", "a message that is too large because of characters of four bytes in "+where, func(p *play) {
			m := message(p)
			c := limited(p, len(m.Append(nil, p.v))-16)
			c.subscribe(wire.Subscription{Filter: m.Topic, QoS: 1}, p.filter("b", 1))
			p.connect("publisher").publishEach(m, p.message("b", 1))
		}).only(wire.V5)
	}
	return []row{
		newRow("size-limit.wide-answers", "", "requests with characters of four bytes that no answer has room to quote", func(p *play) {
			c := limited(p, len(p.topic(wideText)))
			c.publishEach(p.message(wideText, 1), p.message(wideText, p.highestQoS()))
			c.unsubscribe(p.topic(wideText))
			c.subscribe(p.filter(wideText, 1))
		}).only(wire.V5),
		tooWide("topic", "its Topic Name", func(p *play) wire.Publish { return p.message(wideText, 1) }),
		tooWide("properties", "its payload and properties", func(p *play) wire.Publish {
			return described(p.message("a", 1), wideText[:len(wideText)/4], p.topic("reply"))
		}),
	}
}
