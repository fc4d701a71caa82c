// Package label has the Ginkgo labels that the checks give and the engine reads.
package label

// Timing is for a check that waits for time to pass.
const Timing = "timing"

// Deep is for a check that runs only at the greatest depth.
const Deep = "deep"

// Disruptive is for a check that can stall or end the broker or the client under test.
const Disruptive = "disruptive"

// These say why a check is Serial.
const (
	// KillsBrokers is for a check that is known to kill some brokers. It runs last of all, and strictly alone.
	KillsBrokers = "kills-brokers"
	// SubscribesToAll is for a check with a Topic Filter that matches the topics of other checks.
	SubscribesToAll = "subscribes-to-all"
)

// The labels of a client check begin so for a statement that it watches, and for a premise.
const (
	Watches     = "watches:"
	ClientNeeds = "client-needs:"
)
