package judge

import (
	"reflect"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
)

// Sections 3.3.2.1, 3.8 and 3.10: which messages a client may get, and at which QoS.
var (
	strayDelivery    = rule{causes.StrayDelivery, "MQTT-3.3.2-3", "MQTT-3.3.2-3"}
	wrongTopic       = rule{causes.WrongTopic, "MQTT-3.3.2-3", "MQTT-3.3.2-3"}
	unknownMessage   = rule{causes.UnknownMessage, "MQTT-4.5.0-1", "MQTT-4.5.0-1"}
	undueDelivery    = rule{causes.UndueDelivery, "MQTT-3.3.2-3", "MQTT-3.3.2-3"}
	dollarMatched    = rule{causes.WildcardMatchesDollar, "MQTT-4.7.2-1", "MQTT-4.7.2-1"}
	afterUnsubscribe = rule{causes.DeliveryAfterUnsubscribe, "MQTT-3.10.4-2", "MQTT-3.10.4-2"}
	afterCleanStart  = rule{causes.DeliveryAfterCleanStart, "MQTT-3.1.2-6", "MQTT-3.1.2-4"}
	ownMessage       = rule{causes.NoLocal, "", "MQTT-3.8.3-3"}
	qosTooHigh       = rule{causes.QoSTooHigh, "MQTT-3.8.4-6", "MQTT-3.8.4-8"}
	sharedQoSTooHigh = rule{causes.QoSTooHigh, "", "MQTT-4.8.2-3"}
	qosTooLow        = rule{causes.QoSTooLow, "MQTT-3.8.4-6", "MQTT-3.8.4-8"}
	beforeSubscribe  = rule{causes.DeliveryOfEarlierMessage, "MQTT-3.3.1-12", "MQTT-3.3.1-8"}
	notReplaced      = rule{v311: "MQTT-3.8.4-3", v5: "MQTT-3.8.4-3"}
)

// arrival is a delivery with the one message that it can be, and the subscriptions that
// may have brought it.
type arrival struct {
	*delivery
	m    *message
	subs []*subscription
	// orTwin tells that it may also be a later message that differs from m in nothing but its Packet Identifier.
	orTwin bool
}

// finding begins the report of a delivery that violates a rule.
func (a *arrival) finding(r rule, expected, observed string) *finding {
	return &finding{rule: r, on: a.Conn, triggers: []place{a.subs[0].Asked, a.m.At}, at: a.At, expected: expected, observed: observed}
}

func isShared(s *subscription) bool { return s.Of.Shared }

func (a *arrival) shared() bool { return slices.ContainsFunc(a.subs, isShared) }

// live tells whether all its subscriptions were there before the message.
func (a *arrival) live() bool {
	return all(a.subs, func(s *subscription) bool { return s.Granted < a.m.At })
}

// inherited tells whether all its subscriptions were made on earlier connections.
func (a *arrival) inherited() bool {
	return all(a.subs, func(s *subscription) bool { return s.Conn != a.Conn })
}

// afterUnsubscribe tells whether a subscription that the client has removed matches it too.
func (a *arrival) afterUnsubscribe() bool {
	ever, _ := during(a.delivery, 0)
	return slices.ContainsFunc(ever, func(s *subscription) bool { return s.Unsubscribed && s.Ending < a.At })
}

// ofOptions is finding for a rule about the options of a subscription. The server may instead
// have kept one that was replaced [v5/MQTT-3.8.4-3], removed, or discarded with its Session, or
// have mixed up the filters of one SUBSCRIBE.
func (a *arrival) ofOptions(r rule, expected, observed string) *finding {
	f := a.finding(r, expected, observed)
	f.general = !all(a.subs, func(s *subscription) bool { return s.First && !s.Several }) ||
		a.afterUnsubscribe() || len(a.Topic.Filters(a.Conn.Session.Before)) > 0
	if all(a.subs, func(s *subscription) bool { return s.Replaces }) {
		f.rule = f.under(notReplaced)
	}
	return f
}

func all[T any](list []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(list, func(x T) bool { return !holds(x) })
}

// during returns the subscriptions that match a delivery and may have existed since a place.
func during(d *delivery, since place) ([]*subscription, bool) {
	return transcript.During(d.Topic.Filters(d.Conn.Session), since, d.At)
}

// deliveries judges each PUBLISH of the server on the tester's topics. One violates at most
// one rule: the first of the list.
func (j *judge) deliveries() {
	rules := []func(*arrival) *finding{
		j.noLocal, j.will, j.count, j.oneMember, j.qos, j.retainFlag, j.retainedStore, j.earlier, j.acknowledged, j.firstDup,
		j.expiry, j.properties, j.subscriptionIdentifiers, j.order,
	}
	// These do not depend on when the message was sent, or how often it has arrived.
	rulesOfTwins := []func(*arrival) *finding{j.noLocal, j.qos, j.retainFlag, j.properties, j.subscriptionIdentifiers}
	for _, d := range j.Deliveries {
		a := j.identify(d)
		if a == nil {
			continue
		}
		applicable := rules
		if a.orTwin {
			applicable = rulesOfTwins
		}
		var first *finding
		for _, apply := range applicable { // each also keeps its own books
			if f := apply(a); first == nil {
				first = f
			}
		}
		if first != nil {
			j.report(*first)
		}
	}
}

// identify finds the message and the subscriptions of a delivery, and reports one that
// has none. It returns nil where they are not sure.
func (j *judge) identify(d *delivery) *arrival {
	c := d.Conn
	own := j.own(d.Topic.Name)
	if c.Connect == nil || own && j.refusedDelivery(d) || d.At >= c.Session.Doubt || c.Session.Conns[0].Resumed() {
		return nil
	}
	if !own {
		j.foreign(d)
		return nil
	}
	sent := d.Content.Before(d.At)
	if len(sent) == 0 {
		j.unpublished(d)
		return nil
	}
	subs, ok := during(d, sent[0].At)
	switch {
	case !ok:
	case len(subs) == 0:
		j.unsubscribed(d, sent[0])
	case j.emptyRetained(d, sent, subs):
	case d.At >= c.Server.Unread:
	case len(sent) == 1 && !sent[0].Doubtful():
		return &arrival{delivery: d, m: sent[0], subs: j.unserved(d, sent[0], subs)}
	case areTwins(sent) && all(subs, func(s *subscription) bool { return s.Granted < sent[0].At && s.Ending > d.At }):
		return &arrival{delivery: d, m: sent[0], subs: subs, orTwin: true}
	}
	return nil
}

// areTwins tells whether one connection has published the same message several times, without RETAIN.
func areTwins(sent []*message) bool {
	first := sent[0]
	return all(sent, func(m *message) bool {
		packet := m.Packet
		packet.ID = first.Packet.ID
		return m.Conn == first.Conn && !m.Will && !packet.Retain && !m.Doubtful() && reflect.DeepEqual(packet, first.Packet)
	})
}

// foreign judges a message that belongs to another history of the same run.
func (j *judge) foreign(d *delivery) {
	c := d.Conn
	ofRun := j.RunPrefix != "" && strings.HasPrefix(d.Topic.Name, j.RunPrefix)
	if !ofRun || c.Server.Doubt < d.At {
		return
	}
	if subs, sure := during(d, 0); sure && len(subs) == 0 {
		j.report(finding{
			rule: strayDelivery, on: c, triggers: []place{c.Asked}, at: d.At, general: true,
			expected: "the client gets only messages that match its subscriptions",
			observed: say("it gets a message of another check on %s, which matches none", quote(d.Topic.Name)),
		})
	}
}

// unpublished judges a delivery that no client of the history has sent. A server may
// change a Topic Name [v5/3.3.2.1-topic-mapping], and no statement is about the payload.
func (j *judge) unpublished(d *delivery) {
	c := d.Conn
	if c.Server.Doubt < d.At {
		return // what a server makes of an invalid packet is not known
	}
	subs, ok := during(d, 0)
	f := finding{on: c, triggers: []place{c.Asked}, at: d.At, general: true}
	switch m := c.Server.FirstWithPayload(d.Payload); {
	case m != nil && m.At < d.At && d.Payload != "" && (len(subs) > 0 || len(d.Topic.Messages) > 0 || !c.Session.OnlyExactFilters() || len(m.Topic.Filters(c.Session)) > 0):
		f.rule, f.triggers = wrongTopic.under(byAlias(m)), []place{m.At}
		f.expected, f.observed = say("%s keeps its Topic Name", named(m.Content)), say("it arrives on %s", quote(d.Topic.Name))
	case !ok || len(subs) > 0 || len(d.Topic.Messages) > 0:
		f.rule = unknownMessage
		f.expected, f.observed = "the client gets messages as they were published", say("nobody has published %s", named(d.Content))
	default:
		f.rule, f.general = strayDelivery, !c.Session.OnlyExactFilters() || c.Before != nil
		f.expected = "the client gets only messages that match its subscriptions"
		f.observed = say("it gets one on %s, which matches none", quote(d.Topic.Name))
	}
	j.report(f)
}

// unsubscribed judges a delivery that no subscription explains.
func (j *judge) unsubscribed(d *delivery, m *message) {
	c := d.Conn
	f := finding{
		rule: undueDelivery, on: c, triggers: []place{m.At}, at: d.At,
		expected: "the client gets only messages that match its subscriptions",
		observed: say("it gets %s, which matches none", named(d.Content)),
	}
	if m.Doubtful() {
		return
	}
	if c.Server.MatchesButForDollar(d.Topic, c.Session) {
		f.rule, f.expected = dollarMatched, "a filter that begins with a wildcard matches no topic that begins with $"
		f.observed, f.general = say("%s arrives", named(d.Content)), len(d.Topic.Filters(c.Session)) > 0
	} else if s := lastOf(d.Topic.Filters(c.Session), d.At); s != nil && s.Unsubscribed {
		// A server of several nodes may send UNSUBACK before all of them know.
		f.rule, f.absence, f.general, f.triggers = afterUnsubscribe, true, s.Of.Shared, []place{s.Ending, s.Ended, m.At}
		f.expected = say("no new message arrives for %s after UNSUBACK", quote(s.Filter))
		f.observed = say("%s arrives, which was published later", named(d.Content))
	} else if s != nil {
		if s.Refused {
			f = refused(d, m, s)
		}
		f.general = true // another filter may have been matched wrongly
	} else if s := lastOf(d.Topic.Filters(c.Session.Before), d.At); s != nil {
		f.rule, f.absence, f.triggers = afterCleanStart, true, []place{s.Asked, c.Session.Conns[0].Asked, m.At}
		f.general = s.Of.Shared || s.Granted == never || s.Ending < never
		f.expected = "a new Session has none of the subscriptions and messages of the one before"
		f.observed = say("%s arrives, which only the discarded subscription %s matches", named(d.Content), quote(s.Filter))
	} else {
		f.general = c.Session.HasFilters() || c.Before != nil // a rule of section 4.7 may be more exact
	}
	j.report(f)
}

// lastOf returns the last subscription to any of some filters before a place, or nil.
func lastOf(filters []*transcript.Filter, at place) (last *subscription) {
	for _, f := range filters {
		if s := f.Latest(at); s != nil && (last == nil || s.Asked > last.Asked) {
			last = s
		}
	}
	return last
}

// earlier judges a message from before the subscriptions that the retained store does not explain.
// What waits for a group may go to a member that joins later.
func (j *judge) earlier(a *arrival) *finding {
	if a.shared() || a.m.Packet.Retain && slices.ContainsFunc(a.subs, looksUp) ||
		!all(a.subs, func(s *subscription) bool { return j.settled(a.m, s.Asked) }) {
		return nil
	}
	f := a.finding(beforeSubscribe, "a subscription receives only later messages, and the retained ones that it asks for", named(a.Content)+" arrives, which was published before it")
	f.absence, f.general = true, true
	if len(a.Topic.Filters(a.Conn.Session.Before)) > 0 {
		f.rule = f.under(afterCleanStart)
	} else if ended, _ := during(a.delivery, 0); slices.ContainsFunc(ended, func(s *subscription) bool { return s.Unsubscribed }) {
		f.rule = f.under(afterUnsubscribe)
	} else if a.m.Packet.Retain {
		f.rule = f.under(lookupNever)
	}
	return f
}

// noLocal leaves out retained messages and wills, of which the specification does not say it.
func (j *judge) noLocal(a *arrival) *finding {
	if a.m.Will || a.m.Packet.Retain && !a.live() || a.Packet.Retain || a.m.Conn.Session != a.Conn.Session ||
		!all(a.subs, func(s *subscription) bool { return s.NoLocal }) {
		return nil
	}
	return a.ofOptions(ownMessage, "a subscription with No Local receives none of the client's own messages", named(a.Content)+" is delivered back to its publisher")
}

func (j *judge) qos(a *arrival) *finding {
	least, most := byte(2), byte(0)
	for _, s := range a.subs {
		least, most = min(least, s.QoS), max(most, s.QoS)
		if s.Granted == never {
			least = 0
		}
	}
	published := a.m.Packet.QoS
	r, want := qosTooHigh, min(published, most)
	switch got := a.Packet.QoS; {
	case got > most && a.narrowedToLookups().shared():
		r = sharedQoSTooHigh
	case got > want:
	case got < min(published, least) && a.m.Conn.Garbled == never && !a.shared():
		r = qosTooLow
	default:
		return nil
	}
	f := a.ofOptions(r, say("a message published at QoS %d and granted QoS %d arrives at QoS %d", published, most, want),
		say("%s arrives at QoS %d", named(a.Content), a.Packet.QoS))
	f.general = f.general || r == qosTooLow && a.m.Conn.Version != a.Conn.Version
	return f
}
