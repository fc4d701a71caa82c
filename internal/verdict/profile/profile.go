// Package profile decides what the judge may rely on. Checks, scenarios, the fuzzer and replay
// all get their judge.Profile here, so that they hold a broker to the same limits.
package profile

import (
	"time"

	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Measured are the features and limits that the preflight has found. The zero value stands for
// a broker that was not measured.
type Measured struct {
	// Retains tells that the broker stores retained messages, and has room for those of the tester.
	Retains bool
	// QueueLimit is how many messages the broker holds for a Session, if fewer than judge.LeastQueue.
	QueueLimit int
	// ResumeDelay is how much longer than other packets the messages for a resumed Session may take.
	ResumeDelay time.Duration
}

// SmallestQueue is the least that counts as a limit: a broker that keeps fewer messages loses them.
const SmallestQueue = 5

// PermittedQueueLimit is QueueLimit, or 0 if that is too small to excuse a loss.
func (m Measured) PermittedQueueLimit() int {
	if m.QueueLimit < SmallestQueue {
		return 0
	}
	return m.QueueLimit
}

// Use is how the tester has used the broker in one history. judge.Profile documents the fields
// that it shares.
type Use struct {
	Listeners, TopicPrefixes []string
	RunPrefix, ClientPrefix  string
	ValidFrames              bool
	Patience, Settle, Second time.Duration
	Drops                    func(v wire.Version, p wire.Publish, size int) bool
	Durable                  bool
	// StoreMayBeFull tells that concurrent histories may have filled the retained store.
	StoreMayBeFull bool
}

// ForJudge returns what the judge may rely on in a history.
func ForJudge(m Measured, u Use) judge.Profile {
	return judge.Profile{
		Listeners:     u.Listeners,
		TopicPrefixes: u.TopicPrefixes,
		RunPrefix:     u.RunPrefix,
		ClientPrefix:  u.ClientPrefix,
		ValidFrames:   u.ValidFrames,
		Patience:      u.Patience,
		Settle:        u.Settle,
		Second:        u.Second,
		Drops:         u.Drops,
		Durable:       u.Durable,
		ResumeDelay:   m.ResumeDelay,
		Retains:       m.Retains && !u.StoreMayBeFull,
		QueueLimit:    m.PermittedQueueLimit(),
	}
}
