package soak

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// shape is the clients of one cell.
type shape struct {
	publishers, plain int
	groups            []int // the members of each
}

// shapes are used in turn. Each has cellSize clients, and a plain subscriber, which shows
// whether a message that a group misses was forwarded at all.
var shapes = []shape{{2, 2, []int{2}}, {3, 3, nil}, {1, 1, []int{2, 2}}, {4, 2, nil}, {2, 1, []int{3}}}

const cellSize = 6

// shapesFor divides the clients among cells.
func shapesFor(clients int, shared bool) []shape {
	if clients < cellSize {
		return []shape{{publishers: clients - clients/2, plain: clients / 2}}
	}
	list := make([]shape, clients/cellSize)
	for i := range list {
		if list[i] = shapes[i%len(shapes)]; !shared {
			list[i] = shape{publishers: list[i].publishers, plain: cellSize - list[i].publishers}
		}
	}
	for i := range clients % cellSize {
		list[i%len(list)].publishers++
	}
	return list
}

// keptMessages is how many messages are under way on all topics together, and how many
// delivered ones keep their packets. More would take memory, and only make the broker lag.
const keptMessages = 4096

// plan adapts the test to the broker, and makes the clients.
func (r *run) plan(ctx context.Context) error {
	versions := r.usableVersions()
	if len(versions) == 0 {
		return fmt.Errorf("%w: the broker takes no messages at QoS 1 or 2, and QoS 0 guarantees nothing", ErrNothing)
	}
	clients, err := r.capacity(ctx, versions[0])
	if err != nil {
		return err
	}
	r.chooseFaults()
	r.fitBacklog()
	shared := slices.Contains(versions, wire.V5) && r.has(wire.V5, probe.Shared, "there are no groups")
	p := planner{run: r, versions: versions, shared: shared, qos: map[wire.Version]byte{}, persistent: map[wire.Version]bool{}}
	for _, v := range versions {
		if p.qos[v] = 1; r.has(v, probe.QoS2, "its clients use only QoS 1") {
			p.qos[v] = 2
		}
		p.persistent[v] = r.Durable || r.has(v, probe.Sessions, "the connections of its clients are not interrupted")
	}
	all := shapesFor(clients, shared)
	for _, s := range all {
		p.addCell(s, keptMessages/len(all))
	}
	r.pace()
	return r.vetPackets()
}

// vetPackets refuses a test whose names or packets exceed the limits of the preset.
func (r *run) vetPackets() error {
	for _, c := range r.clients {
		guard := r.Target.Guard(c.version)
		if guard == nil {
			continue
		}
		packets := c.role.subscription().Append(c.connectPacket(false).Append(nil, c.version), c.version)
		if err := guard.Check(packets, nil); err != nil {
			return fmt.Errorf("%w: %w", ErrPreset, err)
		}
	}
	return nil
}

// fitRate keeps the messages of each connection within the limit of the preset. A subscriber gets
// the messages of all publishers of its cell, and half of the limit is left for retransmissions.
func (r *run) fitRate() {
	service, publishers, most := r.Target.Rules.Service, 0, 0
	for _, c := range r.cells {
		publishers, most = publishers+len(c.publishers), max(most, len(c.publishers))
	}
	if limit := service.Messages / 2 * publishers / most; limit > 0 && (r.Rate == 0 || r.Rate > limit) {
		r.note("--preset %s limits the load to %d messages per second.", service.Preset, limit)
		r.Rate = limit
	}
}

// pace divides the rate among the publishers, and spreads their first messages.
func (r *run) pace() {
	if r.fitRate(); r.Rate == 0 {
		return
	}
	step := time.Second / time.Duration(r.Rate)
	for _, c := range r.cells {
		for _, p := range c.publishers {
			p.offset = r.interval
			r.interval += step
		}
	}
}

func (r *run) usableVersions() (list []wire.Version) {
	for _, v := range protocol.All {
		switch {
		case !slices.Contains(r.Versions, v.Key):
		case !r.Profile.Offered[v.Key]:
			r.note("The broker does not offer MQTT %s.", v.Number)
		case r.has(v.Wire, probe.QoS1, "no client uses that version"):
			list = append(list, v.Wire)
		}
	}
	return list
}

// has reports whether a feature can be built on, and otherwise notes what follows.
func (r *run) has(v wire.Version, f probe.Feature, consequence string) bool {
	if !r.lacks(v, f) {
		return true
	}
	r.note("In MQTT %s the broker has no working %s, so %s.", protocol.Of(probe.Prefix(v)).Number, f.Title(), consequence)
	return false
}

// lacks reports whether the preflight found a feature absent or broken.
func (r *run) lacks(v wire.Version, f probe.Feature) bool {
	state := r.Profile.Features[f.Key(v)].State
	return state == probe.Absent || state == probe.Broken
}

// chooseFaults leaves those that can be inflicted.
func (r *run) chooseFaults() {
	r.Faults = slices.DeleteFunc(r.Faults, func(f Fault) bool {
		return f == ledger.Move && len(r.nodes) == 1 || (f == ledger.Restart || f == ledger.Kill) && r.Broker == nil
	})
	if r.Target.ResumeDelay > 0 {
		r.note("A resumed Session delivers only after %s, so the connections of subscribers are not interrupted.", r.Profile.ResumeDelay.Round(time.Second))
	}
}

// fitBacklog keeps the backlog within the measured limit of the broker's queues.
func (r *run) fitBacklog() {
	limit := r.Profile.Measured().PermittedQueueLimit()
	if limit == 0 || limit >= r.Backlog {
		return
	}
	r.note("The broker queues only %d messages for a Session, so that is the backlog instead of %d.", limit, r.Backlog)
	if r.Backlog = limit; r.mayOverflow() {
		r.note("The test can overflow a queue of fewer than %d messages, so a lost message is only a warning.", MinBacklog)
	}
}

// mayOverflow reports whether the broker's queues are too short for one message of each stream
// and its retransmissions.
func (r *run) mayOverflow() bool { return r.Backlog < MinBacklog }

// spare is how many connections are left for take-overs and control round trips.
const spare = 3

// maxRefusals in a row show that the broker is full.
const maxRefusals = 3

// capacity returns how many clients to use: fewer than were asked for if the broker does not
// accept that many at a time.
func (r *run) capacity(ctx context.Context, v wire.Version) (int, error) {
	var (
		mu      sync.Mutex
		links   []*link
		refusal error
		all     sync.WaitGroup
	)
	if most := r.Target.Permits.Size().Connections; most > 0 && r.Clients > most-spare {
		r.note("--max-connections allows %d clients instead of %d.", most-spare, r.Clients)
		r.Clients = most - spare
	}
	connect := func(ctx context.Context, i int) error {
		c := &client{
			run: r, cell: &cell{run: r}, version: v,
			name: fmt.Sprint("probe", i+1), id: fmt.Sprintf("%s%sx1x%d", r.Target.IDRoot(), r.Target.RunID, i),
		}
		l, err := c.handshake(ctx, i%len(r.nodes), true)
		mu.Lock()
		defer mu.Unlock()
		if err == nil {
			links = append(links, l)
		}
		return err
	}
	wanted := r.Clients + spare
	together, stop := context.WithCancel(ctx)
	defer stop()
	for i := range wanted {
		all.Go(func() {
			if connect(together, i) != nil {
				stop()
			}
		})
	}
	all.Wait()
	// A broker may count the connections that it has not accepted yet, or limit their rate.
	for i, refusals := wanted, 0; len(links) < wanted && refusals < maxRefusals && pause(ctx, time.Duration(refusals)*r.moment()); i++ {
		if refusal, refusals = connect(ctx, i), refusals+1; refusal == nil {
			refusals = 0
		}
	}
	for _, l := range links {
		all.Go(func() { l.leave(r.moment()) })
	}
	all.Wait()
	clients := len(links) - spare
	switch {
	case ctx.Err() != nil:
		return 0, ctx.Err()
	case clients < MinClients:
		return 0, fmt.Errorf("%w: it takes %d at a time (%s), and a soak test needs %d", ErrFull, len(links), r.privacy().Redact(refusal.Error()), MinConnections)
	case refusal != nil:
		r.note("Only %d connections were accepted at a time (%v), so %d clients are used instead of %d.", len(links), refusal, clients, r.Clients)
	}
	return clients, nil
}

// planner makes the clients.
type planner struct {
	*run
	versions   []wire.Version
	shared     bool                  // the broker has Shared Subscriptions
	qos        map[wire.Version]byte // the highest
	persistent map[wire.Version]bool
	turns      [2]int // publishers and plain subscribers so far
}

// version gives the clients of one kind each version in turn.
func (p *planner) version(kind int) wire.Version {
	p.turns[kind]++
	return p.versions[p.turns[kind]%len(p.versions)]
}

// receiveMaximums are announced by subscribers in turn; 0 stands for none.
var receiveMaximums = []uint32{20, 0, 10, 0, 0}

func (p *planner) addCell(s shape, kept int) {
	// The names have the form that reports shorten to "t1" and "c1".
	topic := fmt.Sprintf("%s%s/0-%d", p.Target.TopicRoot(), p.Target.RunID, len(p.cells)+1)
	cell := &cell{run: p.run, topics: []string{topic, topic + "/b"}}
	p.cells = append(p.cells, cell)
	plan := ledger.Plan{Topics: cell.topics}
	for i := range s.publishers {
		pub := &publisher{client: p.addClient(cell, "pub", p.version(0))}
		for qos := byte(1); qos <= p.qos[pub.version]; qos++ {
			on := (i + int(qos)) % len(cell.topics)
			pub.streams = append(pub.streams, stream{len(plan.Streams), qos, cell.topics[on]})
			plan.Streams = append(plan.Streams, ledger.Stream{QoS: qos, Topic: on})
		}
		// Half of them go through all Packet Identifiers, and half reuse a few.
		pub.lastPacketID = [2]uint16{anchorID - 1, 64}[p.turns[0]/2%2]
		pub.role, cell.publishers = pub, append(cell.publishers, pub)
	}
	audience := func(filters []string, members int, version wire.Version, qos byte) {
		a := ledger.Audience{Filters: filters}
		var subs []*subscriber
		for i := range members {
			sub := &subscriber{client: p.addClient(cell, "sub", version), filters: filters, qos: qos}
			sub.seat = ledger.Seat{Audience: len(plan.Audiences), Member: i}
			sub.role, sub.receiveMaximum = sub, receiveMaximums[len(p.clients)%len(receiveMaximums)]
			a.Members, subs = append(a.Members, ledger.Member{Name: sub.name, Version: version}), append(subs, sub)
		}
		plan.Audiences, cell.audiences = append(plan.Audiences, a), append(cell.audiences, subs)
	}
	for i := range s.plain {
		v, filters := p.version(1), slices.Clone(cell.topics)
		if i > 0 && v == wire.V5 && p.shared { // a Session with both kinds of subscription
			filters[1] = fmt.Sprintf("$share/alone%d/%s", i, filters[1])
		}
		audience(filters, 1, v, min(p.qos[v], 2-byte(i/2%2))) // the third and fourth at QoS 1
	}
	for i, members := range s.groups {
		share := fmt.Sprintf("$share/g%d/", i+1)
		audience([]string{share + cell.topics[0], share + cell.topics[1]}, members, wire.V5, p.qos[wire.V5])
	}
	// A publisher's retransmission at QoS 1 is a second copy in the queues.
	copies := 0
	for _, s := range plan.Streams {
		copies += [3]int{1: 2, 2: 1}[s.QoS]
	}
	plan.Credit = max(1, min(p.Backlog/copies, max(4, kept/len(plan.Streams))))
	cell.credit = plan.Credit
	plan.Recent = max(4, kept/len(plan.Streams))
	cell.ledger = ledger.New(plan)
}

func (p *planner) addClient(cell *cell, kind string, v wire.Version) *client {
	n := len(p.clients) + 1
	c := &client{
		run: p.run, cell: cell, name: fmt.Sprint(kind, n), id: fmt.Sprintf("%s%sx0x%d", p.Target.IDRoot(), p.Target.RunID, n),
		version: v, persistent: p.persistent[v], node: n % len(p.nodes),
		random: rand.New(rand.NewPCG(uint64(p.Seed), uint64(n))), wake: make(chan struct{}, 1),
	}
	p.clients = append(p.clients, c)
	return c
}
