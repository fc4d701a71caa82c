// Package setup names what checks may need beyond a broker's address, and words how a
// user provides it.
package setup

import "slices"

// Variant is a configuration of the broker that some checks need.
type Variant struct {
	Name string
	// Does completes "a broker that".
	Does string
}

// The variants that need more than an address.
const (
	Users = "users"
	Auth  = "auth"
)

// Variants are all that checks ask for.
var Variants = []Variant{
	{"max-qos-0", "announces Maximum QoS 0"},
	{"max-qos-1", "announces Maximum QoS 1"},
	{"no-retain", "announces Retain Available 0"},
	{"no-wildcards", "announces Wildcard Subscription Available 0"},
	{"no-shared", "announces Shared Subscription Available 0"},
	{"no-subscription-ids", "announces Subscription Identifiers Available 0"},
	{"no-topic-aliases", "announces Topic Alias Maximum 0, or none"},
	{"small-packets", "announces a Maximum Packet Size between 512 bytes and 1 MiB"},
	{"small-window", "announces a Receive Maximum of at most 100"},
	{"no-assigned-ids", "refuses an empty Client Identifier"},
	{"overlap-each", "sends a copy of a message for each matching subscription"},
	{"redirects", "refuses each client with a Server Reference"},
	{Users, "checks passwords"},
	{Auth, "offers enhanced authentication"},
	{"ws", "listens on WebSocket"},
	{"tls", "listens on TLS"},
}

// VariantNames returns the names of the Variants.
func VariantNames() []string {
	names := make([]string, len(Variants))
	for i, v := range Variants {
		names[i] = v.Name
	}
	return names
}

// VariantNamed returns the Variant with a name.
func VariantNamed(name string) (Variant, bool) {
	i := slices.Index(VariantNames(), name)
	if i < 0 {
		return Variant{}, false
	}
	return Variants[i], true
}
