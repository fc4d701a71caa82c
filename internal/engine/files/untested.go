package files

import (
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/reports"
)

// Untested returns the result of a command whose preflight has failed. Its reports replace those of
// an earlier run, which a CI job would otherwise publish.
func Untested(info reports.RunInfo, why error) reports.Result {
	// The output of a failed hook may quote the command, which reports never show.
	info.PartialReason, _, _ = strings.Cut(message.Of(why), "; it said: ")
	info.Duration, info.BaselineFile, info.NotOffered = time.Since(info.Started), "", nil
	if info.BrokerGone {
		info.Broker.Offered = nil // silence says nothing about versions
	}
	return reports.Build(info, nil)
}
