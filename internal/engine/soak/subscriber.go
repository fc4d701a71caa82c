package soak

import (
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// subscriber has a plain or shared subscription for each topic of its cell.
// The ledger keeps its Packet Identifiers at QoS 2.
type subscriber struct {
	*client
	seat    ledger.Seat
	filters []string
	qos     byte

	subscribed bool
	exchange   []ledger.Event // SUBSCRIBE, and SUBACK once it has arrived
	granted    byte
	effective  time.Duration // when the subscription has settled

	// A PINGRESP shows that the broker has read the acknowledgements before its PINGREQ. The
	// others may still be in flight there, and are queued again after a cut.
	deliveries, asked, confirmed int
	holds                        bool

	stale int // packets since the last new message
}

func (s *subscriber) forget() bool {
	s.subscribed = false
	s.cell.ledger.SessionLost(s.seat)
	return false
}

func (s *subscriber) resume() {
	if !s.subscribed {
		s.exchange = []ledger.Event{s.send(s.subscription())}
	}
}

func (s *subscriber) subscription() wire.Subscribe {
	p := wire.Subscribe{ID: 1}
	for _, filter := range s.filters {
		p.Subscriptions = append(p.Subscriptions, wire.Subscription{Filter: filter, QoS: s.qos})
	}
	return p
}

// subscribeAgain makes the client repeat its SUBSCRIBE, unless one is under way.
func (s *subscriber) subscribeAgain() {
	if s.subscribed {
		s.subscribed, s.exchange = false, nil
		s.poke()
	}
}

func (s *subscriber) suspend() {
	s.asked, s.confirmed = s.deliveries, s.deliveries
	s.hold(false)
}

func (s *subscriber) handle(r wire.Received, e ledger.Event) {
	book := s.cell.ledger
	var id ledger.ID
	delivered := book.Delivered
	switch p := r.Packet.(type) {
	case wire.Publish:
		// A broker may send messages of its own [section 4.5].
		if p.Topic = r.Topic; strings.Contains(p.Topic, s.run.Target.RunID+"/0-") || book.Published(p.Payload) {
			id = book.Deliver(s.seat, p, e)
			s.deliveries++
		}
	case wire.Ack:
		if p.Type == wire.PUBREL {
			id = book.Released(s.seat, p.ID, e)
		}
	case wire.Suback:
		s.suback(p, e)
		return
	case wire.Pingresp:
		s.confirmed = s.asked
		return
	}
	s.acknowledge(id, r.Packet)
	// Retransmissions are progress too, but not for ever.
	if s.stale++; book.Delivered != delivered {
		s.stale = 0
	}
	if s.stale < 4*s.run.Backlog {
		s.cell.steps++
	}
}

func (s *subscriber) suback(p wire.Suback, e ledger.Event) {
	if s.subscribed || len(s.exchange) != 1 || len(p.Codes) == 0 {
		return
	}
	s.exchange, s.granted, s.effective = append(s.exchange, e), min(slices.Min(p.Codes), s.qos), e.At+s.run.Target.Settle
	if i := slices.IndexFunc(p.Codes, func(code byte) bool { return code == 0 || code > 2 }); i >= 0 {
		s.granted = 0
		s.run.note("A subscription in %s got SUBACK %s, so nothing is owed to its client.",
			versionName(s.version), words.Code("SUBACK", p.Codes[i], s.version == wire.V5))
	}
	if s.run.Target.Settle > 0 {
		time.AfterFunc(s.run.Target.Settle, s.poke)
	}
}

func (s *subscriber) pump() {
	if s.exchange == nil {
		s.resume()
	}
	if !s.subscribed && len(s.exchange) == 2 && s.cell.clock >= s.effective {
		s.subscribed = true
		s.cell.ledger.Subscribed(s.seat, s.granted, s.exchange...)
		if s.stale < 4*s.run.Backlog {
			s.stale++
			s.cell.steps++
		}
	}
	unconfirmed := s.deliveries - s.confirmed
	if unconfirmed >= s.run.Backlog/4 && s.pinged == 0 {
		s.asked = s.deliveries
		s.ping()
	}
	s.hold(unconfirmed >= s.run.Backlog)
}

// hold stops the publishers of the topic, or lets them go on.
func (s *subscriber) hold(on bool) {
	switch {
	case on && !s.holds:
		s.cell.holds++
	case !on && s.holds:
		s.cell.holds--
	}
	s.holds = on
	s.cell.wakePublishers()
}

func (s *subscriber) steady() bool { return s.subscribed }

func (s *subscriber) targets() []wire.Type { return []wire.Type{wire.PUBLISH, wire.PUBREL}[:s.qos] }
