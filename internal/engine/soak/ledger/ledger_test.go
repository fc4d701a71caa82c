package ledger

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/leanovate/gopter"
	"github.com/leanovate/gopter/gen"
	"github.com/leanovate/gopter/prop"

	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// world is a broker and its clients on one topic, with a stream at QoS 1 and one at QoS 2.
type world struct {
	*Topic
	random *rand.Rand
	clock  time.Duration
	pub    *Conn
	conns  map[Seat]*Conn
	ids    uint16

	unsettled [2][]ID
	queues    [2][]copyOf // by audience
}

type copyOf struct {
	id      ID
	payload string
}

var (
	plain            = Seat{0, 0}
	member1, member2 = Seat{1, 0}, Seat{1, 1}
)

const credit, recent = 4, 3

func newWorld(seed uint64) *world {
	w := &world{random: rand.New(rand.NewPCG(seed, 0)), pub: &Conn{Client: "pub", Name: "pub"}, conns: map[Seat]*Conn{}}
	w.Topic = New(Plan{Topics: []string{"t"}, Streams: []Stream{{QoS: 1}, {QoS: 2}}, Credit: credit, Recent: recent, Audiences: []Audience{
		{Filters: []string{"t"}, Members: []Member{{"sub", wire.V311}}},
		{Filters: []string{"$share/g/t"}, Members: []Member{{"m1", wire.V5}, {"m2", wire.V5}}},
	}})
	for _, s := range []Seat{plain, member1, member2} {
		w.conns[s] = &Conn{Client: w.member(s).Name, Name: w.member(s).Name}
		w.subscribe(s)
	}
	return w
}

func (w *world) event(c *Conn, kind Kind, t wire.Type) Event {
	w.clock += time.Millisecond
	return Event{At: w.clock, Conn: c, Kind: kind, Bytes: []byte{byte(t) << 4, 0}}
}

func (w *world) subscribe(s Seat) { w.Subscribed(s, 2, w.event(w.conns[s], Sent, wire.SUBSCRIBE)) }

func (w *world) publish(stream int) copyOf {
	id, payload := w.Publish(stream, wire.V5, w.clock)
	w.Record(id, w.event(w.pub, Sent, wire.PUBLISH))
	return copyOf{id, payload}
}

func (w *world) acknowledge(id ID) {
	w.Record(id, w.event(w.pub, Received, wire.PUBACK))
	w.Settled(id, true)
}

// acknowledged publishes a message and completes its flow.
func (w *world) acknowledged(stream int) copyOf {
	c := w.publish(stream)
	w.acknowledge(c.id)
	return c
}

func (w *world) offer(to Seat, c copyOf, packetID uint16, dup bool) {
	w.Deliver(to, wire.Publish{Topic: "t", QoS: byte(c.id.Stream + 1), ID: packetID, Dup: dup, Payload: c.payload}, w.event(w.conns[to], Received, wire.PUBLISH))
}

// deliver completes a delivery to each of some members.
func (w *world) deliver(c copyOf, to ...Seat) {
	for _, s := range to {
		w.ids++
		w.offer(s, c, w.ids, false)
		w.Released(s, w.ids, w.event(w.conns[s], Received, wire.PUBREL))
	}
}

// step does one thing that the specification permits. Sessions end only if mortal is set.
func (w *world) step(mortal bool) {
	stream, audience := w.random.IntN(2), w.random.IntN(2)
	switch n := w.random.IntN(100); {
	case n < 25 && w.Ready(stream):
		c := w.publish(stream)
		if w.random.IntN(20) == 0 {
			w.Settled(c.id, false) // refused, or its publisher lost the Session
			if w.random.IntN(2) == 0 {
				return
			}
		} else {
			w.unsettled[stream] = append(w.unsettled[stream], c.id)
		}
		w.queues[0], w.queues[1] = append(w.queues[0], c), append(w.queues[1], c)
	case n < 45 && len(w.unsettled[stream]) > 0:
		w.acknowledge(w.unsettled[stream][0])
		w.unsettled[stream] = w.unsettled[stream][1:]
	case n < 99:
		w.forward(audience)
	case mortal:
		s := []Seat{plain, member1}[audience]
		w.queues[audience] = w.queues[audience][:w.random.IntN(1+audience*len(w.queues[audience]))]
		w.SessionLost(s)
		w.subscribe(s)
	}
}

// forward delivers from a queue: in a group any message to any member.
func (w *world) forward(audience int) {
	queue := w.queues[audience]
	if len(queue) == 0 {
		return
	}
	i, to := 0, plain
	if audience == 1 {
		i, to = w.random.IntN(len(queue)), Seat{1, w.random.IntN(2)}
	}
	c := queue[i]
	w.queues[audience] = slices.Delete(queue, i, i+1)
	if w.random.IntN(5) == 0 { // it is retransmitted
		w.offer(to, c, w.ids+1, false)
		w.offer(to, c, w.ids+1, true)
	}
	w.deliver(c, to)
	if c.id.Stream == 0 && w.random.IntN(5) == 0 {
		w.queues[audience] = append(w.queues[audience], c)
	}
}

func (w *world) drain() {
	for stream, ids := range w.unsettled {
		for _, id := range ids {
			w.acknowledge(id)
		}
		w.unsettled[stream] = nil
	}
	for len(w.queues[0])+len(w.queues[1]) > 0 {
		w.forward(0)
		w.forward(1)
	}
}

func (w *world) steps(n int, mortal bool) {
	for range n {
		w.step(mortal)
	}
	w.drain()
}

// verdict ends the history, and names its violations.
func (w *world) verdict() string {
	w.Finish(w.clock, func(int) bool { return true })
	var list []string
	for _, v := range w.Violations() {
		list = append(list, fmt.Sprint(v.Statement, " ", v.Cause, map[bool]string{true: " (warning)"}[v.Warning]))
	}
	return fmt.Sprint(list)
}

func properties() *gopter.Properties {
	return gopter.NewProperties(gopter.DefaultTestParametersWithSeed(1))
}

func TestAConformingBrokerViolatesNothing(t *testing.T) {
	p := properties()
	p.Property("no violation, nothing pending, bounded memory", prop.ForAll(func(seed uint64, steps int) string {
		w := newWorld(seed)
		w.steps(steps, true)
		for _, s := range w.streams {
			if len(s.open) > 0 || len(s.recent) > recent+credit {
				return fmt.Sprintf("%d messages are open and %d recent", len(s.open), len(s.recent))
			}
		}
		if got := w.verdict(); got != "[]" {
			return got
		}
		return ""
	}, gen.UInt64(), gen.IntRange(0, 2000)))
	p.TestingRun(t)
}

// deviations are each put into a conforming history.
var deviations = []struct {
	name, want string
	do         func(*world)
}{
	{"lost for a subscriber", "v311/MQTT-4.5.0-1 lost-message", func(w *world) { w.deliver(w.acknowledged(0), member1) }},
	{"lost for a group", "v5/4.8.2-one-member-gets-it shared-lost", func(w *world) { w.deliver(w.acknowledged(1), plain) }},
	{"lost for all", "v311/MQTT-4.5.0-1 lost-message v5/MQTT-4.5.0-1 lost-message", func(w *world) { w.acknowledged(1) }},
	{"lost and not acknowledged", "", func(w *world) { w.Settled(w.publish(1).id, false) }},
	{"lost with a Session", "", func(w *world) {
		w.deliver(w.acknowledged(1), plain)
		w.SessionLost(member2)
		w.subscribe(member2)
	}},
	{"lost, and another Session too", "v311/MQTT-4.5.0-1 lost-message", func(w *world) {
		w.acknowledged(1)
		w.SessionLost(member2)
		w.subscribe(member2)
	}},
	{"lost, duplicated and reordered by a kill", "", func(w *world) {
		w.Killing(true)
		a, b := w.acknowledged(1), w.acknowledged(1)
		w.deliver(b, plain, plain)
		w.Killing(false)
		w.deliver(a, plain, plain)
	}},
	{"twice at QoS 1", "", func(w *world) { w.deliver(w.acknowledged(0), plain, plain, member1, member2) }},
	{"twice at QoS 2", "v311/MQTT-4.3.3-2 too-many-copies", func(w *world) { w.deliver(w.acknowledged(1), plain, plain, member1) }},
	{"twice, much later", "v311/MQTT-4.3.3-2 too-many-copies", func(w *world) {
		old := w.acknowledged(1)
		w.deliver(old, plain, member1)
		for range 20 {
			w.deliver(w.acknowledged(1), plain, member1)
		}
		w.deliver(old, plain)
	}},
	{"twice after a retransmission of the publisher", "v5/MQTT-4.3.3-10 too-many-copies", func(w *world) {
		c := w.publish(1)
		w.Retransmitted(c.id)
		w.acknowledge(c.id)
		w.deliver(c, plain, plain, member1, member2)
	}},
	{"again after PUBREL", "v311/MQTT-4.3.3-1 qos2-again", func(w *world) {
		c := w.acknowledged(1)
		w.deliver(c, member1, plain)
		w.offer(plain, c, w.ids, true)
	}},
	{"retransmitted with another identifier", "v311/MQTT-4.4.0-1 retransmitted-with-new-identifier", func(w *world) {
		c := w.acknowledged(1)
		w.offer(plain, c, 65535, false)
		w.conns[plain] = &Conn{Client: "sub", Name: "sub #2"}
		w.deliver(c, plain, member1)
	}},
	{"to two members", "v5/4.8.2-one-member-gets-it shared-twice", func(w *world) { w.deliver(w.acknowledged(1), plain, member1, member2) }},
	{"to another member after a cut", "v5/MQTT-4.8.2-4 shared-qos2-moved", func(w *world) {
		c := w.acknowledged(1)
		w.offer(member1, c, 65535, false)
		w.Happened(Event{At: w.clock + 1, Conn: w.conns[member1], Kind: Note, Fault: Cut})
		w.deliver(c, plain, member2)
	}},
	{"overtaken", "v311/MQTT-4.6.0-6 out-of-order", func(w *world) {
		a, b := w.acknowledged(0), w.acknowledged(0)
		w.deliver(b, plain, member1)
		w.deliver(a, plain, member1)
	}},
	{"overtaken after a retransmission of the publisher", "", func(w *world) {
		a, b := w.publish(0), w.acknowledged(0)
		w.deliver(b, plain, member1)
		w.Retransmitted(a.id)
		w.acknowledge(a.id)
		w.deliver(a, plain, member1)
	}},
	{"retransmitted after a new message", "v311/MQTT-4.6.0-1 retransmitted-out-of-order (warning)", func(w *world) {
		a, b := w.acknowledged(0), w.acknowledged(0)
		w.deliver(b, plain, member1)
		w.deliver(a, member1)
		w.offer(plain, a, 65535, true)
	}},
	{"late", "v311/MQTT-4.5.0-1 late-message (warning)", func(w *world) {
		c := w.acknowledged(0)
		w.Awaited(0)
		w.deliver(c, plain, member1)
	}},
	{"altered", "v311/MQTT-4.5.0-1 unknown-message", func(w *world) {
		c := w.acknowledged(1)
		w.deliver(c, member1)
		w.deliver(copyOf{c.id, c.payload + "x"}, plain)
	}},
	{"not published yet", "v5/MQTT-4.5.0-1 unknown-message", func(w *world) {
		id := ID{0, w.streams[0].next}
		w.deliver(copyOf{id, w.payload(id)}, member1)
	}},
	{"of another topic", "v311/MQTT-3.3.2-3 stray-delivery", func(w *world) {
		w.Deliver(plain, wire.Publish{Topic: "u", Payload: "0#1 x"}, w.event(w.conns[plain], Received, wire.PUBLISH))
	}},
	{"on another topic", "v311/MQTT-3.3.2-3 wrong-topic", func(w *world) {
		c := w.acknowledged(0)
		w.deliver(c, member1)
		w.Deliver(plain, wire.Publish{Topic: "u", QoS: 1, Payload: c.payload}, w.event(w.conns[plain], Received, wire.PUBLISH))
	}},
}

func TestADeviationIsReportedOnItsStatementAlone(t *testing.T) {
	p := gopter.NewProperties(func() *gopter.TestParameters {
		parameters := gopter.DefaultTestParametersWithSeed(1)
		parameters.MinSuccessfulTests = 20
		return parameters
	}())
	for _, d := range deviations {
		p.Property(d.name, prop.ForAll(func(seed uint64, before, after int) string {
			w := newWorld(seed)
			w.steps(before, true)
			d.do(w)
			w.steps(after, false)
			if got := w.verdict(); got != "["+d.want+"]" {
				return got
			}
			for _, v := range w.Violations() {
				if _, ok := normative.Lookup(v.Statement); !ok {
					return v.Statement + " is no statement"
				}
				if !slices.ContainsFunc(v.Trace, func(e Event) bool { return e.Role == wire.RoleViolation || e.Role == wire.RoleMissing }) {
					return "nothing is marked in the trace"
				}
			}
			return ""
		}, gen.UInt64(), gen.IntRange(0, 300), gen.IntRange(0, 300)))
	}
	p.TestingRun(t)
}

func TestALostMessageKeepsItsPacketsAndHoldsUpNoStream(t *testing.T) {
	w := newWorld(1)
	for range credit + 1 {
		w.deliver(w.acknowledged(0), member1)
		w.Happened(Event{At: w.clock + 1, Conn: w.conns[plain], Kind: Note, Fault: TakeOver})
		for range 2 * writeOffAfter {
			if !w.Ready(0) {
				t.Fatal("the stream has stopped")
			}
			w.deliver(w.acknowledged(0), plain, member1)
		}
	}
	w.verdict()
	v := w.Violations()[0]
	var got []string
	for _, e := range v.Trace {
		got = append(got, fmt.Sprintf("%s%d%s", e.Conn.Name, e.Kind, e.Role))
	}
	if want := "[sub1 pub1trigger pub2trigger sub3 sub2 sub4missing]"; fmt.Sprint(got) != want || v.Times != credit+1 || v.Around[TakeOver] != credit+1 {
		t.Errorf("%d times, %v, with the trace %v; want %s", v.Times, v.Around, got, want)
	}
}

func TestAStreamWaitsForItsSlowestAudience(t *testing.T) {
	w := newWorld(1)
	var sent []copyOf
	for w.Ready(0) {
		sent = append(sent, w.acknowledged(0))
		w.deliver(sent[len(sent)-1], plain)
	}
	if undecided := w.Finish(w.clock, func(int) bool { return false }); len(sent) != credit || undecided != credit || len(w.Violations()) > 0 {
		t.Errorf("%d were published, %d are undecided, violations: %v", len(sent), undecided, w.Violations())
	}
	if w.deliver(sent[2], member2); !w.Ready(0) {
		t.Error("a delivery has not freed the stream")
	}
	if w.SessionLost(plain); w.Ready(1) {
		t.Error("a stream may publish although a member has no subscription")
	}
}

func TestALossIsDueToARestartOnlyIfNothingHasArrivedSince(t *testing.T) {
	for served, want := range map[bool]string{false: "v5/MQTT-3.1.2-23", true: "v5/4.8.2-one-member-gets-it"} {
		w := newWorld(1)
		queued := w.acknowledged(0)
		restart := w.event(nil, Note, 0)
		restart.Fault = Restart
		w.Happened(restart)
		w.deliver(queued, plain, member1)
		if served {
			w.deliver(w.acknowledged(0), plain, member1)
		}
		w.deliver(w.acknowledged(0), plain)

		w.Finish(w.clock, func(int) bool { return true })

		if found := w.Violations(); len(found) != 1 || found[0].Statement != want || found[0].Cause != "shared-lost" {
			t.Errorf("served since the restart: %v; got %+v, want %s", served, found, want)
		}
	}
}
