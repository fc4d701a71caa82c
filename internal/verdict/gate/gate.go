// Package gate decides whether a broker or a client has regressed since its baseline was recorded. It is pure.
//
// A case is a hand-written check, a generated scenario or a feature of the profile, and a play is one execution
// of a case. The gate compares the plays of each case with what the baseline says of that same case. It does not
// depend on the statement that a violation is attributed to, on findings or on titles.
//
//	behaviour.go, observe.go   the plays of a run, from its record
//	baseline.go, file.go       what a baseline holds, and its text form
//	record.go                  a baseline from plays
//	compare.go, replay.go      the decision, and which cases need more plays for it
package gate
