package core

import (
	"maps"
	"reflect"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
)

// Policy holds the choices that the specifications leave to a server. Set one by
// its field or by name with SetPolicy; New rejects a value that a policy does not have.
//
// A field that is left zero has its default. To choose a zero that is not the
// default, such as Retain false or MaximumQoS 0, use SetPolicy or start from
// DefaultPolicy, in which every field counts as it stands.
type Policy struct {
	explicit map[string]bool // fields whose zero value is meant; copies share it, so it is never written
	subscriptionPolicy
	statePolicy
	connectionPolicy

	Versions                string // both, 3.1.1, 5
	EmptyClientID           string // assign, refuse
	UnknownLevel            string // 1, 0x84, close
	MalformedConnect        string // connack, close
	Disconnects             string // always, never
	DeniedPublish           string // ack, close
	QoS0Offline             string // drop, keep
	QoS0WhileBlocked        string // send, hold
	QoS2Onward              string // publish, pubrel
	UnknownAcks             string // answer, close
	RetainQoS0              string // keep, drop
	Overlap                 string // once, each
	NoMatchingSubscribers   string // report, success
	PayloadFormat           string // ignored, checked, close
	Diagnostics             string // failures, always, none
	OutgoingAliases         string // use, never
	UnsubscribeBuffered     string // keep, drop
	Share311                string // grouped, plain, refused
	Sys                     string // some, none
	Welcome                 string // behind-suback, before-suback, later
	RetainedOrder           string // as-retained, newest-first
	Acknowledges            string // last, first, early
	PacketIDs               string // rising, lowest
	Announce                string // needed, all
	Segments                string // whole, bytes
	Delay                   int    // milliseconds before each write
	Overtaking              string // never, by-topic, freely
	KeepAliveSlack          int    // seconds
	GrantedQoS5             int
	DollarTopics            string // exchanged, reserved, refused, open
	Subprotocol             string // required, optional
	ServerReference         string // none, connect, shutdown
	ResponseInformation     string
	AuthSecret              string
	Window                  int // deliveries in flight at a time
	GrantedQoS311           int
	MaximumQoS              int
	ReceiveMaximum          int
	TopicAliasMaximum       int
	MaximumPacketSize       int // 0: the limit of the implementation
	MaximumSessionExpiry    int // 0: none
	ServerKeepAlive         int // 0: the client's
	Retain                  bool
	Wildcards               bool
	Shared                  bool
	SubscriptionIdentifiers bool
}

// subscriptionPolicy holds the policies that are about subscriptions.
type subscriptionPolicy struct {
	ResentIdentifiers    string // first, current
	DowngradedDuplicates string // no, yes
	NoLocalRetained      string // withheld, sent
	NoLocalOverlap       string // own, any
	SubackRefusal        string // exact, 0x80, 0x83, close
	UnsubscribeInvalid   string // absent, refused
	DeniedSubscribe      string // refused, granted
	DeniedUnsubscribe    string // accepted, refused
	IdentifierInUse      string // accepted, refused
	ShareDispatch        string // turns, random, sticky, publisher
	ShareAway            string // last, counted
	ShareBusy            string // waits, others
	ShareRedelivery      string // session-end, at-once, never
	ShareOrder           string // published, latest-first
	ShareJoining         string // later, waiting
	ShareQoS0Sent        string // done, repeated
	ShareTooLarge        string // others, nobody
	Share311Retained     string // none, creator, each
	ShareVersions        string // together, apart
	ShareStrangers       string // members, refused
	ShareForms           string // plain, refused, grouped
}

// statePolicy holds the policies that are about what a server keeps for its clients,
// and how much of it.
type statePolicy struct {
	Clock      string // exact, seconds
	Resumption string // at-once, later, paced
	Notices    string // none, each, owed
	Everything string // granted, refused
	Limits     string // wide, narrow
	Wills      string // at-once, swept
	EmptyWill  string // accepted, refused

	ExpiredRetained311 string // withheld, sent
	TopicAccess        string // all, bench, mqttcheck

	MinimumSessionExpiry int // seconds
	SessionSweep         int // seconds
	RetainedTopics       int // 0: the limit of the implementation
}

// connectionPolicy holds the policies that are about how a server answers on a
// network connection and ends it.
type connectionPolicy struct {
	Answers     string // in-turn, freely
	AnswerForms string // short, long
	ReasonCodes string // exact, general
	Pings       string // in-turn, at-once
	Reminders   string // none, 3.1.1
	Departures  string // at-once, later
	Closes      string // orderly, late, put-off, reset
	HalfClose   string // answered, ends
	Connections int    // 0: no limit
	Refusals    string // connack, close
	Requests    string // in-turn, later, uneven
	Rigor       string // full, lenient

	FullCode       string // 3, 5
	Reconnects     string // any, once-a-second
	EmptySubscribe string // close, suback
	QoS0Pace       string // at-once, slow

	ConnectTimeout int // seconds
	Throughput     int // reads a second; 0: no limit
}

// PolicyInfo describes one policy.
type PolicyInfo struct {
	Name    string
	Values  []string // the first is the default
	Permits string   // sections that permit it, with their versions
	About   string   // one sentence

	// ReleasedName and ReleasedValues are Name and Values as they were first released.
	// They are accepted wherever those are, and the fields of Policy report them.
	ReleasedName   string
	ReleasedValues []string
}

// Policies is CurrentPolicies with each Name and its Values as they were first released.
func Policies() []PolicyInfo {
	return convertAll(CurrentPolicies(), func(p PolicyInfo) PolicyInfo {
		p.Name, p.Values = p.ReleasedName, p.ReleasedValues
		return p
	})
}

// CurrentPolicies lists the policies.
func CurrentPolicies() []PolicyInfo {
	var list []PolicyInfo
	for _, info := range policy.All() {
		list = append(list, PolicyInfo{
			Name: info.Name, Values: info.Values, Permits: info.Permits, About: info.About,
			ReleasedName: info.ReleasedName(), ReleasedValues: convertAll(info.Values, info.ReleasedValue),
		})
	}
	return list
}

// DefaultPolicy returns a Policy with the default in every field.
func DefaultPolicy() Policy { return publicPolicy(policy.Default()) }

// SetPolicy sets one policy; the error says what may be set. Numbers may have
// any value in their range, not only those listed.
func (p *Policy) SetPolicy(name, value string) error {
	info, err := policy.Lookup(name)
	if err != nil {
		return err
	}
	var typed policy.Policy
	b := bind(info)
	if err := b.Parse(b.typed(&typed), value); err != nil {
		return err
	}
	b.publish(p, &typed)
	explicit := map[string]bool{info.Field: true}
	maps.Copy(explicit, p.explicit)
	p.explicit = explicit
	return nil
}

// resolve validates the fields that are given and fills the others with their defaults.
func (p Policy) resolve() (policy.Policy, error) {
	typed := policy.Default()
	for _, b := range bindings {
		given := b.public(&p)
		if given.IsZero() && (!p.explicit[b.Field] || given.Kind() == reflect.String) {
			continue
		}
		if err := b.Parse(b.typed(&typed), b.Format(given)); err != nil {
			return policy.Policy{}, err
		}
	}
	return typed, nil
}

// publicPolicy is the inverse of resolve.
func publicPolicy(typed policy.Policy) Policy {
	p := Policy{explicit: map[string]bool{}}
	for _, b := range bindings {
		b.publish(&p, &typed)
		p.explicit[b.Field] = true
	}
	return p
}

// binding joins the fields that a policy has, under one name, in the public and in the
// server's struct.
type binding struct {
	policy.Info
	publicIndex, typedIndex []int
}

var bindings = func() (all []binding) {
	for _, info := range policy.All() {
		all = append(all, bind(info))
	}
	return all
}()

func bind(info policy.Info) binding {
	public, _ := reflect.TypeFor[Policy]().FieldByName(info.Field)
	typed, _ := reflect.TypeFor[policy.Policy]().FieldByName(info.Field)
	return binding{info, public.Index, typed.Index}
}

func (b binding) public(p *Policy) reflect.Value {
	return reflect.ValueOf(p).Elem().FieldByIndex(b.publicIndex)
}

func (b binding) typed(p *policy.Policy) reflect.Value {
	return reflect.ValueOf(p).Elem().FieldByIndex(b.typedIndex)
}

// publish copies the value of the policy from the server's struct to the public one.
func (b binding) publish(to *Policy, from *policy.Policy) {
	field := b.public(to)
	field.Set(b.typed(from).Convert(field.Type()))
	if field.Kind() == reflect.String {
		field.SetString(b.ReleasedValue(field.String()))
	}
}
