// Package setup names what checks may need beyond a broker's address, and words how a
// user provides it.
package setup

import (
	"fmt"
	"slices"
	"strconv"
)

// Variant is a configuration of the broker that some checks need.
type Variant struct {
	Name string
	// Does completes "a broker that".
	Does string
	// Property is the one of CONNACK that shows the configuration, if any, by a value from
	// Least to Most.
	Property    string
	Least, Most uint64
}

// The variants that are treated on their own.
const (
	Users       = "users"
	Auth        = "auth"
	Redirects   = "redirects"
	NoWildcards = "no-wildcards"
	MaxQoS0     = "max-qos-0"
	MaxQoS1     = "max-qos-1"
	NoAliases   = "no-topic-aliases"
	WebSocket   = "ws"
	TLS         = "tls"
)

// Variants are all that checks ask for.
var Variants = []Variant{
	announcing(MaxQoS0, "Maximum QoS", 0),
	announcing(MaxQoS1, "Maximum QoS", 1),
	announcing("no-retain", "Retain Available", 0),
	announcing(NoWildcards, "Wildcard Subscription Available", 0),
	announcing("no-shared", "Shared Subscription Available", 0),
	announcing("no-subscription-ids", "Subscription Identifiers Available", 0),
	{NoAliases, "announces Topic Alias Maximum 0, or none", "Topic Alias Maximum", 0, 0},
	{"small-packets", "announces a Maximum Packet Size of at most 1 MiB", "Maximum Packet Size", 1, 1 << 20},
	{"small-window", "announces a Receive Maximum of at most 100", "Receive Maximum", 1, 100},
	{Name: "no-assigned-ids", Does: "refuses an empty Client Identifier"},
	{Name: "overlap-each", Does: "sends a copy of a message for each matching subscription"},
	{Name: Redirects, Does: "refuses each client with a Server Reference"},
	{Name: Users, Does: "checks passwords"},
	{Name: Auth, Does: "offers enhanced authentication"},
	{Name: WebSocket, Does: "listens on WebSocket"},
	{Name: TLS, Does: "listens on TLS"},
}

func announcing(name, property string, value uint64) Variant {
	return Variant{name, fmt.Sprintf("announces %s %d", property, value), property, value, value}
}

// Contradiction says how the properties of a CONNACK, by their names, contradict a variant
// that has a Property. It continues "the variant NAME", and is empty if they do not.
func (v Variant) Contradiction(announced map[string]string) string {
	text, given := announced[v.Property]
	switch value, _ := strconv.ParseUint(text, 10, 32); {
	case !given && v.Name != NoAliases:
		return "has no " + v.Property + " in its CONNACK"
	case value < v.Least || value > v.Most:
		return fmt.Sprintf("announces %s %d", v.Property, value)
	}
	return ""
}

// VariantNames returns the names of the Variants.
func VariantNames() []string {
	names := make([]string, len(Variants))
	for i, v := range Variants {
		names[i] = v.Name
	}
	return names
}

// VariantNamed returns the Variant with a name. A check outside this module may ask for one
// that is not known here.
func VariantNamed(name string) (_ Variant, known bool) {
	i := slices.Index(VariantNames(), name)
	if i < 0 {
		return Variant{Name: name, Does: fmt.Sprintf("is configured as %q", name)}, false
	}
	return Variants[i], true
}
