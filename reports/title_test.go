package reports

import (
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func (x *exchange) subscribe(client string, s wire.Subscription) *exchange {
	return x.add(client, "send", "", wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{s}})
}

// pause delays the last event.
func (x *exchange) pause(ms float64) *exchange {
	x.events[len(x.events)-1].Ms += ms
	return x
}

// subscribed begins an exchange with a subscriber and a publisher.
func subscribed(v wire.Version, properties ...wire.Property) *exchange {
	x := &exchange{version: v}
	x.connect("sub", wire.Connect{ClientID: "s", Properties: properties}).connect("pub", plainClient("p"))
	return x.subscribe("sub", wire.Subscription{Filter: ownTopic, QoS: 2})
}

// lost ends an exchange with a message that does not arrive.
func (x *exchange) lost() *exchange {
	return x.add("pub", "send", RoleTrigger, wire.Publish{QoS: 1, ID: 9, Topic: ownTopic, Payload: "last"}).note("sub", RoleMissing, "PUBLISH")
}

// resumed ends the connection of the subscriber, and begins the next.
func (x *exchange) resumed(clean bool) *exchange {
	return x.note("sub", "", "the client closed the connection").
		add("sub #2", "send", "", wire.Connect{ClientID: "s", CleanStart: clean}).
		add("sub #2", "recv", RoleTrigger, wire.Connack{Flags: 1})
}

func TestATitleDescribesItsExchange(t *testing.T) {
	const lostMessage = "does not deliver messages to a matching subscription"
	message := wire.Publish{QoS: 2, ID: 1, Topic: ownTopic, Payload: "m"}
	expiring, renumbered, retained := message, message, message
	expiring.Properties, renumbered.ID, retained.Retain = wire.Properties{{ID: wire.MessageExpiryInterval, Int: 1}}, 2, true
	window := wire.Property{ID: wire.ReceiveMaximum, Int: 1}
	closed := "the broker closed the connection"
	for _, c := range []struct {
		key   string
		x     *exchange
		title string
	}{
		{"v5/MQTT-4.5.0-1", subscribed(wire.V5).lost(), lostMessage},
		{
			"v5/4.9-quota-pubrec-error",
			subscribed(wire.V5, window).add("sub", "send", "", wire.Ack{Type: wire.PUBREC, ID: 1, Code: 0x80}).lost(),
			"has send quota but holds back messages after PUBREC 0x80, with Receive Maximum 1",
		},
		{
			"v5/MQTT-4.5.0-1",
			subscribed(wire.V5).add("pub", "send", "", expiring).add("sub", "send", "", wire.Ack{Type: wire.PUBACK, ID: 1}).pause(2000).
				note("sub", RoleMissing, "PUBLISH"),
			lostMessage + " after a queued message has expired",
		},
		{
			"v5/MQTT-4.5.0-1",
			subscribed(wire.V5).add("pub", "send", "", expiring).lost().note("sub", "", closed).pause(2000),
			lostMessage,
		},
		{
			"v5/MQTT-4.5.0-1",
			subscribed(wire.V5).add("pub", "send", RoleTrigger, retained).note("sub", RoleMissing, "PUBLISH"),
			"does not deliver messages published with RETAIN 1 to a matching subscription",
		},
		{
			"v5/MQTT-3.8.4-3",
			subscribed(wire.V5).subscribe("sub", wire.Subscription{Filter: ownTopic, QoS: 2, NoLocal: true}).add("sub", "recv", RoleViolation, message).
				add("sub", "send", RoleTrigger, message),
			"does not replace a subscription after a second SUBSCRIBE changes No Local from 0 to 1",
		},
		{
			"v311/MQTT-3.1.2-8",
			lostWill(wire.V311, func(x *exchange) { x.add("client", "send", "", wire.Connect{ClientID: "c"}).note("client", "", closed) }),
			"drops the Will Message when it closes the connection after a second CONNECT",
		},
		{
			"v311/MQTT-4.3.3-2",
			subscribed(wire.V311).add("pub", "send", "", message).add("pub", "send", "", message).add("pub", "send", RoleTrigger, message).
				note("pub", RoleViolation, closed),
			"does not answer a retransmitted QoS 2 PUBLISH with a successful PUBREC after the client has sent the same PUBLISH 3 times",
		},
		{
			"v5/MQTT-3.1.0-2",
			subscribed(wire.V5).add("pub", "send", RoleTrigger, plainClient("p")).add("pub", "recv", "", wire.Disconnect{Code: 0x82}).
				note("pub", RoleMissing, "the broker closes the connection"),
			"sends DISCONNECT 0x82 but leaves the connection open after a second CONNECT on one connection",
		},
		{
			"v5/MQTT-3.1.4-3",
			subscribed(wire.V5).add("newer", "send", RoleTrigger, wire.Connect{ClientID: "s"}).note("sub", RoleViolation, closed),
			"closes the old connection on a take-over without sending DISCONNECT 0x8E",
		},
		{
			"v5/MQTT-4.4.0-1",
			subscribed(wire.V5).add("sub", "recv", "", message).resumed(false).add("sub #2", "recv", "", renumbered).
				note("sub #2", RoleMissing, "PUBLISH"),
			"retransmits a message with another Packet Identifier when a Session is resumed",
		},
		{"v5/MQTT-4.5.0-1", subscribed(wire.V5).resumed(true).note("sub #2", RoleMissing, "PUBLISH"), lostMessage},
		{
			"v5/MQTT-3.3.2-3",
			(&exchange{version: wire.V5}).connect("sub", plainClient("s")).add("pub", "send", RoleTrigger, retained).
				add("sub", "recv", RoleViolation, retained),
			"delivers retained messages to a client that has not subscribed to them",
		},
		{
			"v311/MQTT-3.3.1-5",
			subscribed(wire.V311).add("pub", "send", RoleTrigger, message).add("sub", "recv", RoleViolation, wire.Publish{Topic: ownTopic, Payload: "m"}),
			"delivers messages at the wrong QoS",
		},
		{
			"v311/MQTT-4.3.3-1",
			subscribed(wire.V311).add("sub", "recv", RoleTrigger, message).add("sub", "send", "", wire.Ack{Type: wire.PUBREC, ID: 1}).
				resumed(false).note("sub #2", RoleMissing, "PUBREL"),
			"does not retransmit PUBREL when a Session is resumed",
		},
		{
			"v5/MQTT-4.3.3-11",
			subscribed(wire.V5).add("pub", "send", RoleTrigger, wire.Ack{Type: wire.PUBREL, ID: 9}).note("pub", RoleMissing, "PUBCOMP"),
			"does not answer PUBREL with PUBCOMP after a PUBREL whose Packet Identifier no PUBLISH has used",
		},
	} {
		r := Result{Statements: []Statement{failed(c.key, "a/check", c.x)}}

		r.addViolations()

		if got := r.Findings[0].Title; got != "The broker "+c.title {
			t.Errorf("got  %s\nwant The broker %s", got, c.title)
		}
	}
}

func TestATitleAndIDDoNotDependOnOtherChecks(t *testing.T) {
	first := failed("v311/MQTT-2.2.2-2", "2.2.2/pingreq", accepted(wire.V311, wire.Raw{0xc1, 0}))
	alone := Result{Statements: []Statement{first}}
	whole := Result{Statements: []Statement{
		failed("v5/MQTT-3.6.1-1", "3.6.1/pubrel", accepted(wire.V5, wire.Raw{0x60, 2, 0, 1})),
		failed("v5/MQTT-2.1.3-1", "2.2.2/pingreq", accepted(wire.V5, wire.Raw{0xc1, 0})), first,
	}}

	alone.addViolations()
	whole.addViolations()

	a, w := alone.Findings[0], whole.Findings[0]
	if len(whole.Findings) != 1 || a.ID != w.ID || a.Title != w.Title || a.Command != w.Command {
		t.Errorf("alone: %+v\nin the whole run: %+v", a, whole.Findings)
	}
	if want := "\nIn all checks together, the broker accepts PUBREL and PINGREQ with wrong fixed header flags."; w.Observed != want {
		t.Errorf("observed: %q", w.Observed)
	}
}

func TestGuessedMarksMakeNoTitleAndCutNothing(t *testing.T) {
	x := (&exchange{version: wire.V5}).add("c", "send", RoleTrigger, plainClient("1")).add("c", "recv", RoleViolation, wire.Connack{}).
		add("c", "send", "", wire.Publish{QoS: 1, ID: 1, Topic: ownTopic})
	r := Result{Statements: []Statement{failed("v5/MQTT-3.3.4-1", "a/check", x)}}
	r.Statements[0].Checks[0].Observed = "there is none; c received CONNACK"

	r.addViolations()

	if f := r.Findings[0]; f.Title != "The broker violates v5/MQTT-3.3.4-1" || len(r.view(f).Rows) != len(x.events) {
		t.Errorf("%q has %d rows", f.Title, len(r.view(f).Rows))
	}
}
