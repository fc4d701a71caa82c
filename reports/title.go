package reports

import (
	"cmp"
	"slices"
	"strings"
)

// title says what the trace of an offence shows, and names its conditions. No other check has a part in it,
// so a run of this check alone has the same title.
func (o *offence) title() string {
	title := "The client " + o.cause.title
	if !o.subject.IsClient() {
		title = o.brokerTitle()
	}
	switch o.check.Confirmation {
	case late:
		section := Visible(clip(o.statement.Title, maxKeyBytes))
		return "The " + o.subject.Noun() + " reacts late, after " + duration(o.check.LateMs) + " (" + section + ")"
	case intermittent:
		return "In one of two runs, " + inSentence(title)
	}
	return title
}

// brokerTitle completes the title of a broker's cause from the trace.
func (o *offence) brokerTitle() string {
	_, rows := decode(o.check.Trace, o.statement.ID)
	title, h := o.cause.titleOf([]*offence{o}), historyOf(rows)
	fault, accepted := strings.CutPrefix(title, "The broker accepts ")
	aboutValue := marksAreGuessed(o.check.Observed) || strings.Contains(o.check.Observed, " and should be ")
	switch refusal := h.refusalAfterTrigger(); {
	case o.cause.plain && (o.act == unmarked || aboutValue): // the marks do not tell what is wrong
		title = "The broker violates " + Visible(o.statement.ID)
	case accepted && o.act == accepts && refusal.Type != "":
		code, _, _ := strings.Cut(refusal.refusal(), " ")
		title = "The broker sends " + refusal.Type + " " + code + " but leaves the connection open after " + fault
	case o.cause.category != missingValidation && !o.circumstances["format"]:
		title = withConditions(title, h)
	}
	if o.cause.plain && !strings.Contains(title, o.statement.ID) {
		title += " (" + Visible(bareID(o.statement.ID)) + ")"
	}
	return title
}

// inSentence returns a title with a small first letter.
func inSentence(title string) string { return "t" + strings.TrimPrefix(title, "T") }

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
	return "The broker " + strings.NewReplacer(
		"{trigger}", all("a packet", func(o *offence) []string { return []string{o.trigger} }),
		"{sent}", all("a packet", (*offence).wrongPacket),
		"{missing}", all("the packet that is due", func(o *offence) []string { return []string{o.missing} }),
		"{code}", all("a code", func(o *offence) []string { return []string{o.code} }),
		"{properties}", all("properties", func(o *offence) []string { return o.altered }),
		"{features}", all("a feature", func(o *offence) []string { return []string{featureOf[o.statement.ID]} }),
		"{messages}", all(anyMessages, func(o *offence) []string { return []string{o.messages()} }),
	).Replace(c.title)
}

// wrongPacket returns the type of the packet that the broker should not have sent so, if that is known.
func (o *offence) wrongPacket() []string {
	if marksAreGuessed(o.check.Observed) {
		return nil
	}
	return []string{o.sent}
}

// enumerate joins some words as a sentence does.
func enumerate(words []string) string {
	const most = 5
	if len(words) > most {
		words = append(words[:most-1:most-1], plural(len(words)-most+1, "other", "others"))
	}
	if last := len(words) - 1; last > 0 {
		return strings.Join(words[:last], ", ") + " and " + words[last]
	}
	return strings.Join(words, "")
}
