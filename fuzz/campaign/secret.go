package campaign

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// shortest password that is looked for: a shorter one may stand anywhere.
const shortest = 4

// hide takes the passwords out of what a broker said, in words or bytes: one may
// repeat what it was told.
func (c *campaign) hide(text string) string {
	for _, l := range []*play.Login{c.o.Login, c.o.AsOther} {
		if l != nil && len(l.Password) >= shortest {
			text = strings.ReplaceAll(text, l.Password, "***")
			text = strings.ReplaceAll(text, fmt.Sprintf("% x", l.Password), "**")
			text = wire.NewPrivateTrace(wire.Privacy{Secrets: []string{l.Password}}).Redact(text) // hex, base64
		}
	}
	return text
}

// mask is hide for the bytes of a packet, whose length stays.
func (c *campaign) mask(raw []byte) []byte {
	for _, l := range []*play.Login{c.o.Login, c.o.AsOther} {
		if l != nil && len(l.Password) >= shortest {
			for _, form := range []string{l.Password, hex.EncodeToString([]byte(l.Password)), base64.RawStdEncoding.EncodeToString([]byte(l.Password))} {
				raw = bytes.ReplaceAll(raw, []byte(form), bytes.Repeat([]byte("*"), len(form)))
			}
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
