package findings

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
)

// condition is something unusual that an exchange contains before its fault. A title names it only if all
// checks of the finding have it.
type condition struct {
	name        string // in causes.tsv, and in the id of a finding
	preposition string
	// find returns the zero value if the exchange does not have the condition.
	find func(history) instance
	// general replaces those words if the checks of a finding have different variants of the condition.
	// Without it, the title leaves out such a condition.
	general string
	// variant is needed only if one variant has different words in the two protocol versions.
	variant func(history) string
	// load tells that the condition is an amount of traffic. It counts only for a vague cause.
	load bool
	// routine tells that the condition is too common to tell two faults apart.
	routine bool
}

// instance is how an exchange has a condition.
type instance struct {
	words string
	// packet is the client's packet that the words name. It is the zero Row if they name none.
	packet dissect.Row
}

// The prepositions of conditions.
const (
	after = "after" // for an event
	with  = "with"  // for a setting
)

// generalConditions may explain any fault, and deliveryConditions a wrong or missing message. Each list
// begins with those that are most likely to explain it.
var (
	generalConditions = []*condition{
		{name: "second-connect", preposition: after, find: history.secondConnect},
		{name: "malformed", preposition: after, find: history.invalidPacket, general: "a malformed packet"},
		{
			name: "disconnect-code", preposition: after, find: history.disconnectCode,
			general: "DISCONNECT with a Reason Code other than 0x00",
		},
		{
			name: "ack-code", preposition: after, find: history.acknowledgementCode,
			general: "an acknowledgement that reports a failure",
		},
		{name: "restart", preposition: after, find: history.restart},
		{
			name: "repeated-publish", preposition: after, find: history.repeatedPublish,
			general: "the client has sent the same PUBLISH again",
		},
		{
			name: "take-over", preposition: after, find: history.takeOver, variant: history.takeOverFlag,
			general: "a take-over",
		},
		{name: "unknown-pubrel", preposition: after, find: history.unknownRelease},
	}
	deliveryConditions = []*condition{
		{name: "expiry", preposition: after, find: history.expiredMessage, general: "a message has expired"},
		{name: "oversized", preposition: after, find: history.oversizedMessage},
		{
			name: "resubscribe", preposition: after, find: history.repeatedSubscribe,
			general: "the client subscribes to the same filter again",
		},
		{name: "unsubscribe", preposition: after, find: history.unsubscribe},
		{name: "will-delay", preposition: with, find: history.willDelay},
		{name: "shared", preposition: with, find: history.sharedSubscription},
		{name: "receive-maximum", preposition: with, find: history.receiveMaximum, general: "a Receive Maximum"},
		{
			name: "acknowledgement", preposition: after, find: history.acknowledgement, routine: true,
			general: "an acknowledgement",
		},
		{name: "resume", preposition: after, find: history.resumption},
		{name: "no-local", preposition: with, find: option("No Local")},
		{name: "retain-as-published", preposition: with, find: option("Retain As Published")},
		{name: "retain-handling", preposition: with, find: option("Retain Handling"), general: "Retain Handling 1 or 2"},
		{name: "alias", preposition: with, find: history.topicAlias},
		{name: "large", preposition: with, find: history.largeMessage, load: true},
		{name: "many", preposition: with, find: history.manyMessages, load: true},
	}
	allConditions = slices.Concat(generalConditions, deliveryConditions)
)

// maxConditions keeps a title short.
const maxConditions = 2

func (o *offence) instance(c *condition) instance {
	found, known := o.found[c]
	if !known {
		found = c.find(o.history)
		o.found[c] = found
	}
	return found
}

// words returns how the trace of the offence has a condition, or "" if it lacks the condition.
func (o *offence) words(c *condition) string { return o.instance(c).words }

func (o *offence) variant(c *condition) string {
	if c.variant != nil {
		return c.variant(o.history)
	}
	return o.words(c)
}

// hasAll tells whether the trace of the offence has each of the conditions.
func (o *offence) hasAll(conditions []*condition) bool {
	return !slices.ContainsFunc(conditions, func(c *condition) bool { return o.words(c) == "" })
}

// conditions returns those in the trace that may explain the offence.
func (o *offence) conditions() (list []*condition) {
	if o.ByClient || o.cause.category == MissingValidation || o.circumstances["format"] {
		return nil
	}
	candidates := generalConditions
	if o.history.aboutMessage() {
		candidates = allConditions
	}
	for _, c := range candidates {
		if (!c.load || o.cause.vague) && o.words(c) != "" {
			list = append(list, c)
		}
	}
	return list
}

// clause is a condition as a title has it.
type clause struct {
	*condition
	text string
}

// clauses returns the first conditions of an offence that the others have too, unless its title implies them.
func (o *offence) clauses(others []*offence) (list []clause) {
	for _, c := range o.conditions() {
		lacks := func(other *offence) bool { return other.words(c) == "" }
		differs := func(other *offence) bool { return other.variant(c) != o.variant(c) }
		switch {
		case len(list) == maxConditions:
		case o.titleImplies(c, others), slices.ContainsFunc(others, lacks):
		case !slices.ContainsFunc(others, differs):
			list = append(list, clause{c, o.words(c)})
		case c.general != "":
			list = append(list, clause{c, c.general})
		}
	}
	return list
}

// namedPackets returns the places in the trace of the packets that the title of an offence names as conditions.
func (o *offence) namedPackets(others []*offence) (places []int) {
	var named []*condition
	for _, c := range o.conditions() {
		if slices.Contains(o.cause.names, c.name) {
			named = append(named, c)
		}
	}
	for _, c := range o.clauses(others) {
		named = append(named, c.condition)
	}
	for _, c := range named {
		if packet := o.instance(c).packet; packet.Dir == "send" {
			places = append(places, packet.Index)
		}
	}
	if trigger := dissect.MarksOf(o.history.rows).Trigger; places != nil && o.cause.has("{trigger}") && trigger.Role != "" {
		places = append(places, trigger.Index)
	}
	return places
}

// withConditions appends its clauses to the title of an offence.
func (o *offence) withConditions(title string, others []*offence) string {
	clauses := map[string][]string{}
	for _, c := range o.clauses(others) {
		clauses[c.preposition] = append(clauses[c.preposition], c.text)
	}
	if events := clauses[after]; events != nil {
		title += commaAfter(title) + " after " + strings.Join(events, " and after ")
	}
	if settings := clauses[with]; settings != nil {
		title += ", with " + strings.Join(settings, " and ")
	}
	return title
}

// titleImplies tells whether the title of the offence's cause makes a condition redundant.
func (o *offence) titleImplies(c *condition, others []*offence) bool {
	if slices.Contains(o.cause.names, c.name) || slices.Contains(o.cause.implies, c.name) || slices.Contains(o.cause.implies, c.preposition) {
		return true
	}
	kind := o.commonMessages(others)
	return o.cause.has("{messages}") && (c.name == "resume" && kind == resumedMessages || c.name == "shared" && kind == sharedMessages)
}

// commaAfter returns the comma that ends a subordinate clause, if the title has such a clause.
func commaAfter(title string) string {
	for _, opening := range []string{", ", " that ", " when a "} {
		if strings.Contains(title, opening) {
			return ","
		}
	}
	return ""
}
