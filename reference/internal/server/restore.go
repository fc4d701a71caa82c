package server

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// Restore returns a server in the state that an earlier one has left.
// Whoever was connected then is offline from the moment on at which that one was
// last alive: the Session waits, or ends, and the will is published as after
// any loss of the connection.
// [v311/3.1.2.5-will-after-restart] [v5/3.1.2.5-will-after-restart]
// [v311/MQTT-3.1.2-4] [v5/MQTT-3.1.2-23] [v311/4.1-retained-until-deleted]
func Restore(cfg Config, saved Saved) (*Server, error) {
	cfg.Durable = true
	s := New(cfg)
	r := restorer{s: s, messages: map[uint64]*Message{}, connected: map[string]bool{}}
	// A delivery needs its message, and whatever is in a Session needs that.
	slices.SortFunc(saved.Records, func(a, b Record) int {
		return cmp.Or(cmp.Compare(restoreOrder(a.Key.Kind), restoreOrder(b.Key.Kind)),
			cmp.Compare(a.Key.Client, b.Key.Client), cmp.Compare(a.Key.Name, b.Key.Name),
			cmp.Compare(a.Key.Number, b.Key.Number))
	})
	for _, record := range saved.Records {
		if err := r.restore(record); err != nil {
			return nil, err
		}
	}
	r.finish(saved)
	return s, nil
}

// restoreOrder brings the kinds into the order in which they are restored.
func restoreOrder(k RecordKind) int {
	return slices.Index([]RecordKind{
		MessageRecord, RetainedRecord, SessionRecord, SubscriptionRecord, IncomingRecord, DeliveryRecord,
	}, k)
}

// restorer is what the records have in common.
type restorer struct {
	s         *Server
	messages  map[uint64]*Message
	connected map[string]bool
}

var errTooMuch = errors.New("core: there is more than a server keeps")

// restore enters one record.
func (r *restorer) restore(record Record) error {
	key := record.Key
	switch data := record.Data.(type) {
	case *SavedMessage:
		return r.message(key, data)
	case *SavedRetained:
		return r.retained(key, data)
	case *SavedSession:
		return r.session(key, data)
	case *SavedSubscription:
		return r.subscription(key, data)
	case *SavedIncoming:
		return r.incoming(key, data)
	case *SavedDelivery:
		return r.delivery(key, data)
	}
	return fmt.Errorf("core: a record has data of the type %T", record.Data)
}

func (r *restorer) message(key RecordKey, data *SavedMessage) error {
	if data.QoS > 2 {
		return fmt.Errorf("core: message %d has QoS %d", key.Number, data.QoS)
	}
	m := loadMessage(data)
	m.saved = &savedMark{number: key.Number, on: true, message: m}
	r.messages[key.Number] = m
	r.s.ledger.number = max(r.s.ledger.number, key.Number)
	r.s.serial = max(r.s.serial, m.Serial)
	return nil
}

func (r *restorer) retained(key RecordKey, data *SavedRetained) error {
	m := r.messages[data.Message]
	if m == nil || m.Topic != key.Name {
		return fmt.Errorf("core: the retained message of %q is missing", key.Name)
	}
	r.s.Retained.Set(m)
	if r.s.Retained.ByTopic[key.Name] != m {
		return errTooMuch
	}
	m.saved.refs++
	r.s.ledger.retained[key.Name] = m
	return nil
}

func (r *restorer) session(key RecordKey, data *SavedSession) error {
	se, err := r.of(key)
	if err != nil {
		return err
	}
	se.Expiry = data.Expiry
	if data.User != "" {
		// Whoever is no user any more has at least no other's permissions.
		if se.User = r.s.userNamed(data.User); se.User == nil {
			se.User = &User{Name: data.User}
		}
	}
	if data.Will != nil {
		se.Will = &Will{Message: loadMessage(&data.Will.Message), Delay: data.Will.Delay}
	}
	if r.connected[se.ID] = data.Ended == nil; data.Ended != nil {
		se.Ended = *data.Ended
	}
	return nil
}

// of returns the Session that a record belongs to. One without a record of its
// own ends with its connection.
func (r *restorer) of(key RecordKey) (*Session, error) {
	if se := r.s.Sessions[key.Client]; se != nil {
		return se, nil
	}
	if len(r.s.Sessions) >= maxSessions {
		return nil, errTooMuch
	}
	se := r.s.newSession(key.Client)
	se.saved, r.connected[se.ID] = true, true
	return se, nil
}

func (r *restorer) subscription(key RecordKey, data *SavedSubscription) error {
	se, err := r.of(key)
	if err != nil {
		return err
	}
	if data.QoS > 2 {
		return fmt.Errorf("core: the subscription of %q to %q has QoS %d", key.Client, key.Name, data.QoS)
	}
	if len(se.Subs) >= maxSubscriptions {
		return errTooMuch
	}
	r.s.AddSubscription(se, &Subscription{
		Session: se, Filter: key.Name, Match: data.Match, QoS: data.QoS, NoLocal: data.NoLocal,
		RetainAsPublished: data.RetainAsPublished, Identifier: data.Identifier,
	}, data.Share)
	return nil
}

func (r *restorer) incoming(key RecordKey, data *SavedIncoming) error {
	se, err := r.of(key)
	if err != nil {
		return err
	}
	if key.Number == 0 || key.Number > 65535 {
		return fmt.Errorf("core: a Packet Identifier of %q is %d", key.Client, key.Number)
	}
	var held *Message
	if data.Held != nil {
		held = loadMessage(data.Held)
	}
	se.await(uint16(key.Number), held)
	return nil
}

func (r *restorer) delivery(key RecordKey, data *SavedDelivery) error {
	se, err := r.of(key)
	if err != nil {
		return err
	}
	m := r.messages[data.Message]
	if m == nil || data.QoS > 2 || data.QoS == 0 && data.PacketID != 0 {
		return fmt.Errorf("core: the message of delivery %d of %q is missing, or not what can be sent", key.Number,
			key.Client)
	}
	d := &Delivery{
		Message: m, QoS: data.QoS, Retain: data.Retain, SubIDs: data.SubIDs, ID: data.PacketID,
		Sent: data.WentOut, Released: data.Released, FirstSent: data.FirstSent,
		saved: &savedMark{number: key.Number, on: true},
	}
	m.saved.refs++
	r.s.ledger.number = max(r.s.ledger.number, key.Number)
	for _, filter := range data.Filters {
		sub := se.Subs[filter]
		if sub == nil {
			sub = &Subscription{Session: se, Filter: filter}
		}
		d.Subs = append(d.Subs, sub)
	}
	if data.Share != "" {
		if d.Share = r.s.Shares[data.Share]; d.Share == nil {
			d.Share = &Share{ID: data.Share}
		}
	}
	return r.enter(se, d)
}

// enter puts a delivery where it was: into the queue, or among those that have
// begun.
func (r *restorer) enter(se *Session, d *Delivery) error {
	if d.ID == 0 {
		if !se.Push(d) {
			return errTooMuch
		}
		return nil
	}
	if len(se.Unacked) > 65535 {
		return errTooMuch
	}
	se.ByID[d.ID] = d
	se.Unacked = append(se.Unacked, d)
	return nil
}

// finish ends the connections that there were, and starts the timers.
func (r *restorer) finish(saved Saved) {
	s := r.s
	s.Now = saved.Alive
	clear(s.ledger.noted)
	s.ledger.notes = nil // what has been read is what is stored
	for _, m := range r.messages {
		s.ledger.messages = append(s.ledger.messages, m.saved) // those that nobody names go
	}
	for _, id := range slices.Sorted(maps.Keys(s.Sessions)) {
		se := s.Sessions[id]
		slices.SortFunc(se.Unacked, func(a, b *Delivery) int { return cmp.Compare(a.FirstSent, b.FirstSent) })
		for _, d := range se.Unacked {
			se.starts, se.NextID, se.releases = d.FirstSent, d.ID, max(se.releases, d.Released)
		}
		if !r.connected[id] {
			s.startWaiting(se)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(r.connected)) {
		if se := s.Sessions[id]; se != nil && r.connected[id] {
			se.Conn = &Conn{Session: se, Version: packet.V5, Will: se.Will, Expiry: se.Expiry}
			se.Will = nil
			s.end(se.Conn, Dropped)
		}
	}
	s.out = nil
}

// startWaiting sets the timers of a Session whose client was offline already.
func (s *Server) startWaiting(se *Session) {
	if se.Will != nil {
		delay := s.willDelay(se)
		s.Timers.Set(TimerKey{Kind: willTimer, ID: se.ID}, se.Ended.Add(s.Seconds(float64(delay))))
	}
	if se.Expiry != NeverExpires {
		s.Timers.Set(TimerKey{Kind: ExpiryTimer, ID: se.ID}, se.Ended.Add(s.Seconds(float64(se.Expiry))))
	}
}
