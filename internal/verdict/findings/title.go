package findings

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// title says what the trace of an offence shows, with the conditions that the other checks of its finding have too.
func (o *offence) title(others []*offence) string {
	subject := "the client"
	title := "the client " + o.cause.title
	if !o.ByClient {
		subject = "the broker"
		title = o.brokerTitle(others)
	}
	switch {
	case o.LateBy != "":
		return subject + " reacts late, after " + o.LateBy + " (" + o.Section + ")"
	case o.Intermittent:
		return "in one of two runs, " + title
	}
	return title
}

// brokerTitle completes the title of a broker's cause from the trace.
func (o *offence) brokerTitle(others []*offence) string {
	if o.cause.plain && (o.act == unmarked || o.aboutValue()) { // the marks do not tell what is wrong
		return "the broker violates " + o.Statement
	}
	completed := *o.cause
	completed.title = strings.NewReplacer("{accepts}", o.acceptance(), "{messages}", o.commonMessages(others)).Replace(o.cause.title)
	title := o.withConditions(completed.titleOf([]*offence{o}), others)
	if o.cause.plain {
		title += " (" + bareID(o.Statement) + ")"
	}
	return title
}

// acceptance says how the broker has reacted to an invalid packet.
func (o *offence) acceptance() string {
	staysOpen := o.act == record.Accepts || o.sent == "PINGRESP"
	refusal := o.history.refusalAfterTrigger()
	switch {
	case staysOpen && refusal.Type != "":
		code, _, _ := strings.Cut(refusal.Refusal(), " ")
		return "sends " + refusal.Type + " " + code + " but leaves the connection open after"
	case staysOpen && o.history.silentAfterTrigger():
		return "neither answers nor closes the connection after"
	}
	return "accepts"
}

// commonMessages names the kind of message that the offence and all the others are about.
func (o *offence) commonMessages(others []*offence) string {
	if slices.ContainsFunc(others, func(other *offence) bool { return other.messages() != o.messages() }) {
		return anyMessages
	}
	return o.messages()
}

func capitalised(title string) string { return strings.ToUpper(title[:1]) + title[1:] }

// featureOf names the optional feature that a statement is about.
var featureOf = map[string]string{
	"v5/MQTT-3.2.2-9":                               "a QoS level",
	"v5/3.2.2.3.5-retain-available-default":         "retained messages",
	"v5/3.2.2.3.5-retain-available-value":           "retained messages",
	"v5/3.2.2.3.11-wildcard-available-value":        "Wildcard Subscriptions",
	"v311/3.8.3-wildcards":                          "Wildcard Subscriptions",
	"v5/3.2.2.3.12-subscription-id-available-value": "Subscription Identifiers",
	"v5/3.2.2.3.13-shared-available-value":          "Shared Subscriptions",
}

// titleOf returns the title for some offences. Each word in braces lists what their traces show.
func (c *cause) titleOf(list []*offence) string {
	all := func(otherwise string, of func(*offence) []string) string {
		var words []string
		for _, o := range list {
			for _, word := range of(o) {
				if word != "" && !slices.Contains(words, word) {
					words = append(words, word)
				}
			}
		}
		if slices.Contains(words, anyMessages) {
			return anyMessages
		}
		return cmp.Or(enumerate(words), otherwise)
	}
	return "the broker " + strings.NewReplacer(
		"{accepts}", "accepts",
		"{trigger}", all("a packet", func(o *offence) []string { return []string{o.trigger} }),
		"{sent}", all("a packet", (*offence).wrongPacket),
		"{missing}", all("the packet that is due", func(o *offence) []string { return []string{o.missing} }),
		"{code}", all("a code", func(o *offence) []string { return []string{o.code} }),
		"{properties}", all("properties", func(o *offence) []string { return o.altered }),
		"{features}", all("a feature", func(o *offence) []string { return []string{featureOf[o.Statement]} }),
		"{messages}", all(anyMessages, func(o *offence) []string { return []string{o.messages()} }),
	).Replace(c.title)
}

// wrongPacket returns the type of the packet that the broker should not have sent so, if that is known.
func (o *offence) wrongPacket() []string {
	if o.Identity.Rule == record.ListAssertion {
		return nil
	}
	return []string{o.sent}
}

// enumerate joins some words as a sentence does.
func enumerate(words []string) string {
	const most = 5
	if len(words) > most {
		words = append(words[:most-1:most-1], fmt.Sprint(len(words)-most+1, " others"))
	}
	if last := len(words) - 1; last > 0 {
		return strings.Join(words[:last], ", ") + " and " + words[last]
	}
	return strings.Join(words, "")
}
