package judge

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Sections 3.1 and 3.2: CONNECT, Session Present, take-over and Keep Alive.
var (
	connectMalformed   = rule{"valid-connect-refused", "", "MQTT-3.1.4-5"}
	connectWillRefused = rule{causes.WillPropertiesRefused, "", willProperties.v5}
	presentUnknown     = rule{causes.SessionPresentUnknown, "MQTT-3.2.2-3", "MQTT-3.2.2-3"}
	presentEnded       = rule{"session-present-ended", "MQTT-3.1.2-6", "MQTT-4.1.0-2"}
	presentDenied      = rule{causes.SessionPresentDenied, "MQTT-3.2.2-2", "MQTT-3.2.2-3"}
	sessionLost        = rule{causes.SessionLost, "MQTT-3.1.2-4", "MQTT-3.1.2-23"}
	emptySessionLost   = rule{v311: "3.1.2.4-session-without-content", v5: "MQTT-3.2.2-3"}
	stateOutlives      = rule{causes.DeliveryAfterSessionEnd, "MQTT-3.1.2-6", "MQTT-4.1.0-2"}
	takeOverIgnored    = rule{"takeover-ignored", "MQTT-3.1.4-2", "MQTT-3.1.4-3"}
	keepAliveIgnored   = rule{"keep-alive-ignored", "MQTT-3.1.2-24", "MQTT-3.1.2-22"}
)

// The Reason Codes that say that the client has violated a rule.
const (
	malformedPacket = 0x81
	protocolError   = 0x82
)

func blamesClient(code byte) bool { return code == malformedPacket || code == protocolError }

// connect judges the refusal of a valid CONNECT. A server may refuse any client, for lack
// of capacity or by restrictions of its own, but not call the packet invalid.
func (j *judge) connect(c *conn) {
	other := j.accepted[versionAt{c.Server, c.Version}] // its CONNACK has the limits
	if other == nil || c.Accepted < never || c.Doubt < never || c.Excuse < never || c.Garbled < never || !j.fresh(c) || c.Before != nil {
		return
	}
	w := c.Connect.Will
	_, small := other.Connack.Properties.First(wire.MaximumPacketSize)
	if small && uint64(len(c.Connect.Append(nil, c.Version))) > uint64(other.Limit(wire.MaximumPacketSize, 0)) ||
		w != nil && (uint32(w.QoS) > other.Limit(wire.MaximumQoS, 2) || w.Retain || len(w.Payload) == 0 || !j.own(w.Topic)) {
		return
	}
	f := finding{on: c, triggers: []place{c.Asked}, expected: "a valid CONNECT is answered with CONNACK 0x00, or refused for what it asks"}
	switch {
	case c.Answered < never && blamesClient(c.Connack.Code):
		f.rule, f.at = connectMalformed, c.Answered
		f.observed = say("CONNACK has Reason Code 0x%02x, which says that the CONNECT is invalid", c.Connack.Code)
	case c.Answered == never && c.Ended < c.Cut && c.Ended < j.Restarted && w != nil && slices.ContainsFunc(w.Properties, travels) && !hasPacketLimit(c):
		f.rule, f.at, f.missing, f.warning = connectWillRefused, c.Ended, gap{wire.CONNACK, "CONNACK"}, true
		f.closed = true
		f.observed = "the server closed the connection without CONNACK; the will has properties, which are valid"
	default:
		return
	}
	j.report(f)
}

type versionAt struct {
	server  *server
	version wire.Version
}

func hasPacketLimit(c *conn) bool {
	_, limited := c.Connect.Properties.First(wire.MaximumPacketSize)
	return limited
}

func (j *judge) sessionPresent(c *conn) {
	if c.Accepted == never || c.Connect.CleanStart || c.Session.Doubt <= c.Accepted {
		return
	}
	old := c.Before
	f := finding{on: c, triggers: []place{c.Asked}, at: c.Accepted}
	switch present := c.Connack.SessionPresent(); {
	case present && old == nil && j.fresh(c):
		f.rule = presentUnknown
		f.expected = "CONNACK has Session Present 0, since the Client Identifier is new"
		f.observed = "CONNACK has Session Present 1"
	case old == nil || old.Version != c.Version || c.Accepted > j.Failed || !present && c.Accepted > j.Restarted && !j.Durable:
		return
	case present && !old.V5() && old.Connect.CleanStart && old.Ended < c.Asked:
		f.rule, f.absence, f.general, f.triggers = presentEnded, true, true, append(f.triggers, old.Asked)
		f.expected = "CONNACK has Session Present 0, since a Session with Clean Session 1 ends with its connection"
		f.observed = "CONNACK has Session Present 1"
	case present && old.V5() && old.Session.Doubt > c.Asked && j.sessionEnded(old, c.Asked) && old.Closing() < c.Asked:
		f.rule, f.absence, f.general, f.triggers = presentEnded, true, true, append(f.triggers, old.Asked, old.Closing())
		f.expected = "CONNACK has Session Present 0, since a Session with a Session Expiry Interval of 0 ends with its connection"
		f.observed = "CONNACK has Session Present 1"
	case present && j.expiredAfterRestart(old, c.Asked):
		_, most := old.Lifetime()
		f.rule, f.absence, f.triggers = presentExpired, true, append(f.triggers, old.Asked)
		f.expected = say("CONNACK has Session Present 0, since the Session Expiry Interval of %d s has passed", most)
		f.observed = say("CONNACK has Session Present 1, %.0f s after the restart", j.seconds(j.runningSince(old.Accepted, c.Asked), c.Asked))
	case !present && j.outlives(old, c.Accepted):
		f.rule, f.absence, f.general, f.triggers = sessionLost, true, true, append(f.triggers, old.Asked)
		f.expected = "CONNACK has Session Present 1, since the client has a Session that has not expired"
		f.observed = "CONNACK has Session Present 0"
		if d := j.fromEarlierState(c); d != nil {
			f.rule, f.absence, f.general, f.triggers = presentDenied, false, false, append(f.triggers, d.At)
			f.observed += ", although a message for that Session is delivered"
		} else if !j.subscribedAt(c.Session, c.Asked) {
			f.rule = f.under(emptySessionLost)
		}
	case !present:
		d := j.fromEarlierState(c)
		if d == nil {
			return
		}
		f.rule, f.at, f.absence, f.general, f.triggers = stateOutlives, d.At, true, true, append(f.triggers, c.Accepted)
		f.expected = "after Session Present 0 the client has no subscriptions"
		f.observed = say("%s arrives, which only a subscription of the ended Session matches", named(d.Content))
	default:
		return
	}
	j.report(f)
}

// subscribedAt tells whether a Session may have had a subscription at a place.
func (j *judge) subscribedAt(se *session, at place) bool {
	return slices.ContainsFunc(j.subscribed[se], func(s *subscription) bool { return s.Asked < at && at < s.Ended && !s.Refused })
}

// lifetime is Conn.Lifetime, or 0 if the server has surely read a DISCONNECT that says so.
func (j *judge) lifetime(c *conn) (least, most uint32) {
	if changed, given := c.Disconnect.Properties.First(wire.SessionExpiryInterval); given && c.Ended < c.Dropped && j.disconnectRead(c) {
		// A server may hold the new interval to a range of its own.
		if _, overridden := c.Connack.Properties.First(wire.SessionExpiryInterval); !overridden && changed.Int == 0 {
			return 0, 0
		}
	}
	return c.Lifetime()
}

// outlives tells whether the Session of a connection surely has not expired at a place.
func (j *judge) outlives(c *conn, at place) bool {
	least, _ := c.Lifetime()
	if j.Second <= 0 {
		return least >= 60
	}
	return float64(least) > j.seconds(c.LastServed(), at)+clockSlack
}

// gone is the place from which the server can know that a connection is over.
func gone(c *conn) place { return min(c.Cut, c.Ended) }

// offline tells whether the server knew at a place that the client of a later connection had none.
func (j *judge) offline(c *conn, at place) bool {
	return c.Before != nil && at < c.Asked && j.settledAt(gone(c.Before), at)
}

// sessionEnded tells whether the Session that a connection had surely has ended before a place.
func (j *judge) sessionEnded(c *conn, at place) bool {
	if last := j.lastOfRun[c.Run]; last != nil && last.Asked < at {
		c = last
	} else if c.Next != nil && c.Next.Asked < at {
		return false
	}
	if next := c.Next; next != nil && next.Asked < at && next.Connect.CleanStart && next.Version == c.Version {
		return j.settledAt(next.Accepted, at)
	}
	_, most := j.lifetime(c)
	return most == 0 && j.settledAt(gone(c), at) && (c.Next == nil || c.Next.Asked >= at || j.settledAt(gone(c), c.Next.Asked))
}

// disconnectRead tells whether the client's DISCONNECT came before any other end of the connection.
func (j *judge) disconnectRead(c *conn) bool {
	return c.Disconnected < never && c.Disconnected == c.Closing() && c.Dismissed == never && min(c.Doubt, c.Excuse) == never &&
		!j.trespassed[c] && !j.fellSilent(c, c.Disconnected) && (c.Next == nil || c.Ended < c.Next.Asked || j.settledAt(c.Disconnected, c.Next.Asked))
}

// fromEarlierState returns a delivery that only a subscription of an earlier connection explains.
func (j *judge) fromEarlierState(c *conn) *delivery {
	for _, d := range c.Deliveries {
		subs, ok := during(d, 0)
		if ok && len(subs) > 0 && d.At < c.Session.Doubt && j.own(d.Topic.Name) &&
			all(subs, func(s *subscription) bool { return s.Asked < c.Asked }) {
			return d
		}
	}
	return nil
}

func (j *judge) takeOver(c *conn) {
	next := c.Next
	if next == nil || next.Accepted == never || c.Accepted > next.Asked || min(c.Doubt, next.Doubt) < never || next.Connect.ClientID == "" {
		return
	}
	for _, r := range c.Requests {
		if r.Answered < never && j.overdue(next.Accepted, r.At, 0) {
			j.report(finding{
				rule: takeOverIgnored, on: c, triggers: []place{next.Asked, next.Accepted}, at: r.Answered, absence: true,
				expected: "the server closes the connection when its Client Identifier connects again",
				observed: say("it still answers a %s on the old connection", r.Type),
			})
			return
		}
	}
}

// keepAliveSlack is how many seconds late a server may notice that a client is silent.
const keepAliveSlack = 10

// keepAliveOf returns the Keep Alive in force, in seconds.
func keepAliveOf(c *conn) float64 {
	return float64(c.Limit(wire.ServerKeepAlive, uint32(c.Connect.KeepAlive)))
}

func (j *judge) keepAlive(c *conn) {
	limit := 1.5 * keepAliveOf(c)
	for _, r := range c.Requests {
		if limit == 0 || r.Nth == 0 || r.Answered == never || r.At >= c.Doubt || r.At < c.Accepted {
			continue
		}
		last := max(c.Sent[r.Nth-1].At, c.Accepted)
		if silence := j.seconds(last, r.Began); silence > limit+keepAliveSlack {
			j.report(finding{
				rule: keepAliveIgnored, on: c, triggers: []place{c.Asked, last}, at: r.Answered, absence: true,
				expected: say("the server closes the connection after %.1f s of silence", limit),
				observed: say("it answers a %s after %.1f s of silence", r.Type, silence),
			})
		}
	}
}

// fellSilent tells whether the client has let its Keep Alive pass before a place.
func (j *judge) fellSilent(c *conn, until place) bool {
	limit, last := keepAliveOf(c), c.Asked
	for _, p := range c.Sent {
		if p.At > until || j.seconds(last, p.At) > limit {
			break
		}
		last = p.At
	}
	return limit > 0 && (j.seconds(last, until) > limit || j.Second <= 0 && limit < 60)
}
