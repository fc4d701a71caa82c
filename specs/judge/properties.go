package judge

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// unaltered are the properties that travel with a message [section 3.3.2.3].
var unaltered = []struct {
	id wire.PropertyID
	rule
}{
	{wire.PayloadFormatIndicator, rule{"property-payload-format-indicator", "", "MQTT-3.3.2-4"}},
	{wire.ResponseTopic, rule{"property-response-topic", "", "MQTT-3.3.2-15"}},
	{wire.CorrelationData, rule{"property-correlation-data", "", "MQTT-3.3.2-16"}},
	{wire.ContentType, rule{"property-content-type", "", "MQTT-3.3.2-20"}},
}

var (
	userPropertyLost  = rule{"property-user-property", "", "MQTT-3.3.2-17"}
	userPropertyOrder = rule{"property-user-property", "", "MQTT-3.3.2-18"}
	expiryNotReduced  = rule{"property-message-expiry-interval", "", "MQTT-3.3.2-6"}
	expiredDelivered  = rule{causes.ExpiredMessage, "", "MQTT-3.3.2-5"}
	identifierMissing = rule{causes.SubscriptionIdentifierMissing, "", "MQTT-3.3.4-3"}
	identifierForeign = rule{causes.SubscriptionIdentifierForeign, "", "3.3.4-subscription-id-foreign"}
	identifierStale   = rule{causes.SubscriptionIdentifierStale, "", "3.8.4-subscription-ids-removed"}
)

// The statements on the properties of messages that take a particular route.
var (
	willProperties     = rule{v5: "3.1.3.2-will-properties-forwarded"}
	willPropertyOrder  = rule{v5: "MQTT-3.1.3-10"}
	willExpiry         = rule{v5: "3.1.3.2.4-will-expiry-sent"}
	retainedProperties = rule{v5: "3.3.1.3-retained-properties-kept"}
	retainedExpiry     = rule{v5: "3.3.1.3-retained-message-expiry"}
	sharedIdentifier   = rule{v5: "3.3.4-subscription-id-shared"}
	resumedIdentifier  = rule{v5: "3.8.4-subscription-ids-in-session"}
)

func travels(p wire.Property) bool {
	return p.ID != wire.WillDelayInterval && p.ID != wire.MessageExpiryInterval
}

// properties judges that those of the publisher arrive. A server may add User Properties.
func (j *judge) properties(a *arrival) *finding {
	if !a.Conn.V5() {
		return nil
	}
	sent, got := a.m.Packet.Properties, a.Packet.Properties
	for _, u := range unaltered {
		before, had := sent.First(u.id)
		after, has := got.First(u.id)
		if before.Int != after.Int || before.Str != after.Str || !bytes.Equal(before.Bin, after.Bin) {
			f := a.altered(u.rule, u.id)
			f.general = f.general || has && !had
			return f
		}
	}
	before, after := pairs(sent), pairs(got)
	if subsequence(before, after) {
		return nil
	}
	compare := func(x, y [2]string) int { return cmp.Or(cmp.Compare(x[0], y[0]), cmp.Compare(x[1], y[1])) }
	slices.SortFunc(before, compare)
	slices.SortFunc(after, compare)
	if !subsequence(before, after) {
		return a.altered(userPropertyLost, wire.UserProperty)
	}
	f := a.altered(userPropertyOrder, wire.UserProperty)
	if f.v5 == willProperties.v5 {
		f.rule = f.under(willPropertyOrder)
	}
	return f
}

func (a *arrival) altered(r rule, id wire.PropertyID) *finding {
	f := a.finding(r, say("%s arrives with %s", named(a.Content), listed(a.m.Packet.Properties, id)), "it arrives with "+listed(a.Packet.Properties, id))
	f.certain = r
	if a.Packet.Retain && !a.live() {
		f.rule, f.general = f.under(retainedProperties), true // the server may alter it on every route
	} else if a.m.Will {
		f.rule = f.under(willProperties)
	}
	return f
}

// listed shows the properties with an identifier.
func listed(ps wire.Properties, id wire.PropertyID) string {
	if ps = ps.Every(id); len(ps) == 0 {
		return "no " + id.String()
	}
	return strings.TrimSpace(ps.String())
}

func pairs(ps wire.Properties) (list [][2]string) {
	for _, p := range ps.Every(wire.UserProperty) {
		list = append(list, p.Pair)
	}
	return list
}

func subsequence(part, whole [][2]string) bool {
	for _, p := range whole {
		if len(part) > 0 && part[0] == p {
			part = part[1:]
		}
	}
	return len(part) == 0
}

// leastExpiryLimit is the Message Expiry Interval, in seconds, that no server is taken to shorten.
const leastExpiryLimit = 3600

// lives tells whether a message surely has not expired some time after a place.
func (j *judge) lives(m *message, at place, after time.Duration) bool {
	interval, expires := m.Packet.Properties.First(wire.MessageExpiryInterval)
	if !expires || j.Second <= 0 {
		return !expires || interval.Int >= 60
	}
	return j.seconds(m.At, at)+float64(after)/float64(j.Second)+clockSlack < float64(min(interval.Int, leastExpiryLimit))
}

// expiry judges the Message Expiry Interval [section 3.3.2.3.3].
func (j *judge) expiry(a *arrival) *finding {
	sent, had := a.m.Packet.Properties.First(wire.MessageExpiryInterval)
	if !had || !a.Conn.V5() {
		return nil
	}
	held := j.held(a, 0)
	blocked := a.Flight != nil && j.held(a, a.Unblocked) > held
	if blocked {
		held = j.held(a, a.Unblocked)
	}
	if held > float64(sent.Int)+clockSlack {
		f := a.finding(expiredDelivered, say("%s is discarded when its Message Expiry Interval of %d s has passed", named(a.Content), sent.Int),
			say("it arrives after %.1f s in the server", held))
		if a.Packet.Retain && !a.live() {
			f.rule = f.under(retainedExpiry)
		}
		f.general = blocked || a.m.Will
		return f
	}
	got, has := a.Packet.Properties.First(wire.MessageExpiryInterval)
	most := min(float64(sent.Int), float64(sent.Int)-held+clockSlack)
	least := float64(min(sent.Int, leastExpiryLimit)) - j.seconds(a.m.At, a.At) - clockSlack
	short := has && j.Second > 0 && float64(got.Int) < least
	if !short && (has && float64(got.Int) <= most || !has && sent.Int == 0) {
		return nil
	}
	bound := say("at most %.0f s", most)
	if short {
		bound = say("at least %.0f s", least)
	}
	f := a.finding(expiryNotReduced, say("%s arrives with a Message Expiry Interval of %s", named(a.Content), bound),
		"it arrives with "+listed(a.Packet.Properties, wire.MessageExpiryInterval))
	f.general = short || blocked || a.m.Will && has && got.Int <= sent.Int
	if a.m.Will {
		f.rule = f.under(willExpiry)
	}
	return f
}

// held returns for how many seconds a message has at least waited in the server before its
// delivery could begin: the client was offline, had not subscribed, or had no room until a place.
func (j *judge) held(a *arrival, room place) float64 {
	taken := a.m.Taken
	if a.m.Will {
		taken = a.m.Seen
	}
	if taken == never || a.m.Will && taken >= a.At || a.Repeat || a.Packet.Dup || a.shared() || a.At > j.Failed {
		return 0
	}
	from := never
	for _, s := range a.subs {
		from = min(from, s.Asked)
	}
	if old := a.Conn.Before; old != nil && old.Ended < j.routedFrom(a.m) || j.offline(a.Conn, j.routedFrom(a.m)) {
		from = max(from, a.Conn.Asked)
	}
	return max(0, j.seconds(j.runningSince(taken, a.At), max(from, room)))
}

// subscriptionIdentifiers judges those of a delivery [section 3.3.4].
func (j *judge) subscriptionIdentifiers(a *arrival) *finding {
	got := a.Packet.Properties.Every(wire.SubscriptionIdentifier)
	observed := func() string {
		return say("%s arrives with %s", named(a.Content), listed(got, wire.SubscriptionIdentifier))
	}
	if len(got) == 0 && a.Conn.V5() && all(a.subs, func(s *subscription) bool { return s.Identifier != 0 && s.Ending > a.At }) {
		a := a.narrowedToLookups()
		f := a.ofOptions(identifierMissing, say("a message for %s has its Subscription Identifier %d", quote(a.subs[0].Filter), a.subs[0].Identifier), observed())
		if a.inherited() {
			f.rule, f.general = f.under(resumedIdentifier), true
		} else if a.shared() {
			f.rule = f.under(sharedIdentifier)
		}
		return f
	}
	for _, id := range got {
		has := func(s *subscription) bool { return s.Identifier == id.Int }
		if id.Int == 0 || slices.ContainsFunc(a.subs, has) {
			continue
		}
		f := a.finding(identifierForeign, "a message has only the Subscription Identifiers of the subscriptions that it matches", observed())
		if earlier, ok := during(a.delivery, 0); !ok || slices.ContainsFunc(earlier, has) {
			f.rule, f.absence = identifierStale, true
			f.expected = say("Subscription Identifier %d ends with its subscription", id.Int)
		}
		f.general = a.shared() || a.Conn.Session.Before != nil || a.afterUnsubscribe()
		return f
	}
	return nil
}
