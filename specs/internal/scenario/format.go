package scenario

import (
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Either returns yes if the condition holds, and otherwise no.
func Either[T any](condition bool, yes, no T) T {
	if condition {
		return yes
	}
	return no
}

func Digit(n byte) string { return string('0' + rune(n)) }

// Hex writes a byte as the specification does.
func Hex(b byte) string { return fmt.Sprintf("0x%02X", b) }

// Times is a number of times in words.
func Times(n int) Observed {
	switch n {
	case 0:
		return Observed{"none", "0 times"}
	case 1:
		return Observed{"once", "once"}
	case 2:
		return Observed{"twice", "twice"}
	}
	return Observed{"more-than-twice", fmt.Sprintf("%d times", n)}
}

// numberOf returns the number that a message has as its payload.
func numberOf(p wire.Publish) (n int) {
	_, _ = fmt.Sscan(p.Payload, &n)
	return max(n, 0)
}

func PacketName(kind wire.Type) string { return strings.ToLower(kind.String()) }

func SortedNames(clients []*probe.Client) []string {
	list := []string{}
	for _, c := range clients {
		list = append(list, c.Name())
	}
	return list
}

// FromHex reads bytes that are written in hexadecimal, with spaces.
func FromHex(text string) []byte {
	raw, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	if err != nil {
		panic(err)
	}
	return raw
}

// keyOf returns the first of the keys that belongs to the version of the broker.
func keyOf(b *probe.Broker, keys ...string) string {
	for _, key := range keys {
		if strings.HasPrefix(key, probe.Prefix(b.Version)+"/") {
			return key
		}
	}
	panic(fmt.Sprintf("none of %q is a statement of %s", keys, probe.Prefix(b.Version)))
}
