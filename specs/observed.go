package specs

import (
	"fmt"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// observed is something that a broker did: as a token for probe.ObserveChoice,
// which never changes once released, and in words, which may.
type observed struct{ choice, text string }

func (o observed) String() string { return o.text }

// then adds what happened next.
func (o observed) then(next observed) observed {
	return observed{o.choice + "-" + next.choice, o.text + ", and " + next.text}
}

// after puts the beginning of a sentence before the words.
func (o observed) after(beginning string) observed { return observed{o.choice, beginning + o.text} }

// portion is the choice for n of a total: none, some or all.
func portion(n, total int) string { return either(n == 0, "none", either(n < total, "some", "all")) }

// codesChoice is the choice for a packet with its codes, such as suback-0x87.
func codesChoice(kind wire.Type, codes ...byte) string {
	if len(codes) == 0 {
		return packetLevel(kind)
	}
	return packetLevel(kind) + "-" + codeList(codes, "-")
}

// codeList writes codes in hexadecimal.
func codeList(codes []byte, separator string) string {
	list := make([]string, len(codes))
	for i, code := range codes {
		list[i] = fmt.Sprintf("0x%02x", code)
	}
	return strings.Join(list, separator)
}
