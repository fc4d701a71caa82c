package words

import (
	"cmp"
	"strings"
)

var features = map[string]string{
	"qos0":                  "QoS 0",
	"qos1":                  "QoS 1",
	"qos2":                  "QoS 2",
	"own-messages":          "delivery to the publisher",
	"sessions":              "persistent Sessions",
	"retain":                "retained messages",
	"wills":                 "Will Messages",
	"wildcard":              "wildcards",
	"shared":                "Shared Subscriptions",
	"subscription-ids":      "Subscription Identifiers",
	"no-local":              "No Local",
	"retain-as-published":   "Retain As Published",
	"retain-handling-1":     "Retain Handling 1",
	"retain-handling-2":     "Retain Handling 2",
	"topic-aliases":         "Topic Aliases",
	"one-copy":              "one copy of a message",
	"several-subscriptions": "several subscriptions",
	"joined-packets":        "packets in one write",
	"plus-wildcard":         "the wildcard +",
	"hash-wildcard":         "the wildcard #",
	"retain-forwarded":      "forwarding with RETAIN 1",
	"selective-unsubscribe": "selective UNSUBSCRIBE",
}

// Feature names a feature of the profile in a sentence. An unknown one keeps its name.
func Feature(name string) string { return cmp.Or(features[name], name) }

// FeatureHeading is Feature for the start of a line.
func FeatureHeading(name string) string {
	if title, known := features[name]; known {
		return strings.ToUpper(title[:1]) + title[1:]
	}
	return name
}
