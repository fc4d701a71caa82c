// Package policy holds the choices that the specifications leave to a server.
// The reference broker conforms under every value of each.
package policy

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// LargestPacket is the size of the largest packet that the server accepts.
const LargestPacket = 4 << 20

// Policy has a value for each policy. Start from Default: the zero value is not valid.
type Policy struct {
	Versions                Versions
	EmptyClientID           EmptyClientID
	UnknownLevel            UnknownLevel
	MalformedConnect        MalformedConnect
	Disconnects             Disconnects
	DeniedPublish           DeniedPublish
	QoS0Offline             QoS0Offline
	QoS0WhileBlocked        QoS0WhileBlocked
	QoS2Onward              QoS2Onward
	UnknownAcks             UnknownAcks
	RetainQoS0              RetainQoS0
	Overlap                 Overlap
	NoMatchingSubscribers   NoMatchingSubscribers
	PayloadFormat           PayloadFormat
	Diagnostics             Diagnostics
	OutgoingAliases         OutgoingAliases
	UnsubscribeBuffered     UnsubscribeBuffered
	Share311                Share311
	Sys                     Sys
	DollarTopics            DollarTopics
	Subprotocol             Subprotocol
	ServerReference         ServerReference
	ResponseInformation     string // "" for none
	AuthSecret              string // "" for none
	Window                  int
	GrantedQoS311           int
	GrantedQoS5             int
	Welcome                 Welcome
	RetainedOrder           RetainedOrder
	Acknowledges            Acknowledges
	PacketIDs               PacketIDs
	Announce                Announce
	KeepAliveSlack          int
	Delay                   int
	Overtaking              Overtaking
	Segments                Segments
	MaximumQoS              int
	ReceiveMaximum          int
	TopicAliasMaximum       int
	MaximumPacketSize       int
	MaximumSessionExpiry    int
	ServerKeepAlive         int
	Retain                  bool
	Wildcards               bool
	Shared                  bool
	SubscriptionIdentifiers bool

	ResentIdentifiers    ResentIdentifiers
	DowngradedDuplicates DowngradedDuplicates
	NoLocalRetained      NoLocalRetained
	NoLocalOverlap       NoLocalOverlap
	IdentifierInUse      IdentifierInUse
	SubackRefusal        SubackRefusal
	UnsubscribeInvalid   UnsubscribeInvalid
	DeniedSubscribe      DeniedSubscribe
	DeniedUnsubscribe    DeniedUnsubscribe
	ShareDispatch        ShareDispatch
	ShareAway            ShareAway
	ShareBusy            ShareBusy
	ShareRedelivery      ShareRedelivery
	ShareOrder           ShareOrder
	ShareJoining         ShareJoining
	ShareQoS0Sent        ShareQoS0Sent
	ShareTooLarge        ShareTooLarge
	Share311Retained     Share311Retained
	ShareVersions        ShareVersions
	ShareStrangers       ShareStrangers
	ShareForms           ShareForms

	Clock                Clock
	Resumption           Resumption
	Notices              Notices
	Everything           Everything
	Limits               Limits
	Wills                Wills
	EmptyWill            EmptyWill
	MinimumSessionExpiry int
	SessionSweep         int
	RetainedTopics       int
	ExpiredRetained311   ExpiredRetained311
	TopicAccess          TopicAccess

	Answers        Answers
	AnswerForms    AnswerForms
	ReasonCodes    ReasonCodes
	Pings          Pings
	Reminders      Reminders
	Departures     Departures
	Closes         Closes
	HalfClose      HalfClose
	Refusals       Refusals
	Requests       Requests
	Connections    int
	ConnectTimeout int
	Rigor          Rigor
	FullCode       FullCode
	Reconnects     Reconnects
	EmptySubscribe EmptySubscribe
	QoS0Pace       QoS0Pace
	Throughput     int
}

// Info describes one policy.
type Info struct {
	Name    string
	Field   string   // of Policy
	Permits string   // sections that permit it, with their versions
	Values  []string // the first is the default
	About   string   // one sentence

	// A number may have any value from Least to Most, the range that a packet can
	// announce. Most is 0 for a policy that is no number.
	Least, Most int64
}

var all = slices.Concat(general, subscriptions, state, connections)

// All lists the policies.
func All() []Info { return slices.Clone(all) }

// Lookup returns the policy with a name, current or released.
func Lookup(name string) (Info, error) {
	i := slices.IndexFunc(all, func(info Info) bool { return info.Name == name || info.ReleasedName() == name })
	if i < 0 {
		return Info{}, fmt.Errorf("core: there is no policy %q; see --list-policies", name)
	}
	return all[i], nil
}

var defaults = func() (p Policy) {
	for _, info := range all {
		info.store(reflect.ValueOf(&p).Elem().FieldByName(info.Field), info.Values[0])
	}
	return p
}()

// Default returns the first value of each policy.
func Default() Policy { return defaults }

// Parse stores a value, written as on the command line, in a field of the policy's kind.
// The error says which values there are.
func (info Info) Parse(field reflect.Value, value string) error {
	value = info.currentValue(value)
	if info.Most > 0 {
		if n, err := strconv.Atoi(value); err != nil || int64(n) < info.Least || int64(n) > info.Most {
			return fmt.Errorf("core: policy %s is a number from %d to %d, not %q", info.Name, info.Least, info.Most, value)
		}
	} else if !slices.Contains(info.Values, value) {
		return fmt.Errorf("core: policy %s is one of %s, not %q", info.Name, strings.Join(info.Values, ", "), value)
	}
	info.store(field, value)
	return nil
}

// Format is the inverse of Parse.
func (info Info) Format(field reflect.Value) string {
	switch {
	case field.Kind() == reflect.Int:
		return strconv.FormatInt(field.Int(), 10)
	case field.Kind() == reflect.Bool && field.Bool():
		return "yes"
	case field.Kind() == reflect.Bool:
		return "no"
	case field.String() == "" && info.isText():
		return "none"
	}
	return info.currentValue(field.String())
}

func (info Info) store(field reflect.Value, value string) {
	switch {
	case field.Kind() == reflect.Int:
		n, _ := strconv.ParseInt(value, 10, 64) // checked by Parse
		field.SetInt(n)
	case field.Kind() == reflect.Bool:
		field.SetBool(value == "yes")
	case value == "none" && info.isText():
		field.SetString("")
	default:
		field.SetString(value)
	}
}

// isText tells a policy that is a text, empty for "none", from one that is a choice.
func (info Info) isText() bool {
	field, _ := reflect.TypeFor[Policy]().FieldByName(info.Field)
	return field.Type == reflect.TypeFor[string]()
}

// values writes the values of a choice as on the command line.
func values[T ~string](choices ...T) []string {
	list := make([]string, len(choices))
	for i, choice := range choices {
		list[i] = string(choice)
	}
	return list
}
