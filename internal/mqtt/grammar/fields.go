package grammar

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func bytesWhere(holds func(byte) bool) (list []byte) {
	for n := range 256 {
		if holds(byte(n)) {
			list = append(list, byte(n))
		}
	}
	return list
}

// ClientCodes returns the Reason Codes that a client may send in an acknowledgement or in
// DISCONNECT [sections 3.4.2.1 to 3.7.2.1, 3.14.2.1].
func ClientCodes(kind wire.Type) []byte {
	switch kind {
	case wire.PUBREL, wire.PUBCOMP:
		return []byte{0x00, 0x92}
	case wire.DISCONNECT:
		return []byte{0x00, 0x04, 0x80, 0x81, 0x82, 0x83, 0x90, 0x93, 0x94, 0x95, 0x96, 0x97, 0x98, 0x99}
	}
	return []byte{0x00, 0x80, 0x83, 0x87, 0x90, 0x91, 0x97, 0x99}
}

// UndefinedCodes returns the Reason Codes that an acknowledgement cannot have, whoever sends it.
func UndefinedCodes(kind wire.Type) []byte {
	const noMatchingSubscribers = 0x10
	defined := ClientCodes(kind)
	if kind == wire.PUBACK || kind == wire.PUBREC {
		defined = append(defined, noMatchingSubscribers)
	}
	return bytesWhere(func(code byte) bool { return !slices.Contains(defined, code) })
}

// WrongFlags returns the flags that the fixed header of a packet must not have [section 2.1.3 of
// MQTT 5.0, 2.2.2 of 3.1.1]. For PUBLISH they are those of QoS 3.
func WrongFlags(kind wire.Type) []byte {
	right := byte(0)
	switch kind {
	case wire.PUBLISH:
		return []byte{0b0110, 0b0111, 0b1110, 0b1111}
	case wire.PUBREL, wire.SUBSCRIBE, wire.UNSUBSCRIBE:
		right = 2
	}
	return bytesWhere(func(flags byte) bool { return flags < 16 && flags != right })
}

// UnknownLevels returns the protocol levels of no version. That leaves out MQTT 3.1, and the
// levels with the top bit by which bridges make themselves known.
func UnknownLevels() []byte {
	return bytesWhere(func(level byte) bool { return level&0x7f < 3 || level&0x7f > 5 })
}

// The Connect Flags [section 3.1.2.3].
const (
	flagReserved   = 0x01
	flagWill       = 0x04
	flagsWillQoS   = 0x18
	flagWillRetain = 0x20
	flagPassword   = 0x40
	flagUserName   = 0x80
)

// ConnectFlags are Connect Flags with one error.
type ConnectFlags struct {
	Flags     byte
	ID, Words string
	Violates  Statement
}

// WrongConnectFlags returns all Connect Flags with exactly one error.
func WrongConnectFlags() (list []ConnectFlags) {
	for n := range 256 {
		flags := byte(n)
		has := func(bits byte) bool { return flags&bits != 0 }
		var errors []ConnectFlags
		note := func(present bool, id, words string, violates Statement) {
			if present {
				errors = append(errors, ConnectFlags{flags, id, words, violates})
			}
		}
		note(has(flagReserved), "reserved", "the reserved flag", both("MQTT-3.1.2-3"))
		note(has(flagsWillQoS) && !has(flagWill), "will-qos", "a Will QoS but no Will Flag", Statement{"MQTT-3.1.2-13", "MQTT-3.1.2-11"})
		note(flags&flagsWillQoS == flagsWillQoS, "will-qos3", "Will QoS 3", Statement{"MQTT-3.1.2-14", "MQTT-3.1.2-12"})
		note(has(flagWillRetain) && !has(flagWill), "will-retain", "Will Retain but no Will Flag", Statement{"MQTT-3.1.2-15", "MQTT-3.1.2-13"})
		note(has(flagPassword) && !has(flagUserName), "password", "a Password but no User Name", Statement{V311: "MQTT-3.1.2-22"})
		if len(errors) == 1 {
			list = append(list, errors[0])
		}
	}
	return list
}

// Apply gives the flags to a CONNECT that has a will, a User Name and a Password, and removes
// those that the flags do not announce.
func (f ConnectFlags) Apply(c *wire.Connect) {
	c.FlagsOverride = &f.Flags
	if f.Flags&flagWill == 0 {
		c.Will = nil
	}
	if f.Flags&flagUserName == 0 {
		c.Username = nil
	}
	if f.Flags&flagPassword == 0 {
		c.Password = nil
	}
}
