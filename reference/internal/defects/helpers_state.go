package defects

import (
	"errors"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// Statements on topics that begin with $.
var (
	rootWildcardKeys = []string{"v311/MQTT-4.7.2-1", "v5/MQTT-4.7.2-1"}
	explicitKeys     = []string{"v311/4.7.2-dollar-explicit-filter", "v5/4.7.2-dollar-explicit-filter"}
)

// wild tells whether a filter has a wildcard.
func wild(filter string) bool { return strings.ContainsAny(filter, "+#") }

// resumeWith makes a defect that changes the subscriptions of a Session when
// its client comes back.
func resumeWith(change func(sub *server.Subscription)) func(*faults) {
	return func(f *faults) {
		f.Attached = func(_ *server.Server, se *server.Session, resumed bool) {
			for _, sub := range se.Subs {
				if resumed {
					change(sub)
				}
			}
		}
	}
}

// replaceWith makes a defect that carries something of the old subscription
// over to the one that replaces it.
func replaceWith(change func(old, sub *server.Subscription)) func(*faults) {
	return func(f *faults) {
		f.KeepsOldSubscription = func(_ *server.Server, old, sub *server.Subscription) bool {
			change(old, sub)
			return false
		}
	}
}

// hasPlain tells whether a Session has a plain subscription for a message.
func hasPlain(se *server.Session, m *server.Message) bool {
	for _, sub := range se.Subs {
		if sub.Share == nil && topic.Match(sub.Match, m.Topic) {
			return true
		}
	}
	return false
}

// onlyOffline tells whether a topic has a group whose only member is offline.
func onlyOffline(s *server.Server, name string) bool {
	for _, sh := range s.Shares {
		if len(sh.Members) == 1 && sh.Members[0].Session.Conn == nil && topic.Match(sh.Match, name) {
			return true
		}
	}
	return false
}

// takeFilters makes a defect of granting filters that break one rule.
func takeFilters(broken error) func(*faults) {
	return func(f *faults) { f.AcceptsBadFilter = func(_ string, err error) bool { return errors.Is(err, broken) } }
}

// neverMatch makes a defect of not matching some filters with some names.
func neverMatch(lost func(filter, name string) bool) func(*faults) {
	return func(f *faults) {
		f.matched = func(_ *server.Server, m *server.Message, found map[*server.Session]*server.Match) {
			for se, x := range found {
				x.Subs = slices.DeleteFunc(x.Subs, func(sub *server.Subscription) bool { return lost(sub.Match, m.Topic) })
				if len(x.Subs) == 0 {
					delete(found, se)
				}
			}
		}
	}
}

// delaysWill lets the delay of a will hang on whether its connection was taken
// over: the will is asked for first, and then its delay.
func delaysWill(delay func(delay, expiry uint32, taken bool) uint32) func(*faults) {
	return func(f *faults) {
		taken := false
		f.PublishesWill = func(_ *server.Conn, why server.Ending, _ bool) bool {
			taken = why == server.TakenOver
			return why != server.Disconnected && why != server.Stopping
		}
		f.WillDelay = func(asked, expiry, _ uint32) uint32 { return delay(asked, expiry, taken) }
	}
}

// readFrom returns the connection on which an event was read: bytes, or their end.
func readFrom(ev server.Event) (id server.ConnID, read bool) {
	switch ev := ev.(type) {
	case server.Received:
		return ev.Conn, true
	case server.Closed:
		return ev.Conn, true
	}
	return 0, false
}

// everyNth returns a function that is true at every n-th call: a race that can be repeated.
func everyNth(n int) func() bool {
	calls := 0
	return func() bool {
		calls++
		return calls%n == 0
	}
}
