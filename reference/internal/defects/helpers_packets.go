package defects

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// twice returns the bytes of a property two times.
func twice(id byte, value ...byte) []byte {
	one := append([]byte{id}, value...)
	return append(one[:len(one):len(one)], one...)
}

// changesConnack makes a defect of changing the bytes of CONNACK for clients of
// MQTT 5.0 that set no Maximum Packet Size.
func changesConnack(change func(c *server.Conn, p *packet.Connack, b []byte) []byte) func(*faults) {
	return func(f *faults) {
		f.Encoded = func(c *server.Conn, p packet.Packet, b []byte) []byte {
			if ack, ok := p.(*packet.Connack); ok && c.IsV5() && c.MaxPacket == 0 {
				return change(c, ack, b)
			}
			return b
		}
	}
}

// refusesWith makes a defect of properties that are too much in a CONNACK that
// refuses.
func refusesWith(properties []byte) func(*faults) {
	return changesConnack(func(_ *server.Conn, p *packet.Connack, b []byte) []byte {
		if p.Code == packet.Success {
			return b
		}
		return withProperty(b, 2, properties)
	})
}

// changesBytesV5 is rawly for connections of MQTT 5.0 that set no Maximum Packet Size.
func changesBytesV5(kind packet.Type, change func(p packet.Packet, b []byte) []byte) func(*faults) {
	return func(f *faults) {
		f.Encoded = func(c *server.Conn, p packet.Packet, b []byte) []byte {
			if p.Type() != kind || !c.IsV5() || c.MaxPacket > 0 {
				return b
			}
			return change(p, b)
		}
	}
}

// coded replaces the code of a CONNACK.
func coded(b []byte, code packet.ReasonCode) []byte {
	changed := bytes.Clone(b)
	changed[len(b)-len(bodyOf(b))+1] = byte(code)
	return changed
}

// bodyOf returns what stands after the fixed header.
func bodyOf(b []byte) []byte {
	_, body, _, err := packet.SplitFrame(b, packet.V5, nil)
	if err != nil {
		return nil
	}
	return body
}

// ignores makes a defect of dropping some AUTH packets.
func ignores(dropped func(c *server.Conn, p *packet.Auth) bool) func(*faults) {
	return func(f *faults) {
		f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
			if auth, ok := p.(*packet.Auth); ok && dropped(c, auth) {
				return nil
			}
			return p
		}
	}
}

// continuesWith makes a defect of taking other codes for 0x18.
func continuesWith(too func(code packet.ReasonCode) bool) func(*faults) {
	return func(f *faults) {
		f.ContinuesAuthOn = too
	}
}

// withProperty puts the bytes of properties in front of those of a packet of
// MQTT 5.0, whose Property Length stands after so many bytes of the body. A
// packet that ends before it is left as it is.
func withProperty(b []byte, behind int, properties []byte) []byte {
	first, body, _, err := packet.SplitFrame(b, packet.V5, nil)
	if err != nil || len(body) <= behind {
		return b
	}
	length, used := binary.Uvarint(body[behind:])
	changed := append([]byte{}, body[:behind]...)
	changed = binary.AppendUvarint(changed, length+uint64(len(properties)))
	changed = append(append(changed, properties...), body[behind+used:]...)
	return append(binary.AppendUvarint([]byte{first}, uint64(len(changed))), changed...)
}

// adopt serves a connection that has no accepted CONNECT.
func adopt(s *server.Server, c *server.Conn) {
	c.Version = max(c.Version, packet.V311)
	c.State, c.Quota = server.Established, 65535
	s.Timers.Stop(server.TimerKey{Kind: server.ConnectTimer, Conn: c.ID})
	s.Assigned++
	s.Attach(c, &packet.Connect{ClientID: fmt.Sprintf("adopted-%d", s.Assigned), CleanStart: true})
}

// refusing makes a fault of refusing some CONNECT packets that are in order.
func refusing(which func(*server.Server, *server.Conn, *packet.Connect) (server.Refusal, bool)) server.When3[*server.Server,
	*server.Conn, *packet.Connect] {
	return func(s *server.Server, c *server.Conn, p *packet.Connect) bool {
		why, refused := which(s, c, p)
		if refused {
			s.Refuse(c, why)
		}
		return refused
	}
}

// publishedAtQoS2 makes a defect of how a PUBLISH at QoS 2 is read; where it
// returns nil the server has done with the packet.
func publishedAtQoS2(read func(s *server.Server, c *server.Conn, p *packet.Publish) packet.Packet) func(*faults) {
	return func(f *faults) {
		f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
			if m, ok := p.(*packet.Publish); ok && m.QoS == 2 && c.Session != nil {
				return read(s, c, m)
			}
			return p
		}
	}
}

// emptySizes has, by Property Identifier, the bytes of a value that is zero or empty.
type emptySizes map[byte]int

// afterString returns where the string ends that begins at a place of the body.
func afterString(body []byte, at int) int {
	if len(body) < at+2 {
		return len(body)
	}
	return at + 2 + int(binary.BigEndian.Uint16(body[at:]))
}

// overlooksTwins processes a packet withoutEmptyTwins, and reports whether it had any.
// Its Property Length stands at a place of the body.
func overlooksTwins(s *server.Server, c *server.Conn, first byte, body []byte, at int, sizes emptySizes) bool {
	if len(body) <= at || body[at] > 127 || len(body) <= at+int(body[at]) {
		return false
	}
	end := at + 1 + int(body[at])
	kept := withoutEmptyTwins(body[at+1:end], sizes)
	if len(kept) == int(body[at]) {
		return false
	}
	s.Process(c, first, slices.Concat(body[:at], []byte{byte(len(kept))}, kept, body[end:]))
	return true
}

// withoutEmptyTwins leaves out at the head of properties each that is zero or empty and
// stands again right after.
func withoutEmptyTwins(ps []byte, sizes emptySizes) []byte {
	for len(ps) > 0 {
		n, known := sizes[ps[0]]
		if !known || len(ps) < 2+n || ps[1+n] != ps[0] || bytes.Trim(ps[1:1+n], "\x00") != nil {
			break
		}
		ps = ps[1+n:]
	}
	return ps
}

// lookedAt is a decoder that looks at a packet, without care, before it is taken
// apart.
func lookedAt(look func(c *server.Conn, first byte, body []byte)) func(*server.Server, *server.Conn, byte, []byte) bool {
	return func(_ *server.Server, c *server.Conn, first byte, body []byte) bool {
		look(c, first, body)
		return false
	}
}

// leak returns a function that takes memory, and writes to it, for good.
func leak(size int) func() {
	var kept [][]byte
	return func() { kept = append(kept, bytes.Repeat([]byte{1}, size)) }
}

// disconnectsWith makes a defect of giving another code in DISCONNECT.
func disconnectsWith(right, wrong packet.ReasonCode) func(*faults) {
	return func(f *faults) {
		f.disconnectCode = func(code packet.ReasonCode) packet.ReasonCode {
			if code == right {
				return wrong
			}
			return code
		}
	}
}

// userPropertyOnce refuses packets with several User Properties.
func userPropertyOnce(of func(packet.Packet) []packet.UserProperty) func(*faults) {
	return func(f *faults) {
		f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
			if len(of(p)) > 1 {
				s.Fail(c, packet.ProtocolError, "a User Property stands twice")
				return nil
			}
			return p
		}
	}
}

// tolerate makes a defect of taking packets that break rules of format.
func tolerate(broken ...packet.Rule) func(*faults) {
	return func(f *faults) {
		for _, rule := range broken {
			f.Tolerated[rule] = true
		}
	}
}

// readsCode makes a defect of taking a Reason Code, which stands at a place of the body,
// for another in packets of some types.
func readsCode(at int, code byte, as packet.ReasonCode, types ...packet.Type) func(*faults) {
	return func(f *faults) {
		f.Frame = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
			if !c.IsV5() || !slices.Contains(types, packet.Type(first>>4)) || len(body) <= at || body[at] != code {
				return false
			}
			body = bytes.Clone(body)
			body[at] = byte(as)
			s.Process(c, first, body)
			return true
		}
	}
}

// readsAuth makes a defect of leaving some of the properties of AUTH out.
func readsAuth(change func(properties []byte) []byte) func(*faults) {
	return func(f *faults) {
		f.Frame = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
			if packet.Type(first>>4) != packet.AUTH || len(body) < 2 {
				return false
			}
			_, used := binary.Uvarint(body[1:])
			properties := body[1+max(used, 0):]
			kept := change(properties)
			if len(kept) == len(properties) {
				return false
			}
			s.Process(c, first, append(binary.AppendUvarint([]byte{body[0]}, uint64(len(kept))), kept...))
			return true
		}
	}
}

// sends makes a defect of changing each delivery to a client of MQTT 5.0.
func sends(change func(c *server.Conn, p *packet.Publish)) func(*faults) {
	return func(f *faults) {
		f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
			if m, ok := p.(*packet.Publish); ok && c.IsV5() {
				change(c, m)
			}
			return []packet.Packet{p}
		}
	}
}

// bare returns the message without what travels with it.
func bare(m *server.Message) *server.Message {
	copied := *m
	copied.Properties = packet.Properties{}
	return &copied
}

// repeats makes a defect of properties that stand in a delivery once more, as
// long as its lengths take a byte each and the client takes packets of any size.
func repeats(which func(p *packet.Publish) []byte) func(*faults) {
	return func(f *faults) {
		f.Encoded = func(c *server.Conn, p packet.Packet, b []byte) []byte {
			m, ok := p.(*packet.Publish)
			if !ok || !c.IsV5() {
				return b
			}
			more := which(m)
			if int(b[1])+len(more) > 127 || c.MaxPacket > 0 {
				return b
			}
			at := 4 + len(m.Topic) // of the Property Length
			if m.QoS > 0 {
				at += 2
			}
			b = slices.Clone(b)
			b[1] += byte(len(more))
			b[at] += byte(len(more))
			return slices.Insert(b, at+1, more...)
		}
	}
}

// propertiesAt is where the Property Length of an answer stands in its body.
var propertiesAt = map[packet.Type]int{
	packet.CONNACK: 2, packet.PUBACK: 3, packet.PUBREC: 3, packet.PUBREL: 3, packet.PUBCOMP: 3,
	packet.SUBACK: 2, packet.UNSUBACK: 2, packet.DISCONNECT: 1,
}

// notAuth is the opposite of isAuth.
func notAuth(kind packet.Type) bool { return kind != packet.AUTH }

// changesBytes makes a defect of changing the bytes of one type of packet.
func changesBytes(kind packet.Type, change func(b []byte) []byte) func(*faults) {
	return func(f *faults) {
		f.Encoded = func(_ *server.Conn, p packet.Packet, b []byte) []byte {
			if p.Type() != kind {
				return b
			}
			return change(b)
		}
	}
}

// afterMessage makes a defect of sending bytes after each delivery of the
// text message.
func afterMessage(more func(c *server.Conn) []byte) func(*faults) {
	return func(f *faults) {
		f.Encoded = func(c *server.Conn, p packet.Packet, b []byte) []byte {
			if m, ok := p.(*packet.Publish); ok && string(m.Payload) == "message" {
				return append(b[:len(b):len(b)], more(c)...)
			}
			return b
		}
	}
}

func swapBytes(id uint16) uint16 { return id<<8 | id>>8 }

func asText(_ *server.Message, p *packet.Publish) {
	p.Payload = bytes.ToValidUTF8(p.Payload, []byte("?"))
}

// takesAckOfZero lets a client acknowledge a delivery that a defect has given Packet Identifier 0.
func takesAckOfZero(s *server.Server, c *server.Conn, first byte, body []byte) bool {
	if c.Session == nil || c.Session.ByID[0] == nil {
		return false
	}
	d := packet.Decoder{Version: c.WireVersion(), Tolerate: func(r packet.Rule) bool { return r == packet.RuleAckID }}
	p, _ := d.Decode(first, body)
	ack, ok := p.(*packet.Ack)
	if ok {
		s.Touch(c)
		s.Dispatch(c, ack)
	}
	return ok
}

// closesOn makes a defect of closing the connection on some valid packets, without DISCONNECT.
func closesOn(fatal func(s *server.Server, c *server.Conn, p packet.Packet) bool) func(*faults) {
	return func(f *faults) {
		f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
			if c.State != server.Established || !fatal(s, c, p) {
				return p
			}
			s.Close(c, server.Failed)
			return nil
		}
	}
}

// closesOnFilter is closesOn for a SUBSCRIBE with a certain kind of Topic Filter.
func closesOnFilter(fatal func(s *server.Server, c *server.Conn, filter string) bool) func(*faults) {
	return closesOn(func(s *server.Server, c *server.Conn, p packet.Packet) bool {
		request, ok := p.(*packet.Subscribe)
		return ok && slices.ContainsFunc(request.Subscriptions, func(asked packet.Subscription) bool {
			return fatal(s, c, asked.Filter)
		})
	})
}
