package transcript

import (
	"slices"
	"sort"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// mostOpen bounds how many subscriptions may be undecided at once. Beyond it a
// Session counts as unknown, which keeps the work linear.
const mostOpen = 64

// Filter is a Topic Filter of a Session with the subscriptions that it has had.
type Filter struct {
	Session *Session
	Text    string
	// Pattern is what topics are matched against: Text without $share and the ShareName.
	Pattern string
	Shared  bool

	history       []*Subscription
	unsubscribing int             // UNSUBSCRIBE packets without an answer
	open          []*Subscription // not surely ended
}

// Wildcard tells whether the filter has one.
func (f *Filter) Wildcard() bool { return strings.ContainsAny(f.Pattern, "+#") }

// Subscription is one filter of a SUBSCRIBE.
type Subscription struct {
	wire.Subscription // QoS is the granted one, once that is known
	Of                *Filter
	Conn              *Conn
	Identifier        uint32 // 0 for none
	// It may exist from Asked until Ended, and surely does from Granted until Ending.
	Asked, Granted, Ending, Ended Place
	// Until is Ending, or that of the last subscription that has replaced it without a gap
	// and brings the same messages at QoS 1 or 2.
	Until   Place
	Refused bool
	// Requested is the QoS in SUBSCRIBE, and Several tells that this had other filters too.
	Requested byte
	Several   bool
	// Unsubscribed tells that UNSUBSCRIBE has ended it, and no other SUBSCRIBE.
	Unsubscribed bool
	// Replaces tells that the Session surely had the filter already, New that it surely did
	// not have it then, and First that it never had.
	Replaces, New, First bool

	horizon Place // the latest Ended of the filter's subscriptions up to this one
}

// holds tells whether a connection surely has the subscription at the step that is being read.
func (s *Subscription) holds(c *Conn, at Place) bool {
	return s.Granted < at && s.Ending == Never && s.Conn.Run == c.Run
}

func (c *Conn) filter(at Place, text string) *Filter {
	pattern, shared, ok := parseFilter(text, c.Version)
	if !ok {
		c.doubt(at)
		if _, _, valid := splitFilter(text, c.Version); !valid {
			c.violate(at)
		}
	}
	if c.Next != nil {
		c.doubt(at)
		c.Next.Session.Doubt = min(c.Next.Session.Doubt, at)
	}
	s := c.Session
	if s.filters[text] == nil {
		s.filters[text] = &Filter{Session: s, Text: text, Pattern: pattern, Shared: shared}
		if ok && c.Connect != nil {
			c.Server.filters.insert(s.filters[text])
		}
	}
	f := s.filters[text]
	if len(s.filters) > ordinaryFilters || strings.HasPrefix(pattern, "$") {
		c.excuse(at)
	}
	return f
}

func (c *Conn) change(at Place, sent, awaits wire.Type, id uint16) *Request {
	if c.identifierInUse(id) {
		c.violate(at)
	}
	c.Session.changing++
	return c.request(at, sent, awaits, id)
}

func (t *Transcript) subscribe(c *Conn, at Place, p wire.Subscribe) {
	r := c.change(at, wire.SUBSCRIBE, wire.SUBACK, p.ID)
	for _, options := range p.Subscriptions {
		f := c.filter(at, options.Filter)
		s := &Subscription{
			Subscription: options, Of: f, Conn: c, Identifier: p.Properties.Number(wire.SubscriptionIdentifier, 0),
			Asked: at, Granted: Never, Ending: Never, Ended: Never, First: len(f.history) == 0, New: true,
			Requested: options.QoS, Several: len(p.Subscriptions) > 1,
		}
		if f.Shared && (s.NoLocal || c.Limit(wire.SharedSubscriptionAvailable, 1) == 0) ||
			f.Wildcard() && c.Limit(wire.WildcardSubscriptionAvailable, 1) == 0 ||
			s.Identifier != 0 && c.Limit(wire.SubscriptionIdentifierAvailable, 1) == 0 {
			c.violate(at)
		}
		for _, old := range f.open {
			s.Replaces = s.Replaces || old.holds(c, at)
			s.New = s.New && old.Conn.Run != c.Run && !c.Run.Connack.SessionPresent()
			old.Ending = min(old.Ending, at)
			if old.Granted > at {
				s.Ending = at // either may be carried out last
			}
		}
		if f.unsubscribing > 0 {
			s.Ending = at
		}
		if len(f.open) == mostOpen {
			c.doubt(at)
			f.open = f.open[1:]
		}
		f.history, f.open = append(f.history, s), append(f.open, s)
		c.Session.wildcards = c.Session.wildcards || f.Wildcard() || f.Shared
		r.Subscriptions = append(r.Subscriptions, s)
		t.Subscriptions = append(t.Subscriptions, s)
	}
}

func (c *Conn) subscribed(r *Request, codes []byte) {
	c.Session.changing--
	if len(codes) != len(r.Subscriptions) {
		c.garble(r.Answered)
		return
	}
	for i, s := range r.Subscriptions {
		switch code := codes[i]; {
		case code >= 0x80:
			s.Refused = true
			s.Of.open = slices.DeleteFunc(s.Of.open, func(other *Subscription) bool { return other == s })
		case code > 2:
			c.garble(r.Answered)
		default:
			s.Granted, s.QoS = r.Answered, code
			s.Of.end(r, false)
		}
	}
}

func (c *Conn) unsubscribe(at Place, p wire.Unsubscribe) {
	r := c.change(at, wire.UNSUBSCRIBE, wire.UNSUBACK, p.ID)
	for _, text := range p.Filters {
		f := c.filter(at, text)
		f.unsubscribing++
		r.Removes = r.Removes || len(f.open) > 0
		var removed *Subscription
		for _, s := range f.open {
			if s.holds(c, at) {
				removed = s
			}
			s.Ending = min(s.Ending, at)
		}
		r.filters, r.Removed = append(r.filters, f), append(r.Removed, removed)
	}
}

func (c *Conn) unsubscribed(r *Request, codes []byte) {
	c.Session.changing--
	if c.V5() && len(codes) != len(r.filters) {
		c.garble(r.Answered)
		return
	}
	for i, f := range r.filters {
		f.unsubscribing--
		if !c.V5() || codes[i] < 0x80 {
			f.end(r, true)
		}
	}
}

// end notes that an answered request has ended the subscriptions that were granted before it.
func (f *Filter) end(r *Request, unsubscribed bool) {
	f.open = slices.DeleteFunc(f.open, func(s *Subscription) bool {
		if s.Granted > r.At {
			return false
		}
		s.Ended, s.Unsubscribed = r.Answered, unsubscribed
		return true
	})
}

func (f *Filter) index() {
	var horizon Place
	for _, s := range f.history {
		if !s.Refused {
			horizon = max(horizon, s.Ended)
		}
		s.horizon = horizon
		if !s.Conn.V5() && f.Wildcard() && s.Granted == Never { // MQTT 3.1.1 cannot announce that there are none
			s.Conn.excuse(s.Asked)
		}
	}
	var next *Subscription
	for _, s := range slices.Backward(f.history) {
		s.Until = s.Ending
		if next != nil && next.Replaces && next.Asked == s.Ending && next.Granted < Never && next.QoS > 0 && !next.NoLocal {
			s.Until = next.Until
		}
		next = s
	}
}

func (f *Filter) before(at Place) []*Subscription {
	return f.history[:sort.Search(len(f.history), func(i int) bool { return f.history[i].Asked >= at })]
}

// Latest returns the last subscription that was asked for before a place, or nil.
func (f *Filter) Latest(at Place) *Subscription {
	if list := f.before(at); len(list) > 0 {
		return list[len(list)-1]
	}
	return nil
}

// Sure returns the subscription that surely exists at a place, or whose replacement does. It
// may be nil.
func (f *Filter) Sure(at Place) *Subscription {
	s := f.Latest(at)
	if s != nil && s.Granted > at {
		s = f.Latest(s.Asked)
	}
	if s == nil || s.Granted > at || s.Until < at {
		return nil
	}
	return s
}

// History returns the subscriptions in the order in which they were asked for.
func (f *Filter) History() []*Subscription { return f.history }

// During returns the subscriptions of some filters that may have existed at some time between
// two places. It is not ok if they are too many to tell.
func During(filters []*Filter, from, to Place) (list []*Subscription, ok bool) {
	looked := 0
	for _, f := range filters {
		for _, s := range slices.Backward(f.before(to)) {
			if s.horizon < from {
				break
			}
			if looked++; looked > mostOpen {
				return nil, false
			}
			if !s.Refused && s.Ended > from {
				list = append(list, s)
			}
		}
	}
	return list, true
}
