package reduce

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/engine/replay"
	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/internal/verdict/findings"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// claimOfCheck returns what the finding of a failed check says about the broker.
func claimOfCheck(statement string, c reports.Check) findings.Claim {
	v := findings.Violation{Statement: statement}
	v.Identity = record.Identity{Rule: c.Identity.Rule, Act: record.Act(c.Identity.Act), Packet: c.Identity.Packet}
	for _, e := range c.Trace {
		event := record.Event{Ms: e.Ms, Client: e.Client, Dir: e.Dir, Type: e.Type, Text: e.Text, Hex: e.Hex, Size: e.Size}
		event.Note = wire.NoteKind(e.Note)
		v.Trace = append(v.Trace, dissect.Event{Event: event, Role: wire.Role(e.Role), Awaited: e.Awaited})
	}
	return findings.ClaimOf(v)
}

// claimIn returns the claim of a violation that the judge has found in a play, under one of its statements.
func claimIn(p *replay.Played, v record.Outcome, statement string) findings.Claim {
	p.Trace.Keep(v.Marks...)
	trace := dissect.Marked(record.Events(p.Trace), v.Marks)
	return findings.ClaimOf(findings.Violation{Statement: statement, Identity: v.Identity, Trace: trace})
}

// exactClaim is claimIn for the statement that says most exactly what is wrong with a packet. A narrower statement
// names the circumstances, and may cover several fields.
func exactClaim(p *replay.Played, v record.Outcome) findings.Claim {
	return claimIn(p, v, cmp.Or(v.Broad, v.Statement))
}

// byJudge tells whether the judge or a packet rule has found the violation of the job.
func (j *job) byJudge() bool { return j.outcome.Identity.Rule == j.outcome.Cause }

// hasSameAct tells whether the broker has done in a violation what it did in that of the job. The marks of an
// assertion on a derived value do not tell what the broker did.
func (j *job) hasSameAct(v record.Outcome) bool {
	own := j.outcome.Identity
	aboutValue := own.Rule == record.ValueAssertion || own.Rule == record.ListAssertion
	return aboutValue && j.hasSameStatement(v) || v.Identity.Act == own.Act && v.Identity.Packet == own.Packet
}

func (j *job) hasSameStatement(v record.Outcome) bool {
	own := []string{j.statement, j.outcome.Statement, j.outcome.Broad}
	return slices.Contains(own, v.Statement) || v.Broad != "" && slices.Contains(own, v.Broad)
}

// mayBeOwn tells whether a violation of the judge may be that of the job. It needs no finished play.
func (j *job) mayBeOwn(v record.Outcome) bool {
	if j.byJudge() {
		return v.Identity == j.outcome.Identity && (j.hasSameStatement(v) || j.outcome.General)
	}
	return j.hasSameAct(v)
}

// isOwn tells whether a violation that the judge has found in a replay is that of the job. A packet can be wrong in
// several respects, so it is not enough that the judge objects to the packet that an assertion has failed for.
func (j *job) isOwn(p *replay.Played, v record.Outcome) bool {
	switch {
	case !j.mayBeOwn(v):
		return false
	case j.byJudge(), j.hasSameStatement(v):
		return true
	case v.Identity.Act != record.Sends:
		return v.Cause == j.outcome.Symptom || j.sharesTrigger(p, v)
	}
	exact := exactClaim(p, v)
	aboutSameField := exact.Aspects[0] != findings.Presence && slices.Contains(j.claim.Aspects, exact.Aspects[0])
	return aboutSameField && v.Cause == j.outcome.Symptom ||
		exact.Cause == j.claim.Cause || claimIn(p, v, v.Statement).Cause == j.claim.Cause
}

// sharesTrigger tells whether a violation in a play has a trigger that the check has marked too.
func (j *job) sharesTrigger(p *replay.Played, v record.Outcome) bool {
	for at, event := range sentEvents(p) {
		if j.isTrigger(p.Script[at]) && slices.Contains(v.Marks, wire.Mark{Event: event, Role: wire.RoleTrigger}) {
			return true
		}
	}
	return false
}
