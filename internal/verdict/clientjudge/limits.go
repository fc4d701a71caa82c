package clientjudge

import (
	"fmt"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The rules on the limits that CONNACK announces. QoS, RETAIN and the size of a message are what the
// application has asked for, so those rules only warn.
var (
	ReceiveMaximum         = Must("exceeds-receive-maximum", "", "MQTT-3.3.4-7 MQTT-4.9.0-2")
	ReceiveMaximumOnResume = Must("exceeds-receive-maximum-on-resume", "", "MQTT-3.3.4-7 MQTT-4.9.0-2")
	InitialQuota           = Must("exceeds-receive-maximum", "", "MQTT-4.9.0-1")
	MaximumQoS             = Should("exceeds-maximum-qos", "", "MQTT-3.2.2-11")
	RetainAvailable        = Should("retains-though-unavailable", "", "MQTT-3.2.2-14")
	MaximumPacketSize      = Should("exceeds-maximum-packet-size", "", "MQTT-3.2.2-15")

	AliasAllowed       = Must("alias-not-allowed", "", "MQTT-3.2.2-18")
	AliasWithinMaximum = Must("alias-above-maximum", "", "MQTT-3.2.2-17 MQTT-3.3.2-9")
	AliasPerConnection = Must("alias-of-earlier-connection", "", "3.3.2.3.4-alias-unknown")
	aliasKnown         = Must("alias-never-set", "", "3.3.2.3.4-alias-unknown")
)

// placed is a property in a type of packet.
type placed struct {
	packet   wire.Type
	property wire.PropertyID
}

func leftOut(id string) Rule { return Must("oversized-optional-properties", "", id) }

// leftOutRules say that a property is left out of a packet that would otherwise be too large.
var leftOutRules = map[placed]Rule{
	{wire.PUBACK, wire.ReasonString}: leftOut("MQTT-3.4.2-2"), {wire.PUBACK, wire.UserProperty}: leftOut("MQTT-3.4.2-3"),
	{wire.PUBREC, wire.ReasonString}: leftOut("MQTT-3.5.2-2"), {wire.PUBREC, wire.UserProperty}: leftOut("MQTT-3.5.2-3"),
	{wire.PUBREL, wire.ReasonString}: leftOut("MQTT-3.6.2-2"), {wire.PUBREL, wire.UserProperty}: leftOut("MQTT-3.6.2-3"),
	{wire.PUBCOMP, wire.ReasonString}: leftOut("MQTT-3.7.2-2"), {wire.PUBCOMP, wire.UserProperty}: leftOut("MQTT-3.7.2-3"),
	{wire.DISCONNECT, wire.ReasonString}: leftOut("MQTT-3.14.2-3"),
	{wire.DISCONNECT, wire.UserProperty}: leftOut("MQTT-3.14.2-4"),
}

// LeftOut returns the rules on the Reason String and the User Properties of some types of packets.
func LeftOut(types ...wire.Type) (rules []Rule) {
	for _, t := range types {
		rules = append(rules, leftOutRules[placed{t, wire.ReasonString}], leftOutRules[placed{t, wire.UserProperty}])
	}
	return rules
}

// limit returns a number that CONNACK has announced, if it binds the current packet.
func (j *judge) limit(id wire.PropertyID) (uint32, bool) {
	p, announced := j.conn.limits.First(id)
	return p.Int, announced && j.knowsConnack()
}

func (j *judge) withinSize() {
	e := j.event
	limit, limited := j.limit(wire.MaximumPacketSize)
	fits := len(e.Raw) <= int(limit)
	expected := fmt.Sprintf("no packet is larger than the server's Maximum Packet Size of %d bytes", limit)
	observed := fmt.Sprintf("%s has %d bytes", e.Type(), len(e.Raw))
	blamed := false
	for _, property := range []wire.PropertyID{wire.ReasonString, wire.UserProperty} {
		d := placed{e.Type(), property}
		rule, optional := leftOutRules[d]
		_, has := wire.PropertiesOf(e.Packet).First(property)
		j.diagnosed[d] = j.diagnosed[d] || has
		if optional && limited && j.diagnosed[d] {
			blamed = !j.require(rule, fits || !has, expected, observed+", with a "+property.String(),
				j.conn.connack.ID) || blamed
		}
	}
	if limited && !blamed && (!fits || e.Type() == wire.PUBLISH) {
		j.require(MaximumPacketSize, fits, expected, observed, j.conn.connack.ID)
	}
}

// withinFeatures judges a PUBLISH by what the server has said that it supports.
func (j *judge) withinFeatures(p wire.Publish) {
	connack := j.conn.connack.ID
	if highest, ok := j.limit(wire.MaximumQoS); ok {
		j.require(MaximumQoS, uint32(p.QoS) <= highest,
			fmt.Sprintf("no PUBLISH exceeds the server's Maximum QoS of %d", highest),
			fmt.Sprintf("the client published at QoS %d", p.QoS), connack)
	}
	if available, ok := j.limit(wire.RetainAvailable); ok && available == 0 {
		j.require(RetainAvailable, !p.Retain, "no PUBLISH has RETAIN 1 after Retain Available 0",
			"the client published with RETAIN 1", connack)
	}
	if j.Version == wire.V5 {
		j.withinAliases(p)
	}
}

func (j *judge) withinAliases(p wire.Publish) {
	property, aliased := p.Properties.First(wire.TopicAlias)
	alias, connack := property.Int, j.conn.connack.ID
	used := fmt.Sprintf("the client used Topic Alias %d", alias)
	switch highest := j.conn.limits.Number(wire.TopicAliasMaximum, 0); {
	case !j.knowsConnack():
	case highest == 0:
		j.require(AliasAllowed, !aliased, "no PUBLISH has a Topic Alias, since CONNACK allows none", used, connack)
	case aliased:
		j.require(AliasWithinMaximum, alias <= highest,
			fmt.Sprintf("no Topic Alias exceeds the server's Topic Alias Maximum of %d", highest), used, connack)
	}
	if !aliased || alias == 0 {
		return
	}
	if p.Topic != "" {
		j.conn.aliases[alias] = j.event.ID
	}
	rule := aliasKnown
	if j.oldAliases[alias] != 0 {
		rule = AliasPerConnection
	}
	j.require(rule, j.conn.aliases[alias] != 0, "a Topic Alias is set on a connection before it replaces a Topic Name",
		used+", which this connection has not set", j.oldAliases[alias])
}

// withinQuota judges a PUBLISH that adds to the messages in flight on this connection. The server counts a
// flow as ended before the client can, so the client's own count is never lower.
func (j *judge) withinQuota(resent bool) {
	limit, limited := j.limit(wire.ReceiveMaximum)
	open := j.inFlight(func(f *flow) bool { return f.conn == j.event.Conn })
	if !limited || open < int(limit) {
		return
	}
	rule := ReceiveMaximum
	if resent { // its initial quota may be right, and retransmissions bypass it
		rule = ReceiveMaximumOnResume
	} else if !j.conn.acknowledged {
		rule = rule.And(InitialQuota)
	}
	j.require(rule, open == int(limit), fmt.Sprintf("no more messages are in flight than the server's Receive Maximum of %d", limit),
		fmt.Sprintf("%d messages were in flight", open), j.conn.connack.ID)
}
