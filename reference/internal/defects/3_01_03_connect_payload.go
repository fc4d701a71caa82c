package defects

import (
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// connectPayloadDefects break section 3.1.3, CONNECT Payload.
var connectPayloadDefects = []Defect{
	{
		Name: "missing-client-id-accepted", Shows: Run,
		About:  "A CONNECT without a payload is accepted.",
		Breaks: []string{"v311/MQTT-3.1.3-3", "v5/MQTT-3.1.3-3"},
		apply:  tolerate(packet.RuleNoClientID),
	},
	{
		Name: "client-id-utf8-unchecked", Shows: Run,
		About:  "An ill-formed Client Identifier is accepted.",
		Breaks: []string{"v311/MQTT-3.1.3-4", "v5/MQTT-3.1.3-4"},
		apply:  tolerate(packet.RuleClientIDUTF8),
	},
	{
		Name: "client-id-nul-accepted", Shows: Run,
		About:  "U+0000 in a Client Identifier is accepted.",
		Breaks: []string{"v311/MQTT-3.1.3-4", "v5/MQTT-3.1.3-4"},
		apply:  tolerate(packet.RuleClientIDNUL),
	},
	{
		Name: "will-topic-utf8-unchecked", Shows: Run,
		About:  "An ill-formed Will Topic is accepted.",
		Breaks: []string{"v311/MQTT-3.1.3-10", "v5/MQTT-3.1.3-11"},
		apply:  tolerate(packet.RuleWillTopicUTF8),
	},
	{
		Name: "will-topic-nul-accepted", Shows: Run,
		About:  "U+0000 in a Will Topic is accepted.",
		Breaks: []string{"v311/MQTT-3.1.3-10", "v5/MQTT-3.1.3-11"},
		apply:  tolerate(packet.RuleWillTopicNUL),
	},
	{
		Name: "user-name-utf8-unchecked", Shows: Run,
		About:  "An ill-formed User Name is accepted.",
		Breaks: []string{"v311/MQTT-3.1.3-11", "v5/MQTT-3.1.3-12"},
		apply:  tolerate(packet.RuleUsernameUTF8),
	},
	{
		Name: "user-name-nul-accepted", Shows: Run,
		About:  "U+0000 in a User Name is accepted.",
		Breaks: []string{"v311/MQTT-3.1.3-11", "v5/MQTT-3.1.3-12"},
		apply:  tolerate(packet.RuleUsernameNUL),
	},
	{
		Name: "empty-id-without-clean-accepted", Shows: Run,
		About:  "An empty Client Identifier with Clean Session 0 is accepted.",
		Breaks: []string{"v311/MQTT-3.1.3-8"},
		apply:  func(f *faults) { f.AcceptsEmptyClientID = true },
	},
	{
		Name: "empty-id-code-1", Shows: Run,
		About:  "A Client Identifier is refused with code 1.",
		Breaks: []string{"v311/MQTT-3.1.3-8", "v311/MQTT-3.1.3-9"},
		apply: func(f *faults) {
			f.refusalCode = func(_ *server.Conn, code packet.ReasonCode) packet.ReasonCode {
				if code == 2 {
					return 1
				}
				return code
			}
		},
	},
	{
		Name: "assigned-ids-alike", Shows: Run, HarmsOthers: true,
		About:  "Every client without a Client Identifier gets the same one.",
		Breaks: []string{"v311/MQTT-3.1.3-6", "v5/MQTT-3.1.3-6", "v5/MQTT-3.2.2-16"},
		apply:  func(f *faults) { f.AssignedID = func(string) string { return "anonymous" } },
	},
	{
		Name: "short-ids-refused", Shows: Run,
		About:  "A Client Identifier of one byte is refused.",
		Breaks: []string{"v311/MQTT-3.1.3-5", "v5/MQTT-3.1.3-5"},
		apply:  func(f *faults) { f.RejectsClientID = func(id string) bool { return len(id) <= 1 } },
	},
	{
		Name: "long-ids-refused", Shows: Run,
		About:  "A Client Identifier of 23 bytes is refused.",
		Breaks: []string{"v311/MQTT-3.1.3-5", "v5/MQTT-3.1.3-5"},
		apply:  func(f *faults) { f.RejectsClientID = func(id string) bool { return len(id) == 23 } },
	},
	{
		Name: "refusal-unanswered", Shows: Run,
		About:  "A CONNECT that is refused gets no CONNACK.",
		Breaks: []string{"v311/MQTT-3.1.3-8", "v311/MQTT-3.1.3-9", "v311/3.1.4-checks-fail-connack"},
		apply:  func(f *faults) { f.omitsRefusal = func(*server.Conn, server.Refusal) bool { return true } },
	},
	{
		Name: "payload-order", Shows: Run,
		About:  "Will Payload and User Name are read in swapped order.",
		Breaks: []string{"v311/MQTT-3.1.3-1", "v5/MQTT-3.1.3-1"},
		apply: func(f *faults) {
			f.Connect = func(p *packet.Connect) *packet.Connect {
				if p.Will != nil && p.Username != nil {
					payload := string(p.Will.Payload)
					p.Will.Payload, *p.Username = []byte(*p.Username), payload
				}
				return p
			}
		},
	},
	{
		Name: "client-id-surrogate-accepted", Shows: Run,
		About:  "A surrogate in a Client Identifier is accepted.",
		Breaks: []string{"v311/MQTT-3.1.3-4", "v5/MQTT-3.1.3-4"},
		apply:  tolerate(packet.RuleClientIDSurrogate),
	},
	{
		Name: "user-name-surrogate-accepted", Shows: Run,
		About:  "A surrogate in a User Name is accepted.",
		Breaks: []string{"v311/MQTT-3.1.3-11", "v5/MQTT-3.1.3-12"},
		apply:  tolerate(packet.RuleUsernameSurrogate),
	},
	{
		Name: "will-topic-surrogate-accepted", Shows: Run,
		About:  "A surrogate in a Will Topic is accepted.",
		Breaks: []string{"v311/MQTT-3.1.3-10", "v5/MQTT-3.1.3-11"},
		apply:  tolerate(packet.RuleWillTopicSurrogate),
	},
	{
		Name: "sessions-mixed-up", Shows: Run, HarmsOthers: true,
		About:  "Messages stored for one Session are delivered to another Session with a neighbouring subscription.",
		Breaks: []string{"v311/MQTT-3.1.3-2", "v5/MQTT-3.1.3-2"},
		apply: func(f *faults) {
			f.matched = func(s *server.Server, m *server.Message, found map[*server.Session]*server.Match) {
				beside := m.Topic[:strings.LastIndexByte(m.Topic, '/')+1]
				for se, x := range found {
					if se.Conn != nil {
						continue
					}
					for _, other := range s.Sessions {
						for filter := range other.Subs {
							if other != se && other.Conn == nil && filter != m.Topic && strings.HasPrefix(filter, beside) {
								x.Session = other
							}
						}
					}
				}
			}
		},
	},
	{
		Name: "will-payload-text", Shows: Run,
		About:  "The payload of a will is truncated at the first zero byte.",
		Breaks: []string{"v311/3.1.3.3-will-message-bytes", "v5/3.1.3.4-will-payload-binary"},
		apply: func(f *faults) {
			f.storedWill = func(_ *server.Session, w *server.Will) *server.Will {
				for i, b := range w.Message.Payload {
					if b == 0 {
						w.Message.Payload = w.Message.Payload[:i]
						break
					}
				}
				return w
			}
		},
	},
	{
		Name: "will-delay-default", Shows: Run,
		About: "A will without a delay is published only when the Session ends.",
		Breaks: []string{
			"v5/3.1.3.2.2-will-delay-default", "v5/3.1.4-takeover-will", "v311/3.1.2.5-will-on-takeover",
			"v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-8",
		},
		apply: func(f *faults) {
			f.WillDelay = func(delay, expiry, _ uint32) uint32 {
				if delay == 0 {
					return expiry
				}
				return min(delay, expiry)
			}
		},
	},
	{
		Name: "will-despite-return", Shows: Run,
		About:  "A delayed will is published even though its client has reconnected.",
		Breaks: []string{"v5/MQTT-3.1.3-9", "v5/3.1.3.2.2-no-will-on-takeover-with-delay"},
		apply:  func(f *faults) { f.KeepsWillOnResume = true },
	},
	{
		Name: "takeover-ignores-will-delay", Shows: Run,
		About:  "On a take-over the will is published regardless of its Will Delay Interval.",
		Breaks: []string{"v5/MQTT-3.1.3-9", "v5/3.1.3.2.2-no-will-on-takeover-with-delay"},
		apply: delaysWill(func(delay, expiry uint32, taken bool) uint32 {
			if taken {
				return 0
			}
			return min(delay, expiry)
		}),
	},
	{
		Name: "will-lost-with-session", Shows: Run,
		About:  "A will whose delay has not passed is lost when the Session ends.",
		Breaks: []string{"v5/3.1.3.2.2-will-at-session-end", "v5/3.1.3.2.2-will-on-takeover-clean-start"},
		apply: func(f *faults) {
			f.WillDelay = func(delay, _, _ uint32) uint32 { return delay }
			f.DropsWillWithSession = true
		},
	},
	{
		Name: "password-is-text", Shows: Warn,
		About:  "A CONNECT whose Password is not valid UTF-8 is treated as malformed.",
		Breaks: []string{"v5/3.1.3.6-password-binary", "v311/3.1.3.5-password-binary"},
		apply:  malformedIf("the password is no string", func(p *packet.Connect) bool { return !utf8.Valid(p.Password) }),
	},
	{
		Name: "assigned-id-refused", Shows: Run,
		About:  "A client is refused if it connects with a Client Identifier that the server has assigned.",
		Breaks: []string{"v5/MQTT-3.1.3-7"},
		apply:  func(f *faults) { f.RejectsClientID = func(id string) bool { return strings.HasPrefix(id, "auto-") } },
	},
	{
		Name: "assigned-id-not-used", Shows: Run,
		About:  "The Assigned Client Identifier in CONNACK differs from the one that the server uses.",
		Breaks: []string{"v5/MQTT-3.1.3-7"},
		apply: func(f *faults) {
			f.Announced = func(ps *packet.Properties) {
				if id := ps.AssignedClientIdentifier; id != nil {
					other := *id + "-0"
					ps.AssignedClientIdentifier = &other
				}
			}
		},
	},
	{
		Name: "refused-id-left-open", Shows: Run,
		About:  "A Client Identifier with a slash is refused, but the connection stays open.",
		Breaks: []string{"v5/MQTT-3.1.3-8", "v311/MQTT-3.1.3-9"},
		apply: func(f *faults) {
			slash := false
			f.RejectsClientID = func(id string) bool {
				slash = strings.Contains(id, "/")
				return slash
			}
			f.AfterRefusal = func(s *server.Server, c *server.Conn) {
				if !slash {
					s.Close(c, server.Failed)
					return
				}
				c.State = server.Refused
				s.Timers.Stop(server.TimerKey{Kind: server.ConnectTimer, Conn: c.ID})
			}
		},
	},
	{
		Name: "empty-will-dropped", Shows: Run,
		About:  "A will with an empty payload is treated as no will.",
		Breaks: []string{"v311/3.1.3.3-will-message-bytes", "v5/3.1.3.4-will-payload-binary"},
		apply: func(f *faults) {
			f.storedWill = func(_ *server.Session, w *server.Will) *server.Will {
				if len(w.Message.Payload) == 0 {
					return nil
				}
				return w
			}
		},
	},
	{
		Name: "will-user-properties-reversed", Shows: Run,
		About:  "The User Properties of a will are forwarded in reverse order.",
		Breaks: []string{"v5/MQTT-3.1.3-10"},
		apply: func(f *faults) {
			f.storedWill = func(_ *server.Session, w *server.Will) *server.Will {
				w.Message.Properties.UserProperties = slices.Clone(w.Message.Properties.UserProperties)
				slices.Reverse(w.Message.Properties.UserProperties)
				return w
			}
		},
	},
	{
		Name: "will-properties-lost", Shows: Run,
		About: "A will is published without its properties.",
		Breaks: []string{
			"v5/3.1.3.2-will-properties-forwarded", "v5/MQTT-3.3.2-4", "v5/MQTT-3.3.2-15", "v5/MQTT-3.3.2-16",
			"v5/MQTT-3.3.2-17", "v5/MQTT-3.3.2-20",
		},
		apply: func(f *faults) {
			f.storedWill = func(_ *server.Session, w *server.Will) *server.Will { w.Message = bare(w.Message); return w }
		},
	},
	{
		Name: "will-expiry-from-drop", Shows: Run,
		About:  "The Message Expiry Interval of a will is counted from the end of the connection.",
		Breaks: []string{"v5/3.1.3.2.4-will-expiry-sent"},
		apply: func(f *faults) {
			ended := map[string]time.Time{}
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) { delete(ended, se.ID) }
			f.Detached = func(s *server.Server, se *server.Session, _ server.Ending) { ended[se.ID] = s.Now }
			f.DropsMessage = func(m *server.Message) bool {
				if at, gone := ended[m.Publisher]; gone {
					m.Arrived = at
				}
				return false
			}
		},
	},
	{
		Name: "will-properties-twice-accepted", Shows: Warn,
		About: "Duplicate Will Properties are accepted.",
		Breaks: []string{
			"v5/3.1.3.2.2-will-will-delay-interval-twice", "v5/3.1.3.2.3-will-payload-format-indicator-twice",
			"v5/3.1.3.2.4-will-message-expiry-interval-twice", "v5/3.1.3.2.5-will-content-type-twice",
			"v5/3.1.3.2.6-will-response-topic-twice", "v5/3.1.3.2.7-will-correlation-data-twice",
		},
		apply: tolerate(packet.RuleWillWillDelayIntervalTwice, packet.RuleWillPayloadFormatIndicatorTwice,
			packet.RuleWillMessageExpiryIntervalTwice,
			packet.RuleWillContentTypeTwice, packet.RuleWillResponseTopicTwice, packet.RuleWillCorrelationDataTwice),
	},
	{
		Name: "will-payload-format-value-unchecked", Shows: Warn,
		About:  "Any value of a will's Payload Format Indicator is accepted.",
		Breaks: []string{"v5/3.1.3.2.3-will-payload-format-value"},
		apply:  tolerate(packet.RuleWillPayloadFormatValue),
	},
	{
		Name: "delayed-will-lost-on-takeover", Shows: Warn,
		About:  "A will with a delay is discarded when its connection is taken over.",
		Breaks: []string{"v5/3.1.3.2.2-will-on-takeover-clean-start"},
		apply: func(f *faults) {
			f.PublishesWill = func(c *server.Conn, why server.Ending, due bool) bool {
				return due && (why != server.TakenOver || c.Will.Delay == 0)
			}
		},
	},
	{
		Name: "will-keeps-user-properties-only", Shows: Run,
		About: "A will is published with its User Properties but no other properties.",
		Breaks: []string{
			"v5/3.1.3.2-will-properties-forwarded", "v5/MQTT-3.3.2-4", "v5/3.1.3.2.4-will-expiry-sent",
			"v5/MQTT-3.3.2-15", "v5/MQTT-3.3.2-16", "v5/MQTT-3.3.2-20",
		},
		apply: func(f *faults) {
			f.storedWill = func(_ *server.Session, w *server.Will) *server.Will {
				w.Message.Properties = packet.Properties{UserProperties: w.Message.Properties.UserProperties}
				w.Message.Expiry = nil
				return w
			}
		},
	},
	{
		Name: "will-has-to-be-text", Shows: Warn,
		About:  "A CONNECT whose will payload is not valid UTF-8 is treated as malformed.",
		Breaks: []string{"v5/3.1.3.4-will-payload-binary", "v311/3.1.3.3-will-message-bytes"},
		apply: malformedIf("the payload of the will is no text", func(p *packet.Connect) bool {
			return p.Will != nil && !utf8.Valid(p.Will.Payload)
		}),
	},
	{
		Name: "cancelled-will-published", Shows: Run,
		About:  "A delayed will that the client cancelled by reconnecting is published when the new connection ends.",
		Breaks: []string{"v5/MQTT-3.1.3-9"},
		apply: func(f *faults) {
			stored, owed := map[*server.Session]*server.Will{}, map[*server.Session]*server.Will{}
			f.storedWill = func(se *server.Session, w *server.Will) *server.Will {
				stored[se] = w
				return w
			}
			f.Attached = func(s *server.Server, se *server.Session, resumed bool) {
				if w := stored[se]; resumed && w != nil && s.Now.Sub(se.Ended) < s.Seconds(float64(w.Delay)) {
					owed[se] = w
				}
				delete(stored, se)
			}
			f.Detached = func(s *server.Server, se *server.Session, why server.Ending) {
				if why == server.Disconnected {
					delete(stored, se)
				}
				if w := owed[se]; w != nil {
					delete(owed, se)
					se.Will = w
					s.PublishWill(se)
				}
			}
		},
	},
	{
		Name: "empty-will-closes", Shows: Warn,
		About:  "A CONNECT whose will has no payload is closed without CONNACK.",
		Breaks: []string{"v5/3.1.3.4-will-payload-binary", "v311/3.1.3.3-will-message-bytes"},
		apply:  closesOnWill(func(w *packet.Will) bool { return len(w.Payload) == 0 }),
	},
	{
		Name: "will-properties-close", Shows: Warn,
		About: "A CONNECT whose will has a Payload Format Indicator, Content Type, Response Topic or Correlation " +
			"Data is closed without CONNACK.",
		Breaks: []string{"v5/3.1.3.2-will-properties-forwarded"},
		apply: closesOnWill(func(w *packet.Will) bool {
			ps := w.Properties
			return ps.PayloadFormatIndicator != nil || ps.ContentType != nil || ps.ResponseTopic != nil ||
				ps.CorrelationData != nil
		}),
	},
	{
		Name: "second-empty-id-closed", Shows: Run, HarmsOthers: true,
		About:  "Of two clients with an empty Client Identifier, the second is accepted and then disconnected.",
		Breaks: []string{"v311/MQTT-3.1.3-6", "v5/MQTT-3.1.3-6"},
		apply: func(f *faults) {
			var latest string
			rivals := map[string]string{} // for each assigned identifier, the one assigned before it
			f.AssignedID = func(id string) string {
				rivals[id], latest = latest, id
				return id
			}
			closesOn(func(s *server.Server, c *server.Conn, _ packet.Packet) bool {
				rival := s.Sessions[rivals[c.Session.ID]]
				return rival != nil && rival.Conn != nil
			})(f)
		},
	},
}

// malformedIf is the fault of taking some CONNECT packets for malformed, which MQTT 3.1.1
// has no CONNACK for.
func malformedIf(text string, some func(*packet.Connect) bool) func(*faults) {
	malformed := server.Refusal{V5: packet.MalformedPacket, Text: text}
	return func(f *faults) {
		f.Admission = refusing(func(_ *server.Server, _ *server.Conn, p *packet.Connect) (server.Refusal, bool) {
			return malformed, some(p)
		})
		f.omitsRefusal = func(c *server.Conn, why server.Refusal) bool { return !c.IsV5() && why == malformed }
	}
}

// closesOnWill makes a defect of closing, without a word, on some wills that are in order.
func closesOnWill(some func(*packet.Will) bool) func(*faults) {
	return func(f *faults) {
		f.Admission = func(s *server.Server, c *server.Conn, p *packet.Connect) bool {
			if p.Will == nil || !some(p.Will) {
				return false
			}
			s.Close(c, server.Failed)
			return true
		}
	}
}
