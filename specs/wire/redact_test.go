package wire

import (
	"bufio"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/gobwas/ws"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
)

// exchange sends packets to a broker that answers with some bytes and closes.
func exchange(t *testing.T, p Privacy, v Version, send []Packet, answer []byte) (*Conn, *Trace) {
	t.Helper()
	trace := NewPrivateTrace(p)
	c := fake(t, Options{Name: "c", Version: v, Trace: trace}, func(nc *net.TCPConn) {
		_, _ = nc.Read(make([]byte, 1))
		_, _ = nc.Write(answer)
		_ = nc.CloseWrite()
		hold(nc)
	})
	if err := c.Send(send...); err != nil {
		t.Fatal(err)
	}
	_ = wait(t, c)
	return c, trace
}

// reported returns the trace and what a check may say of the packets that came.
func reported(c *Conn, trace *Trace) string {
	all := shownOf(trace)
	for _, v := range c.Violations() {
		all += trace.Redact(v.Text) + "\n"
	}
	for _, r := range c.All() {
		all += trace.Redact(fmt.Sprintf("%v; %s; %q\n", r.Packet, r.GomegaString(), texts(r.Packet)))
	}
	return all
}

func TestWhatABrokerEchoesIsMasked(t *testing.T) {
	forms := map[string]func(login) string{
		"plain":  func(l login) string { return "wrong password " + l.password + " for this user" },
		"user":   func(l login) string { return "no such user: " + l.user },
		"hex":    func(l login) string { return "got " + hex.EncodeToString([]byte(l.password)) },
		"base64": func(l login) string { return "got " + base64.StdEncoding.EncodeToString([]byte(l.password)) },
	}
	for name, answer := range map[string]func(text string) []byte{
		"Reason String": func(s string) []byte {
			return Bytes(V5, Connack{Code: 0x86, Properties: Properties{{ID: ReasonString, Str: s}}})
		},
		"User Property": func(s string) []byte {
			return Bytes(V5, Connack{}, Disconnect{Code: 0x87, Properties: Properties{{ID: UserProperty, Pair: [2]string{"why", s}}}})
		},
		"payload":        func(s string) []byte { return Bytes(V5, Connack{}, Publish{Topic: "t", Payload: s}) },
		"surplus bytes":  func(s string) []byte { return Extend(Bytes(V5, Connack{}), []byte(s)...) },
		"no such packet": func(s string) []byte { return Bytes(V5, Frame{Body: []byte(s)}) },
		"half a packet":  func(s string) []byte { return append([]byte{0x20, 0xff, 0x7f}, s...) },
	} {
		for form, text := range forms {
			t.Run(name+", "+form, func(t *testing.T) {
				sameForAllLogins(t, "recv", func(l login) string {
					connect := l.connect()
					connect.Properties = Properties{{ID: MaximumPacketSize, Int: 8}} // a violation tells the size
					return reported(exchange(t, l.privacy(), V5, []Packet{connect}, answer(text(l))))
				})
			})
		}
	}
}

func TestTheReasonOfACloseFrameIsMasked(t *testing.T) {
	trace := NewPrivateTrace(Privacy{Secrets: []string{"SECRET"}})
	c := fakeWS(t, Options{Version: V5, Trace: trace}, func(nc *net.TCPConn, _ *bufio.Reader) {
		_, _ = nc.Write(frame(OpClose, false, ws.NewCloseFrameBody(ws.StatusPolicyViolation, "SECRET is wrong")))
		hold(nc)
	})
	why := wait(t, c)
	if got := trace.Redact(why.Error()) + shownOf(trace); strings.Contains(got, "SECRET") || !strings.Contains(got, `code 1008, "***"`) {
		t.Error(got)
	}
}

func TestAShortPasswordIsNotMaskedWhereItOccursByChance(t *testing.T) {
	own := Publish{Topic: "mqttcheck/run/0-1/a", Payload: "a password for mqtt, 5 times"}
	refusal := Ack{Type: PUBACK, ID: 1, Code: 0x80, Properties: Properties{{ID: ReasonString, Str: "Bad mqttcheck data"}}}
	show := func(password string) string {
		l := login{"someone", password, "proof"}
		c, trace := exchange(t, Privacy{Secrets: []string{l.user, password}, Own: []string{"mqttcheck/run/"}}, V5,
			[]Packet{l.connect(), own}, Bytes(V5, Connack{}, own, refusal))
		return reported(c, trace) + trace.Redact("a CONNECT of MQTT 5 with a wrong password is refused")
	}
	want := show("unrelated-1234")
	if strings.Count(want, own.Payload) < 4 || !strings.Contains(want, "Bad mqttcheck data") {
		t.Fatalf("the messages are not shown:\n%s", want)
	}
	for _, password := range []string{"a", "5", "mqtt", "MQTT", "password", "CONNECT"} {
		if got := show(password); got != want {
			t.Errorf("the password %q shows in\n%s\nwant\n%s", password, got, want)
		}
	}
}

func TestSecretsAreMaskedInAnyText(t *testing.T) {
	const token = "t0ken/with+signs"
	trace := NewPrivateTrace(Privacy{Secrets: []string{token, "SECRET"}})
	sent := Connect{Password: []byte("SECRET")}.Append(nil, V311)
	shown := trace.redactor.sent(sent[:len(sent)-1], V311)
	for text, want := range map[string]string{
		"GET /mqtt?k=" + token + " failed":                     "GET /mqtt?k=*** failed",
		"k=t0ken%2Fwith%2Bsigns":                               "k=***",
		`"t0ken/with..."`:                                      `"***..."`,
		"0x" + hex.EncodeToString([]byte("SECRET")):            "0x***",
		base64.StdEncoding.EncodeToString([]byte("SECRET")):    "***",
		base64.StdEncoding.EncodeToString([]byte(token)) + ".": "***.",
		fmt.Sprintf("cut to % x", sent[:len(sent)-1]):          fmt.Sprintf("cut to % x", shown),
	} {
		if got := trace.Redact(text); got != want {
			t.Errorf("%q is shown as %q, want %q", text, got, want)
		}
	}
}

var ownTopics = Privacy{Own: []string{"mqttcheck/run7/"}}

func TestOtherClientsMessagesAreHidden(t *testing.T) {
	private := Properties{{ID: UserProperty, Pair: [2]string{"private-name", "private-value"}}, {ID: CorrelationData, Bin: []byte("\x00private")}}
	long := Publish{Topic: "plant/private/1", Payload: strings.Repeat("private\nlines ", 500)}
	for name, tt := range map[string]struct {
		answer []byte
		want   string
	}{
		"retained": {Bytes(V5, Publish{Topic: "plant/private/1", Retain: true, Payload: "private data", Properties: append(private, Property{ID: SubscriptionIdentifier, Int: 4})}),
			`PUBLISH QoS 0, RETAIN 1, "plant/***", payload "***", Subscription Identifier 4`},
		"long":                    {Bytes(V5, long), `"plant/***", payload "***"`},
		"with a violation":        {Bytes(V5, Publish{Topic: "plant/private/#", QoS: 1, Payload: "private"}), `no wildcard, but the broker sent PUBLISH QoS 1, "plant/***", id 0`},
		"on a topic of the check": {Bytes(V5, Publish{Topic: "/", Payload: "private data"}), `"/", payload "***"`},
		"with a common payload":   {Bytes(V5, Publish{Topic: "plant/private", Payload: "1"}), `"plant/***", payload "***"`},
		"of another run":          {Bytes(V5, Publish{Topic: "mqttcheck/private/0-1", Payload: "private"}), `"mqttcheck/***"`},
		"by a Topic Alias": {Bytes(V5, Publish{Topic: "$SYS/private", Properties: Properties{{ID: TopicAlias, Int: 1}}},
			Publish{Payload: "private data", Properties: Properties{{ID: TopicAlias, Int: 1}}}), `"", payload "***", Topic Alias 1`},
		"malformed":           {Shorten(Bytes(V5, long), 12), "PUBLISH flags 0x0 ***"},
		"cut off":             {Bytes(V5, long)[:100], "not a whole packet"},
		"with a wrong length": {withRemainingLength(Bytes(V5, long), 20), `"plant/***"`},
	} {
		t.Run(name, func(t *testing.T) {
			send := []Packet{Connect{}, Subscribe{ID: 1, Subscriptions: []Subscription{{Filter: "#"}}}, Publish{Topic: "/", Payload: "ours"}, Publish{Topic: "mqttcheck/run7/1", Payload: "1"}}
			c, trace := exchange(t, ownTopics, V5, send, append(Bytes(V5, Connack{}), tt.answer...))
			got := reported(c, trace)
			for _, r := range c.All() {
				if p, ok := r.Packet.(Publish); ok {
					got += trace.Redact(fmt.Sprintf("%s on %s, or %q\n", words.Quote(p.Payload), p.Topic, p.Payload))
				}
			}
			if strings.Contains(got, "priv") || !strings.Contains(got, tt.want) {
				t.Errorf("want %s and nothing private in\n%s", tt.want, got)
			}
			if p, ok := c.All()[len(c.All())-1].Packet.(Publish); ok && p.Payload == mask {
				t.Errorf("the check itself gets %s", p)
			}
		})
	}
}

func TestAnotherClientsWordsStayInOurSentences(t *testing.T) {
	const sentence = "the broker sent a message with 1000 bytes of text to the client"
	for _, word := range []string{"message", "the broker", "1000", "client"} {
		p := Publish{Topic: "plant/1", Payload: word, Properties: Properties{{ID: ContentType, Str: "text"}}}
		_, trace := exchange(t, ownTopics, V5, []Packet{Connect{}}, Bytes(V5, Connack{}, p))
		for text, want := range map[string]string{
			sentence + ": " + words.Quote(word):        sentence + `: "***"`,
			sentence + ": " + p.String():               sentence + `: PUBLISH QoS 0, "plant/***", payload "***"`,
			fmt.Sprint([]string{"text", word, "ours"}): "[*** *** ours]",
			fmt.Sprint(map[string]int{word: 2}):        "map[***:2]",
			word:                                       mask,
		} {
			if got := trace.Redact(text); got != want {
				t.Errorf("%q is shown as %q, want %q", text, got, want)
			}
		}
	}
}

func TestTheRunsOwnMessagesStayWhole(t *testing.T) {
	const topic = "mqttcheck/run7/0-1/a"
	for name, tt := range map[string]struct{ sent, came Publish }{
		"of another check":  {Publish{Topic: topic}, Publish{Topic: "mqttcheck/run7/3-9", Payload: "theirs"}},
		"on /":              {Publish{Topic: "/", Payload: "x"}, Publish{Topic: "/", Payload: "x"}},
		"on $":              {Publish{Topic: "$", Payload: "dollar"}, Publish{Topic: "$", Payload: "dollar"}},
		"on $SYS":           {Publish{Topic: "$SYS/broker/uptime", Payload: "posed"}, Publish{Topic: "$SYS/broker/uptime", Payload: "posed"}},
		"on $mqttcheck":     {Publish{Topic: "$" + topic}, Publish{Topic: "$" + topic, Payload: "other"}},
		"on no topic":       {Publish{Payload: "x"}, Publish{Payload: "x"}},
		"topic lost":        {Publish{Topic: topic, Payload: "1"}, Publish{Payload: "1"}},
		"topic in capitals": {Publish{Topic: topic, Payload: "1"}, Publish{Topic: strings.ToUpper(topic), Payload: "1"}},
		"topic replaced":    {Publish{Topic: topic, Payload: "kept"}, Publish{Topic: "some/thing/else", Payload: "kept"}},
		"payload replaced":  {Publish{Topic: topic, Payload: "kept"}, Publish{Topic: topic, Payload: "\x00garbage"}},
		"payload cut":       {Publish{Topic: "/", Payload: "dollar"}, Publish{Topic: "/", Payload: "doll"}},
		"payload changed":   {Publish{Topic: "$", Payload: "dollar"}, Publish{Topic: "$", Payload: "dolla\x00"}},
	} {
		tt.came.Properties = Properties{{ID: ContentType, Str: "text"}}
		raw := Bytes(V5, tt.came)
		c, trace := exchange(t, ownTopics, V5, []Packet{Connect{}, tt.sent}, raw)
		if got := reported(c, trace); !strings.Contains(got, fmt.Sprintf("recv %s %q", tt.came, raw)) || strings.Contains(got, mask) {
			t.Errorf("%s: want %s in\n%s", name, tt.came, got)
		}
	}
}
