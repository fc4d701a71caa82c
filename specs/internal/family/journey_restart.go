package family

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// restartJourneys are journeys with a restart of the broker on the way. outage.go plays them.
func restartJourneys() []*Family {
	statements, needs := []string{keptState[wire.V311], keptState[wire.V5]}, []probe.Feature{probe.QoS1, probe.Sessions}
	return []*Family{{
		ID: "journey/restart", Name: "A Session that is present after an orderly restart has its state",
		Statements: statements, Needs: needs, Restarts: true, generator: acrossRestart(true),
	}, {
		ID: "journey/kill", Name: "A Session may keep its state when the server is killed",
		Statements: statements, Needs: needs, Restarts: true, Kills: true, generator: acrossRestart(false),
	}}
}

// restartPlan says which choices matter on which routes. Choices joined by + go together.
// The plain route is the empty word.
var restartPlan = []struct{ routes, choices string }{
	{",in-flight,connected,delivered,subscribed,published-later,own,unreleased,repeated,clean,retained", ""},
	{",in-flight,connected,delivered", "qos2 qos2-to-1 count-3 three-topics seven-qos2 mixed-qos count-3+window-1 retain shared"},
	{"in-flight,connected", "qos2+after-pubrec count-3+first-acknowledged"},
	{",connected,retained", "empty-payload binary-payload large-payload unicode-topic user-properties typed request expiry other-version identifier"},
	{",subscribed,published-later", "plus hash qos1-to-0 qos1-to-2 among-others replaced unsubscribed offline-twin retain+as-published"},
	{"subscribed,published-later", "qos2 shared identifier"},
	{"own", "no-local"},
	{"unreleased,repeated", "count-3 user-properties"},
	{"retained", "qos2 count-3 replacing after-deletion"},
}

// acrossRestart generates the journeys. Only an orderly restart has those in which state ends: a kill may undo that.
func acrossRestart(orderly bool) generator {
	choices := restartRoutes()
	words := ""
	for _, row := range restartPlan {
		words += " " + strings.ReplaceAll(row.choices, "+", " ")
	}
	for _, c := range slices.Concat(origins(), qualities(), streams(), stores(), contents(), subscriptions(), audiences(), receivers(), returns(), interruptions()) {
		known := slices.ContainsFunc(choices, func(other choice[journey]) bool { return other.id == c.id })
		if !known && slices.Contains(strings.Fields(words), c.id) {
			choices = append(choices, c)
		}
	}
	planned := plannedJourneys()
	if orderly {
		var factors []string
		for _, c := range choices {
			factors = append(factors, c.factors...)
		}
		for _, c := range endedAcross(slices.Compact(slices.Sorted(slices.Values(factors)))) {
			choices, planned = append(choices, c), append(planned, []string{c.id})
		}
	}
	plain := plainJourney((*travel).queuedAcross)
	plain.persistent = true
	g, clash := grid(plain, choices, travelling)
	g.generate = func(usable []int, depth probe.Depth) (list []scenario) {
		for _, ids := range planned {
			s := slices.DeleteFunc(slices.Clone(usable), func(t int) bool { return !slices.Contains(ids, choices[t].id) })
			if len(s) == len(ids) && g.valid(s) {
				list = append(list, s)
			}
		}
		if depth == probe.DepthDeep {
			list = append(list, cover(usable, clash, func(int) bool { return false }, 2, journeyWidth)...)
		}
		slices.SortFunc(list, simpler)
		return slices.CompactFunc(list, slices.Equal)
	}
	return g
}

// plannedJourneys returns the ids of the choices of each journey in restartPlan.
func plannedJourneys() (list [][]string) {
	for _, row := range restartPlan {
		for route := range strings.SplitSeq(row.routes, ",") {
			for choices := range strings.SplitSeq(row.choices, " ") {
				list = append(list, strings.FieldsFunc(route+"+"+choices, func(r rune) bool { return r == '+' }))
			}
		}
	}
	return list
}

// retainedAcross is the one whose state is not that of a Session.
const retainedAcross = "retained"

// restartRoutes are the moments of a journey at which the broker is restarted, other than
// while the message is queued.
func restartRoutes() []choice[journey] {
	route := func(factors, id, words string, route func(*travel)) choice[journey] {
		return choose("route "+factors, id, words, func(j *journey) { j.route = route })
	}
	return []choice[journey]{
		route("", "in-flight", "the message is in flight", (*travel).inFlightAcross),
		route("", "connected", "the message is in flight to a connected subscriber", func(t *travel) {
			t.leave = nil
			t.inFlightAcross()
		}),
		route("", "delivered", "the message has been acknowledged", func(t *travel) {
			t.subscribed()
			t.send()
			t.settle()
			t.depart()
			t.restart()
			t.comeBack()
		}),
		route("", "subscribed", "the message is published when the subscriber is back", (*travel).subscribedAcross),
		route("", "published-later", "the message is published before the subscriber is back", func(t *travel) {
			t.subscribed()
			t.depart()
			t.restart()
			t.send()
			t.settle()
			t.comeBack()
		}),
		route("version", "own", "the subscriber publishes the message when it is back", func(t *travel) {
			t.origin = func(t *travel) { t.publish(t.subscriber, t.messages) }
			t.subscribedAcross()
		}),
		route("published many", "unreleased", "the publisher has not sent PUBREL", unreleasedAcross(false)).with(probe.QoS2),
		route("published many", "repeated", "the publisher retransmits a QoS 2 PUBLISH afterwards", unreleasedAcross(true)).with(probe.QoS2),
		route("", "clean", "the Session ends with its connection", func(t *travel) {
			t.persistent = false
			t.subscribed()
			t.restart()
			t.persistent = true
			t.resume(nil)
			t.send()
			t.arrive()
		}),
		route("", retainedAcross, "the message is retained", (*travel).retainedAcross).with(probe.Retain),
	}
}

func (t *travel) subscribed() {
	t.prepare()
	t.listen()
}

// restart has the publisher leave, and returns when the broker has been restarted.
func (t *travel) restart() {
	t.settle()
	if t.sender != nil && t.sender.open() {
		t.sender.disconnect()
	}
	t.turn.restart(t.play)
	t.settled = false
}

func (t *travel) queuedAcross() {
	t.subscribed()
	t.depart()
	t.send()
	t.restart()
	t.comeBack()
}

func (t *travel) inFlightAcross() {
	t.subscribed()
	if t.subscriber.hold(t.holds...); t.holds == nil {
		t.subscriber.hold(firstAcks...)
	}
	t.send()
	t.settle()
	t.depart()
	t.restart()
	t.comeBack()
}

func (t *travel) subscribedAcross() {
	t.subscribed()
	t.depart()
	t.restart()
	t.resume(nil)
	t.send()
	t.arrive()
}

// unreleasedAcross leaves the publisher's QoS 2 exchanges open. Without its Session a client
// has to forget them.
func unreleasedAcross(repeat bool) func(*travel) {
	return func(t *travel) {
		t.published, t.granted = 2, 2
		t.subscribed()
		t.depart()
		c := t.connectIn(t.publisherVersion(), "publisher", persistent).hold(wire.PUBREL)
		messages := slices.Clone(t.messages)
		for i := range messages {
			messages[i].ID = uint16(i + 1)
		}
		c.publish(messages...)
		c.drop()
		t.restart()
		switch again := c.again(persistent); {
		case !again.connack.SessionPresent():
			return
		case repeat:
			for i := range messages {
				messages[i].Dup = true
			}
			again.publish(messages...)
		default:
			again.held = c.held
			again.release()
		}
		t.settle()
		t.comeBack()
	}
}

// retainedAcross shows that a retained message which has outlived the restart is the last
// one, and unaltered. None has to outlive it, unless the broker is expected to be durable.
func (t *travel) retainedAcross() {
	t.retain, t.spread, t.persistent = true, true, false
	t.prepare()
	t.subscriber.disconnect()
	if t.previous != nil {
		t.previous(t)
	}
	t.send()
	if t.target.Durable { // the broker has to keep what a look-up has shown to be stored
		t.settle()
		t.connect("earlier").subscribe(t.wanted("")...)
	}
	t.restart()
	t.resume(nil)
	t.listen()
	t.arrive()
}
