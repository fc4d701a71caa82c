package scenario

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// AsUser returns the broker that Target.Users describes, where ordinary clients log in as
// that user: the variant "users", or else the broker itself.
func AsUser(b *probe.Broker) *probe.Broker {
	guarded := *b
	if _, given := b.Variants[setup.Users]; given {
		guarded = *b.Variant(setup.Users)
	}
	if b.Users == nil {
		guarded.Users = &probe.Users{}
	} else if b.Users.Username != "" {
		guarded.Username, guarded.Password = b.Users.Username, []byte(b.Users.Password)
	}
	return &guarded
}

// WithPassword is AsUser for a user that has a password.
func WithPassword(b *probe.Broker) *probe.Broker {
	guarded := AsUser(b)
	if guarded.Username == "" || len(guarded.Password) == 0 {
		probe.SkipFor("needs a user of the broker: %s", setup.Add("username", "NAME", "password", "PASSWORD"))
	}
	return guarded
}

// Logins that a broker with users has to refuse, unless it admits anonymous clients.
var (
	WrongSecret probe.Option = func(_ *probe.Broker, p *wire.Connect) {
		p.Password = []byte(Either(string(p.Password) == "wrong", "other", "wrong"))
	}
	Anonymous   probe.Option = func(_ *probe.Broker, p *wire.Connect) { p.Username, p.Password = nil, nil }
	unknownUser              = probe.Credentials("mqttcheck-unknown", "wrong")
)

// refusalSeconds is how long a refusal may take: some brokers put it off on purpose, so
// that nobody can try many passwords.
const refusalSeconds = 6

// WrongLogin sends a CONNECT whose options spoil the login, and waits for the broker's
// decision, which it leaves to be read.
func WrongLogin(guarded *probe.Broker, name string, options ...probe.Option) (c *probe.Client, accepted bool) {
	c = guarded.Open(name)
	c.Send(guarded.ConnectPacket(options...))
	ack, came := c.Peek(guarded.Timeout+guarded.Seconds(refusalSeconds), wire.CONNACK).(wire.Connack)
	return c, came && ack.Code == 0
}

// MustCheckPasswords is for a broker that has accepted a wrong password, and tells whether
// it was declared to check them. Authentication is the server's choice [v5/3.1.4], so the
// check ends if the broker authenticates nobody. One that refuses other logins may still
// go by the User Name or a certificate alone.
func MustCheckPasswords(guarded *probe.Broker) bool {
	if guarded.ChecksPasswords {
		return true
	}
	_, asVariant := guarded.Variants[setup.Users]
	for _, login := range []probe.Option{Anonymous, unknownUser} {
		if _, accepted := WrongLogin(guarded, "stranger", login); !accepted {
			return asVariant
		}
	}
	if asVariant {
		probe.SkipFor("the variant users accepts any login: make it check passwords; if it should already, %s", setup.Add("checks-passwords", ""))
	}
	probe.Unsupported("the broker accepts any login, as it may; if it is set up to check passwords, %s", setup.Add("checks-passwords", ""))
	return false
}

// RefusedPassword returns a client with a wrong password, for checks of how it is refused.
func RefusedPassword(guarded *probe.Broker, options ...probe.Option) *probe.Client {
	c, accepted := WrongLogin(guarded, "client", append(options, WrongSecret)...)
	if accepted && !MustCheckPasswords(guarded) {
		probe.Unsupported("the broker accepts a wrong password")
	}
	return c
}

// DeniedTopic returns the broker as a user sees it, and a topic to which that user may not publish.
func DeniedTopic(b *probe.Broker) (guarded *probe.Broker, topic string) {
	if guarded = AsUser(b); len(guarded.Users.DeniedPublish) == 0 {
		probe.SkipFor("needs a topic to which the user may not publish%s", setup.Instead(b.Unfit, "denied-publish", "TOPIC"))
	}
	return guarded, guarded.Users.DeniedPublish[0]
}

// DeniedFilter is DeniedTopic for a filter to which the user may not subscribe.
func DeniedFilter(b *probe.Broker) (guarded *probe.Broker, filter string) {
	if guarded = AsUser(b); len(guarded.Users.DeniedSubscribe) == 0 {
		probe.SkipFor("needs a filter to which the user may not subscribe: %s", setup.Add("denied-subscribe", "FILTER"))
	}
	return guarded, guarded.Users.DeniedSubscribe[0]
}

// PublishUnder publishes on a topic that a denied filter matches. The check ends as
// unsupported if the user may not do that either.
func PublishUnder(pub *probe.Client, filter string) {
	publishSecret(pub, wire.Publish{Topic: topicUnder(filter), Payload: "secret"})
}

// PublishBait publishes a message that a server would deliver if it acted on a filter that it
// refuses. The judge reports that. RETAIN is set only where the broker supports it.
func PublishBait(b *probe.Broker, pub *probe.Client, filter string, retain bool) {
	m := wire.Publish{Topic: topicUnder(filter), QoS: min(1, HighestQoS(b)), Payload: "live"}
	if retain {
		m.Retain, m.Payload = b.Has(b.Version, probe.Retain), "earlier"
	}
	pub.Publish(m)
}

func topicUnder(filter string) string {
	return strings.NewReplacer("+", "mqttcheck", "#", "mqttcheck").Replace(filter)
}

func publishSecret(pub *probe.Client, m wire.Publish) {
	m.QoS, m.ID = 1, pub.NextID()
	pub.Send(m)
	if Refuses(pub.Answer(wire.PUBACK)) {
		probe.Unsupported("the user may not publish to %q either", m.Topic)
	}
}

// SecondUser returns the broker as a user sees it, and the login of another.
func SecondUser(b *probe.Broker) (guarded *probe.Broker, second probe.Option) {
	if guarded = AsUser(b); guarded.Users.Other == nil {
		probe.SkipFor("needs a second user%s", setup.Instead(b.Unfit, "second-username", "NAME", "second-password", "PASSWORD"))
	}
	return guarded, probe.Credentials(guarded.Users.Other.Username, guarded.Users.Other.Password)
}
