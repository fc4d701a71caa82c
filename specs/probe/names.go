package probe

import (
	"cmp"
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Address returns what wire.Dial needs to connect to the target.
func (t Target) Address() wire.Address {
	return wire.Address{URL: t.URL, TLS: t.TLS, Headers: t.Headers, TopicPrefix: t.TopicPrefix, IDPrefix: t.IDPrefix}
}

// TopicRoot returns the levels that all ordinary topics begin with, and a slash.
func (t Target) TopicRoot() string { return cmp.Or(t.TopicPrefix, "mqttcheck/") }

// IDRoot returns how all ordinary Client Identifiers begin.
func (t Target) IDRoot() string { return cmp.Or(t.IDPrefix, "mc") }

// Tokens returns what may be a credential in the headers and in the addresses of the target.
func (t Target) Tokens() []string {
	tokens := t.Address().Tokens()
	for _, url := range slices.Concat(t.Also, t.Nodes, slices.Collect(maps.Values(t.Variants))) {
		tokens = append(tokens, wire.Address{URL: url}.Tokens()...)
	}
	return tokens
}
