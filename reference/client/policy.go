package client

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// A Policy is a choice that the specification leaves to a client. Every value conforms.
type Policy struct {
	Name, Summary string
	// Values are the possible values; the first is the default.
	Values []string
}

// Policies returns all policies.
func Policies() []Policy {
	list := make([]Policy, len(policies))
	for i, p := range policies {
		list[i] = Policy{p.name, p.summary, strings.Fields(p.values)}
	}
	return list
}

var policies = []struct{ name, values, summary string }{
	{"qos2-delivery", "at-publish at-pubrel", "When an incoming QoS 2 message is delivered to the application."},
	{"acknowledge", "before-echo after-echo", "Whether a message is acknowledged before or after it is echoed."},
	{"identifiers", "counting lowest-free wrapping",
		"How Packet Identifiers are chosen; wrapping counts up from 65533."},
	{"window", "unlimited 1 5", "How many messages the client has in flight at most, if the server allows more."},
	{"session", "persistent first-clean always-clean",
		"Which connections ask for a new Session: none, the first (5.0 only), or all."},
	{"subscribe", "new-session every-connection", "When the client subscribes."},
	{"pipelining", "none subscribe retransmissions",
		"What is sent before CONNACK arrives: nothing, SUBSCRIBE, or also retransmissions (in 5.0 one PUBLISH)."},
	{"session-lost", "discard republish reconnect-clean keep",
		"What the client does with its state on Session Present 0; in 5.0, keep acts as discard."},
	{"retransmit", "on-reconnect on-timer", "Whether a 3.1.1 client also retransmits after 1 s on a live connection."},
	{"ping", "half-interval full-interval often",
		"After how much of the Keep Alive an idle client sends PINGREQ; often is a twentieth."},
	{"reconnect-delay", "100ms 3s", "How long the client waits before it connects again."},
	{"outgoing-aliases", "no yes", "Whether the client uses Topic Aliases where the server allows them."},
	{"topic-alias-maximum", "4 0", "The Topic Alias Maximum of CONNECT."},
	{"receive-maximum", "default 2", "The Receive Maximum of CONNECT."},
	{"ack-properties", "none reason-string user-property both",
		"The properties of PUBACK, PUBREC, PUBREL, PUBCOMP and DISCONNECT, where the server's size limit allows."},
	{"ack-form", "short with-code long",
		"Whether a 5.0 acknowledgement spells out a Reason Code of 0, and also a Property Length of 0."},
	{"highest-qos", "2 1 0", "The highest QoS at which the client subscribes and publishes."},
	{"will", "no yes", "Whether CONNECT has a will, in 5.0 with properties."},
	{"credentials", "none user-name user-name-and-password", "The credentials of CONNECT; the password is binary."},
	{"client-id", "own assigned", "Whether a 5.0 client lets the server assign its Client Identifier."},
	{"extras", "no yes",
		"Whether the client also subscribes to and unsubscribes from two more filters, and publishes with properties."},
	{"disconnect", "usual minimal always",
		"When DISCONNECT precedes a close: on leaving and on a 5.0 error, only where 5.0 asks for it, " +
			"or also on a 3.1.1 error."},
}

func validatePolicies(chosen map[string]string) error {
	values := map[string][]string{}
	for _, p := range Policies() {
		values[p.Name] = p.Values
	}
	for _, name := range slices.Sorted(maps.Keys(chosen)) {
		known, ok := values[name]
		if !ok {
			return fmt.Errorf("unknown policy %q; the nearest is %q", name, nearest(name, slices.Sorted(maps.Keys(values))))
		}
		if !slices.Contains(known, chosen[name]) {
			return fmt.Errorf("policy %s has no value %q; its values are %s", name, chosen[name], strings.Join(known, ", "))
		}
	}
	return nil
}

// policy holds the chosen values in the form that the client uses. A choice that the version does
// not permit has its default.
type policy struct {
	deliverAtPubrel, echoFirst                      bool
	lowestFreeID                                    bool
	idBeforeFirst                                   uint16
	window                                          int
	firstClean, alwaysClean                         bool
	republishLost, reconnectClean, keepLost         bool
	alwaysSubscribe                                 bool
	pipelineSubscribe, pipelineRetransmissions      bool
	retransmitOnTimer, pingLate, pingOften          bool
	reconnectDelay                                  time.Duration
	useAliases                                      bool
	aliasMaximum, receiveMaximum                    uint16 // 0 is not announced
	reasonString, userProperty                      bool
	ackLength                                       int // the least Remaining Length of an acknowledgement
	highestQoS                                      byte
	will, userName, password, emptyClientID         bool
	extras                                          bool
	disconnectOnLeaving, disconnectOnEveryViolation bool
}

// maxWindow leaves some Packet Identifiers free for SUBSCRIBE and UNSUBSCRIBE.
const maxWindow = 65000

func newPolicy(v packet.Version, chosen map[string]string) policy {
	value := map[string]string{}
	for _, p := range Policies() {
		value[p.Name] = p.Values[0]
	}
	maps.Copy(value, chosen)
	is := func(name string, values ...string) bool { return slices.Contains(values, value[name]) }
	number := func(name string, otherwise int) int {
		if n, err := strconv.Atoi(value[name]); err == nil {
			return n
		}
		return otherwise
	}
	v5 := v == packet.V5

	p := policy{
		deliverAtPubrel:            is("qos2-delivery", "at-pubrel"),
		echoFirst:                  is("acknowledge", "after-echo"),
		lowestFreeID:               is("identifiers", "lowest-free"),
		window:                     number("window", maxWindow),
		firstClean:                 v5 && is("session", "first-clean"),
		alwaysClean:                is("session", "always-clean"),
		republishLost:              is("session-lost", "republish"),
		reconnectClean:             is("session-lost", "reconnect-clean"),
		keepLost:                   !v5 && is("session-lost", "keep"),
		alwaysSubscribe:            is("subscribe", "every-connection"),
		pipelineSubscribe:          is("pipelining", "subscribe", "retransmissions"),
		pipelineRetransmissions:    is("pipelining", "retransmissions"),
		retransmitOnTimer:          !v5 && is("retransmit", "on-timer"),
		pingLate:                   is("ping", "full-interval"),
		pingOften:                  is("ping", "often"),
		useAliases:                 is("outgoing-aliases", "yes"),
		aliasMaximum:               uint16(number("topic-alias-maximum", 0)),
		reasonString:               is("ack-properties", "reason-string", "both"),
		userProperty:               is("ack-properties", "user-property", "both"),
		highestQoS:                 byte(number("highest-qos", 2)),
		will:                       is("will", "yes"),
		userName:                   !is("credentials", "none"),
		password:                   is("credentials", "user-name-and-password"),
		emptyClientID:              v5 && is("client-id", "assigned"),
		extras:                     is("extras", "yes"),
		disconnectOnLeaving:        !is("disconnect", "minimal"),
		disconnectOnEveryViolation: is("disconnect", "always"),
	}
	p.reconnectDelay, _ = time.ParseDuration(value["reconnect-delay"]) // the values are valid
	if is("identifiers", "wrapping") {
		p.idBeforeFirst = 65532
	}
	if v5 {
		p.receiveMaximum = uint16(number("receive-maximum", 0))
		p.ackLength = map[string]int{"with-code": 3, "long": 4}[value["ack-form"]]
	}
	return p
}
