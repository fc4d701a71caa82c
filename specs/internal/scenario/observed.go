package scenario

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Observed is something that a broker did: as a token for probe.ObserveChoice,
// which never changes once released, and in words, which may.
type Observed struct{ Choice, Text string }

func (o Observed) String() string { return o.Text }

// Then adds what happened next.
func (o Observed) Then(next Observed) Observed {
	return Observed{o.Choice + "-" + next.Choice, o.Text + ", and " + next.Text}
}

// Prefixed puts the beginning of a sentence before the words.
func (o Observed) Prefixed(beginning string) Observed { return Observed{o.Choice, beginning + o.Text} }

// Portion is the choice for n of a total: none, some or all.
func Portion(n, total int) string { return Either(n == 0, "none", Either(n < total, "some", "all")) }

// CodesChoice is the choice for a packet with its codes, such as suback-0x87.
func CodesChoice(kind wire.Type, codes ...byte) string {
	if len(codes) == 0 {
		return PacketName(kind)
	}
	return PacketName(kind) + "-" + CodeList(codes, "-")
}

// CodeList writes codes in hexadecimal.
func CodeList(codes []byte, separator string) string {
	list := make([]string, len(codes))
	for i, code := range codes {
		list[i] = fmt.Sprintf("0x%02x", code)
	}
	return strings.Join(list, separator)
}

// ConnectOutcome sends a CONNECT on a new connection and says in words what came of
// it.
func ConnectOutcome(b *probe.Broker, raw []byte) Observed {
	c := b.Open("client")
	c.SendBytes(raw)
	a := c.Answer(wire.CONNACK)
	switch {
	case IsSuccess(a):
		c.Disconnect()
		return Observed{"accepted", "accepted"}
	case a.Came && len(a.Raw) > 3:
		return Observed{CodesChoice(wire.CONNACK, a.Raw[3]), fmt.Sprintf("CONNACK 0x%02X", a.Raw[3])}
	case a.Closed:
		return Observed{"closes", "closed without CONNACK"}
	}
	return Observed{"no-answer", "no answer"}
}

// DescribeCodes returns what a server answered, and with which codes.
func DescribeCodes(answers []wire.Received) Observed {
	var list, choices []string
	add := func(kind wire.Type, code byte) {
		list, choices = append(list, fmt.Sprintf("%s 0x%02x", kind, code)), append(choices, CodesChoice(kind, code))
	}
	for _, r := range answers {
		switch p := r.Packet.(type) {
		case wire.Ack:
			add(p.Type, p.Code)
		case wire.Connack:
			add(wire.CONNACK, p.Code)
		case wire.Disconnect:
			add(wire.DISCONNECT, p.Code)
		}
	}
	if len(list) == 0 {
		return Observed{"no-answer", "no answer"}
	}
	return Observed{strings.Join(choices, "-"), strings.Join(list, ", ")}
}

// DescribeFate says what became of a message.
func DescribeFate(delivered []wire.Publish) Observed {
	switch {
	case len(delivered) == 0:
		return Observed{"discarded", "not delivered"}
	case delivered[0].Payload == "\xff" && delivered[0].Properties.Number(wire.PayloadFormatIndicator, 0) == 1:
		return Observed{"forwarded", "delivered unaltered"}
	default:
		return Observed{"altered", "delivered altered"}
	}
}

// SubscribeOutcome tells in words how the broker answers a SUBSCRIBE and whether a
// message to the topic then comes.
func SubscribeOutcome(c, pub *probe.Client, filter, topic string) Observed {
	said, granted := RequestOutcome(c, SubscribePacket(c, filter, 1))
	if !granted {
		return said
	}
	PublishUnder(pub, topic)
	if len(Collect(c, Aside(pub))) > 0 {
		return said.Then(Observed{"delivered", "its messages are delivered"})
	}
	return said.Then(Observed{"not-delivered", "no message is delivered"})
}

// NoAnswer is what answered says where nothing came and the connection is open.
var NoAnswer = Observed{"no-answer", "no answer"}

// RequestOutcome sends a SUBSCRIBE, UNSUBSCRIBE or PUBLISH and tells in words what came of it,
// and whether it succeeded.
func RequestOutcome(c *probe.Client, p wire.Packet) (said Observed, success bool) {
	c.Force(p)
	kinds := []wire.Type{wire.SUBACK, wire.UNSUBACK}
	if _, publishes := p.(wire.Publish); publishes {
		kinds = []wire.Type{wire.PUBACK, wire.PUBREC}
	}
	a := c.Answer(kinds...)
	codes := wire.Codes(a.Packet)
	if a.Came {
		said = Observed{CodesChoice(a.Type, codes...), fmt.Sprintf("%s 0x%02x", a.Type, codes)}
		success = len(codes) == 0 || codes[0] < 0x80
	}
	// Whether an end after the answer has been read by now is a race: it is no part of the choice.
	endsWith := func(choice, text string) Observed {
		return Observed{cmp.Or(said.Choice, choice), strings.TrimPrefix(said.Text+", "+text, ", ")}
	}
	if bye, came := ServerDisconnect(c); came {
		return endsWith(CodesChoice(wire.DISCONNECT, bye.Code), fmt.Sprintf("DISCONNECT 0x%02x", bye.Code)), false
	}
	if a.Closed || c.Gone() {
		return endsWith("closes", "closed without DISCONNECT"), false
	}
	if !a.Came {
		return NoAnswer, false
	}
	return said, success
}

// HowEnded says in words how the server ended a connection, if it did.
func HowEnded(c *probe.Client) Observed {
	closed, _ := probe.BeClosed().Match(c)
	for _, r := range c.History() {
		switch p := r.Packet.(type) {
		case wire.Disconnect:
			return Observed{CodesChoice(wire.DISCONNECT, p.Code), "DISCONNECT " + Hex(p.Code)}
		case wire.Connack:
			if p.Code != 0 {
				return Observed{CodesChoice(wire.CONNACK, p.Code), "CONNACK " + Hex(p.Code)}
			}
		}
	}
	if closed {
		return Observed{"closes", "closed without DISCONNECT"}
	}
	return Observed{"stays-open", "the connection stays open"}
}

// DescribeRedirect says in words where a code and its properties send a client.
func DescribeRedirect(code byte, ps wire.Properties) Observed {
	how := map[byte]string{0x9c: "redirected to another server temporarily", 0x9d: "redirected to another server permanently"}[code]
	if how == "" {
		return Observed{"not-redirected", "not redirected to another server"}
	}
	if _, named := ps.First(wire.ServerReference); named {
		return Observed{fmt.Sprintf("code-0x%02x", code) + "-with-reference", how + ", which is named"}
	}
	return Observed{fmt.Sprintf("code-0x%02x", code) + "-without-reference", how + ", which is not named"}
}
