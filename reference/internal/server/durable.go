package server

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// ledger notes what changes of all that outlives the process, so that Changes
// can tell. A nil one notes nothing.
type ledger struct {
	changes  []Record
	notes    []note
	noted    map[note]bool
	gone     []*Session
	messages []*savedMark // whose references have changed
	retained map[string]*Message
	number   uint64 // the last one given to a message or delivery
	qos0     bool   // whether QoS 0 messages are kept for clients that are offline
}

// note says that a record may have changed. The Session is named because another
// of the same Client Identifier can follow it at once.
type note struct {
	key      RecordKey
	session  *Session
	delivery *Delivery
}

// savedMark is what is known of the record of a message or delivery. Copies of
// a message share it.
type savedMark struct {
	number  uint64
	on      bool     // there is a record
	refs    int      // records that name the message
	message *Message // of a message
}

func newLedger(qos0 bool) *ledger {
	return &ledger{noted: map[note]bool{}, retained: map[string]*Message{}, qos0: qos0}
}

func (l *ledger) next() uint64 {
	l.number++
	return l.number
}

func (l *ledger) note(n note) {
	if !l.noted[n] {
		l.noted[n] = true
		l.notes = append(l.notes, n)
	}
}

// Changes returns what has changed, since it was last asked, of all that is to
// outlive the process: it is to be stored before the outputs that came with it
// are acted on. It is empty unless the server is durable.
// [v311/3.1.2.4-inbound-qos2-in-session] [v5/4.1-qos2-receiver-state]
func (s *Server) Changes() []Record {
	l := s.ledger
	if l == nil {
		return nil
	}
	for _, se := range l.gone {
		l.forget(se)
	}
	for _, n := range l.notes {
		l.settle(s, n)
	}
	for _, mark := range l.messages {
		switch {
		case mark.refs > 0 && !mark.on:
			l.put(RecordKey{Kind: MessageRecord, Number: mark.number}, saveMessage(mark.message))
		case mark.refs == 0 && mark.on:
			l.remove(RecordKey{Kind: MessageRecord, Number: mark.number})
		}
		mark.on = mark.refs > 0
	}
	changes := slices.DeleteFunc(l.changes, func(r Record) bool {
		return r.Data == nil && slices.Contains(s.faults.NeverRemoves, r.Key.Kind)
	})
	l.changes, l.notes, l.gone, l.messages = nil, nil, nil, nil
	clear(l.noted)
	return changes
}

func (l *ledger) put(key RecordKey, data any) { l.changes = append(l.changes, Record{key, data}) }
func (l *ledger) remove(key RecordKey)        { l.changes = append(l.changes, Record{Key: key}) }

// forget takes all records of a Session that has ended away.
func (l *ledger) forget(se *Session) {
	for _, d := range append(slices.Clone(se.Unacked), se.Queue...) {
		l.release(d)
	}
	if se.saved {
		l.remove(RecordKey{Kind: SessionRecord, Client: se.ID})
	}
}

// settle turns a note into a change.
func (l *ledger) settle(s *Server, n note) {
	se := n.session
	if n.delivery != nil && (se.over || !n.delivery.alive(se)) {
		if number := n.delivery.saved.number; l.release(n.delivery) && !se.over {
			l.remove(RecordKey{Kind: DeliveryRecord, Client: se.ID, Number: number})
		}
		return
	}
	if se != nil && se.over {
		return
	}
	switch n.key.Kind {
	case SessionRecord:
		if se.saved || se.Expiry > 0 || se.pendingWill() != nil {
			se.saved = true
			l.put(n.key, saveSession(se))
		}
	case SubscriptionRecord:
		if sub := se.Subs[n.key.Name]; sub != nil && se.Expiry > 0 {
			l.put(n.key, saveSubscription(sub))
		} else if se.saved {
			l.remove(n.key) // also of one that is replaced, or a crash would bring the old one back
		}
	case DeliveryRecord:
		l.settleDelivery(n.key, se, n.delivery)
	case IncomingRecord:
		id := uint16(n.key.Number)
		if se.Pending[id] && se.Expiry > 0 {
			l.put(n.key, saveIncoming(se.Held[id]))
		} else if !se.Pending[id] && se.saved {
			l.remove(n.key)
		}
	case RetainedRecord:
		l.settleRetained(n.key, s.Retained.ByTopic[n.key.Name])
	}
}

// settleDelivery stores a delivery. That of a Session which ends with its
// connection matters for the other members of a share only.
func (l *ledger) settleDelivery(key RecordKey, se *Session, d *Delivery) {
	if d.QoS == 0 && !l.qos0 || se.Expiry == 0 && d.Share == nil && !d.saved.on {
		return
	}
	if !d.saved.on {
		d.saved.on = true
		l.refer(d.Message, 1)
	}
	se.saved = true
	key.Number = d.saved.number
	l.put(key, saveDelivery(d))
}

func (l *ledger) settleRetained(key RecordKey, m *Message) {
	old := l.retained[key.Name]
	if old == m || strings.HasPrefix(key.Name, "$SYS/") {
		return
	}
	if old != nil {
		l.refer(old, -1)
		delete(l.retained, key.Name)
	}
	if m == nil {
		l.remove(key)
		return
	}
	l.refer(m, 1)
	l.retained[key.Name] = m
	l.put(key, &SavedRetained{Message: m.saved.number})
}

// refer counts the records that name a message.
func (l *ledger) refer(m *Message, n int) {
	if m.saved == nil {
		m.saved = &savedMark{number: l.next(), message: m}
	}
	m.saved.refs += n
	l.messages = append(l.messages, m.saved)
}

// release takes the record of a delivery away; it reports whether there was one.
func (l *ledger) release(d *Delivery) bool {
	if d.saved == nil || !d.saved.on {
		return false
	}
	d.saved.on = false
	l.refer(d.Message, -1)
	return true
}

// alive tells whether a delivery is still to be made or finished.
func (d *Delivery) alive(se *Session) bool {
	return d.Queued || d.ID != 0 && !d.Finished && se.ByID[d.ID] == d
}

// pendingWill is the will that a Session or its connection still has, or nil.
func (se *Session) pendingWill() *Will {
	if se.Conn != nil {
		return se.Conn.Will
	}
	return se.Will
}

// track has a Session note its changes.
func (l *ledger) track(se *Session) {
	if l == nil {
		return
	}
	se.Outbox.note = func(d *Delivery) {
		if d.saved == nil {
			d.saved = &savedMark{number: l.next()}
		}
		l.note(note{RecordKey{Kind: DeliveryRecord, Client: se.ID, Number: d.saved.number}, se, d})
	}
	se.Inbox.note = func(id uint16) {
		l.note(note{RecordKey{Kind: IncomingRecord, Client: se.ID, Number: uint64(id)}, se, nil})
	}
}

func (l *ledger) session(se *Session) {
	if l != nil {
		l.note(note{RecordKey{Kind: SessionRecord, Client: se.ID}, se, nil})
	}
}

func (l *ledger) subscription(se *Session, filter string) {
	if l != nil {
		l.note(note{RecordKey{Kind: SubscriptionRecord, Client: se.ID, Name: filter}, se, nil})
	}
}

func (l *ledger) ended(se *Session) {
	if l != nil {
		se.over = true
		l.gone = append(l.gone, se)
	}
}

func (l *ledger) topic(name string) {
	l.note(note{RecordKey{Kind: RetainedRecord, Name: name}, nil, nil})
}

func saveSession(se *Session) *SavedSession {
	r := &SavedSession{Expiry: se.Expiry}
	if se.User != nil {
		r.User = se.User.Name
	}
	if se.Conn == nil {
		at := se.Ended
		r.Ended = &at
	}
	if w := se.pendingWill(); w != nil {
		r.Will = &SavedWill{Message: *saveMessage(w.Message), Delay: w.Delay}
	}
	return r
}

func saveSubscription(sub *Subscription) *SavedSubscription {
	r := &SavedSubscription{
		Match: sub.Match, QoS: sub.QoS, NoLocal: sub.NoLocal,
		RetainAsPublished: sub.RetainAsPublished, Identifier: sub.Identifier,
	}
	if sub.Share != nil {
		r.Share = sub.Share.ID
	}
	return r
}

func saveDelivery(d *Delivery) *SavedDelivery {
	r := &SavedDelivery{
		Message: d.Message.saved.number, QoS: d.QoS, Retain: d.Retain, SubIDs: d.SubIDs,
		PacketID: d.ID, FirstSent: d.FirstSent, Released: d.Released, WentOut: d.Sent,
	}
	for _, sub := range d.Subs {
		r.Filters = append(r.Filters, sub.Filter)
	}
	if d.Share != nil {
		r.Share = d.Share.ID
	}
	return r
}

func saveIncoming(held *Message) *SavedIncoming {
	if held == nil {
		return &SavedIncoming{}
	}
	return &SavedIncoming{Held: saveMessage(held)}
}

func saveMessage(m *Message) *SavedMessage {
	r := &SavedMessage{
		Topic: m.Topic, Payload: m.Payload, QoS: m.QoS, Retain: m.Retain, Dup: m.Dup, Publisher: m.Publisher,
		Expiry: m.Expiry, Arrived: m.Arrived, Serial: m.Serial,
		Format: m.Properties.PayloadFormatIndicator, ContentType: m.Properties.ContentType,
		ResponseTopic: m.Properties.ResponseTopic, UserProperties: m.Properties.UserProperties,
	}
	if data := m.Properties.CorrelationData; data != nil {
		r.CorrelationData = &data
	}
	return r
}

func loadMessage(r *SavedMessage) *Message {
	m := &Message{
		Topic: r.Topic, Payload: r.Payload, QoS: r.QoS, Retain: r.Retain, Dup: r.Dup, Publisher: r.Publisher,
		Expiry: r.Expiry, Arrived: r.Arrived, Serial: r.Serial,
		Properties: packet.Properties{
			PayloadFormatIndicator: r.Format, ContentType: r.ContentType,
			ResponseTopic: r.ResponseTopic, UserProperties: r.UserProperties,
		},
	}
	if r.CorrelationData != nil {
		m.Properties.CorrelationData = append([]byte{}, *r.CorrelationData...)
	}
	return m
}
