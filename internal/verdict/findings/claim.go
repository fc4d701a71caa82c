package findings

import "github.com/mqttcheck/mqttcheck/internal/verdict/record"

// Claim is what the title of a violation says about the broker. A reproducer may assert that, and nothing else.
type Claim struct {
	// Cause is the id that a finding with this violation alone would have.
	Cause string
	// Aspects are the respects in which a packet of the broker is wrong, the most telling first. Each is
	// the name of a field as a script has it, or one of the constants below.
	Aspects []string
}

// The aspects that are no fields.
const (
	Presence = "packet" // the packet was not due, or not yet
	Count    = "count"  // there are too many packets of its type
	Order    = "order"  // it arrives after a message that it should precede
	Encoding = "bytes"  // its bytes violate a rule of the format
)

// ClaimOf returns the claim of a violation. It reads the Statement, the Identity and the Trace.
func ClaimOf(v Violation) Claim {
	o := newOffence(v)
	c := Claim{Cause: o.cause.id, Aspects: o.cause.asserts}
	switch {
	case o.act == record.Refuses, o.act == record.Accepts:
		c.Aspects = []string{Presence}
	case len(c.Aspects) > 0:
	case v.Identity.Rule == record.PacketFormat:
		c.Aspects = []string{Encoding}
	default:
		c.Aspects = []string{Presence}
	}
	return c
}
