// Package specs holds the conformance specs: one file for each section of the
// specification, one It for each thing that a broker can get wrong.
//
// Importing it registers nothing: call Register once before RunSpecs.
package specs

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/base/label"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Suite is the description to pass to RunSpecs.
const Suite = "mqttcheck"

// Timing labels a spec that has to wait; such specs are dealt first.
var Timing = Label(label.Timing)

// Patient labels specs that wait for several times the timeout where what has to
// come does not, or once where that is so with many brokers: they are dealt one at a time,
// behind those that always wait.
var Patient = Label("patient")

// Slow labels a spec that waits longer than three seconds of the protocol. It
// runs on demand only.
var Slow = Label("slow")

// cleaning is how long an interrupted spec may take to clean up: the parent of
// the process waits little longer.
const cleaning = 8 * time.Second

// A version is the version of the protocol that a root container is about.
type version struct {
	wire.Version
	prefix, name string
}

var (
	v311 = version{wire.V311, "v311", "MQTT 3.1.1"}
	v5   = version{wire.V5, "v5", "MQTT 5.0"}
)

// sections lists the section functions in the order of MQTT 5.0.
var sections = []func(b *probe.Broker, v version){
	dataRepresentation,
	fixedHeader,
	remainingLengthField,
	packetIdentifier,
	properties,
	reasonCode,
	connect,
	cleanStart,
	will,
	keepAlive,
	connectProperties,
	sessionExpiry,
	maximumPacketSize,
	connectPayloadFields,
	clientIdentifier,
	willProperties,
	connectActions,
	connack,
	connackProperties,
	publishFlags,
	retain,
	retainHandling,
	topicName,
	publishProperties,
	messageExpiry,
	topicAlias,
	publishActions,
	subscriptionIdentifiers,
	acknowledgements,
	subscribe,
	subscriptionOptions,
	subscribeActions,
	subscriptionReplacement,
	suback,
	unsubscribe,
	unsuback,
	pingreq,
	disconnect,
	auth,
	sessionState,
	networkConnections,
	qualityOfService,
	exactlyOnce,
	deliveryRetry,
	messageReceipt,
	messageOrdering,
	topicWildcards,
	dollarTopics,
	sysTopics,
	topicSemantics,
	sharedSubscriptions,
	sharedDelivery,
	sharedMembership,
	flowControl,
	requestResponse,
	serverRedirection,
	enhancedAuthentication,
	handlingErrors,
	webSocket,
	features,
	cluster,
	families,
}

// Statement ties a spec to the statements it checks: of the keys given, those
// of the container's version. The first is the one that a failure belongs to
// where the assertion names no other. No key of the version, or an unknown
// one, stops the construction of the tree.
func (v version) Statement(keys ...string) Labels {
	labels := Labels{}
	for _, key := range keys {
		st, ok := normative.Lookup(key)
		if !ok {
			panic(fmt.Sprintf("no such statement: %q", key))
		}
		if strings.HasPrefix(key, v.prefix+"/") {
			labels = append(labels, normative.Label(st.Key))
		}
	}
	if len(labels) == 0 {
		panic(fmt.Sprintf("none of %q is a statement of %s", keys, v.name))
	}
	return append(labels, sectionLabel+strconv.Itoa(building))
}

// building is the number of the section function that runs: Ginkgo builds one
// tree at a time.
var building int

// sectionLabel begins the label that tells which section function registered a
// spec.
const sectionLabel = "section:"

// SectionOf returns the number of the section function in the labels of a
// spec; false where there is none.
func SectionOf(labels []string) (int, bool) {
	for _, l := range labels {
		if n, ok := strings.CutPrefix(l, sectionLabel); ok {
			i, err := strconv.Atoi(n)
			return i, err == nil
		}
	}
	return 0, false
}

// Observation is Statement for a spec that reports which freedom the broker
// uses and fails nobody.
func (v version) Observation(keys ...string) Labels {
	return append(v.Statement(keys...), "kind:observation")
}

// key returns the first of the keys that belongs to the version.
func (v version) key(keys ...string) string {
	for _, key := range keys {
		if strings.HasPrefix(key, v.prefix+"/") {
			return key
		}
	}
	panic(fmt.Sprintf("none of %q is a statement of %s", keys, v.name))
}

// is5 tells whether the container is about MQTT 5.0.
func (v version) is5() bool { return v.Version == wire.V5 }

// has tells whether one of the keys belongs to the version.
func (v version) has(keys ...string) bool {
	for _, key := range keys {
		if strings.HasPrefix(key, v.prefix+"/") {
			return true
		}
	}
	return false
}
