package campaign

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/auth"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// shortest password that is looked for: a shorter one may appear anywhere.
const shortest = 4

// secrets returns what is masked wherever it stands. A user name is not: it is often a word
// of the broker's stack, by which a crash is known.
func (c *campaign) secrets() []string {
	addresses := []wire.Address{c.o.Address, *cmp.Or(c.o.Against, &wire.Address{})}
	var logins auth.Methods
	for _, l := range []*play.Login{c.o.Login, c.o.AsOther} {
		if l != nil {
			methods, _ := l.Enhanced.(auth.Methods)
			logins = append(append(logins, methods...), auth.Method{Username: l.Username, Password: l.Password})
		}
	}
	_, proofs := auth.Secrets(addresses, logins)
	return slices.DeleteFunc(proofs, func(s string) bool { return len(s) < shortest })
}

// hide takes the secrets out of what a broker said, in words or bytes: one may
// repeat what it was told.
func (c *campaign) hide(text string) string {
	for _, secret := range c.secrets() {
		text = strings.ReplaceAll(text, secret, "***")
		text = strings.ReplaceAll(text, fmt.Sprintf("% x", secret), "**")
		text = wire.NewPrivateTrace(wire.Privacy{Secrets: []string{secret}}).Redact(text) // hex, base64
	}
	return text
}

// mask is hide for the bytes of a packet, whose length stays.
func (c *campaign) mask(raw []byte) []byte {
	for _, secret := range c.secrets() {
		for _, form := range []string{secret, hex.EncodeToString([]byte(secret)), base64.RawStdEncoding.EncodeToString([]byte(secret))} {
			raw = bytes.ReplaceAll(raw, []byte(form), bytes.Repeat([]byte("*"), len(form)))
		}
	}
	return raw
}

// broker is how findings name the broker.
func (c *campaign) broker() string {
	if c.o.Broker != "" {
		return c.o.Broker
	}
	return c.o.Address.URL
}
