package probe

import (
	"cmp"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/base/retainrate"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Address returns what wire.Dial needs to connect to the target.
func (t Target) Address() wire.Address {
	a := wire.Address{URL: t.URL, TLS: t.TLS, Headers: t.Headers, TopicPrefix: t.TopicPrefix, IDPrefix: t.IDPrefix}
	network.Set(&a, network.Of(&t))
	retainrate.Set(&a, retainrate.Of(&t))
	return a
}

// TopicRoot returns the levels that all ordinary topics begin with, and a slash.
func (t Target) TopicRoot() string { return cmp.Or(t.TopicPrefix, "mqttcheck/") }

// IDRoot returns how all ordinary Client Identifiers begin.
func (t Target) IDRoot() string { return cmp.Or(t.IDPrefix, "mc") }
