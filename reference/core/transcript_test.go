package core

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// transcript is a script with what came of it. Packets are put into words only
// when it is read, which a fuzzer does for hardly any input.
type transcript []transcribed

// transcribed is a line, or the name of a client and a packet that it got.
type transcribed struct {
	text string
	got  packet.Packet
}

func (t *transcript) line(text string) { *t = append(*t, transcribed{text: text}) }

func (t *transcript) String() string {
	var b strings.Builder
	for _, e := range *t {
		if e.got != nil {
			fmt.Fprintf(&b, "\t%s < %s\n", e.text, describe(e.got))
		} else {
			fmt.Fprintln(&b, e.text)
		}
	}
	return b.String()
}

// describe writes a packet of the server in one line.
func describe(p packet.Packet) string {
	var b bytes.Buffer
	word := func(format string, args ...any) { fmt.Fprintf(&b, format, args...) }
	switch p := p.(type) {
	case *packet.Connack:
		word("CONNACK %#02x present=%t", byte(p.Code), p.SessionPresent)
		describeProperties(&b, &p.Properties)
	case *packet.Publish:
		word("PUBLISH %s %q q%d", p.Topic, p.Payload, p.QoS)
		if p.QoS > 0 {
			word(" id=%d", p.ID)
		}
		if p.Retain {
			word(" retain")
		}
		if p.Dup {
			word(" dup")
		}
		describeProperties(&b, &p.Properties)
	case *packet.Ack:
		word("%s %d", map[packet.Type]string{packet.PUBACK: "PUBACK", packet.PUBREC: "PUBREC", packet.PUBREL: "PUBREL", packet.PUBCOMP: "PUBCOMP"}[p.Kind], p.ID)
		if p.Code != 0 {
			word(" %#02x", byte(p.Code))
		}
		describeProperties(&b, &p.Properties)
	case *packet.Suback:
		word("SUBACK %d %#02x", p.ID, p.Codes)
	case *packet.Unsuback:
		word("UNSUBACK %d", p.ID)
		if len(p.Codes) > 0 {
			word(" %#02x", p.Codes)
		}
	case *packet.Pingresp:
		word("PINGRESP")
	case *packet.Disconnect:
		word("DISCONNECT %#02x", byte(p.Code))
		if ref := p.Properties.ServerReference; ref != nil {
			word(" elsewhere=%q", *ref)
		}
	case *packet.Auth:
		word("AUTH %#02x %d bytes", byte(p.Code), len(p.Properties.AuthenticationData))
	}
	return b.String()
}

func describeProperties(b *bytes.Buffer, ps *packet.Properties) {
	text := func(name string, v *string) {
		if v != nil {
			fmt.Fprintf(b, " %s=%q", name, *v)
		}
	}
	number := func(name string, v *uint32) {
		if v != nil {
			fmt.Fprintf(b, " %s=%d", name, *v)
		}
	}
	small := func(name string, v *uint16) {
		if v != nil {
			fmt.Fprintf(b, " %s=%d", name, *v)
		}
	}
	text("assigned", ps.AssignedClientIdentifier)
	number("session-expiry", ps.SessionExpiryInterval)
	number("expiry", ps.MessageExpiryInterval)
	small("keep", ps.ServerKeepAlive)
	small("receive", ps.ReceiveMaximum)
	small("alias", ps.TopicAlias)
	text("method", ps.AuthenticationMethod)
	text("reason", ps.ReasonString)
	text("elsewhere", ps.ServerReference)
	for _, id := range ps.SubscriptionIdentifiers {
		fmt.Fprintf(b, " subid=%d", id)
	}
	for _, u := range ps.UserProperties {
		fmt.Fprintf(b, " %s=%q", u.Name, u.Value)
	}
}
