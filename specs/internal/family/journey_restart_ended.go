package family

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// endedPrefix begins the id of each scenario in which state ends before a restart, or by a timer after it.
const endedPrefix = "ended-"

const (
	// timerSeconds is the shortest timer that is still running when the broker is restarted.
	timerSeconds = 2
	// pastTimer is after how many seconds the judge is sure that such a timer has fired.
	pastTimer = timerSeconds + pastOneSecond - 1
	// pastSweep is the same for a broker that looks for expired Sessions only now and then.
	pastSweep = timerSeconds + 20.5
)

// endedAcross crosses each way in which state ends with a restart. These scenarios take no further choices, so
// each has all the given factors.
func endedAcross(factors []string) []choice[journey] {
	ended := func(id, words string, route func(*travel)) choice[journey] {
		return choose(strings.Join(factors, " "), endedPrefix+id, words, func(j *journey) { j.route = route })
	}
	return []choice[journey]{
		ended("by-clean-start", "a Clean Start has discarded the Session", sessionEndedBy(func(t *travel) {
			t.subscriber = t.subscriber.again(cleanStart)
			t.subscriber.disconnect()
		})),
		ended("by-new-session", "a new Session has replaced the one with the message", sessionEndedBy(func(t *travel) {
			t.subscriber = t.subscriber.again(persistent, cleanStart)
			t.subscriber.disconnect()
		})).v5(),
		ended("by-disconnect", "DISCONNECT has set the Session Expiry Interval to 0", sessionEndedBy(func(t *travel) {
			t.resume(nil, firstAcks...)
			exitBy(grammar.Disconnect.Expiring(0))(t.subscriber)
		})).v5(),
		ended("by-session-expiry", "the Session expires after the restart", sessionExpiringAcross((*client).disconnect)).v5(),
		ended("by-session-expiry-connected", "the Session of a connected client expires after the restart", sessionExpiringAcross(nil)).v5(),
		ended("by-message-expiry", "the queued message expires after the restart", func(t *travel) {
			t.properties = wire.Properties{number(wire.MessageExpiryInterval, timerSeconds)}
			t.subscribed()
			t.depart()
			t.send()
			t.restartAndWait(pastTimer)
			t.comeBack()
		}).v5(),
		ended("share", "the subscriber has left its Shared Subscription", func(t *travel) {
			t.group = "g"
			t.subscribed()
			t.subscriber.subscribe(t.filter(kept, 1))
			t.subscriber.unsubscribe(t.wanted(t.group)[0].Filter)
			t.depart()
			t.restart()
			t.resume(nil)
			t.send()
			t.arrive()
		}).v5().with(probe.Shared),
		ended("delivery", "the subscriber has acknowledged the message", deliveryEnded(1)),
		ended("qos2-delivery", "the subscriber has completed the QoS 2 flow of the message", deliveryEnded(2)).with(probe.QoS2),
		ended("qos2-flow", "the publisher reuses the Packet Identifier of a completed QoS 2 message", (*travel).identifierReusedAcross).with(probe.QoS2),
		ended("retained", "the retained message has been deleted", retainedEndedBy(0, func(t *travel) {
			t.publisher().publish(wire.Publish{Topic: t.messages[0].Topic, QoS: 1, Retain: true})
		})).with(probe.Retain),
		ended("retained-by-expiry", "the retained message expires after the restart", retainedEndedBy(timerSeconds, func(*travel) {})).v5().with(probe.Retain),
		ended("will", "DISCONNECT has discarded a will", willEndedBy(0, (*client).disconnect)).with(probe.Wills),
		ended("will-published", "a will has been published", willEndedBy(0, (*client).drop)).with(probe.Wills, probe.QoS2),
		ended("will-by-return", "a reconnect has cancelled a delayed will", willEndedBy(willSeconds, func(c *client) {
			c.drop()
			c.again(persistent).disconnect()
		})).v5().with(probe.Wills),
	}
}

// restartAndWait lets seconds pass after the restart. The judge counts them from a CONNACK.
func (t *travel) restartAndWait(seconds float64) {
	t.restart()
	t.publisher()
	t.sleep(seconds)
}

// sessionEndedBy ends a Session that has a subscription and a queued message, and asks for it after the restart.
func sessionEndedBy(end func(*travel)) func(*travel) {
	return func(t *travel) {
		t.subscribed()
		t.depart()
		t.send()
		t.settle()
		end(t)
		t.restart()
		t.resume(nil)
		t.publisher().publish(t.next(0))
		t.arrive()
	}
}

// sessionExpiringAcross has two Sessions expire. Only if the first is still present does it wait for the second
// as long as the judge needs.
func sessionExpiringAcross(leave exit) func(*travel) {
	return func(t *travel) {
		first, second := t.connect("first", persistent, expiring(timerSeconds)), t.connect("second", persistent, expiring(timerSeconds))
		for _, c := range []*client{first, second} {
			c.subscribe(t.filter(kept, 1))
			if leave != nil {
				leave(c)
			}
		}
		t.restartAndWait(pastTimer)
		if first.again(persistent).connack.SessionPresent() {
			t.sleep(pastSweep - pastTimer)
			second.again(persistent)
		}
	}
}

// deliveryEnded keeps the subscriber connected until the broker has surely processed its acknowledgement.
func deliveryEnded(qos byte) func(*travel) {
	return func(t *travel) {
		t.published, t.granted = qos, qos
		t.subscribed()
		t.send()
		t.settle()
		t.idle()
		t.depart()
		t.restart()
		t.comeBack()
	}
}

func (t *travel) identifierReusedAcross() {
	t.published, t.granted = 2, 2
	t.subscribed()
	publisher := t.connect("publisher", persistent)
	publisher.publish(numbered(t.messages[0], 1))
	t.settle()
	t.depart()
	t.restart()
	t.resume(nil)
	publisher.again(persistent).publish(numbered(t.next(0), 1))
	t.arrive()
}

// retainedEndedBy retains a message, which expires unless its seconds are 0, and looks for it after the restart.
func retainedEndedBy(seconds uint32, end func(*travel)) func(*travel) {
	return func(t *travel) {
		t.retain, t.persistent = true, false
		wait := 0.0
		if seconds > 0 {
			t.properties, wait = wire.Properties{number(wire.MessageExpiryInterval, seconds)}, pastTimer
		}
		t.prepare()
		t.subscriber.disconnect()
		t.send()
		t.settle()
		end(t)
		t.restartAndWait(wait)
		t.resume(nil)
		t.listen()
		t.arrive()
	}
}

// willEndedBy ends a will before the restart. The subscriber's Session would get it afterwards.
func willEndedBy(delay uint32, end exit) func(*travel) {
	return func(t *travel) {
		t.published, t.granted = t.highestQoS(), t.highestQoS()
		t.subscribed()
		will, wait := t.messages[0], 0.0
		if delay > 0 {
			will.Properties, wait = wire.Properties{number(wire.WillDelayInterval, delay)}, pastTimer
		}
		end(t.connectLasting("owner", withWill(will)))
		t.settle()
		t.depart()
		t.restartAndWait(wait)
		t.comeBack()
	}
}
