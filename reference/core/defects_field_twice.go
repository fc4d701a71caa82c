package core

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// fieldTwiceDefects are faults in finding properties that stand twice.
var fieldTwiceDefects = []Defect{
	{"twice-found-by-value", []string{"v5/3.3.2.3.9-publish-content-type-twice", "v5/3.3.2.3.3-publish-message-expiry-interval-twice", "v5/3.3.2.3.2-publish-payload-format-indicator-twice", "v5/3.3.2.3.6-publish-correlation-data-twice", "v5/3.3.2.3.4-publish-topic-alias-twice", "v5/3.3.2.3.5-publish-response-topic-twice"}, "A property of PUBLISH that stands twice is found only if its first value is neither zero nor empty.", Warn,
		func(r *rules) {
			r.skips = func(s *Server, c *conn, first byte, body []byte) bool {
				at := behindString(body, 0)
				if first&6 != 0 {
					at += 2
				}
				return packet.Type(first>>4) == packet.PUBLISH && c.five() &&
					overlooksTwins(s, c, first, body, at, emptySizes{0x01: 1, 0x02: 4, 0x03: 2, 0x08: 2, 0x09: 2, 0x23: 2})
			}
		}},
	{"illegal-first-value-overwritten", []string{"v5/3.1.2.11.3-connect-receive-maximum-twice", "v5/3.1.2.11.4-connect-maximum-packet-size-twice", "v5/3.1.3.2.6-will-response-topic-twice", "v5/3.8.2.1.2-subscribe-subscription-identifier-twice"}, "A property of CONNECT or SUBSCRIBE that must not be zero or empty may be so where it stands a second time.", Warn,
		func(r *rules) {
			r.skips = func(s *Server, c *conn, first byte, body []byte) bool {
				const level, flags, properties, willFlag = 6, 7, 10, 0x04 // of CONNECT
				switch kind := packet.Type(first >> 4); {
				case kind == packet.SUBSCRIBE && c.five():
					return overlooksTwins(s, c, first, body, 2, emptySizes{0x0b: 1})
				case kind == packet.CONNECT && len(body) > properties && body[level] == 5:
					will := behindString(body, properties+1+int(body[properties]))
					return overlooksTwins(s, c, first, body, properties, emptySizes{0x21: 2, 0x27: 4}) ||
						body[flags]&willFlag != 0 && overlooksTwins(s, c, first, body, will, emptySizes{0x08: 2})
				}
				return false
			}
		}},
}

// emptySizes has, by Property Identifier, the bytes of a value that is zero or empty.
type emptySizes map[byte]int

// behindString returns where the string ends that begins at a place of the body.
func behindString(body []byte, at int) int {
	if len(body) < at+2 {
		return len(body)
	}
	return at + 2 + int(binary.BigEndian.Uint16(body[at:]))
}

// overlooksTwins carries out a packet withoutEmptyTwins, and reports whether it had any.
// Its Property Length stands at a place of the body.
func overlooksTwins(s *Server, c *conn, first byte, body []byte, at int, sizes emptySizes) bool {
	if len(body) <= at || body[at] > 127 || len(body) <= at+int(body[at]) {
		return false
	}
	end := at + 1 + int(body[at])
	kept := withoutEmptyTwins(body[at+1:end], sizes)
	if len(kept) == int(body[at]) {
		return false
	}
	s.packet(c, first, slices.Concat(body[:at], []byte{byte(len(kept))}, kept, body[end:]))
	return true
}

// withoutEmptyTwins leaves out at the head of properties each that is zero or empty and
// stands again right behind.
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
