package generate

import (
	"math"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func numeric(id wire.PropertyID, n uint32) wire.Property { return wire.Property{ID: id, Int: n} }

// set returns new properties in which one replaces those with its identifier.
func set(ps wire.Properties, p wire.Property) wire.Properties {
	return append(slices.DeleteFunc(slices.Clone(ps), func(old wire.Property) bool { return old.ID == p.ID }), p)
}

// interval returns seconds that are none, or outlast the conversation, or pass in a pause of it.
func (w *writer) interval() uint32 {
	if w.hurried && w.chance(70) {
		return oneOf[uint32](w, 1, 1, shortestDelay)
	}
	return []uint32{0, 60, long, math.MaxUint32, oneOf(w, grammar.LargeSeconds...)}[w.pick(3, 4, 2, 2, 1)]
}

// text returns a valid string, which may be unusual or empty.
func (w *writer) text() string {
	return []string{"text", oneOf(w, grammar.LegalStrings...).Text, ""}[w.pick(6, 3, 1)]
}

// sometimes appends a property with a probability in percent.
func (w *writer) sometimes(percent int, ps *wire.Properties, p func() wire.Property) {
	if w.chance(percent) {
		*ps = append(*ps, p())
	}
}

func (w *writer) among(id wire.PropertyID, values ...uint32) func() wire.Property {
	return func() wire.Property { return numeric(id, oneOf(w, values...)) }
}

func (w *writer) shuffled(ps wire.Properties) wire.Properties {
	w.Shuffle(len(ps), func(i, j int) { ps[i], ps[j] = ps[j], ps[i] })
	return ps
}

func (c *client) connectProperties() wire.Properties {
	w := c.w
	ps := c.userProperties()
	w.sometimes(60, &ps, func() wire.Property { return numeric(wire.SessionExpiryInterval, w.interval()) })
	w.sometimes(20, &ps, w.among(wire.ReceiveMaximum, 1, 2, 10))
	w.sometimes(20, &ps, w.among(wire.TopicAliasMaximum, 0, 1, 3))
	w.sometimes(10, &ps, w.among(wire.MaximumPacketSize, 32, 64, 64, 200, 200))
	w.sometimes(10, &ps, w.among(wire.RequestProblemInformation, 0, 1))
	w.sometimes(5, &ps, w.among(wire.RequestResponseInformation, 0, 1))
	if w.chance(10) {
		limit := oneOf(w, grammar.LargeLimits...)
		ps = set(ps, numeric(limit.ID, oneOf(w, limit.Values...)))
	}
	return w.shuffled(ps)
}

// messageProperties returns some of those that a PUBLISH and a will have in common.
func (w *writer) messageProperties() (ps wire.Properties) {
	if w.hurried && w.chance(40) || w.chance(10) {
		// No statement says what an interval of 0 means.
		if seconds := w.interval(); seconds > 0 || w.chance(20) {
			ps = append(ps, numeric(wire.MessageExpiryInterval, seconds))
		}
	}
	w.sometimes(8, &ps, w.among(wire.PayloadFormatIndicator, 0, 1, 1))
	w.sometimes(10, &ps, func() wire.Property { return wire.Property{ID: wire.ContentType, Str: w.text()} })
	w.sometimes(8, &ps, func() wire.Property { return wire.Property{ID: wire.ResponseTopic, Str: w.named("answer")} })
	w.sometimes(8, &ps, func() wire.Property {
		return wire.Property{ID: wire.CorrelationData, Bin: oneOf(w, []byte{0, 1}, []byte{0xff}, []byte{})}
	})
	for range w.pick(80, 10, 10) {
		ps = append(ps, wire.Property{ID: wire.UserProperty, Pair: [2]string{string(rune('j' + w.IntN(2))), string(rune('a' + w.IntN(26)))}})
	}
	if w.chance(3) {
		ps = append(ps, oneOf(w, grammar.UserProperties...).Properties...)
	}
	return w.shuffled(ps)
}

// userProperties returns some, now and then, for a packet that is no message.
func (c *client) userProperties() wire.Properties {
	if !c.five() || !c.w.chance(8) {
		return nil
	}
	return slices.Clone(oneOf(c.w, grammar.UserProperties...).Properties)
}

// reason is userProperties for a packet that may have a Reason String too.
func (c *client) reason() wire.Properties {
	ps := c.userProperties()
	if c.five() && c.w.chance(8) {
		ps = append(ps, wire.Property{ID: wire.ReasonString, Str: c.w.text()})
	}
	return ps
}
