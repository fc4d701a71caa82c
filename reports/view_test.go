package reports

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

const (
	runID    = "r7"
	ownTopic = "mqttcheck/r7/3-1/a"
)

// exchange writes a trace of one version.
type exchange struct {
	version wire.Version
	events  []Event
}

func (x *exchange) add(client, dir string, role Role, p wire.Packet) *exchange {
	raw := wire.Bytes(x.version, p)
	x.events = append(x.events, Event{
		Ms: float64(len(x.events)), Client: client, Dir: dir, Type: wire.Type(raw[0] >> 4).String(), Text: fmt.Sprint(p),
		Hex: hex.EncodeToString(raw), Size: len(raw), Role: role,
	})
	return x
}

func (x *exchange) note(client string, role Role, text string) *exchange {
	x.events = append(x.events, Event{Ms: float64(len(x.events)), Client: client, Dir: "note", Text: text, Role: role})
	return x
}

func (x *exchange) connect(client string, p wire.Connect) *exchange {
	p.KeepAlive = 600
	return x.add(client, "send", "", p).add(client, "recv", "", wire.Connack{})
}

func plainClient(id string) wire.Connect {
	return wire.Connect{ClientID: "mcr7x3x" + id, CleanStart: true}
}

func linesOf(v traceView) (lines []string) {
	for _, row := range v.Rows {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %s: %s", row.Role, row.Client, row.Line())))
	}
	return lines
}

func TestAViewHasEveryEventUpToTheFault(t *testing.T) {
	limited := plainClient("1")
	limited.Properties = wire.Properties{{ID: wire.MaximumPacketSize, Int: 20}}
	message := wire.Publish{QoS: 1, ID: 2, Topic: ownTopic, Payload: "large"}
	x := &exchange{version: wire.V5}
	x.connect("sub", limited).connect("pub", plainClient("2")).
		add("sub", "send", "", wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: ownTopic, QoS: 1, NoLocal: true}}}).
		add("sub", "recv", "", wire.Suback{ID: 1, Codes: []byte{1}}).
		add("pub", "send", "", wire.Pingreq{}).add("pub", "recv", "", wire.Pingresp{}).
		add("pub", "send", RoleTrigger, message).
		add("pub", "recv", "", wire.Ack{Type: wire.PUBACK, ID: 2, Code: 0x10}).
		add("sub", "recv", RoleViolation, message).
		add("sub", "send", "", wire.Disconnect{})
	r, f := Result{Run: Run{ID: runID}}, Finding{Statements: []string{keyA}, Title: "the Maximum Packet Size is exceeded", Trace: x.events}
	want := []string{
		`sub: CONNECT MQTT 5.0, Clean Start 1, Maximum Packet Size 20, client id "c1"`,
		`sub: CONNACK Session Present 0, 0x00 Success`,
		`pub: CONNECT MQTT 5.0, Clean Start 1, client id "c2"`,
		`pub: CONNACK Session Present 0, 0x00 Success`,
		`sub: SUBSCRIBE id 1, "t1/a", QoS 1, No Local 1`,
		`sub: SUBACK id 1, 0x01 Granted QoS 1`,
		`pub: PINGREQ`,
		`pub: PINGRESP`,
		`trigger pub: PUBLISH QoS 1, "t1/a", id 2, payload "large", Packet size 30 bytes`,
		`pub: PUBACK id 2, 0x10 No matching subscribers`,
		`violation sub: PUBLISH QoS 1, "t1/a", id 2, payload "large", Packet size 30 bytes`,
	}
	if got := linesOf(r.view(f)); !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestAViewOfAHostileTraceIsBounded(t *testing.T) {
	rows := Result{}.view(Finding{Trace: make([]Event, 5*maxViewEvents)}).Rows

	if note := rows[maxViewEvents/2].Label; len(rows) != maxViewEvents+1 || note != "4000 more events" {
		t.Errorf("%d rows, with %q in the middle", len(rows), note)
	}
}

func TestAMissingPacketHasTheTimeOfTheObservation(t *testing.T) {
	trace := []Event{
		{Client: "later", Dir: "send", Type: "PINGREQ", Hex: "c000"},
		{Client: "later", Dir: "send", Type: "PINGREQ", Hex: "c000", Ms: 3000},
		{Client: "later", Dir: "note", Text: "PUBLISH", Ms: 3000, Role: RoleMissing},
	}
	f := Finding{Trace: trace, Observed: Result{}.inWords("later: no PUBLISH arrived within 3.512s", trace)}

	rows := Result{}.view(f).Rows

	if f.Observed != `client "later": no PUBLISH arrived within 3.5 s` || rows[1].PauseMs != 3000 ||
		rows[2].Line() != "PUBLISH (not within 3.5 s)" {
		t.Errorf("%s\n%+v", f.Observed, rows)
	}
}

func TestClientNamesDoNotSpoilSentences(t *testing.T) {
	trace := []Event{{Client: "joins"}, {Client: "client"}, {Client: "one again"}}
	for text, want := range map[string]string{
		"joins received PUBLISH":                `client "joins" received PUBLISH`,
		"a value; one again received no PUBACK": `a value; client "one again" received no PUBACK`,
		"the connection of joins stays open":    `the connection of client "joins" stays open`,
		"client received CONNACK":               "client received CONNACK",
		"the broker accepts these cases: a, b":  "the broker accepts these cases: a, b",
	} {
		if got := quoteClients(text, trace); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestAReleasedTraceGetsDistinctConnections(t *testing.T) {
	x := &exchange{version: wire.V311}
	x.connect("client", wire.Connect{}).add("client", "send", "", wire.Connect{}).note("client", "", "the broker closed the connection")
	x.version = wire.V5
	x.connect("client", wire.Connect{})

	v := newView(x.events, "v311/MQTT-3.1.0-2", runNames{}, "")

	want := []dissect.Conn{{Name: "client", Version: wire.V311}, {Name: "client #2", Version: wire.V5}}
	if !slices.Equal(v.Conns, want) {
		t.Errorf("got %v, want %v", v.Conns, want)
	}
}

func TestPacketsInWords(t *testing.T) {
	for _, c := range []struct {
		version wire.Version
		packet  wire.Packet
		want    string
	}{
		{wire.V311, wire.Ack{Type: wire.PUBACK, ID: 1}, "PUBACK id 1"},
		{wire.V311, wire.Connack{Code: 2}, "CONNACK Session Present 0, 0x02 Identifier rejected"},
		{wire.V311, wire.Suback{ID: 1, Codes: []byte{0, 0, 0x80}}, "SUBACK id 1, 0x00 Granted QoS 0 (2 times), 0x80 Failure"},
		{wire.V311, wire.Raw{0xc1, 0}, "PINGREQ Fixed header flags 0001"},
		{wire.V311, wire.Raw{0x40, 3, 0, 1, 0x10}, `PUBACK id 1, Surplus bytes "\x10"`},
		{wire.V311, wire.Raw{0x30, 3, 0, 9, 'a'}, "PUBLISH QoS 0, malformed: its Topic Name announces 9 bytes, and 1 follow"},
		{wire.V5, wire.Raw{0xc0, 0x80, 0}, "PINGREQ Remaining Length 0 in 2 bytes"},
		{wire.V5, wire.Raw{0x40, 4, 0, 1, 0, 0}, "PUBACK id 1, 0x00 Success, Property Length 0"},
		{wire.V5, wire.Disconnect{Code: 0x8e}, "DISCONNECT 0x8E Session taken over"},
		{
			wire.V5, wire.Publish{Topic: "\x1b", Payload: strings.Repeat("a", 199) + "z", Properties: wire.Properties{{ID: wire.UserProperty, Pair: [2]string{"k", "v"}}}},
			`PUBLISH QoS 0, "\x1b", User Property name "k", User Property value "v", payload "aaaaaaaaaaaaaaaaaaaaaaaa…aaaaaaaaaaaz" (200 bytes)`,
		},
		{
			wire.V5, wire.Connect{KeepAlive: 5, Will: &wire.Will{Topic: "w", Retain: true, Properties: wire.Properties{{ID: wire.WillDelayInterval, Int: 3}}}},
			`CONNECT MQTT 5.0, Clean Start 0, Will Retain 1, Keep Alive 5, client id "", Will Delay Interval 3, Will Topic "w", Will Payload ""`,
		},
	} {
		x := (&exchange{version: c.version}).add("c", "send", RoleTrigger, c.packet)
		key := map[wire.Version]string{wire.V311: "v311/", wire.V5: "v5/"}[c.version]
		if got := newView(x.events, key, runNames{}, "").Rows[0].Line(); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

func TestNoFieldIsLeftOut(t *testing.T) {
	p := wire.Publish{Topic: "t"}
	for i := range 40 {
		p.Properties = append(p.Properties, wire.Property{ID: wire.UserProperty, Pair: [2]string{"k", fmt.Sprint(i)}})
	}
	p.Properties = append(p.Properties, wire.Property{ID: wire.TopicAlias, Int: 258})
	x := (&exchange{version: wire.V5}).add("sub", "recv", RoleViolation, p)

	row := newView(x.events, keyA, runNames{}, "no Topic Alias is sent, and DUP is 1").Rows[0]

	for _, part := range []string{`value "0"`, `value "39"`, "Topic Alias 258", "DUP 0"} {
		if !strings.Contains(row.Line(), part) {
			t.Errorf("%s is not in %s", part, row.Line())
		}
	}
	f := row.Fields[slices.IndexFunc(row.Fields, func(f dissect.Field) bool { return f.Name == "Topic Alias" })]
	if got := hex.EncodeToString(row.Bytes[f.From:f.To]); got != "230102" {
		t.Errorf("its bytes are %s", got)
	}
}
