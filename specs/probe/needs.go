package probe

// Feature is something that a check may need of the broker.
type Feature string

// The features of a broker's profile.
const (
	QoS1              Feature = "qos1"
	QoS2              Feature = "qos2"
	Sessions          Feature = "sessions" // they outlive their connection, and queue messages
	Retain            Feature = "retain"
	Wills             Feature = "wills"
	Wildcards         Feature = "wildcard"
	Shared            Feature = "shared"
	SubscriptionIDs   Feature = "subscription-ids"
	NoLocal           Feature = "no-local"
	RetainAsPublished Feature = "retain-as-published"
	RetainHandling    Feature = "retain-handling"
	TopicAliases      Feature = "topic-aliases" // set by the client
)

// Support is how a broker has a Feature.
type Support struct {
	State SupportState `json:"state"`
	// Seen says what showed that it is absent or broken.
	Seen string `json:"seen,omitempty"`
	// Statement is the one that a broken feature violates.
	Statement string `json:"statement,omitempty"`
}

// SupportState tells whether a Feature can be built on.
type SupportState string

// The states of a Feature.
const (
	Works  SupportState = "works"
	Absent SupportState = "absent" // as the specification permits
	Broken SupportState = "broken" // missing without being announced so
)

// Require ends the check unless the broker has the features.
func (b *Broker) Require(features ...Feature) {
	for _, f := range features {
		b.Lacking(string(f))
	}
}
