// Package model has specs/judge judge what a broker sent in a conversation of the fuzzer,
// and compares the conversations of two brokers.
package model

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Finding is something that the broker did and was not allowed to do, or did
// not do and had to.
type Finding struct {
	// Key names the rule, in lower case with hyphens.
	Key string
	// Text says what was seen.
	Text string
	// Step is the step of the script that was running when it was seen.
	Step int
	// Absence tells that something did not come: a second playing with more
	// patience has to confirm it.
	Absence bool
	// Violation is what the judge says of it, and nil for a difference. The number of
	// an event in its marks is the index in the log plus one.
	Violation *judge.Violation
}

// releasedKeys has the key of a finding where it is not the judge's cause. Stored findings
// are known by their keys.
var releasedKeys = map[string]string{
	causes.StrayDelivery:            causes.UnknownMessage,
	causes.DeliveryAfterUnsubscribe: causes.UndueDelivery,
	causes.DeliveryAfterCleanStart:  causes.UndueDelivery,
	causes.WildcardMatchesDollar:    causes.UndueDelivery,
	causes.SessionPresentDenied:     causes.SessionLost,
}

// packetKeys is the same for the rules that package wire applies to each packet.
var packetKeys = map[string]string{
	"v311/MQTT-3.2.2-1": "session-present-clean", "v5/MQTT-3.2.2-2": "session-present-clean",
	"v311/MQTT-3.3.1-2": "dup-qos0", "v5/MQTT-3.3.1-2": "dup-qos0",
	"v311/MQTT-3.8.4-5": "codes-suback", "v5/MQTT-3.8.4-6": "codes-suback",
	"v5/MQTT-3.11.3-2": "codes-unsuback",
}

// findings collects the first finding of each key and statement.
type findings []Finding

func (fs *findings) add(client string, f Finding) {
	if !slices.ContainsFunc(*fs, func(other Finding) bool {
		return other.Key == f.Key && (f.Violation == nil || other.Violation.Statement == f.Violation.Statement && other.Violation.Cause == f.Violation.Cause)
	}) {
		f.Text = "client " + client + ": " + f.Text
		*fs = append(*fs, f)
	}
}

// Judge returns what was wrong in a conversation whose topics begin with the
// prefix. The profile may be nil.
func Judge(log *play.Log, prefix string, p *Profile) []Finding {
	return slices.DeleteFunc(JudgeWithWarnings(log, prefix, p), func(f Finding) bool { return f.Violation.Warning })
}

// WarningPrefix begins the key of a finding that the specification does not strictly forbid. Such a finding is
// therefore never taken for a failure of the same rule.
const WarningPrefix = "warning-"

// JudgeWithWarnings is [Judge], and also returns what the specification does not strictly forbid.
func JudgeWithWarnings(log *play.Log, prefix string, p *Profile) []Finding {
	prefix = log.TopicPrefix + prefix
	var found findings
	for _, v := range judge.Judge(history(log), judgeProfile(prefix, p)) {
		key := cmp.Or(releasedKeys[v.Cause], v.Cause)
		if v.Cause == causes.WrongAcknowledgement {
			key = "unanswered-" + strings.ToLower(awaitedInstead(log, v).String())
		}
		if v.Warning {
			key = WarningPrefix + key
		}
		found.add(v.Client, Finding{Key: key, Text: v.Expected + ", but " + v.Observed, Step: eventOf(log, v).Step, Absence: v.Absence, Violation: &v})
	}
	for i, c := range log.Conns {
		for _, v := range c.Violations {
			if key := packetKeys[v.Key]; key != "" {
				found.add(script.Name(c.Client), Finding{Key: key, Text: v.Text, Step: len(log.Script), Violation: OfFormat(log, i, v)})
			}
		}
	}
	p.observe(log, prefix)
	return found
}

// OfFormat restates what package wire has found on a connection as a violation of the judge.
func OfFormat(log *play.Log, conn int, v wire.Violation) *judge.Violation {
	j := &judge.Violation{Statement: v.Key, Client: script.Name(log.Conns[conn].Client), Expected: v.Expected, Observed: cmp.Or(v.Observed, v.Text)}
	j.Identity = record.MalformedIdentity(v)
	i := slices.IndexFunc(log.Events, func(e play.Event) bool { return e.Kind == play.Received && e.Conn == conn && e.Packet.Seq == v.Seq })
	if i >= 0 {
		j.Marks = []wire.Mark{{Event: wire.EventID(i + 1), Role: wire.RoleViolation}}
	}
	return j
}

// eventOf returns the event at which a violation showed.
func eventOf(log *play.Log, v judge.Violation) play.Event {
	return log.Events[v.Marks[len(v.Marks)-1].Event-1]
}

// awaitedInstead returns the acknowledgement in whose place one of the wrong kind came.
func awaitedInstead(log *play.Log, v judge.Violation) wire.Type {
	if eventOf(log, v).Packet.Type == wire.PUBACK {
		return wire.PUBREC
	}
	return wire.PUBACK
}
