package defects

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// errorDefects break section 4.13, Handling errors (4.8 in MQTT 3.1.1).
var errorDefects = []Defect{
	{
		Name: "short-packets-accepted", Shows: Run,
		About: "A truncated packet is accepted.",
		Breaks: []string{
			"v311/MQTT-4.8.0-1", "v311/MQTT-3.10.3-1", "v311/MQTT-3.3.2-1", "v5/MQTT-4.13.1-1", "v5/MQTT-3.10.3-1",
			"v5/MQTT-3.3.2-1", "v311/2.2.3-short-packet", "v5/2.1.4-packet-shorter-than-fields",
		},
		apply: tolerate(packet.RuleShort),
	},
	{
		Name: "long-length-accepted", Shows: Run,
		About: "A Remaining Length of five bytes is accepted.",
		Breaks: []string{
			"v311/MQTT-4.8.0-1", "v5/MQTT-4.13.1-1", "v311/2.2.3-remaining-length-max", "v5/1.5.5-vbi-max-four-bytes",
		},
		apply: func(f *faults) { f.Tolerated[packet.RuleLengthBytes] = true },
	},
	{
		Name: "unfinished-disconnect-ends-others", Shows: Run, HarmsOthers: true,
		About:  "A connection that breaks in the middle of a DISCONNECT closes all other connections.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed", "v311/4.8-transient-error-others"},
		apply:  endsAllWithin(packet.DISCONNECT),
	},
	{
		Name: "unfinished-auth-ends-others", Shows: Run, HarmsOthers: true,
		About:  "A connection that breaks in the middle of an AUTH closes all other connections.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed"},
		apply:  endsAllWithin(packet.AUTH),
	},
	{
		Name: "short-publish-accepted", Shows: Run,
		About: "A PUBLISH truncated in its Packet Identifier is accepted.",
		Breaks: []string{
			"v311/MQTT-4.8.0-1", "v311/MQTT-2.3.1-1", "v311/MQTT-3.3.2-1", "v5/MQTT-2.2.1-3",
			"v311/2.2.3-short-packet",
		},
		apply: tolerate(packet.RuleShortPublish, packet.RulePublishID),
	},
	{
		Name: "error-waits-for-exchange", Shows: Run,
		About:  "After an error, a subscriber's connection stays open while one of its own messages is in flight.",
		Breaks: []string{"v5/MQTT-4.13.2-1"},
		apply: func(f *faults) {
			waits := false
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				disconnect, ok := p.(*packet.Disconnect)
				waits = ok && disconnect.Code <= packet.ProtocolError && len(c.Incoming) > 0 && len(c.Session.Subs) > 0
				return []packet.Packet{p}
			}
			f.LeavesOpen = func(server.Ending) bool {
				held := waits
				waits = false
				return held
			}
		},
	},
	{
		Name: "errors-without-disconnect", Shows: Warn,
		About:  "On malformed packets and Protocol Errors the connection is closed without DISCONNECT.",
		Breaks: []string{"v5/4.13.1-disconnect-with-code"},
		apply: func(f *faults) {
			f.Outgoing = func(_ *server.Server, _ *server.Conn, p packet.Packet) []packet.Packet {
				if disconnect, ok := p.(*packet.Disconnect); ok &&
					(disconnect.Code == packet.MalformedPacket || disconnect.Code == packet.ProtocolError) {
					return nil
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "error-ends-others", Shows: Run, HarmsOthers: true,
		About:  "AUTH from a client that named no method closes the connections of all MQTT 5.0 clients.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if p.Type() == packet.AUTH && c.Method == "" {
					for _, other := range s.Conns {
						if other.IsV5() && other != c {
							s.Close(other, server.Dropped)
						}
					}
				}
				return p
			}
		},
	},
	{
		Name: "unfinished-subscribe-ends-others", Shows: Run, HarmsOthers: true,
		About:  "A connection that breaks in the middle of a SUBSCRIBE closes all other connections.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed", "v311/4.8-transient-error-others"},
		apply:  endsAllWithin(packet.SUBSCRIBE),
	},
	{
		Name: "error-puback-ends", Shows: Run,
		About:  "A client's PUBACK with an error code closes the connection.",
		Breaks: []string{"v5/4.13.2-error-acks-harmless"},
		apply:  endsOnErrorAck(packet.PUBACK),
	},
	{
		Name: "error-pubrec-ends", Shows: Run,
		About:  "A client's PUBREC with an error code closes the connection.",
		Breaks: []string{"v5/4.13.2-error-acks-harmless"},
		apply:  endsOnErrorAck(packet.PUBREC),
	},
	{
		Name: "denied-publish-stops-reading", Shows: Run,
		About:  "Packets that follow a PUBLISH refused in PUBACK are ignored.",
		Breaks: []string{"v5/4.13.2-error-acks-harmless"},
		apply: func(f *faults) {
			deaf := map[*server.Conn]bool{}
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if ack, ok := p.(*packet.Ack); ok && ack.Kind == packet.PUBACK && ack.Code >= 0x80 {
					deaf[c] = true
				}
				return []packet.Packet{p}
			}
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if deaf[c] {
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "error-cuts-others", Shows: Run, HarmsOthers: true,
		About:  "One client's error also disconnects clients with a stored Session and messages in flight.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed", "v311/4.8-transient-error-others"},
		apply: func(f *faults) {
			f.Detached = func(s *server.Server, se *server.Session, why server.Ending) {
				for _, other := range s.Sessions {
					if why == server.Failed && other != se && other.Conn != nil && other.Expiry > 0 && len(other.ByID) > 0 {
						s.Close(other.Conn, server.Dropped)
					}
				}
			}
		},
	},
	{
		Name: "half-identifier-ignored", Shows: Run,
		About: "A PUBLISH truncated in its Packet Identifier is ignored.",
		Breaks: []string{
			"v311/MQTT-4.8.0-1", "v5/MQTT-4.13.1-1", "v311/2.2.3-short-packet", "v5/2.1.4-packet-shorter-than-fields",
		},
		apply: func(f *faults) {
			f.Frame = func(_ *server.Server, _ *server.Conn, first byte, body []byte) bool {
				if packet.Type(first>>4) != packet.PUBLISH || first&6 == 0 || len(body) < 2 {
					return false
				}
				behind := len(body) - 2 - int(body[0])<<8 - int(body[1])
				return behind == 0 || behind == 1
			}
		},
	},
	{
		Name: "stray-acks-end-others", Shows: Run, HarmsOthers: true,
		About:  "An acknowledgement before CONNECT closes all connections.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed", "v311/4.8-transient-error-others"},
		apply: endsAllOn(func(c *server.Conn, first byte, _ []byte) bool {
			kind := packet.Type(first >> 4)
			return c.State == server.AwaitingConnect && kind >= packet.PUBACK && kind <= packet.PUBCOMP
		}),
	},
	{
		Name: "other-protocols-end-others", Shows: Run, HarmsOthers: true,
		About:  "An HTTP request closes all connections.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed", "v311/4.8-transient-error-others"},
		apply: endsAllOn(func(c *server.Conn, first byte, _ []byte) bool {
			return c.State == server.AwaitingConnect && first == 'G'
		}),
	},
	{
		Name: "broken-connect-ends-others", Shows: Run, HarmsOthers: true,
		About:  "A CONNECT truncated before the end of its Keep Alive closes all connections.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed", "v311/4.8-transient-error-others"},
		apply: endsAllOn(func(_ *server.Conn, first byte, body []byte) bool {
			return packet.Type(first>>4) == packet.CONNECT && len(body) < 10
		}),
	},
	{
		Name: "server-packets-end-others", Shows: Run, HarmsOthers: true,
		About:  "A CONNACK from a client closes all connections.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed", "v311/4.8-transient-error-others"},
		apply: endsAllOn(func(_ *server.Conn, first byte, _ []byte) bool {
			return packet.Type(first>>4) == packet.CONNACK
		}),
	},
	{
		Name: "short-acks-end-others", Shows: Run, HarmsOthers: true,
		About:  "An acknowledgement truncated in its Packet Identifier closes all connections.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed", "v311/4.8-transient-error-others"},
		apply: endsAllOn(func(_ *server.Conn, first byte, body []byte) bool {
			kind := packet.Type(first >> 4)
			return kind >= packet.PUBACK && kind <= packet.PUBCOMP && len(body) < 2
		}),
	},
	{
		Name: "short-publish-ends-others", Shows: Run, HarmsOthers: true,
		About:  "A PUBLISH that ends after its Topic Name closes all connections.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed", "v311/4.8-transient-error-others"},
		apply: endsAllOn(func(c *server.Conn, first byte, body []byte) bool {
			return packet.Type(first>>4) == packet.PUBLISH && first&6 != 0 && len(body) >= 2 &&
				len(body) == 2+int(body[0])<<8+int(body[1])
		}),
	},
	{
		Name: "short-subscribe-ends-others", Shows: Run, HarmsOthers: true,
		About: "A SUBSCRIBE that ends after its Packet Identifier closes all connections.",
		Breaks: []string{
			"v5/4.13.1-other-sessions-unharmed", "v311/4.8-transient-error-others", "v5/4.13.1-disconnect-with-code",
		},
		apply: endsAllOn(func(c *server.Conn, first byte, body []byte) bool {
			return packet.Type(first>>4) == packet.SUBSCRIBE && len(body) <= 3
		}),
	},
	{
		Name: "short-properties-end-others", Shows: Run, HarmsOthers: true,
		About:  "A PUBLISH with a truncated property closes all MQTT 5.0 connections.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed"},
		apply: endsAllOn(func(c *server.Conn, first byte, body []byte) bool {
			if !c.IsV5() || packet.Type(first>>4) != packet.PUBLISH || first&6 != 0 || len(body) < 4 {
				return false
			}
			at := 2 + int(body[0])<<8 + int(body[1])
			return len(body) == at+2 && body[at] == 1
		}),
	},
	{
		Name: "unknown-properties-end-others", Shows: Run, HarmsOthers: true,
		About:  "A PUBLISH with an undefined property closes all MQTT 5.0 connections.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed"},
		apply: endsAllOn(func(c *server.Conn, first byte, body []byte) bool {
			if !c.IsV5() || packet.Type(first>>4) != packet.PUBLISH || first&6 != 0 || len(body) < 5 {
				return false
			}
			at := 2 + int(body[0])<<8 + int(body[1])
			return len(body) > at+1 && body[at] > 0 && (body[at+1] == 0x7f || body[at+1] == 0)
		}),
	},
	{
		Name: "deep-filters-end-others", Shows: Run, HarmsOthers: true,
		About:  "A filter or a Topic Name of more than 10,000 levels closes all connections.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed", "v311/4.8-transient-error-others"},
		apply: endsAllOn(func(_ *server.Conn, first byte, body []byte) bool {
			kind := packet.Type(first >> 4)
			return (kind == packet.SUBSCRIBE || kind == packet.PUBLISH) && strings.Count(string(body), "/") > 10_000
		}),
	},
	{
		Name: "empty-topic-ends-others", Shows: Run, HarmsOthers: true,
		About:  "A PUBLISH with nothing but an empty Topic Name closes all connections.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed", "v311/4.8-transient-error-others"},
		apply: endsAllOn(func(_ *server.Conn, first byte, body []byte) bool {
			return first == 0x30 && (len(body) == 2 || len(body) == 3) && body[0] == 0 && body[1] == 0
		}),
	},
	{
		Name: "loss-in-flight-ends-others", Shows: Run, HarmsOthers: true,
		About:  "A connection that is reset or taken over with ten messages in flight closes all connections.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed", "v311/4.8-transient-error-others"},
		apply: func(f *faults) {
			f.Detached = func(s *server.Server, se *server.Session, why server.Ending) {
				if why != server.Dropped && why != server.TakenOver || len(se.ByID) < 10 {
					return
				}
				for _, other := range s.Conns {
					if other.Session != se {
						s.Close(other, server.Stopping)
					}
				}
			}
		},
	},
	{
		Name: "crash-subscribe-without-options", Shows: Fuzz,
		About:  "The server crashes on a SUBSCRIBE that ends before the options of a filter.",
		Breaks: []string{"v5/MQTT-4.13.1-1", "v311/MQTT-4.8.0-1"},
		apply:  func(f *faults) { f.Frame = lookedAt(readsOptionsUnchecked) },
	},
	{
		Name: "crash-property-length", Shows: Fuzz,
		About:  "The server crashes on a PUBLISH whose Property Length exceeds the packet.",
		Breaks: []string{"v5/MQTT-4.13.1-1"},
		apply: func(f *faults) {
			f.Frame = lookedAt(func(c *server.Conn, first byte, body []byte) {
				if packet.Type(first>>4) != packet.PUBLISH || !c.IsV5() || len(body) < 2 {
					return
				}
				at := 2 + int(binary.BigEndian.Uint16(body)) + 2*min(1, int(first&6))
				if at < len(body) && body[at] < 0x80 {
					_ = body[at+int(body[at])]
				}
			})
		},
	},
	{
		Name: "crash-share-without-filter", Shows: Fuzz,
		About:  "The server crashes on a $share/ filter with fewer than three levels.",
		Breaks: []string{"v5/MQTT-4.13.1-1"},
		apply: func(f *faults) {
			f.ParseShared = func(filter string) (name, inner string, shared bool, err error) {
				if strings.HasPrefix(filter, "$share/") {
					levels := strings.SplitN(filter, "/", 3)
					_ = levels[2]
				}
				return topic.ParseShared(filter)
			}
		},
	},
	{
		Name: "hang-busy-after-half-close", Shows: Fuzz,
		About:  "A client that half-closes its connection leaves the server in a busy loop.",
		Breaks: []string{"v311/MQTT-4.8.0-1", "v5/MQTT-4.13.1-1"},
		apply:  func(f *faults) { f.Shell.SpinsBehindHalf = true },
	},
	{
		Name: "leak-descriptor", Shows: Fuzz,
		About:  "The file descriptor of a connection is released only if the client resets it.",
		Breaks: []string{"v311/MQTT-4.8.0-1", "v5/MQTT-4.13.1-1"},
		apply:  func(f *faults) { f.Shell.KeepsDescriptors = true },
	},
	{
		Name: "half-packet-stalls-all", Shows: Incident,
		About:  "While one client has sent part of a packet, no other is served.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed", "v311/4.8-transient-error-others"},
		apply:  func(f *faults) { f.Event = new(blockingReader).handle },
	},
	{
		Name: "share-without-filter-poisons", Shows: Incident,
		About: "A $share filter with only a ShareName is granted, and from then on every MQTT 5.0 PUBLISH closes its " +
			"connection.",
		Breaks: []string{"v5/4.13.1-other-sessions-unharmed", "v5/MQTT-4.8.2-2", "v5/4.8.2-bad-share-filter"},
		apply: func(f *faults) {
			poisoned := false
			f.AcceptsBadFilter = func(filter string, _ error) bool {
				name, shared := strings.CutPrefix(filter, "$share/")
				alone := shared && name != "" && !strings.ContainsAny(name, "/+#")
				poisoned = poisoned || alone
				return alone
			}
			f.Publish = func(s *server.Server, c *server.Conn, _ *packet.Publish, _ *server.Message) bool {
				if poisoned && c.IsV5() {
					s.Close(c, server.Dropped)
				}
				return c.Ended
			}
		},
	},
	{
		Name: "huge-filter-kills-later", Shows: Incident,
		About: "Six seconds after a Topic Filter of more than 10,000 levels is granted, the server exits.",
		Breaks: []string{
			"v311/4.7.3-many-levels", "v5/4.7.3-many-levels", "v311/4.8-transient-error-others",
			"v5/4.13.1-other-sessions-unharmed",
		},
		apply: func(f *faults) {
			var doomed bool
			var end time.Time
			f.StoredFilter = func(filter string) string {
				doomed = doomed || strings.Count(filter, "/") > 10_000
				return filter
			}
			f.Event = func(s *server.Server, ev server.Event) bool {
				if !end.IsZero() && !s.Now.Before(end) {
					s.Crash = errors.New("the defect huge-filter-kills-later has ended the broker")
					return true
				}
				if s.Apply(ev); doomed && end.IsZero() {
					end = s.Now.Add(s.Seconds(6))
					s.Timers.Set(server.TimerKey{Kind: server.FaultTimer}, end)
				}
				return true
			}
		},
	},
}

// endsOnErrorAck makes a defect of ending a connection on an acknowledgement
// of the client that has the code of an error.
func endsOnErrorAck(kind packet.Type) func(*faults) {
	return func(f *faults) {
		f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
			if ack, ok := p.(*packet.Ack); ok && ack.Kind == kind && ack.Code >= 0x80 {
				s.Close(c, server.Failed)
				return nil
			}
			return p
		}
	}
}

// endsAllOn makes a defect of a packet that ends the connections of all
// clients, as the end of a broker's process does.
func endsAllOn(fatal func(c *server.Conn, first byte, body []byte) bool) func(*faults) {
	return func(f *faults) {
		f.Frame = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
			if !fatal(c, first, body) {
				return false
			}
			for _, other := range s.Conns {
				s.Close(other, server.Dropped)
			}
			return true
		}
	}
}

// readsOptionsUnchecked walks the filters of a SUBSCRIBE and reads the byte
// after each.
func readsOptionsUnchecked(c *server.Conn, first byte, body []byte) {
	if packet.Type(first>>4) != packet.SUBSCRIBE || c.State != server.Established {
		return
	}
	at := 2
	if c.IsV5() && len(body) > 2 {
		at += 1 + int(body[2])
	}
	for at+2 < len(body) {
		at += 2 + int(binary.BigEndian.Uint16(body[at:]))
		if at > len(body) {
			return // that much is checked
		}
		_ = body[at]
		at++
	}
}

// endsAllWithin makes a defect of a connection that ends within a packet of a type: all
// others end with it.
func endsAllWithin(kind packet.Type) func(*faults) {
	return func(f *faults) {
		on := map[*server.Session]*server.Conn{}
		f.Attached = func(_ *server.Server, se *server.Session, _ bool) { on[se] = se.Conn }
		f.Detached = func(s *server.Server, se *server.Session, why server.Ending) {
			c := on[se]
			delete(on, se)
			if c == nil || why != server.Dropped || len(c.Buf) == 0 || packet.Type(c.Buf[0]>>4) != kind {
				return
			}
			for _, other := range s.Conns {
				s.Close(other, server.Dropped)
			}
		}
	}
}

// blockingReader is a server with one thread, which reads a packet to its end once it has begun.
type blockingReader struct {
	reading *server.Conn   // in the middle of a packet, or nil
	waiting []server.Event // of other connections
}

func (r *blockingReader) handle(s *server.Server, ev server.Event) bool {
	if in, ok := ev.(server.Received); ok {
		ev = server.Received{Conn: in.Conn, Bytes: bytes.Clone(in.Bytes)}
	}
	r.waiting = append(r.waiting, ev)
	for {
		if c := r.reading; c != nil && (c.Ended || len(c.Buf) == 0) {
			r.reading = nil
		}
		i := slices.IndexFunc(r.waiting, func(ev server.Event) bool {
			id, read := readFrom(ev)
			return r.reading == nil || !read || id == r.reading.ID
		})
		if i < 0 {
			return true
		}
		next := r.waiting[i]
		r.waiting = slices.Delete(r.waiting, i, i+1)
		s.Apply(next)
		if id, read := readFrom(next); read {
			r.reading = s.Conns[id]
		}
	}
}
