package campaign

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// shortest password that is looked for: a shorter one may stand anywhere.
const shortest = 4

// secrets returns the passwords, and the tokens in the addresses.
func (c *campaign) secrets() []string {
	list := c.o.Address.Tokens()
	if c.o.Against != nil {
		list = append(list, c.o.Against.Tokens()...)
	}
	for _, l := range []*play.Login{c.o.Login, c.o.AsOther} {
		if l == nil {
			continue
		}
		list = append(list, l.Password)
		if methods, ok := l.Enhanced.(interface{ Secrets() []string }); ok {
			list = append(list, methods.Secrets()...)
		}
	}
	return slices.DeleteFunc(list, func(s string) bool { return len(s) < shortest })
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
