// Package judge is the model of what an MQTT server must, may and must not send. It reads
// the history of some connections and returns the statements that the server has violated.
// It has no clock and no socket, and takes time linear in the history.
//
// It claims only what holds for every conforming server. An acknowledgement does not show
// that a message has been routed or stored. Nothing is owed to a client that has violated
// a rule. Something is missing only if the client has waited for it, or if a message has
// come that is ordered after it.
//
// The rules that one connection's packets decide (format, order of CONNACK, Packet
// Identifiers, Receive Maximum, Maximum Packet Size, Topic Aliases) are applied by package
// wire while the packets arrive, and are not repeated here.
package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Profile is what is known of the server and of the tester's use of it.
type Profile struct {
	// Listeners are the URLs of the server under test. Any other URL is another server,
	// with limits and access rules that are not known: nothing counts as missing there.
	Listeners []string
	// TopicPrefixes begin the topics that only the tester uses. Others are not judged.
	TopicPrefixes []string
	// RunPrefix, if set, begins the topics of the tester's other histories too. A message on such a topic is judged
	// only by whether it matches a subscription of its receiver.
	RunPrefix string
	// ClientPrefix begins the Client Identifiers that had no Session before the history.
	ClientPrefix string
	// ValidFrames tells that the clients have sent only whole binary messages over WebSocket.
	ValidFrames bool
	// Patience is how long the server may take for what it owes.
	Patience time.Duration
	// ResumeDelay is how much longer it may take after it has resumed a Session.
	ResumeDelay time.Duration
	// Settle is how long after its acknowledgement something has surely taken effect: a
	// message is routed and stored, a subscription has looked up its retained messages, a
	// close is noticed. Zero stands for Patience. What rests on it is an Absence.
	Settle time.Duration
	// Retains tells that the server is known to store retained messages, and to have room
	// for those of a few topics.
	Retains bool
	// Durable tells that the server has promised to keep its Sessions and retained messages across a restart.
	Durable bool
	// QueueLimit is how many messages the server holds for a Session, if that is known to be
	// fewer than LeastQueue.
	QueueLimit int
	// Second is the length of a second of the protocol. Zero stands for a history without
	// times, which took less than a minute.
	Second time.Duration
	// Drops tells whether the server is known to acknowledge and discard a PUBLISH of a
	// size in bytes. Nil stands for none.
	Drops func(v wire.Version, p wire.Publish, size int) bool
}

// Violation is something that the server did and must not, or had to and did not.
type Violation struct {
	// Statement is the key of the statement, in the version of the connection. For whether a will is
	// published, that is the connection which left the will.
	Statement string
	// Cause names the rule of the model. It is the same in both versions, and stable.
	Cause string
	// Identity is the Cause, with what the server did and the type of the packet concerned.
	Identity Identity
	// Client is the name of the connection on which it showed.
	Client string
	// Expected and Observed are sentences with the values.
	Expected, Observed string
	// Absence tells that it rests on something not happening in time. A server that is
	// slow looks the same, so it needs a second run.
	Absence bool
	// General tells that the behaviour is wrong, but that several statements could explain
	// it. Statement is then the one that the history points to.
	General bool
	// Broad is the key of the statement that is violated whatever the explanation, if there is one.
	Broad string
	// Warning tells that the specification does not strictly forbid it.
	Warning bool
	// Marks point at what obliged the server, and last at the violation or at the place
	// where something is missing.
	Marks []wire.Mark
}

// Identity is the kind of a violation: its rule, its act and the type of its packet.
type Identity = record.Identity

// Act is what the server did wrong: "sends", "omits", "refuses", "closes" or "accepts".
type Act = record.Act

// Judge returns the violations in a history: the first of each statement and cause.
func Judge(h wire.History, p Profile) []Violation {
	j := &judge{
		Profile: p, truncated: h.Truncated, seen: map[kind]bool{}, starved: map[*session]bool{},
		copies: map[copyKey]*copies{}, latest: map[stream]*arrival{}, furthest: map[filterSource]*arrival{},
		repeated: map[flightOn]bool{}, lookups: map[sessionTopic]int{}, stored: map[*message]place{}, groups: map[groupMessage]*delivery{},
		writes: map[*transcript.Topic][]write{}, surelyStored: map[*message]place{},
	}
	j.Transcript = transcript.Read(h, func(url string) string {
		if slices.Contains(p.Listeners, url) {
			return underTest
		}
		return "at " + url
	})
	j.takeSurvey()
	for _, c := range j.Conns {
		if c.Connect != nil {
			j.connect(c)
			j.sessionPresent(c)
			j.takeOver(c)
			j.keepAlive(c)
			j.answers(c)
			j.reasonCodes(c)
			j.prematurePubrel(c)
			j.reopened(c)
			j.closed(c)
			j.sendQuota(c)
		}
	}
	j.deliveries()
	j.retransmissions()
	j.losses()
	j.retainedLosses()
	return j.found
}

type (
	place        = transcript.Place
	server       = transcript.Server
	conn         = transcript.Conn
	sent         = transcript.Sent
	session      = transcript.Session
	request      = transcript.Request
	filter       = transcript.Filter
	subscription = transcript.Subscription
	message      = transcript.Message
	delivery     = transcript.Delivery
)

const (
	never     = transcript.Never
	underTest = "under test"
)

// judge is the state of one judgement.
type judge struct {
	Profile
	*transcript.Transcript
	survey
	truncated bool

	found   []Violation
	seen    map[kind]bool
	starved map[*session]bool // something is missing: what else is may follow from that

	copies   map[copyKey]*copies
	latest   map[stream]*arrival
	furthest map[filterSource]*arrival
	repeated map[flightOn]bool
	lookups  map[sessionTopic]int
	stored   map[*message]place // where a look-up showed it in the retained store
	// surelyStored is stored, without the copies that may have been forwarded late with a wrong flag.
	surelyStored map[*message]place
	groups       map[groupMessage]*delivery
	writes       map[*transcript.Topic][]write
	crowds       map[*session]place // made when first needed
}

type kind struct {
	statement, cause string
	general          bool
}

// rule is a cause, with the statement that it violates in each version.
type rule struct{ cause, v311, v5 string }

// under returns the rule with the statements of another, in the versions in which that has one.
func (r rule) under(other rule) rule {
	return rule{r.cause, cmp.Or(other.v311, r.v311), cmp.Or(other.v5, r.v5)}
}

// finding is a violation before it is recorded.
type finding struct {
	rule
	certain            rule // its broad statements, if the cause alone does not tell them
	on                 *conn
	owner              *conn // of a will: its version decides whether the will is due
	triggers           []place
	at                 place
	missing            gap  // what did not come after at; empty if at is the violation
	closed             bool // at is the close that came in place of the missing packet
	expected, observed string
	absence            bool
	general, warning   bool
}

// gap is a packet that did not arrive.
type gap struct {
	packet wire.Type
	text   string
}

func (j *judge) report(f finding) {
	key := "v311/" + f.v311
	if cmp.Or(f.owner, f.on).V5() {
		key = "v5/" + f.v5
	}
	absence := f.absence || f.missing.packet != 0
	k := kind{key, f.cause, f.general}
	if j.seen[k] || strings.HasSuffix(key, "/") || absence && (j.truncated || f.on.Server.Name != underTest) {
		return
	}
	j.seen[k] = true
	v := Violation{
		Statement: key, Cause: f.cause, Client: f.on.Name, Expected: f.expected, Observed: f.observed,
		Absence: absence, General: f.general, Broad: f.broad(), Warning: f.warning,
	}
	slices.Sort(f.triggers)
	for _, at := range slices.Compact(f.triggers) {
		if at < never && (at != f.at || f.missing.packet != 0) {
			v.Marks = append(v.Marks, wire.Mark{Event: j.Steps[at].Event, Role: wire.RoleTrigger})
		}
	}
	last := wire.Mark{Event: j.Steps[f.at].Event, Role: wire.RoleViolation}
	if f.closed {
		v.Marks = append(v.Marks, last)
	}
	if f.missing.packet != 0 {
		last.Role = wire.RoleMissing
		last.Client = f.on.Name
		last.Text = f.missing.text
		last.Awaited = f.missing.packet
	}
	v.Marks = append(v.Marks, last)
	j.found = append(j.found, v.identified(j.Steps))
}

// identified returns the violation with the identity that its marks have in a history.
func (v Violation) identified(steps []wire.Step) Violation {
	v.Identity = record.SignsAt(v.Marks, steps).Identity(v.Cause)
	return v
}

// own tells whether only the tester uses a topic, or the topics of a filter.
func (j *judge) own(topic string) bool {
	return slices.ContainsFunc(j.TopicPrefixes, func(prefix string) bool { return strings.HasPrefix(topic, prefix) })
}

// overdue tells whether the server has had its time, and some more, between two places.
func (j *judge) overdue(from, to place, more time.Duration) bool {
	return from < to && to < never && to < j.Failed && j.Elapsed(from, to) >= j.Patience+more
}

// settledAt tells whether what was acknowledged at one place has taken effect at another.
func (j *judge) settledAt(from, to place) bool {
	return j.Second > 0 && from < to && to < j.Failed && j.Elapsed(from, to) >= cmp.Or(j.Settle, j.Patience)
}

// seconds returns the seconds of the protocol between two places; 0 if there are no times.
func (j *judge) seconds(from, to place) float64 {
	if j.Second <= 0 {
		return 0
	}
	return float64(j.Elapsed(from, to)) / float64(j.Second)
}

// clockSlack is by how many seconds a server that counts whole seconds may be off.
const clockSlack = 2

// nothingCame says for how long something was missing.
func (j *judge) nothingCame(from, to place) string {
	if waited := j.Elapsed(from, to).Round(10 * time.Millisecond); waited > 0 {
		return fmt.Sprintf("it did not arrive within %s", waited)
	}
	return "it did not arrive"
}

var quote = words.Quote

// named is how a sentence speaks of a message.
func named(c *transcript.Content) string {
	return fmt.Sprintf("the message %s on %s", quote(c.Payload), quote(c.Topic.Name))
}

var say = fmt.Sprintf
