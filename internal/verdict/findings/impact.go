package findings

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/internal/verdict/guarantee"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Impact says who meets a fault, and what they can then not rely on.
type Impact struct {
	Peer Peer
	// Guarantees has at least one.
	Guarantees []guarantee.ID
}

// ImpactOf returns the impact of a fault that some violations show. The first is the one that its title describes.
func ImpactOf(violations []Violation) Impact { return impactOf(offencesOf(violations)) }

// ImpactOfStatement returns what can be said of a violated statement without an exchange.
func ImpactOfStatement(key string, byClient bool) Impact {
	if !byClient && guarantee.AboutInvalidInput(key) {
		return Impact{Peer: Violating, Guarantees: []guarantee.ID{guarantee.Validation}}
	}
	ids := guarantee.Sorted(guarantee.Of(key), byClient)
	if slices.Contains(aboutAnyLoss, key) {
		ids = append([]guarantee.ID{guarantee.QoS1, guarantee.QoS2}, ids...)
	}
	if len(ids) == 0 {
		ids = []guarantee.ID{guarantee.Protocol}
	}
	return Impact{Guarantees: ids}
}

// aboutAnyLoss are the statements that a lost message violates, whatever its QoS.
var aboutAnyLoss = []string{
	"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1", "v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1", "v311/MQTT-3.1.2-5", "v5/4.8.2-one-member-gets-it",
}

func impactOf(members []*offence) Impact {
	lead := members[0]
	if lead.acceptsInvalidInput() {
		return Impact{Peer: Violating, Guarantees: []guarantee.ID{guarantee.Validation}}
	}
	var ofConforming, ofViolating, commonRoutes []guarantee.ID
	for i, member := range members {
		if member.missesOnlyVariant(lead.cause) {
			continue
		}
		reduced := member.reduced()
		if member.needsViolation() && reduced.needsViolation() {
			ofViolating = append(ofViolating, member.brokenAfterViolation()...)
		} else {
			ofConforming = slices.Concat(ofConforming, member.broken(), reduced.harms())
		}
		routes := reduced.routes()
		if i == 0 {
			commonRoutes = routes
		}
		commonRoutes = slices.DeleteFunc(commonRoutes, func(id guarantee.ID) bool { return !slices.Contains(routes, id) })
	}
	impact := Impact{Peer: Violating, Guarantees: ofViolating}
	if len(ofConforming) > 0 {
		harmed := slices.DeleteFunc(ofViolating, func(id guarantee.ID) bool { return id == guarantee.Validation })
		impact = Impact{Peer: Conforming, Guarantees: slices.Concat(ofConforming, harmed, commonRoutes)}
	}
	impact.Guarantees = guarantee.Sorted(impact.Guarantees, lead.ByClient)
	if len(impact.Guarantees) > 1 { // Protocol is for what fits nowhere else
		impact.Guarantees = slices.DeleteFunc(impact.Guarantees, func(id guarantee.ID) bool { return id == guarantee.Protocol })
	}
	return impact
}

// missesOnlyVariant tells whether a hand-written check has waited in vain for a correct form of a message, in a
// finding about its wrong form. The message is then not lost.
func (o *offence) missesOnlyVariant(lead *cause) bool {
	aboutWrongForm := lead != o.cause && !lead.plain && !slices.Contains(lead.acts, string(record.Omits))
	return o.byAssertion() && aboutWrongForm && o.missing == "PUBLISH"
}

// guaranteeOfCause has the causes that break another guarantee than their statements suggest.
var guaranteeOfCause = map[string]guarantee.ID{
	"dup-on-first-delivery":         guarantee.Retransmission,
	"dup-on-retransmission":         guarantee.Retransmission,
	"wrong-retransmission":          guarantee.Retransmission,
	"retransmits-acknowledged":      guarantee.Retransmission,
	"takeover-without-disconnect":   guarantee.Protocol,
	"oversized-optional-properties": guarantee.FlowControl,
	"sends-repeated-property":       guarantee.Protocol,
	"sends-misplaced-property":      guarantee.Protocol,
	"connack-invalid-value":         guarantee.Protocol,
	"topic-matching":                guarantee.Topics,

	// The causes of clients.
	"dup-on-first-transmission":    guarantee.Retransmission,
	"resends-acknowledged-message": guarantee.Retransmission,
	"resends-after-session-lost":   guarantee.Sessions,
	"exceeds-maximum-qos":          guarantee.FlowControl,
	"retains-though-unavailable":   guarantee.FlowControl,
}

// causesAbout has the causes that break a guarantee in addition to those of their statements.
var causesAbout = map[guarantee.ID][]string{
	guarantee.Retransmission: {"not-retransmitted", "publish-after-pubrel", "resends-with-new-identifier"},
	guarantee.Messages:       {"expired-delivered", "expiry-interval-wrong", "properties-altered", "payload-altered"},
	guarantee.Subscriptions: {
		"unsubscribe-removes-others", "delivery-after-unsubscribe", "subscription-not-replaced", "subscription-identifiers",
	},
}

// broken returns the guarantees that an offence breaks. There is at least one.
func (o *offence) broken() []guarantee.ID {
	ids := guarantee.Of(o.Statement)
	if id, overrides := guaranteeOfCause[o.cause.id]; overrides {
		ids = []guarantee.ID{id}
	}
	for id, about := range causesAbout {
		if slices.Contains(about, o.cause.id) {
			ids = append(ids, id)
		}
	}
	if feature, isTrial := strings.CutPrefix(o.Identity.Rule, record.BrokenFeature("")); isTrial {
		if id, needed := guarantee.OfFeature(feature); needed {
			ids = append(ids, id)
		}
	}
	ids = guarantee.Sorted(append(ids, o.harms()...), o.ByClient)
	switch {
	case len(ids) > 0:
		return ids
	case o.cause.category == Loss, o.cause.category == WrongDelivery:
		return []guarantee.ID{guarantee.Messages}
	}
	return []guarantee.ID{guarantee.Protocol}
}

// brokenAfterViolation is broken for an offence that needs an invalid packet. Unless a message is lost or wrongly
// delivered, the fault lies in the reaction to that packet.
func (o *offence) brokenAfterViolation() []guarantee.ID {
	switch category := o.cause.category; {
	case category == Crash:
		return []guarantee.ID{guarantee.Running}
	case category == Loss, category == WrongDelivery && !o.shows("format"):
		return append(o.broken(), o.routes()...)
	}
	return []guarantee.ID{guarantee.Validation}
}

// duplicating are the causes with which a receiver gets a message that it has already accepted.
var duplicating = []string{
	"qos2-duplicate", "shared-duplicate", "retransmits-acknowledged", "retransmission-renumbered", "resubscribe-disturbs",
	"duplicates-qos-2-message", "publish-after-pubrel", "resends-with-new-identifier",
}

// harms returns the guarantees that the exchange of an offence shows to be broken, whatever its statement.
func (o *offence) harms() (ids []guarantee.ID) {
	if o.LateBy != "" {
		return nil
	}
	if o.ByClient {
		return o.harmsOfClient()
	}
	duplicates := slices.Contains(duplicating, o.cause.id) || o.cause.plain && o.shows("delivered-before") && !o.shows("dup-1")
	switch {
	case o.missing == "PUBLISH":
		ids = o.routes()
		if !slices.Contains(ids, guarantee.Wills) && !slices.Contains(ids, guarantee.Retained) {
			ids = append(ids, ofQoS[o.dueQoS()]...)
		}
		if o.shows("resumed") {
			ids = append(ids, guarantee.Sessions)
		}
	case o.missing == "PUBACK":
		ids = ofQoS["1"]
	case o.missing == "PUBREC", o.missing == "PUBREL", o.missing == "PUBCOMP":
		ids = ofQoS["2"]
	case duplicates && o.history.fault.Delivers() && o.history.fault.Value("QoS") == "2":
		ids = ofQoS["2"]
	}
	aboutState := o.cause.category == Loss || o.cause.category == WrongDelivery
	if aboutState && o.history.restart().words != "" {
		ids = append(slices.Clip(ids), guarantee.Restarts)
	}
	return ids
}

var ofQoS = map[string][]guarantee.ID{"1": {guarantee.QoS1}, "2": {guarantee.QoS2}}

// harmsOfClient goes by the cause, which the check of a client names, and by the last message of the exchange.
func (o *offence) harmsOfClient() []guarantee.ID {
	switch {
	case o.cause.category == Crash:
		return []guarantee.ID{guarantee.Running}
	case o.cause.category != Loss && !slices.Contains(duplicating, o.cause.id):
		return nil
	}
	_, rows := dissect.Trace(untilFault(o.Trace), o.Statement)
	var qos string
	for _, row := range rows {
		if row.Type == "PUBLISH" && (qos == "" || row.Role != "") {
			qos = row.Value("QoS")
		}
	}
	if o.cause.category != Loss && qos != "2" {
		return nil
	}
	return ofQoS[qos]
}

// routes returns the guarantees for the special ways that the message of the fault has taken.
func (o *offence) routes() (ids []guarantee.ID) {
	if o.ByClient || !o.history.aboutMessage() {
		return nil
	}
	if o.shows("will") {
		ids = append(ids, guarantee.Wills)
	}
	if o.shows("retained") && !o.shows("live") {
		ids = append(ids, guarantee.Retained)
	}
	if o.history.sharedSubscription().words != "" {
		ids = append(ids, guarantee.Shared)
	}
	return ids
}

// dueQoS returns the QoS at which a missing message should have arrived, or "". Only the judge marks that message.
// A hand-written check uses no higher QoS than it is about.
func (o *offence) dueQoS() string {
	var marked, highest, granted string
	for _, row := range o.history.rows {
		if !row.Publishes() || row.IsAid() {
			continue
		}
		highest = max(highest, row.MessageField("QoS"))
		if row.Role == wire.RoleTrigger && !o.byAssertion() {
			marked = row.MessageField("QoS")
		}
	}
	for _, s := range o.history.subscriptions() {
		granted = max(granted, s.fields["QoS"])
	}
	published := cmp.Or(marked, highest)
	return min(published, cmp.Or(granted, published))
}

func (o *offence) byAssertion() bool { return o.Identity.Rule == record.Assertion || o.aboutValue() }
