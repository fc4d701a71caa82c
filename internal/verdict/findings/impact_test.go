package findings

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

const anyLoss = "v5/MQTT-4.5.0-1"

func TestOnlyAProvedViolationBlamesTheClient(t *testing.T) {
	subscribe := func(filter string) wire.Packet {
		return wire.Subscribe{ID: 2, Subscriptions: []wire.Subscription{{Filter: filter}}}
	}
	method := wire.Properties{{ID: wire.AuthenticationMethod, Str: "m"}}
	deep := strings.Repeat("a/", 50) + "a"
	for name, c := range map[string]struct {
		exchange *exchange
		want     Peer
	}{
		"plain traffic":                 {subscribed(), Conforming},
		"a deep topic":                  {subscribed().send("pub", wire.Publish{Topic: deep}).send("pub", subscribe(deep)), Conforming},
		"a filter of another broker":    {subscribed().send("pub", subscribe("$queue/t")), Conforming},
		"a PUBREL of a lost Session":    {subscribed().send("pub", wire.Ack{Type: wire.PUBREL, ID: 7}), Conforming},
		"enhanced authentication":       {subscribed(method...).send("sub", wire.Auth{Code: 0x19, Properties: method}), Conforming},
		"AUTH without a method":         {subscribed().send("sub", wire.Auth{Code: 0x19, Properties: method}), Violating},
		"a second CONNECT":              {subscribed().send("pub", wire.Connect{ClientID: "p"}), Violating},
		"a wildcard in a Topic Name":    {subscribed().send("pub", wire.Publish{Topic: "t/#"}), Violating},
		"a misplaced wildcard":          {subscribed().send("pub", subscribe("t/#/a")), Violating},
		"a Packet Identifier in use":    {subscribed().send("pub", message(1, "a")).send("pub", message(1, "b")), Violating},
		"a Topic Alias without a limit": {subscribed().send("pub", message(1, "a", wire.Property{ID: wire.TopicAlias, Int: 1})), Violating},
		"an acknowledgement that the trace leaves out": {
			subscribed().send("pub", message(1, "a")).note("", wire.NoteRemark).send("pub", message(1, "b")), Conforming,
		},
	} {
		if got := Describe(c.exchange.lose().fails(anyLoss, "check")).Peer; got != c.want {
			t.Errorf("%s: the client is %s, want %s", name, got, c.want)
		}
	}
}

func TestAViolationAfterTheFaultDoesNotCount(t *testing.T) {
	x := subscribed().lose().send("pub", wire.Publish{Topic: "t/#"})
	if got := Describe(x.fails(anyLoss, "check")).Peer; got != Conforming {
		t.Errorf("the client is %s", got)
	}
}

func TestOneConformingCheckMakesAFindingConforming(t *testing.T) {
	invalid := subscribed().send("pub", wire.Publish{Topic: "t/#"}).lose().fails(anyLoss, "invalid")
	if got := ImpactOf([]Violation{invalid, subscribed().lose().fails(anyLoss, "plain")}).Peer; got != Conforming {
		t.Errorf("the client is %s", got)
	}
}

func TestTheGuaranteesFollowFromStatementAndExchange(t *testing.T) {
	shared := wire.Subscribe{ID: 2, Subscriptions: []wire.Subscription{{Filter: "$share/g/t", QoS: 1}}}
	lose := func(p wire.Packet) *exchange { return subscribed().send("pub", p).trigger().missing("sub", "PUBLISH") }
	withWill := wire.Connect{ClientID: "w", Will: &wire.Will{Topic: "t", QoS: 1}}
	firstWithDup := message(1, "last")
	firstWithDup.Dup = true
	for want, v := range map[string]Violation{
		"[qos1]":        subscribed().lose().fails(anyLoss, "a"),
		"[qos2]":        lose(wire.Publish{QoS: 2, ID: 1, Topic: "t"}).fails(anyLoss, "a"),
		"[messages]":    lose(wire.Publish{Topic: "t"}).fails(anyLoss, "a"),
		"[qos1 shared]": subscribed().send("sub", shared).lose().fails(anyLoss, "a"),
		"[wills]":       subscribed().send("w", withWill).trigger().missing("sub", "PUBLISH").fails("v5/MQTT-3.1.2-8", "a"),
		"[order]":       subscribed().deliverWrongly().fails("v5/MQTT-4.6.0-5", "a"),
		// The statement is in the section on QoS 1, but no message is lost.
		"[retransmission]": subscribed().send("pub", message(9, "last")).trigger().receive("sub", firstWithDup).wrong().
			fails("v5/MQTT-4.3.2-2", "a"),
		"[validation]": subscribed().send("pub", wire.Publish{Topic: "t/#"}).trigger().missing("pub", record.Close).
			fails("v5/MQTT-3.3.2-2", "a"),
		"[protocol]": subscribed().send("pub", wire.Pingreq{}).trigger().missing("pub", "PINGRESP").fails("v5/MQTT-3.12.4-1", "a"),
	} {
		if got := fmt.Sprint(Describe(v).Guarantees); got != want {
			t.Errorf("%s: got %s, want %s", v.Statement, got, want)
		}
	}
}

func TestTheExceptionsNameCausesThatExist(t *testing.T) {
	ids := slices.Concat(refusalsOfValidInput, duplicating)
	for id := range guaranteeOfCause {
		ids = append(ids, id)
	}
	for _, about := range causesAbout {
		ids = append(ids, about...)
	}
	for _, id := range ids {
		_, ofClient := clientCauses()[id]
		if !ofClient && !slices.ContainsFunc(causes(), func(c *cause) bool { return c.id == id }) {
			t.Errorf("no cause is called %s", id)
		}
	}
}
