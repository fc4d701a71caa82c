// Package ledger judges the numbered messages of a few topics as they are published and
// delivered. It has no clock and no socket, and its memory does not grow with their number.
//
// Package judge is the model of the specification, and needs a whole history. This package
// has only its guarantees for streams of messages, under the same statements and causes.
//
// Each publisher has a stream for each QoS. A message is owed to each audience, which is a
// single Session or the members of a group, once its
// acknowledgement flow is complete. Until then it is indeterminate: it may arrive or not.
package ledger

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Plan says who publishes and who subscribes.
type Plan struct {
	// Topics are the Topic Names.
	Topics  []string
	Streams []Stream
	// Audiences are at most 64.
	Audiences []Audience
	// Credit is how many messages of a stream may be unacknowledged or undelivered.
	Credit int
	// Recent is how many further messages of a stream keep their packets.
	Recent int
}

// Stream is the messages of one publisher at one QoS.
type Stream struct {
	QoS   byte
	Topic int // an index of Plan.Topics
}

// Audience is one Session, or several that share their subscriptions.
type Audience struct {
	Filters []string // one for each topic
	Members []Member
}

// Shared reports whether a Topic Filter is that of a Shared Subscription.
func Shared(filter string) bool { return strings.HasPrefix(filter, "$share/") }

// Member is a Session that subscribes.
type Member struct {
	Name    string
	Version wire.Version
}

// Seat is the place of a Member in the Plan.
type Seat struct{ Audience, Member int }

// ID identifies a message of a topic. N counts from 1, so the zero ID is no message.
type ID struct {
	Stream int
	N      uint64
}

// Counts are what a Topic has seen so far.
type Counts struct {
	Acknowledged  int64 // messages whose flow is complete
	Indeterminate int64 // messages that were refused, or whose publisher lost its Session
	Delivered     int64 // first deliveries to an audience
	Repeated      int64 // further deliveries that are permitted, or not judged
	Excused       int64 // deliveries that were not made, and that a lost Session or a kill excuses
}

// Topic is the ledger of the topics of one Plan. It is not safe for concurrent use.
type Topic struct {
	Counts
	names          []string
	salt           uint32
	credit, recent int
	streams        []*stream
	audiences      []*audience
	unsure         bool  // the broker is being killed
	restart        Event // the last
	verdicts
}

type stream struct {
	qos      byte
	topic    int
	next     uint64
	open     []*message // unacknowledged or undelivered, by number
	recent   []*message // the latest that are neither
	doubted  uint64     // messages below it may have been duplicated or reordered by a failure
	furthest []arrival  // for each audience, the first delivery with the highest number
	// unsettled is above each message that was not acknowledged: that may arrive late, and once.
	unsettled uint64
}

type audience struct {
	Audience
	members []*member
	// silentSince has a restart for each topic, until a message that was published after it has arrived.
	silentSince []Event
}

type member struct {
	Member
	subscribed bool
	granted    byte
	suback     []Event       // how it subscribed
	pending    map[uint16]ID // deliveries at QoS 2 that PUBREL has not released
}

// mask has a bit for each audience.
type mask uint64

type message struct {
	ID
	payload string
	at      time.Duration
	version wire.Version // of its publisher

	settled, acknowledged bool
	retransmissions       int
	unordered             bool // the broker may have accepted it after a later one

	owed, excused, got mask
	awaited            mask      // it was missing there after a long wait
	first              []arrival // for each audience; until it arrives, that of the message which overtook it
	events             []Event
}

// arrival is a delivery of a message.
type arrival struct {
	Event
	n        uint64
	member   *member
	qos      byte
	dup      bool
	packetID uint16
}

// New returns an empty ledger. Nothing may be published until all members have subscribed.
func New(p Plan) *Topic {
	t := &Topic{names: p.Topics, salt: checksum(0, p.Topics[0]), credit: p.Credit, recent: p.Recent}
	for _, s := range p.Streams {
		t.streams = append(t.streams, &stream{qos: s.QoS, topic: s.Topic, next: 1, furthest: make([]arrival, len(p.Audiences))})
	}
	for _, a := range p.Audiences {
		to := &audience{Audience: a, silentSince: make([]Event, len(p.Topics))}
		for _, m := range a.Members {
			to.members = append(to.members, &member{Member: m, pending: map[uint16]ID{}})
		}
		t.audiences = append(t.audiences, to)
	}
	return t
}

func (t *Topic) member(s Seat) *member { return t.audiences[s.Audience].members[s.Member] }

// filter returns the subscription by which an audience gets a message.
func (t *Topic) filter(audience int, id ID) string {
	return t.audiences[audience].Filters[t.streams[id.Stream].topic]
}

// Subscribed takes note that a subscription is in effect. One that is refused counts as
// granted at QoS 0, at which nothing is owed.
func (t *Topic) Subscribed(s Seat, granted byte, exchange ...Event) {
	m := t.member(s)
	m.subscribed, m.granted, m.suback = true, granted, exchange
	clear(t.audiences[s.Audience].silentSince)
}

// Limits of the messages that are probably lost, and no longer hold up their stream.
const (
	writeOffAfter = 100 // later messages that the audience has got
	maxWrittenOff = 32
)

// Ready reports whether a stream may publish a message.
func (t *Topic) Ready(stream int) bool {
	s := t.streams[stream]
	backlog := len(s.open)
	for _, m := range s.open[:min(len(s.open), maxWrittenOff)] {
		if m.N+writeOffAfter >= s.next {
			break
		}
		if t.writtenOff(m) {
			backlog--
		}
	}
	if backlog >= t.credit {
		return false
	}
	for _, a := range t.audiences {
		if slices.ContainsFunc(a.members, func(m *member) bool { return !m.subscribed }) {
			return false
		}
	}
	return true
}

// writtenOff reports whether each audience that misses a message has got many later ones.
// In a group that means nothing: the message may be queued for a member that is offline.
func (t *Topic) writtenOff(m *message) bool {
	for i := range t.audiences {
		if m.owed&(1<<i) != 0 && (Shared(t.filter(i, m.ID)) || t.streams[m.Stream].furthest[i].n < m.N+writeOffAfter) {
			return false
		}
	}
	return m.settled
}

// Publish begins the next message of a stream, and returns its payload.
func (t *Topic) Publish(stream int, v wire.Version, at time.Duration) (ID, string) {
	s := t.streams[stream]
	m := &message{}
	if len(s.recent) > t.recent {
		m, s.recent = s.recent[0], s.recent[1:]
		t.Excused += m.excusedLosses()
	}
	id := ID{stream, s.next}
	if clear(m.events); cap(m.events) > usualEvents { // it met faults, and few do
		m.events = nil
	}
	clear(m.first)
	*m = message{ID: id, payload: t.payload(id), at: at, version: v, events: m.events[:0], first: m.first}
	if m.first == nil {
		m.first = make([]arrival, len(t.audiences))
	}
	for i, a := range t.audiences {
		if a.granted() > 0 {
			m.owed |= 1 << i
		}
	}
	s.next++
	s.open = append(s.open, m)
	return id, m.payload
}

// granted returns the lowest QoS that a member was granted.
func (a *audience) granted() byte {
	qos := byte(2)
	for _, m := range a.members {
		qos = min(qos, m.granted)
	}
	return qos
}

// find returns a message if the ledger still has it.
func (t *Topic) find(id ID) *message {
	s := t.streams[id.Stream]
	for _, m := range s.open {
		if m.N == id.N {
			return m
		}
	}
	for _, m := range slices.Backward(s.recent) {
		if m.N == id.N {
			return m
		}
	}
	return nil
}

// maxRetransmissions is how many further copies of a message the backlog allows for.
const maxRetransmissions = 2

// Retransmitted takes note that the publisher sends a PUBLISH again. The broker may have
// refused the first without the publisher knowing, so the message has no place in the order.
func (t *Topic) Retransmitted(id ID) {
	m := t.find(id)
	m.retransmissions++
	m.unordered = true
	if m.retransmissions > maxRetransmissions && t.streams[id.Stream].qos == 1 {
		t.excuse(math.MaxUint64) // the copies may overflow a queue
	}
}

// Unordered takes note that a later message was released before this one.
func (t *Topic) Unordered(id ID) { t.find(id).unordered = true }

// Settled ends the flow of a message at its publisher. One that is not acknowledged is
// owed to nobody.
func (t *Topic) Settled(id ID, acknowledged bool) {
	m := t.find(id)
	if m.settled, m.acknowledged = true, acknowledged; acknowledged {
		t.Acknowledged++
	} else {
		t.Indeterminate++
		m.owed, t.streams[id.Stream].unsettled = 0, max(t.streams[id.Stream].unsettled, id.N+1)
	}
	t.retire(m)
}

// retire moves a message to the recent ones if nothing more is expected of it.
func (t *Topic) retire(m *message) {
	s := t.streams[m.Stream]
	if i := slices.Index(s.open, m); i >= 0 && m.settled && m.owed == 0 {
		s.open, s.recent = slices.Delete(s.open, i, i+1), append(s.recent, m)
	}
}

// SessionLost takes note that the Session of a member has ended, or may have. Nothing that
// was published so far is owed to its audience, and the member has to subscribe again.
func (t *Topic) SessionLost(s Seat) {
	t.member(s).subscribed = false
	t.excuse(1 << s.Audience)
}

// Doubt takes note that the broker may have forgotten what it has received or sent.
// Everything that was published so far may be lost, duplicated and reordered.
func (t *Topic) Doubt() { t.excuse(math.MaxUint64) }

// Killing is Doubt for as long as it is set.
func (t *Topic) Killing(unsure bool) {
	t.unsure = unsure
	t.Doubt()
}

func (t *Topic) excuse(audiences mask) {
	for _, s := range t.streams {
		s.doubted = s.next
		for _, m := range slices.Clone(s.open) {
			m.excused |= m.owed & audiences
			m.owed &^= audiences
			t.retire(m)
		}
	}
}

// Oldest returns when the oldest message was published that is unacknowledged or
// undelivered, and false if there is none.
func (t *Topic) Oldest() (at time.Duration, found bool) {
	for _, s := range t.streams {
		if len(s.open) > 0 && (!found || s.open[0].at < at) {
			at, found = s.open[0].at, true
		}
	}
	return at, found
}

// Awaited takes note that the messages which an audience misses have been waited for long,
// and reports whether there are any.
func (t *Topic) Awaited(audience int) (missing bool) {
	for _, s := range t.streams {
		for _, m := range s.open {
			if m.acknowledged && m.owed&(1<<audience) != 0 {
				m.awaited, missing = m.awaited|1<<audience, true
			}
		}
	}
	return missing
}

func (t *Topic) named(id ID) string { return fmt.Sprintf("message %d of stream %d", id.N, id.Stream) }
