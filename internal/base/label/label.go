// Package label has the Ginkgo labels that tell the scheduler why a check is Serial.
package label

const (
	// KillsBrokers is for a check that is known to kill some brokers. It runs last of all, and strictly alone.
	KillsBrokers = "kills-brokers"
	// SubscribesToAll is for a check with a Topic Filter that matches the topics of other checks.
	SubscribesToAll = "subscribes-to-all"
)
