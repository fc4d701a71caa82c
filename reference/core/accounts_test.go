package core

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// accounts is a ledger of what a server with the default policy owes. It goes by
// the packets, the ends of connections and the clock, and never looks into the
// server, so that a mistake there is not repeated here. It tells messages apart
// by their payloads.
type accounts struct {
	w        *world
	sessions map[string]*account
	debts    map[string][]*debt // by payload
}

// account is a Session as its client knows it.
type account struct {
	conn     *scripted // nil while the client is away
	left     time.Time
	lasts    time.Duration // from then on
	window   int           // Receive Maximum
	request  packet.Packet // the last one, which the server answers at once
	granted  map[string]byte
	inbound  map[uint16]bool // publications at QoS 2 that are not released
	open     map[uint16]*transfer
	receipts map[string]int // acknowledged copies, by payload
}

// transfer is a delivery that has begun.
type transfer struct {
	*packet.Publish
	awaits packet.Type
	sentOn *scripted // where the PUBLISH came last
	dueOn  *scripted // where the PUBLISH or the PUBREL did
}

// debt is one copy of a message, for a Session or for a group.
type debt struct {
	to      string     // a Client Identifier, or the filter of a group
	takers  []*account // who may have it: the server does not tell which member it chose
	expires time.Time  // zero for never
	excused bool
}

// matching is written out so as to share nothing with the server's matcher.
var matching = map[string][]string{
	"t":   {"#", "+", "t", "$share/g/#"},
	"x":   {"#", "+", "x/#", "$share/g/#", "$share/g/x"},
	"x/y": {"#", "x/#", "$share/g/#"},
	"z":   {"#", "+", "z", "$share/g/#"},
}

// keepAccounts begins a ledger in a world in which nobody has connected yet.
func keepAccounts(w *world) *accounts {
	l := &accounts{w: w, sessions: map[string]*account{}, debts: map[string][]*debt{}}
	w.said, w.heard, w.cut = l.said, l.heard, l.cut
	return l
}

// on returns the Session of a connection, nil if the connection has ended.
func (l *accounts) on(c *scripted) *account {
	if c == nil || l.sessions[c.name] == nil || l.sessions[c.name].conn != c {
		return nil
	}
	return l.sessions[c.name]
}

func (l *accounts) said(c *scripted, p packet.Packet) {
	l.endSessions()
	if p, ok := p.(*packet.Connect); ok {
		l.connect(c, p)
	}
	a := l.on(c)
	if a == nil {
		return
	}
	a.request = p
	switch p := p.(type) {
	case *packet.Unsubscribe:
		delete(a.granted, p.Filters[0])
	case *packet.Ack:
		a.acknowledge(p)
	}
}

func (l *accounts) connect(c *scripted, p *packet.Connect) {
	if old := l.sessions[c.name]; old != nil {
		if p.CleanStart {
			old.lasts = 0
		}
		l.cut(old.conn)
	}
	a := l.sessions[c.name]
	if a == nil {
		a = &account{granted: map[string]byte{}, inbound: map[uint16]bool{}, open: map[uint16]*transfer{}, receipts: map[string]int{}}
		l.sessions[c.name] = a
	}
	a.conn, a.lasts, a.window = c, 0, 65535
	if c.version == packet.V311 {
		if !p.CleanStart {
			a.lasts = server.NeverExpires * time.Second
		}
		return
	}
	if n := p.Properties.SessionExpiryInterval; n != nil {
		a.lasts = time.Duration(*n) * time.Second
	}
	if n := p.Properties.ReceiveMaximum; n != nil {
		a.window = int(*n)
	}
}

// acknowledge counts a copy as delivered. That it was sent is not enough: the
// network may have lost it.
func (a *account) acknowledge(p *packet.Ack) {
	if p.Kind == packet.PUBREL {
		delete(a.inbound, p.ID)
	}
	x := a.open[p.ID]
	if x == nil || x.awaits != p.Kind {
		return
	}
	// What a new subscription gets of the retained messages pays no debt.
	if p.Kind != packet.PUBCOMP && !x.Retain {
		a.receipts[string(x.Payload)]++
	}
	if p.Kind == packet.PUBREC {
		x.awaits, x.dueOn = packet.PUBCOMP, nil
	} else {
		delete(a.open, p.ID)
	}
}

func (l *accounts) heard(c *scripted, p packet.Packet) {
	a := l.on(c)
	if a == nil {
		return
	}
	switch p := p.(type) {
	case *packet.Suback:
		a.granted[a.request.(*packet.Subscribe).Subscriptions[0].Filter] = byte(p.Codes[0])
	case *packet.Publish:
		if p.QoS > 0 {
			l.begin(a, p)
		}
	case *packet.Ack:
		switch {
		case p.Code >= 0x80:
		case p.Kind == packet.PUBREL && a.open[p.ID] != nil:
			a.open[p.ID].dueOn = c
		case p.Kind == packet.PUBACK:
			l.owe(c, a.request.(*packet.Publish))
		case p.Kind == packet.PUBREC && !a.inbound[p.ID]:
			a.inbound[p.ID] = true
			l.owe(c, a.request.(*packet.Publish))
		}
	}
}

// begin enters a PUBLISH of the server. Identifier and quota are checked here as
// well, since invariants holds the server to its own numbers only.
func (l *accounts) begin(a *account, p *packet.Publish) {
	c := a.conn
	if x := a.open[p.ID]; x != nil && (!p.Dup || x.awaits == packet.PUBCOMP || !slices.Equal(x.Payload, p.Payload)) {
		l.w.wrong("%s gets a PUBLISH under Packet Identifier %d, which is in use", c.name, p.ID)
	}
	awaits := map[byte]packet.Type{1: packet.PUBACK, 2: packet.PUBREC}[p.QoS]
	a.open[p.ID] = &transfer{Publish: p, awaits: awaits, sentOn: c, dueOn: c}
	quota := a.window
	for _, x := range a.open {
		if x.sentOn == c {
			quota--
		}
	}
	if quota < 0 {
		l.w.wrong("%s gets more than its Receive Maximum", c.name)
	}
}

// owe enters an accepted publication: a copy for each group, and one for each
// Session however many of its plain subscriptions match.
func (l *accounts) owe(from *scripted, p *packet.Publish) {
	debts := map[string]*debt{}
	for _, filter := range matching[p.Topic] {
		for name, a := range l.sessions {
			switch {
			case a.granted[filter] == 0:
			case strings.HasPrefix(filter, "$share/"):
				debts[filter] = &debt{to: filter}
				l.offer(debts[filter])
			default:
				debts[name] = &debt{to: name, takers: []*account{a}}
			}
		}
	}
	for _, d := range debts {
		if n := p.Properties.MessageExpiryInterval; n != nil && from.version == packet.V5 {
			// With an interval of 0 it is owed for as long as the clock stands still.
			d.expires = l.w.now.Add(max(time.Nanosecond, time.Duration(*n)*time.Second))
		}
		l.debts[string(p.Payload)] = append(l.debts[string(p.Payload)], d)
	}
}

// offer lets each present member of a group take a debt, and reports whether the
// Session of one goes on. A member at QoS 0 may lose it (5.0, 4.8.2).
func (l *accounts) offer(d *debt) (heir bool) {
	for _, a := range l.sessions {
		if qos, member := a.granted[d.to]; member {
			if !slices.Contains(d.takers, a) {
				d.takers = append(d.takers, a)
			}
			d.excused = d.excused || qos == 0
			heir = heir || !l.over(a)
		}
	}
	return heir
}

func (l *accounts) cut(cs ...*scripted) {
	for _, c := range cs {
		if a := l.on(c); a != nil {
			a.conn, a.left = nil, l.w.now
		}
	}
	l.endSessions()
}

func (l *accounts) over(a *account) bool { return a.conn == nil && l.w.now.Sub(a.left) >= a.lasts }

// endSessions excuses what ends with a Session: all but what the rest of a group
// is to get, and of that a delivery at QoS 2 that has begun (5.0, 4.8.2). Sessions
// are removed last, because those that end together may do so in any order.
func (l *accounts) endSessions() {
	var ended []string
	for name, a := range l.sessions {
		if !l.over(a) {
			continue
		}
		ended = append(ended, name)
		begun := map[string]bool{}
		for _, x := range a.open {
			if x.awaits == packet.PUBREC {
				begun[string(x.Payload)] = true
			}
		}
		for payload, debts := range l.debts {
			for _, d := range debts {
				if slices.Contains(d.takers, a) && (!l.offer(d) || begun[payload]) {
					d.excused = true
				}
			}
		}
	}
	for _, name := range ended {
		delete(l.sessions, name)
	}
}

// audit closes the books once everybody has acknowledged all that came.
func (l *accounts) audit() {
	for _, payload := range slices.Sorted(maps.Keys(l.debts)) {
		var due []*debt
		var names []string
		for _, d := range l.debts[payload] {
			if !d.excused && (d.expires.IsZero() || l.w.now.Before(d.expires)) {
				due, names = append(due, d), append(names, d.to)
			}
		}
		if !paid(payload, due) {
			slices.Sort(names)
			l.w.wrong("message %s is owed to %v, and a copy is missing", payload, names)
		}
	}
	clear(l.debts)
	for name, a := range l.sessions {
		if len(a.open) > 0 {
			l.w.wrong("the rest of a delivery that has begun is owed to %s", name)
		}
	}
}

// paid tells whether each debt can have a receipt of its own. A copy does not say
// by which subscription it came, so a debt gives its receipt up to a later one if
// it can have another.
func paid(payload string, debts []*debt) bool {
	type receipt struct {
		of *account
		n  int
	}
	holder := map[receipt]*debt{}
	var find func(d *debt, tried map[receipt]bool) bool
	find = func(d *debt, tried map[receipt]bool) bool {
		for _, a := range d.takers {
			for n := range a.receipts[payload] {
				r := receipt{a, n}
				if tried[r] {
					continue
				}
				if tried[r] = true; holder[r] == nil || find(holder[r], tried) {
					holder[r] = d
					return true
				}
			}
		}
		return false
	}
	return !slices.ContainsFunc(debts, func(d *debt) bool { return !find(d, map[receipt]bool{}) })
}
