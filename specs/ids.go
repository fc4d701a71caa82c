package specs

import (
	"fmt"
	"strconv"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ID gives a check its stable id: the version of the container, a section of
// that version to at most three numbers, a name, and one further level for each
// parameter of a table. A released id never changes.
func (v version) ID(section, name string, levels ...string) Labels {
	id := v.prefix + "/" + section + "/" + name
	for _, level := range levels {
		id += "/" + level
	}
	return Labels{checkid.Label(id)}
}

// section returns the number of a section that the versions number differently.
func (v version) section(in311, in5 string) string { return scenario.Either(v.is5(), in5, in311) }

// A textCase is a row of a table of strings, with its level in the id.
type textCase struct{ id, text string }

// The levels for parameters that many tables have.

func qosLevel(qos byte) string   { return "qos" + scenario.Digit(qos) }
func codeLevel(code byte) string { return fmt.Sprintf("code-0x%02x", code) }
func bitsLevel(bits byte) string { return fmt.Sprintf("bits-0x%02x", bits) }

func retainHandlingLevel(n int) string    { return "retain-handling-" + strconv.Itoa(n) }
func receiveMaximumLevel(n uint32) string { return fmt.Sprintf("receive-maximum-%d", n) }

// publisherLevel says whether the publisher speaks the subscriber's version.
func publisherLevel(other bool) string {
	return scenario.Either(other, "cross-version", "same-version")
}

// propertyLevel returns "" for a property without a level, which makes the id malformed.
func propertyLevel(id wire.PropertyID) string { return propertyLevels[id] }

var propertyLevels = map[wire.PropertyID]string{
	wire.AuthenticationData:         "authentication-data",
	wire.AuthenticationMethod:       "authentication-method",
	wire.ContentType:                "content-type",
	wire.CorrelationData:            "correlation-data",
	wire.MaximumPacketSize:          "maximum-packet-size",
	wire.MessageExpiryInterval:      "message-expiry-interval",
	wire.PayloadFormatIndicator:     "payload-format-indicator",
	wire.ReasonString:               "reason-string",
	wire.ReceiveMaximum:             "receive-maximum",
	wire.RequestProblemInformation:  "request-problem-information",
	wire.RequestResponseInformation: "request-response-information",
	wire.ResponseTopic:              "response-topic",
	wire.SessionExpiryInterval:      "session-expiry-interval",
	wire.SubscriptionIdentifier:     "subscription-identifier",
	wire.TopicAlias:                 "topic-alias",
	wire.TopicAliasMaximum:          "topic-alias-maximum",
	wire.UserProperty:               "user-property",
	wire.WillDelayInterval:          "will-delay-interval",
}
