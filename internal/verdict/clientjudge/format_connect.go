package clientjudge

import (
	"encoding/binary"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The rules on the format of CONNECT.
var (
	ProtocolName     = Must("wrong-protocol-name", "MQTT-3.1.2-1", "MQTT-3.1.2-1")
	reservedFlag     = Must("invalid-connect-flags", "MQTT-3.1.2-3", "3.1.2.3-reserved-flag-malformed")
	NoWillNoQoS      = Must("invalid-connect-flags", "MQTT-3.1.2-11 MQTT-3.1.2-13", "MQTT-3.1.2-11")
	NoWillNoRetain   = Must("invalid-connect-flags", "MQTT-3.1.2-11 MQTT-3.1.2-15", "MQTT-3.1.2-13")
	WillQoS          = Must("invalid-connect-flags", "MQTT-3.1.2-14", "MQTT-3.1.2-12")
	PasswordWithUser = Must("invalid-connect-flags", "MQTT-3.1.2-22", "")
	CleanWithoutID   = Must("invalid-connect-flags", "MQTT-3.1.3-7", "")

	PayloadFields   = Must("connect-payload-and-flags-differ", "MQTT-3.1.3-1", "MQTT-3.1.3-1")
	HasClientID     = Must("connect-payload-and-flags-differ", "MQTT-3.1.3-3", "MQTT-3.1.3-3")
	HasWill         = Must("connect-payload-and-flags-differ", "MQTT-3.1.2-9", "MQTT-3.1.2-9")
	HasUserName     = Must("connect-payload-and-flags-differ", "MQTT-3.1.2-19", "MQTT-3.1.2-17")
	HasPassword     = Must("connect-payload-and-flags-differ", "MQTT-3.1.2-21", "MQTT-3.1.2-19")
	LacksUserName   = Must("connect-payload-and-flags-differ", "MQTT-3.1.2-18", "MQTT-3.1.2-16")
	LacksPassword   = Must("connect-payload-and-flags-differ", "MQTT-3.1.2-20", "MQTT-3.1.2-18")
	ClientIDString  = Must(invalidString, "MQTT-3.1.3-4", "MQTT-3.1.3-4")
	WillTopicString = Must(invalidString, "MQTT-3.1.3-10", "MQTT-3.1.3-11")
	UserNameString  = Must(invalidString, "MQTT-3.1.3-11", "MQTT-3.1.3-12")
)

// Where the fields of CONNECT are in its body, after the Protocol Name "MQTT".
const (
	levelAt  = 6
	flagsAt  = 7
	headerAt = 10 // the end of the Keep Alive
)

// The bits of the Connect Flags.
const (
	flagWill       = 0x04
	flagsWillQoS   = 0x18
	flagWillRetain = 0x20
	flagPassword   = 0x40
	flagUserName   = 0x80
)

// ConnectFlags returns those of a CONNECT that parses.
func ConnectFlags(raw []byte) byte {
	body := wire.Body(raw)
	return body[2+int(binary.BigEndian.Uint16(body))+1]
}

func (j *judge) connectFields(p wire.Connect) {
	flags := ConnectFlags(j.event.Raw)
	j.require(ProtocolName, p.ProtocolName == "MQTT", `the Protocol Name is "MQTT"`, "CONNECT has another name")
	if p.ReservedFlag {
		j.require(reservedFlag, false, "the reserved bit of the Connect Flags is 0", "it is 1")
	}
	j.apply(PayloadFields, HasClientID)
	j.text("the Client Identifier", p.ClientID, ClientIDString)
	if p.ClientID == "" {
		j.require(CleanWithoutID, p.CleanStart, "a CONNECT with an empty Client Identifier has CleanSession 1",
			"it has CleanSession 0")
	}
	j.properties(wire.CONNECT, p.Properties)

	if w := p.Will; w != nil {
		j.apply(HasWill)
		j.require(WillQoS, w.QoS < 3, "the Will QoS is 0, 1 or 2", "it is 3")
		j.topicName("the Will Topic", w.Topic, WillTopicString, NoWildcardInName)
		j.properties(willProperties, w.Properties)
	} else {
		j.require(NoWillNoQoS, flags&flagsWillQoS == 0, "the Will QoS is 0 if the Will Flag is 0", "it is not 0")
		j.require(NoWillNoRetain, flags&flagWillRetain == 0, "Will Retain is 0 if the Will Flag is 0", "it is 1")
	}
	if p.Username != nil {
		j.apply(HasUserName)
		j.text("the User Name", *p.Username, UserNameString)
	} else {
		j.apply(LacksUserName)
		j.require(PasswordWithUser, p.Password == nil, "the Password Flag is 0 if the User Name Flag is 0", "it is 1")
	}
	if p.Password != nil {
		j.apply(HasPassword)
	} else {
		j.apply(LacksPassword)
	}
}

// connectPayload judges a CONNECT that does not parse. It follows the flags through the payload, to the first
// field that is missing or surplus.
func (j *judge) connectPayload() {
	const expected = "the payload of CONNECT has the fields that its flags announce, and no others"
	body := wire.Body(j.event.Raw)
	if len(body) < headerAt {
		j.require(WholeFields, false, "CONNECT has a whole variable header", j.event.Err.Error())
		return
	}
	flags, rest := body[flagsAt], cursor(body[headerAt:])
	skipProperties := func() bool { return j.Version != wire.V5 || rest.skipProperties() }
	var rule Rule
	var observed string
	switch {
	case !skipProperties():
		rule, observed = WholeFields, "the properties reach beyond the packet"
	case !rest.skipField():
		rule, observed = HasClientID, "the Client Identifier is missing"
	case flags&flagWill != 0 && !(skipProperties() && rest.skipField() && rest.skipField()):
		rule, observed = HasWill, "the Will Flag is 1, but the will is missing or incomplete"
	case flags&flagUserName != 0 && !rest.skipField():
		rule, observed = HasUserName, "the User Name Flag is 1, but the payload ends before a User Name"
	case flags&flagPassword != 0 && !rest.skipField():
		rule, observed = HasPassword, "the Password Flag is 1, but the payload ends before a Password"
	case len(rest) == 0:
		rule, observed = WholeFields, j.event.Err.Error()
	case !rest.skipField() || len(rest) > 0 || flags&flagUserName != 0 && flags&flagPassword != 0:
		rule, observed = PayloadFields, "the payload goes on after the last announced field"
	case flags&flagUserName == 0:
		rule, observed = LacksUserName, "the User Name Flag is 0, but the payload has a further field"
	default:
		rule, observed = LacksPassword, "the Password Flag is 0, but the payload has a further field"
	}
	j.require(rule, false, expected, observed)
}

// cursor is the unread rest of a packet.
type cursor []byte

func (c *cursor) skip(n int) bool {
	if n > len(*c) {
		return false
	}
	*c = (*c)[n:]
	return true
}

func (c *cursor) skipField() bool { return len(*c) >= 2 && c.skip(2+int(binary.BigEndian.Uint16(*c))) }

func (c *cursor) skipProperties() bool {
	n, used, err := wire.Varint(*c)
	return err == nil && c.skip(used+n)
}
