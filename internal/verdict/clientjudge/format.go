package clientjudge

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The rules on the format of any packet.
var (
	reservedType    = Must("wrong-packet-type", "2.2.1-reserved-types", "2.1.2-packet-type-0")
	lengthBytes     = Must("malformed-packet", "2.2.3-remaining-length-max", "1.5.5-vbi-max-four-bytes")
	WholeFields     = Must("malformed-packet", "2.2.3-short-packet", "2.1.4-packet-shorter-than-fields")
	noSurplus       = Must("malformed-packet", "3.4-fixed-lengths", "2.1.4-surplus-bytes")
	emptyPingreq    = Must("malformed-packet", "3.12-pingreq-length", "3.12.1-pingreq-with-body")
	emptyDisconnect = Must("malformed-packet", "3.14-disconnect-length", "2.1.4-surplus-bytes")

	ShortestForm   = Must("overlong-integer", "", "MQTT-1.5.5-1")
	PropertyLength = Must("no-property-length", "", "MQTT-2.2.2-1")
	ReservedFlags  = Must("wrong-header-flags", "MQTT-2.2.2-1", "MQTT-2.1.3-1")
	NonZeroID      = Must("identifier-zero", "MQTT-2.3.1-1", "MQTT-2.2.1-3")
)

// FlagRules repeat ReservedFlags for one type of packet, whose flag bits are 0010.
var FlagRules = map[wire.Type]Rule{
	wire.PUBREL:      Must("wrong-header-flags", "MQTT-3.6.1-1", "MQTT-3.6.1-1"),
	wire.SUBSCRIBE:   Must("wrong-header-flags", "MQTT-3.8.1-1", "MQTT-3.8.1-1"),
	wire.UNSUBSCRIBE: Must("wrong-header-flags", "MQTT-3.10.1-1", "MQTT-3.10.1-1"),
}

// CodeRules say that a packet has one of the Reason Codes of its type.
var CodeRules = map[wire.Type]Rule{
	wire.PUBACK:     Must("undefined-reason-code", "", "MQTT-3.4.2-1"),
	wire.PUBREC:     Must("undefined-reason-code", "", "MQTT-3.5.2-1"),
	wire.PUBREL:     Must("undefined-reason-code", "", "MQTT-3.6.2-1"),
	wire.PUBCOMP:    Must("undefined-reason-code", "", "MQTT-3.7.2-1"),
	wire.DISCONNECT: Must("undefined-reason-code", "", "MQTT-3.14.2-1"),
	wire.AUTH:       Must("undefined-reason-code", "", "MQTT-3.15.2-1"),
}

// definedCodes has those of either side for DISCONNECT and AUTH: the statements do not separate them.
var definedCodes = map[wire.Type]string{
	wire.PUBACK:  "\x00\x10\x80\x83\x87\x90\x91\x97\x99",
	wire.PUBREC:  "\x00\x10\x80\x83\x87\x90\x91\x97\x99",
	wire.PUBREL:  "\x00\x92",
	wire.PUBCOMP: "\x00\x92",
	wire.AUTH:    "\x00\x18\x19",
	wire.DISCONNECT: "\x00\x04\x80\x81\x82\x83\x87\x89\x8b\x8c\x8d\x8e\x8f\x90\x93\x94\x95\x96\x97\x98\x99" +
		"\x9a\x9b\x9c\x9d\x9e\x9f\xa0\xa1\xa2",
}

var serverOnly = map[wire.Type]Rule{
	wire.CONNACK:  Must("wrong-packet-type", "2.2.1-server-only-types", "2.1.2-connack-from-client"),
	wire.SUBACK:   Must("wrong-packet-type", "2.2.1-server-only-types", "2.1.2-suback-from-client"),
	wire.UNSUBACK: Must("wrong-packet-type", "2.2.1-server-only-types", "2.1.2-unsuback-from-client"),
	wire.PINGRESP: Must("wrong-packet-type", "2.2.1-server-only-types", "2.1.2-pingresp-from-client"),
}

// wellFormed judges the format of the current packet, and tells whether its fields can be read.
func (j *judge) wellFormed() bool {
	e := j.event
	if !j.fixedHeader() {
		return false
	}
	if e.Type() == wire.PUBLISH && !j.publishWithoutID() {
		return false
	}
	if e.Err != nil {
		j.unreadable()
		return false
	}
	switch p := e.Packet.(type) {
	case wire.Connect:
		j.connectFields(p)
	case wire.Publish:
		j.publishFields(p)
	case wire.Subscribe:
		j.subscribeFields(p)
	case wire.Unsubscribe:
		j.unsubscribeFields(p)
	default:
		j.properties(e.Type(), wire.PropertiesOf(p))
		j.reasonCode()
	}
	j.shortestForm()
	return true
}

// fixedHeader tells whether the packet is one that a client may send.
func (j *judge) fixedHeader() bool {
	e, t := j.event, j.event.Type()
	rule, fromServer := serverOnly[t]
	switch {
	case e.Packet == nil:
		return j.require(lengthBytes, false, "a Remaining Length has at most four bytes", "it has more")
	case t == 0, t == wire.AUTH && j.Version == wire.V311:
		return j.require(reservedType, false, "no packet has a reserved type",
			fmt.Sprintf("the packet has type %d", byte(t)))
	case fromServer:
		return j.require(rule, false, "only a server sends "+t.String(), "the client sent it")
	case t != wire.PUBLISH:
		rule, due := ReservedFlags, byte(0)
		if own, ok := FlagRules[t]; ok {
			rule, due = rule.And(own), 2
		}
		j.require(rule, e.Raw[0]&0x0f == due, fmt.Sprintf("the flag bits of %s are %04b", t, due),
			fmt.Sprintf("they are %04b", e.Raw[0]&0x0f))
	}
	return true
}

// unreadable judges a packet whose fields do not fill its Remaining Length.
func (j *judge) unreadable() {
	e := j.event
	_, short := e.Packet.(wire.Frame)
	expected := fmt.Sprintf("%s has the fields of its type and nothing else", e.Type())
	rule := noSurplus
	switch {
	case j.lacksPropertyLength():
		j.require(PropertyLength, false, e.Type().String()+" has a Property Length even without properties", "it has none")
		return
	case e.Type() == wire.CONNECT:
		j.connectPayload()
		return
	case short:
		rule = WholeFields
	case e.Type() == wire.PINGREQ:
		rule = emptyPingreq
	case e.Type() == wire.DISCONNECT:
		rule = emptyDisconnect
	}
	j.require(rule, false, expected, e.Err.Error())
}

// lacksPropertyLength tells whether a packet that does not parse in MQTT 5.0 is one of MQTT 3.1.1.
func (j *judge) lacksPropertyLength() bool {
	first, body := j.event.Raw[0], wire.Body(j.event.Raw)
	if j.Version != wire.V5 {
		return false
	}
	if j.event.Type() == wire.CONNECT && len(body) > levelAt {
		body[levelAt] = byte(wire.V311)
	}
	older, err := wire.Parse(first, body, wire.V311)
	switch p := older.(type) {
	case wire.Connect, wire.Subscribe, wire.Unsubscribe:
		return err == nil
	case wire.Publish: // any bytes would do as its payload
		_, isEcho := j.delivered[p.Payload]
		return isEcho || p.Payload == ""
	}
	return false
}

// shortestForm judges the Variable Byte Integers. The encoder writes each in its shortest form, and differs
// otherwise only in leaving out a Reason Code of 0.
func (j *judge) shortestForm() {
	e := j.event
	body := wire.Body(e.Raw)
	inHeader := !bytes.Equal(wire.WithBody(e.Raw, body), e.Raw)
	inBody := len(body) > 3 && len(e.Packet.Append(nil, j.Version)) < len(e.Raw)
	j.require(ShortestForm, !inHeader && !inBody, "each Variable Byte Integer has its shortest form",
		"one in "+e.Type().String()+" has more bytes than it needs")
	if slices.Contains([]wire.Type{wire.CONNECT, wire.PUBLISH, wire.SUBSCRIBE, wire.UNSUBSCRIBE}, e.Type()) {
		j.apply(PropertyLength)
	}
}

func (j *judge) reasonCode() {
	t := j.event.Type()
	for _, code := range wire.Codes(j.event.Packet) {
		j.require(CodeRules[t], slices.Contains([]byte(definedCodes[t]), code),
			t.String()+" has a Reason Code that is defined for it",
			"it has "+words.Code(t.String(), code, true))
	}
}

func (j *judge) nonZeroID(id uint16) {
	j.require(NonZeroID, id != 0, j.event.Type().String()+" has a Packet Identifier above 0", "it has Packet Identifier 0")
}
