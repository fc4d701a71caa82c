package hazard

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Features is a sorted set of phrases such as "PUBLISH with RETAIN". They contain no text of a packet.
type Features []string

// String leaves out a phrase that a longer one includes, such as "PUBLISH" beside "PUBLISH with RETAIN".
func (f Features) String() string {
	isRedundant := func(phrase string) bool {
		return slices.ContainsFunc(f, func(other string) bool { return strings.HasPrefix(other, phrase+" ") })
	}
	return strings.Join(slices.DeleteFunc(slices.Clone(f), isRedundant), " and ")
}

func (f Features) has(feature string) bool {
	_, found := slices.BinarySearch(f, feature)
	return found
}

func (f Features) includes(part Features) bool {
	return !slices.ContainsFunc(part, func(feature string) bool { return !f.has(feature) })
}

func (f Features) sharedWith(other Features) Features {
	return slices.DeleteFunc(slices.Clone(f), func(feature string) bool { return !other.has(feature) })
}

// Input is what the clients of one exchange have sent so far. The zero value is ready for use.
type Input struct {
	features Features
	clients  map[any]*client    // by any key for a connection
	latest   map[string]*client // by Client Identifier
	retained bool               // a message was to be retained
}

type client struct {
	connected, left bool
	unframed        bool // it is not known where its next packet begins
	filters         map[string]bool
	ids             map[uint16]bool // of its messages
}

// with follows a write, and returns the features so far together with those of the write.
func (in *Input) with(conn any, v wire.Version, data []byte) Features {
	if in.clients == nil {
		in.clients, in.latest = map[any]*client{}, map[string]*client{}
	}
	if in.clients[conn] == nil {
		in.clients[conn] = &client{filters: map[string]bool{}, ids: map[uint16]bool{}}
	}
	d := describer{Input: in, client: in.clients[conn], found: in.features}
	for len(data) > 0 && !d.unframed {
		d.subject = wire.Type(data[0] >> 4).String()
		size, ok := wire.FrameSize(data)
		if d.unframed = !ok || size > len(data); d.unframed {
			d.add("an incomplete packet")
			d.note(true, "that is incomplete")
			break
		}
		d.packet(data[:size], v)
		data = data[size:]
	}
	return d.found
}

// describer finds the features of the packets in one write.
type describer struct {
	*Input
	*client
	subject string
	found   Features
}

func (d *describer) add(feature string) {
	if i, found := slices.BinarySearch(d.found, feature); !found {
		d.found = slices.Insert(slices.Clip(d.found), i, feature)
	}
}

func (d *describer) note(holds bool, phrase string) {
	if holds {
		d.add(d.subject + " " + phrase)
	}
}

var numbers = regexp.MustCompile(`0x[0-9a-f]+|\d+`)

func (d *describer) packet(raw []byte, v wire.Version) {
	kind := wire.Type(raw[0] >> 4)
	p, err := wire.Parse(raw[0], wire.Body(raw), v)
	if ordinaryEnd := len(raw) == 2 && raw[0]&0x0f == 0 && (kind == wire.PINGREQ || kind == wire.DISCONNECT); ordinaryEnd {
		d.left = d.left || kind == wire.DISCONNECT
		return // every check ends with these packets
	}
	d.add(d.subject)
	d.note(v == wire.V311, "in MQTT 3.1.1")
	d.note(v == wire.V5, "in MQTT 5.0")
	d.note(len(raw) > 1<<10, "of more than 1 KiB")
	d.note(len(raw) > 32<<10, "of more than 32 KiB")
	if !d.connected && kind != wire.CONNECT {
		d.add("a packet before CONNECT")
	}
	if err != nil {
		d.add("a malformed packet")
		d.note(true, "that is malformed ("+numbers.ReplaceAllString(err.Error(), "N")+")")
		return
	}
	d.note(p.Append(nil, v)[0] != raw[0], "with reserved flags")
	switch p := p.(type) {
	case wire.Connect:
		d.connect(p)
	case wire.Publish:
		d.publish(p)
	case wire.Subscribe:
		d.subscribe(p)
	case wire.Unsubscribe:
		d.unsubscribe(p)
	case wire.Ack:
		d.note(p.Code >= 0x80, "with an error code")
		d.note(p.ID == 0, "with Packet Identifier 0")
		d.note(p.Type == wire.PUBREL && !d.ids[p.ID], "for an unknown message")
		d.note(p.Type != wire.PUBREL && len(d.filters) == 0, "without a subscription")
		d.properties(p.Properties)
	case wire.Disconnect:
		d.left = true
		d.note(p.Code != 0, "with a Reason Code")
		d.properties(p.Properties)
	}
}

func (d *describer) connect(p wire.Connect) {
	d.note(d.connected, "for the second time")
	d.note(!p.CleanStart, "without Clean Start")
	d.note(p.KeepAlive == 0, "with Keep Alive 0")
	d.note(p.KeepAlive > 0 && p.KeepAlive < 10, "with a short Keep Alive")
	d.note(p.Username != nil, "with a User Name")
	d.note(p.Password != nil, "with a Password")
	d.text("Client Identifier", p.ClientID)
	if earlier := d.latest[p.ClientID]; earlier != nil && p.ClientID != "" {
		d.note(!earlier.left, "of a client that has not sent DISCONNECT")
		d.note(p.CleanStart, "that discards a Session")
		d.note(!p.CleanStart, "that resumes a Session")
		if !p.CleanStart {
			d.filters, d.ids = earlier.filters, earlier.ids
		}
	}
	d.connected, d.latest[p.ClientID] = true, d.client
	d.properties(p.Properties)
	if w := p.Will; w != nil {
		d.subject = "a will"
		d.add(d.subject)
		d.message(wire.Publish{Topic: w.Topic, QoS: w.QoS, Retain: w.Retain, Payload: string(w.Payload), Properties: w.Properties})
	}
}

func (d *describer) publish(p wire.Publish) {
	d.note(p.Dup, "with DUP")
	if p.QoS > 0 {
		d.note(p.ID == 0, "with Packet Identifier 0")
		d.note(d.ids[p.ID], "with a reused Packet Identifier")
		d.ids[p.ID] = true
		d.note(len(d.ids) > 20, "more than 20 times")
	}
	for _, other := range d.latest {
		d.note(other.left && len(other.filters) > 0, "while a subscriber is offline")
	}
	d.message(p)
}

func (d *describer) message(p wire.Publish) {
	d.qos(p.QoS)
	d.note(p.Retain && p.Payload != "", "with RETAIN")
	d.note(p.Retain && p.Payload == "", "that deletes a retained message")
	d.note(p.Retain && p.Payload == "" && !d.retained, "that deletes a missing retained message")
	d.note(!p.Retain && p.Payload == "", "with an empty payload")
	d.note(!utf8.ValidString(p.Payload), "with a binary payload")
	d.retained = d.retained || p.Retain && p.Payload != ""
	d.topic("topic", p.Topic)
	d.properties(p.Properties)
}

func (d *describer) subscribe(p wire.Subscribe) {
	d.request(p.ID, len(p.Subscriptions), p.Properties)
	d.note(d.retained, "after a retained message")
	for _, s := range p.Subscriptions {
		d.qos(s.QoS)
		d.note(s.NoLocal, "with No Local")
		d.note(s.RetainAsPublished, "with Retain As Published")
		d.note(s.RetainHandling > 0, fmt.Sprint("with Retain Handling ", s.RetainHandling))
		d.note(s.Reserved != 0, "with reserved options")
		d.note(d.filters[s.Filter], "that replaces a subscription")
		d.filters[s.Filter] = true
		d.topic("filter", s.Filter)
	}
}

func (d *describer) unsubscribe(p wire.Unsubscribe) {
	d.request(p.ID, len(p.Filters), p.Properties)
	for _, filter := range p.Filters {
		d.note(!d.filters[filter], "of an unknown filter")
		delete(d.filters, filter)
		d.topic("filter", filter)
	}
}

func (d *describer) request(id uint16, filters int, ps wire.Properties) {
	d.note(id == 0, "with Packet Identifier 0")
	d.note(filters == 0, "without a filter")
	d.note(filters > 1, "with several filters")
	d.properties(ps)
}

func (d *describer) qos(qos byte) {
	d.note(qos > 0, "above QoS 0")
	d.note(true, fmt.Sprint("at QoS ", qos))
}

func (d *describer) topic(field, name string) {
	d.text(field, name)
	shared := strings.HasPrefix(name, "$share/")
	d.note(shared, "with a shared "+field)
	d.note(!shared && strings.HasPrefix(name, "$"), "with a $ "+field)
	d.note(strings.Contains(name, "+"), "with + in the "+field)
	d.note(strings.Contains(name, "#"), "with # in the "+field)
	d.note(name != "" && strings.Contains("/"+name+"/", "//"), "with an empty level")
	d.note(strings.Count(name, "/") > 16, "with many levels")
}

func (d *describer) text(field, s string) {
	d.note(s == "", "with an empty "+field)
	d.note(len(s) > 127, "with a long "+field)
	switch {
	case !utf8.ValidString(s):
		d.add("a string that is not UTF-8")
	case strings.Contains(s, "\x00"):
		d.add("a string with U+0000")
	case utf8.RuneCountInString(s) < len(s):
		d.add("a string that is not ASCII")
	}
}

func (d *describer) properties(ps wire.Properties) {
	seen := map[wire.PropertyID]bool{}
	for _, p := range ps {
		name := p.ID.String()
		d.note(true, "with "+name)
		d.note(p.Int == 0 && len(p.Str)+len(p.Bin)+len(p.Pair[0]) == 0, "with a zero or empty "+name)
		if seen[p.ID] {
			d.add("a repeated " + name)
		}
		seen[p.ID] = true
	}
}
