package findings

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestAFindingHoldsOnlyChecksWithItsConditions(t *testing.T) {
	const (
		order    = "v5/MQTT-4.6.0-5"
		delivery = "v5/MQTT-4.5.0-1"
		loses    = "The broker does not deliver messages to a matching subscription"
	)
	window := func(n uint32) wire.Property { return wire.Property{ID: wire.ReceiveMaximum, Int: n} }
	qos2 := wire.Publish{QoS: 2, ID: 1, Topic: "t"}
	contentType := wire.Property{ID: wire.ContentType, Str: "text"}
	withWill := wire.Connect{ClientID: "w", Will: &wire.Will{Topic: "t", Payload: []byte("will"), Properties: wire.Properties{contentType}}}
	bareWill := subscribed().send("w", withWill).trigger().receive("sub", message(1, "will")).wrong()
	for _, c := range []struct {
		name       string
		violations []Violation
		want       []string
	}{
		{
			"messages overtake each other after an expiry, and in a backlog",
			[]Violation{
				subscribed(window(1)).expire().deliverWrongly().fails(order, "expiry"),
				subscribed().backlog().deliverWrongly().fails("v311/MQTT-4.6.0-6", "backlog"),
			},
			[]string{
				"out-of-order-many [1] The broker sends PUBLISH out of order, with more than 10 messages",
				"out-of-order [0] The broker sends PUBLISH out of order after a queued message has expired, with Receive Maximum 1",
			},
		},
		{
			"an expiry timer, a limit in bytes and the Receive Maximum each lose messages",
			[]Violation{
				subscribed(window(1)).lose().fails(delivery, "window"),
				subscribed().expire().lose().fails(delivery, "expiry"),
				subscribed().send("pub", message(1, strings.Repeat("x", 5000))).lose().fails(delivery, "large"),
				subscribed(window(2)).backlog().lose().fails(delivery, "wider-window"),
			},
			[]string{
				"message-lost [0 3] " + loses + ", with a Receive Maximum",
				"message-lost-expiry [1] " + loses + " after a queued message has expired",
				"message-lost-large [2] " + loses + ", with a message of more than 4 KiB",
			},
		},
		{
			"a longer exchange without the condition leads",
			[]Violation{
				subscribed(window(1)).lose().fails(delivery, "window"),
				subscribed().send("pub", message(1, "first")).lose().fails(delivery, "plain"),
			},
			[]string{"message-lost [1 0] " + loses},
		},
		{
			"a specific fault is one finding under any conditions",
			[]Violation{
				subscribed(window(1)).deliverWrongly().fails("v5/MQTT-3.8.4-8", "window"),
				subscribed().expire().deliverWrongly().fails("v5/MQTT-3.8.4-8", "expiry"),
			},
			[]string{"wrong-qos [0 1] The broker delivers messages at the wrong QoS"},
		},
		{
			"a wrong delivery does not explain a refused will",
			[]Violation{
				subscribed().deliverWrongly().fails("v5/MQTT-3.3.2-6", "expiry"),
				subscribed().send("w", withWill).trigger().missing("w", "CONNACK").
					fails("v5/3.1.3.2-will-properties-forwarded", "will"),
			},
			[]string{
				"expiry-interval-wrong [0] The broker forwards messages with the wrong Message Expiry Interval",
				"v5-3.1.3.2-will-properties-forwarded-omits [1] The broker does not send CONNACK (3.1.3.2-will-properties-forwarded)",
			},
		},
		{
			"a refused retransmission does not explain a forgotten Packet Identifier",
			[]Violation{
				subscribed().send("pub", qos2).send("pub", qos2).trigger().missing("pub", "PUBREC").fails("v5/MQTT-4.3.3-10", "twice"),
				subscribed().send("pub", qos2).send("pub", wire.Ack{Type: wire.PUBREL, ID: 1}).trigger().
					receive("pub", wire.Ack{Type: wire.PUBCOMP, ID: 1, Code: 0x92}).wrong().fails("v5/MQTT-4.3.3-10", "once"),
			},
			[]string{
				"qos2-retransmission-refused [0] The broker does not answer a retransmitted QoS 2 PUBLISH with a successful " +
					"PUBREC after the client has sent the same PUBLISH twice",
				"v5-MQTT-4.3.3-10-refuses [1] The broker answers PUBREL with PUBCOMP 0x92 Packet Identifier not found (MQTT-4.3.3-10)",
			},
		},
		{
			"only wills lose one of two properties",
			[]Violation{
				bareWill.fails("v5/MQTT-3.3.2-20", "a-will"),
				subscribed().deliverWrongly(wire.Property{ID: wire.ResponseTopic, Str: "r"}).fails("v5/MQTT-3.3.2-15", "live"),
			},
			[]string{
				"properties-altered [0] The broker drops or alters the Content Type of Will Messages",
				"properties-altered-plain [1] The broker drops or alters the Response Topic of messages",
			},
		},
		{
			"all messages lose a property",
			[]Violation{
				bareWill.fails("v5/MQTT-3.3.2-20", "a-will"),
				subscribed().deliverWrongly(contentType).fails("v5/MQTT-3.3.2-20", "live"),
			},
			[]string{"properties-altered [1 0] The broker drops or alters the Content Type of messages"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got []string
			for _, f := range Group(c.violations) {
				got = append(got, fmt.Sprint(f.ID, " ", f.Members, " ", f.Title))
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(c.want, "\n"))
			}
			if related := Related(c.violations); len(related) != 1 {
				t.Errorf("a released baseline accepts these together, but the groups are %v", related)
			}
		})
	}
}

func TestATitleIsTrueOfItsTrace(t *testing.T) {
	ack := func(t wire.Type, id uint16, code byte) wire.Ack { return wire.Ack{Type: t, ID: id, Code: code} }
	retained := wire.Publish{QoS: 2, ID: 1, Topic: "t", Payload: "m", Retain: true}
	aliased := message(1, "m", wire.Property{ID: wire.TopicAlias, Int: 1})
	badFlags := wire.Raw{0x60, 2, 0, 1}
	for _, c := range []struct {
		name, statement string
		x               *exchange
		want            string
	}{
		{
			"the last of several codes", "v5/MQTT-4.1.0-1",
			subscribed().send("sub", ack(wire.PUBACK, 1, 0x80)).send("sub", ack(wire.PUBACK, 2, 0x91)).trigger().
				receive("sub", wire.Disconnect{Code: 0x82}).wrong(),
			"answers PUBACK with DISCONNECT 0x82 Protocol Error after PUBACK 0x91 (MQTT-4.1.0-1)",
		},
		{
			"a stale alias is no second delivery", "v5/MQTT-3.3.2-10",
			subscribed().receive("sub", aliased).resume().receive("again", aliased).wrong(),
			"sends a wrong or unexpected PUBLISH after the Session is resumed, with a Topic Alias (MQTT-3.3.2-10)",
		},
		{
			"a retransmission is no retained message", "v5/MQTT-3.3.1-12",
			subscribed().send("pub", retained).receive("sub", message(1, "m")).resume().receive("again", retained).wrong(),
			"delivers retained messages with the wrong RETAIN flag after the Session is resumed",
		},
		{
			"a new retained copy is no retransmission", "v311/MQTT-4.3.3-1",
			subscribed().receive("sub", retained).send("sub", ack(wire.PUBREC, 1, 0)).send("sub", ack(wire.PUBCOMP, 1, 0)).
				resume().receive("again", retained).wrong(),
			"sends retained messages that the subscription does not ask for, after the Session is resumed",
		},
		{
			"no PUBLISH was retransmitted", "v5/MQTT-4.3.3-10",
			subscribed().send("pub", retained).send("pub", ack(wire.PUBREL, 1, 0)).trigger().
				receive("pub", ack(wire.PUBCOMP, 1, 0x92)).wrong(),
			"answers PUBREL with PUBCOMP 0x92 Packet Identifier not found (MQTT-4.3.3-10)",
		},
		{"no subscription was replaced", "v5/MQTT-3.8.4-3", subscribed().lose(), "does not deliver messages (MQTT-3.8.4-3)"},
		{
			"one SUBSCRIBE repeats a filter", "v5/MQTT-3.8.4-3",
			subscribed().send("sub", wire.Subscribe{ID: 2, Subscriptions: []wire.Subscription{{Filter: "#"}, {Filter: "#", QoS: 1}}}).
				deliverWrongly(),
			"does not replace a subscription after a SUBSCRIBE that has the same filter twice",
		},
		{
			"the identifier of a renumbered message is free", "v5/MQTT-2.2.1-4",
			subscribed().receive("sub", message(1, "a")).receive("sub", message(3, "b")).resume().
				receive("again", message(1, "a")).receive("again", message(2, "b")).send("again", ack(wire.PUBACK, 2, 0)).
				receive("again", message(3, "c")).wrong(),
			"retransmits a message with another Packet Identifier when a Session is resumed",
		},
		{
			"another check's message is no fault of matching", "v5/MQTT-3.3.2-3",
			subscribed().receive("sub", wire.Publish{Topic: "other", Payload: "leak"}).wrong(),
			"delivers messages to a client that has not subscribed to them",
		},
		{
			"silence is no acceptance", "v5/MQTT-3.6.1-1",
			subscribed().send("pub", badFlags).trigger().send("pub", wire.Pingreq{}).missing("pub", record.Close),
			"neither answers nor closes the connection after PUBREL with wrong fixed header flags",
		},
		{
			"a refusal is no acceptance", "v5/MQTT-3.6.1-1",
			subscribed().send("pub", badFlags).trigger().receive("pub", wire.Disconnect{Code: 0x81}).
				receive("pub", wire.Pingresp{}).wrong(),
			"sends DISCONNECT 0x81 but leaves the connection open after PUBREL with wrong fixed header flags",
		},
		{
			"a close in place of CONNACK", "v5/3.1.3.2-will-properties-forwarded",
			subscribed().send("w", wire.Connect{Will: &wire.Will{Topic: "t"}}).trigger().
				note("w", wire.NoteServerClose).wrong().missing("w", "CONNACK"),
			"refuses a CONNECT with a valid will",
		},
	} {
		if got := Describe(c.x.fails(c.statement, "check")).Title; got != "The broker "+c.want {
			t.Errorf("%s:\ngot  %s\nwant The broker %s", c.name, got, c.want)
		}
	}
}

func TestAnIntermittentConsequenceMakesASentence(t *testing.T) {
	queued := subscribed().resume().missing("again", "PUBLISH").fails("v5/MQTT-4.5.0-1", "queued")
	queued.Fails = false
	queued.Intermittent = true

	got := Group([]Violation{subscribed().lose().fails("v5/MQTT-4.5.0-1", "live"), queued})[0].Further

	want := "Probably for the same reason, in one of two runs, the broker does not deliver a message to a resumed Session."
	if !slices.Equal(got, []string{want}) {
		t.Errorf("got %q", got)
	}
}
