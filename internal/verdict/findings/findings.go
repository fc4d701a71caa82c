// Package findings groups the violations of a run into faults, and gives each fault a title. It is pure. It reads
// identities and the fields of packets, and no text that was written for people. It changes no verdict.
package findings

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Violation is the failure or the warning of one check for one statement.
type Violation struct {
	ByClient    bool   // a client was tested, and not a broker
	Statement   string // its key
	Section     string // the title of the statement's section
	Check       string // the id of the check that recorded the trace
	AcrossNodes bool   // the check is about several nodes of a cluster
	// Identity may lack its act, which is then read from the marks of the trace.
	Identity record.Identity

	Fails       bool   // it is more than a warning
	Known       bool   // a baseline accepts it
	FollowsFrom string // a failed statement whose cause is in the trace
	// MayFollowFrom are the other failed statements whose causes could explain the trace too.
	MayFollowFrom []string
	Intermittent  bool   // a second attempt passed
	LateBy        string // how long the packet took in a second attempt, if it was late

	Trace     []dissect.Event
	Reduced   []dissect.Event // the reduced exchange, if there is one
	Signature string          // is equal for reduced exchanges that show the same fault
}

// Finding is one fault.
type Finding struct {
	ID, Title, Hint string
	Category        Category
	// Members are the indexes of its violations. The title describes the trace of the first.
	Members []int
	// Triggers are the indexes of the packets that the title names as events before the fault, in the trace that
	// the title describes.
	Triggers []int
	// Further has a sentence for each thing that only the other members show.
	Further []string
	Impact
}

// Category is the kind of harm that a fault does.
type Category string

// The categories.
const (
	Crash             Category = "crash"              // the broker died or stopped serving
	Loss              Category = "loss"               // a message or a Session is lost
	WrongDelivery     Category = "wrong-delivery"     // a message is sent that should not be, or is altered
	WrongResponse     Category = "wrong-response"     // any other packet or close is wrong or missing
	MissingValidation Category = "missing-validation" // a client's violation is accepted
	Timing            Category = "timing"             // late, or only once in two runs
)

// Group returns the findings of a run. Each violation is a member of exactly one.
func Group(violations []Violation) (list []Finding) {
	parts := split(faults(offencesOf(violations)))
	markEntangled(parts)
	for _, g := range mergeBySignature(parts) {
		f := g.finding()
		f.ID += g.idSuffix(parts)
		list = append(list, f)
	}
	return list
}

// Related returns the indexes of the violations that a broad baseline accepts together. Such a baseline was written
// for the findings of an earlier release, so these groups ignore conditions and objections as that release did.
func Related(violations []Violation) (groups [][]int) {
	all := offencesOf(violations)
	for _, o := range all {
		if !o.ByClient {
			o.coarse = true
			o.cause = causeOf(o)
		}
	}
	for _, g := range faults(all) {
		groups = append(groups, indexes(g.offences()))
	}
	return groups
}

// Describe returns the finding that consists of one violation.
func Describe(v Violation) Finding { return Group([]Violation{v})[0] }

// faults returns a cluster for each cause that no other cause explains.
func faults(all []*offence) []*cluster {
	if len(all) > 0 && all[0].ByClient { // the rules for clients name each fault
		return byCause(all)
	}
	return withConsequences(all)
}

func (g *cluster) finding() Finding {
	members := g.ordered()
	first := members[0]
	// The id does not depend on whether the run has reduced the trace. The title describes the trace that is shown.
	shown := first.reduced()
	title := shown.title(members[1:])
	f := Finding{
		ID: first.cause.id, Title: capitalised(title), Category: shown.cause.category, Hint: shown.cause.hint,
		Members: indexes(members), Impact: impactOf(members),
	}
	if shown.unsteady() {
		f.Category = Timing
		f.Hint = ""
	}
	if !first.ByClient {
		f.Further = g.beyond(first, title)
		f.Triggers = shown.namedPackets(members[1:])
	}
	return f
}

// beyond returns a sentence for each thing that the other checks of the cluster show, and the first does not.
func (g *cluster) beyond(first *offence, title string) (lines []string) {
	for _, other := range append([]*cluster{g}, g.absorbed...) {
		switch together := other.cause.titleOf(other.own); {
		case other.cause.plain:
		case other.cause != first.cause:
			lines = append(lines, "Probably for the same reason, "+slices.MinFunc(other.own, clearer).title(other.own)+".")
		case together != first.cause.titleOf([]*offence{first}) && together != title:
			lines = append(lines, "In all checks together, "+together+".")
		}
	}
	return lines
}

func indexes(offences []*offence) (list []int) {
	for _, o := range offences {
		list = append(list, o.index)
	}
	return list
}
