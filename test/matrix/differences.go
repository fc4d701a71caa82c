package main

import (
	"regexp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// differences is the page on implementation-defined behaviour.
type differences struct {
	Chapters []chapter
	Withheld []string // the names of the brokers whose behaviour is not stored
}

type chapter struct {
	Title     string
	Questions []question
}

type question struct {
	Text    string
	Answers []answer

	// ask returns what a broker does, or "" if that was not observed.
	ask func(*record) string
}

// answer is what some brokers do.
type answer struct{ Brokers, Text string }

var chapters = []chapter{
	{"Shared Subscriptions", []question{
		observed("Which member gets a message?", "v5/4.8.2-dispatch", "v311/4.7.2-share-dispatch"),
		observed("Does a member that is offline get messages?", "v5/4.8.2-away-member", "v311/4.7.2-share-away-member"),
		observed("Does a member that is busy get messages?", "v5/4.8.2-busy-member", "v311/4.7.2-share-busy-member"),
		observed("What happens to a QoS 1 message if its member disconnects without acknowledging it?",
			"v5/4.8.2-qos1-redelivery", "v311/4.7.2-share-qos1-redelivery"),
		observed("What happens to a QoS 2 message that is queued for a member whose Session ends?",
			"v5/4.8.2-qos2-waiting", "v311/4.7.2-share-qos2-waiting"),
		observed("In MQTT 3.1.1, what happens to a QoS 2 message that is in flight when its member's Session ends?",
			"v311/4.7.2-share-qos2-begun"),
		{Text: "Which spellings create a Shared Subscription in MQTT 5.0?", ask: spellingsIn(normative.V5)},
		{Text: "Which spellings create a Shared Subscription in MQTT 3.1.1?", ask: spellingsIn(normative.V311)},
	}},
	{"Topics that begin with \\$", []question{
		observed("May a client publish below \\$SYS?", "v5/4.7.2-sys-publish", "v311/4.7.2-sys-publish"),
		observed("May a client publish on one of the broker's own \\$SYS topics?", "v5/4.7.2-sys-pose", "v311/4.7.2-sys-pose"),
		observed("May clients use other topics that begin with \\$?", "v5/4.7.2-dollar-exchange", "v311/4.7.2-dollar-exchange"),
		observed("Does the broker publish on \\$SYS?", "v5/4.7.2-dollar-other-use", "v311/4.7.2-dollar-other-use"),
	}},
	{"Queues and copies", []question{
		observed("Are QoS 0 messages queued for an offline client?", "v5/4.1-qos0-offline-optional", "v311/3.1.2.4-qos0-offline"),
		observed("How many QoS 1 messages are queued for an offline client?", "v5/4.5-waiting", "v311/4.5-waiting"),
		observed("How many copies do overlapping subscriptions get in MQTT 5.0?", "v5/3.3.4-extra-copies"),
		observed("How many copies do overlapping subscriptions get in MQTT 3.1.1?", "v311/3.3.5-extra-copies"),
		observed("When is a QoS 2 message forwarded?", "v5/4.3.3-onward-moment", "v311/4.3.3-onward-moment"),
		observed("In MQTT 3.1.1, is an unacknowledged message retransmitted on an open connection?", "v311/4.4-only-resend-on-reconnect"),
	}},
	{"Restarts", []question{
		observed("What survives a clean stop and a restart?", "v5/4.1-stopped", "v311/4.1-stopped"),
		observed("What survives a kill and a restart?", "v5/4.1-killed", "v311/4.1-killed"),
	}},
}

// observed returns a question that the first of some observations answers.
func observed(text string, keys ...string) question {
	return question{Text: text, ask: func(rec *record) string {
		for _, key := range keys {
			if sentences := rec.Sentences[key]; len(sentences) > 0 {
				return asSentence(strings.Join(sentences, "; "))
			}
		}
		return ""
	}}
}

// repeatedSubject is the beginning of an observation that only repeats its question.
var repeatedSubject = regexp.MustCompile(`^shared subscriptions: |^a server that was \w+ and started again `)

func asSentence(observation string) string {
	text := repeatedSubject.ReplaceAllString(observation, "")
	if kept, afterRestart := strings.CutPrefix(text, "has "); afterRestart {
		text = "the broker keeps " + kept
	}
	return strings.ToUpper(text[:1]) + strings.NewReplacer("$", `\$`, "*", `\*`).Replace(text[1:]) + "."
}

// spelling finds the Topic Filter in the observation of a spelling.
var spelling = regexp.MustCompile(`^a filter (\S+): `)

// spellingsIn returns the question which prefixes of a Topic Filter share its messages.
func spellingsIn(version string) func(*record) string {
	return func(rec *record) string {
		var working []string
		tried := false
		for key, sentences := range rec.Sentences {
			if !strings.HasPrefix(key, version+"/4.7.2-form-") && key != version+"/4.7.2-share-filter" {
				continue
			}
			tried = true
			if filter := spelling.FindStringSubmatch(sentences[0]); filter != nil && rec.Choices[key] == "shared" {
				working = append(working, "`"+filter[1]+"`")
			}
		}
		if version == normative.V5 && rec.offers(version, "shared") {
			working = append(working, "`$share/g/...`")
		}
		slices.Sort(working)
		switch {
		case len(working) > 0:
			return strings.Join(working, " and ") + "."
		case tried:
			return "Neither `$share/g/...` nor the spelling of another broker, such as `$queue/...`."
		}
		return ""
	}
}

func differencesOf(subjects []*subject) (page differences) {
	for _, b := range subjects {
		if b.Record.Withheld {
			page.Withheld = append(page.Withheld, b.Name())
		}
	}
	for _, c := range chapters {
		answered := chapter{Title: c.Title}
		for _, q := range c.Questions {
			if q.Answers = answersOf(q, subjects); len(q.Answers) > 0 {
				answered.Questions = append(answered.Questions, q)
			}
		}
		page.Chapters = append(page.Chapters, answered)
	}
	return page
}

func answersOf(q question, subjects []*subject) (answers []answer) {
	for _, b := range subjects {
		text := q.ask(b.Record)
		if text == "" || b.Record.Withheld {
			continue
		}
		if i := slices.IndexFunc(answers, func(a answer) bool { return a.Text == text }); i >= 0 {
			answers[i].Brokers += ", " + b.Name()
		} else {
			answers = append(answers, answer{Brokers: b.Name(), Text: text})
		}
	}
	return answers
}
