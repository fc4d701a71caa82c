package probe

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A witness is a client beside all specs, subscribed to a topic that nobody
// publishes to. What reaches it shows that the broker delivers whatever the
// filter: then no delivery proves anything, and a spec that saw one must not
// pass for it.
type witness struct {
	client *Client
	topic  string
	run    string // how the topics of the run begin
	asked  bool
	late   string // a topic that reached it when the spec was over
}

// witnesses are those of the process: a suite that is built again, as for each batch
// of a child, goes on with the one that it has. Brokers may count their clients.
var witnesses struct {
	sync.Mutex
	network network.Network // that they are connected over
	at      map[place]*witness
}

// witnessAt returns the witness at the address of a target, in one version.
func witnessAt(t Target, v wire.Version) *witness {
	witnesses.Lock()
	defer witnesses.Unlock()
	if n := network.Of(&t); n != witnesses.network {
		witnesses.network, witnesses.at = n, map[place]*witness{}
	}
	key := place{url: t.URL, version: v}
	if witnesses.at[key] == nil {
		witnesses.at[key] = new(witness)
	}
	return witnesses.at[key]
}

// attend makes sure that there is a connected witness, and does without where
// the broker does not play along: the specs will say why.
func (w *witness) attend(b *Broker) {
	if w.client != nil && !w.client.Gone() {
		return
	}
	w.dismissOthers(b.URL)
	w.late = cmp.Or(w.told(), w.late)
	w.client = b.quiet(b.URL, b.Version, b.ClientID())
	if w.client == nil {
		return
	}
	w.topic, w.run = b.Topic("witness"), b.TopicRoot()+b.RunID+"/"
	// One message says all: a broker that sends it those of all specs has enough to do.
	w.client.conn.EndWith(w.foreign)
	_ = w.client.conn.Send(wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: w.topic}}})
	w.client.take(b.Timeout, wire.SUBACK)
}

// dismissOthers ends the connection of the witness in the other version: with hundreds of
// processes, two each would use up the descriptors of a broker.
func (w *witness) dismissOthers(url string) {
	witnesses.Lock()
	defer witnesses.Unlock()
	for at, other := range witnesses.at {
		if at.url == url && other != w {
			other.dismiss()
		}
	}
}

// dismiss ends the connection of the witness, if it has one.
func (w *witness) dismiss() {
	if w.client != nil {
		w.late = cmp.Or(w.told(), w.late)
		_ = w.client.conn.Send(wire.Disconnect{})
		_ = w.client.conn.Close()
		w.client = nil
	}
}

// foreign tells whether a packet is a message of the suite that the witness did not
// ask for. Some servers push messages of their own accord, and some give each client what
// is retained for the filters of others.
func (w *witness) foreign(r wire.Received) bool {
	p, ok := r.Packet.(wire.Publish)
	return ok && !p.Retain && p.Topic != w.topic && strings.HasPrefix(p.Topic, w.run)
}

// dropped tells whether the broker has ended the connection of the witness, which did
// nothing to it.
func (w *witness) dropped() bool {
	return w.client != nil && w.client.Gone() && w.told() == ""
}

// ask begins a round trip, before which whatever was sent to it arrives.
func (w *witness) ask() {
	if w.asked = w.client != nil; w.asked {
		_ = w.client.conn.Send(wire.Pingreq{})
	}
}

// KeepsToFilters ends the spec as inconclusive where the broker is seen to deliver
// whatever the filter is. It is for set-ups that publish much, or have begun to wait for a
// message that is missing. What has come is still to be judged: on such a broker a spec
// cannot pass, but it can fail.
func (b *Broker) KeepsToFilters() {
	if topic := b.witness.told(); topic != "" {
		Inconclusive("the broker delivers messages to a client that did not subscribe to them, such as %s", topic)
	}
}

// stray returns a topic that reached the witness and that its filter does not
// match. A witness that was told something has said all that it can: the next
// spec gets a new one.
func (w *witness) stray(deadline time.Time) (string, bool) {
	if w.asked {
		w.client.conn.Take(deadline, func(r wire.Received) bool { return r.Type == wire.PINGRESP })
	}
	topic := w.late
	if now := w.told(); now != "" {
		_ = w.client.conn.Close()
		w.client, topic = nil, now
	}
	w.late = ""
	return topic, topic != ""
}

// told returns a topic that reached the witness and was not for it, or "".
func (w *witness) told() string {
	if w.client == nil {
		return ""
	}
	if r, ok := w.client.conn.Find(w.foreign); ok {
		return r.Packet.(wire.Publish).Topic
	}
	return ""
}

// strayViolation returns the violation of a message that has reached the witness. The connection of the witness is
// in no trace, so a note stands for the packet.
func (b *Broker) strayViolation(topic string) record.Outcome {
	observed := fmt.Sprintf("a client whose only subscription is to another topic received a message on %q", topic)
	b.spec.trace.Note("witness", "%s", observed)
	events := slices.DeleteFunc(b.spec.trace.Events(), func(e wire.Event) bool { return e.Dir != "note" })
	key := b.Key("MQTT-3.3.2-3")
	return record.Outcome{
		Verdict: record.Fail, Statement: key, General: true, Broad: key, Cause: causes.StrayDelivery,
		Identity: record.Identity{Rule: causes.StrayDelivery, Act: record.Sends, Packet: wire.PUBLISH.String()},
		Marks:    []wire.Mark{{Event: events[len(events)-1].ID, Role: wire.RoleViolation}},
		Expected: "a client gets only messages that match its subscriptions", Observed: observed, Reason: observed,
	}
}
