package core

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// FuzzEvents has several clients of both versions do whatever the input says,
// with virtual time and crashes of the server. What must be true at any time is
// checked after each event; at the end every message of QoS 1 and 2 that is owed
// to any of them has been delivered or is accounted for.
func FuzzEvents(f *testing.F) {
	f.Add([]byte("\x00\x01\x04\x00\x09\x00\x0d\x02"))
	f.Add([]byte("\x00\x00\x00\x01\x04\x00\x0e\x00\x04\x00\x11\x00\x0d\x00"))
	f.Add([]byte("\x40\x05\x41\x06\x42\x07\x43\x08\x44\x09\x45\x0a\x46\x0b\x47\x0c\x48\x0d\x49\x0e"))
	// PUBREC comes for a message that waits for the quota to be sent again.
	f.Add(subscribed(stored311, belowX2, byC+doPublish, toX2, byC+doPublish, 33, byA+doConnect, narrow5, byA+doAcknowledge, 5))
	// A member at QoS 0 resumes with an expiry of 0 and raises its QoS; then a crash.
	f.Add(subscribed(clean311, groupX1, byC+doPublish, toX1, byB+doConnect, stored311, byB+doSubscribe, 3,
		byB+doConnect, 15, byB+doSubscribe, groupX1, byC+doSubscribe, groupX1, 21, 0))
	for _, c := range faultyInputs {
		f.Add(c.input)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if w := runEvents(t, data); w.fault != "" {
			t.Fatalf("%s\nThe script:\n%s", w.fault, &w.out)
		}
	})
}

// crowd is the publisher and the subscriber of flows, and the clients a, b and c,
// who need not keep to the protocol.
type crowd struct {
	*flows
	books    *accounts
	messages int
}

// runEvents takes two bytes for an event: who does what, and how.
func runEvents(t *testing.T, data []byte) *crowd {
	w := newWorld(t)
	f := &crowd{books: keepAccounts(w)}
	f.flows = flowsIn(w)
	for i := 0; i+1 < min(len(data), 200) && f.fault == ""; i += 2 {
		op, n := int(data[i]), int(data[i+1])
		if op < 0x40 {
			flowSteps[op%len(flowSteps)](n).do(f.flows)
		} else {
			// The client does not depend on n, or no two would have a filter in common.
			f.act(string(rune('a'+op/0x40-1)), op%16, n)
		}
	}
	f.reckon()
	return f
}

// The first byte of an event is the sum of a client and an action. The numbers up
// to the next action mean the same, which makes it likelier.
const (
	byA, byB, byC = 0x40, 0x80, 0xc0

	doConnect     = 0
	doSubscribe   = 1
	doPublish     = 4
	doUnsubscribe = 8
	doAcknowledge = 9
	doDrop        = 11
	doDisconnect  = 12
	doPending     = 13
	doWait        = 14
	doReckon      = 15
)

// act does something with one of a, b and c.
func (f *crowd) act(name string, op, n int) {
	// Some events still come for a connection that has ended, as they do in a race.
	if c := f.clients[name]; c == nil || f.books.on(c) == nil && op < doUnsubscribe {
		op = doConnect
	}
	topics := []string{"x", "x/y", "z"}
	filters := []string{"#", "x/#", "+", "$share/g/x", "$share/g/#", "z"}
	switch op {
	case doConnect:
		f.say("%s connect %s %s expiry=%d receive=%d aliases=%d will=z:gone delay=%d", name, []string{"", "v5"}[n/3%2], []string{"", "clean"}[n/6%2], n%5*2, 1+n%3, n%4, n%3)
	case doSubscribe, doSubscribe + 1, doSubscribe + 2:
		f.say("%s subscribe %s %d subid=%d", name, filters[n%6], n/6%3, 1+n%2)
	case doPublish, doPublish + 1, doPublish + 2, doPublish + 3:
		f.messages++
		f.say("%s publish %s m%d q%d id=%d %s %s", name, topics[n%3], f.messages, n/3%3, 1+n%7, []string{"", "retain", "dup"}[n/9%3], []string{"expiry=0", "expiry=1", "expiry=3", ""}[n%4])
	case doUnsubscribe:
		f.say("%s unsubscribe %s", name, filters[n%6])
	case doAcknowledge, doAcknowledge + 1:
		f.say("%s %s %d", name, []string{"puback", "pubrec", "pubrel", "pubcomp"}[n%4], 1+n/4%6)
	case doDrop:
		f.say("%s drop", name)
	case doDisconnect:
		f.say("%s disconnect code=%d", name, n%2*4)
	case doPending:
		f.say("%s pending %d", name, n<<14)
	case doWait:
		f.say("wait %dms", n*10)
	case doReckon:
		// On the way too, before the end of a Session excuses a loss; but seldom, so
		// that queues can grow.
		if n%4 == 0 {
			f.reckon()
		}
	}
}

// reckon has everybody come back and acknowledge. Then nothing is owed, and nothing
// is kept: no input is long enough for a leak to reach the limits of the server.
func (f *crowd) reckon() {
	f.settle()
	for _, name := range []string{"a", "b", "c"} {
		if a := f.books.sessions[name]; a != nil {
			f.collect(name, a)
		}
	}
	f.books.audit()
	for name, se := range f.server.state.Sessions {
		if f.books.sessions[name] == nil || len(se.Queue)+len(se.Unacked)+len(se.Resend) > 0 {
			f.wrong("the server still keeps something for %s", name)
		}
	}
}

// collect has a client answer what its connection has brought, until no more comes.
// One that is connected stays so, since its Session may end with the connection.
func (f *crowd) collect(name string, a *account) {
	if a.conn == nil {
		f.say("%s connect v5 expiry=4 receive=2", name)
	}
	f.say("%s pending 0", name)
	verbs := map[packet.Type]string{packet.PUBACK: "puback", packet.PUBREC: "pubrec", packet.PUBCOMP: "pubcomp"}
	for range 5000 {
		ids := slices.Sorted(maps.Keys(a.open))
		i := slices.IndexFunc(ids, func(id uint16) bool { return a.open[id].dueOn == a.conn })
		if i < 0 {
			return
		}
		f.say("%s %s %d", name, verbs[a.open[ids[i]].awaits], ids[i])
	}
}

// Second bytes of events, as act reads them.
const (
	stored311, narrow5, clean311 = 0, 3, 6  // doConnect; narrow5 has Receive Maximum 1
	belowX1, belowX2, groupX1    = 7, 13, 9 // doSubscribe: filter and QoS
	toX1, toX2                   = 3, 6     // doPublish: topic and QoS
)

// subscribed is an input in which a subscribes and c connects before the rest.
func subscribed(connect, subscribe byte, rest ...byte) []byte {
	return append([]byte{byA + doConnect, connect, byA + doSubscribe, subscribe, byC + doConnect, stored311}, rest...)
}

// faultyInputs show defects of the server without a message from p to s.
var faultyInputs = []struct {
	defect, fault string
	input         []byte
}{
	{"hash-without-parent", "m1 is owed to [a]", subscribed(stored311, belowX1, byC+doPublish, toX1)},
	{"offline-not-queued", "m1 is owed to [a]", subscribed(stored311, belowX1, byA+doDrop, 0, byC+doPublish, toX1)},
	{"offline-qos2-not-queued", "m1 is owed to [a]", subscribed(narrow5, belowX2, byA+doDrop, 0, byC+doPublish, toX2)},
	{"session-lost-on-drop", "m1 is owed to [a]", subscribed(narrow5, belowX1, byC+doPublish, toX1, byA+doDrop, 0)},
	{"qos1-forgotten", "m1 is owed to [a]", subscribed(stored311, belowX1, byC+doPublish, toX1, byA+doDrop, 0)},
	{"takeover-drops-queue", "m1 is owed to [a]", subscribed(narrow5, belowX1, byC+doPublish, toX1, byC+doPublish, toX1, byA+doConnect, narrow5)},
	{"replacing-drops-queue", "m2 is owed to [a]", subscribed(narrow5, belowX1, byC+doPublish, toX1, byC+doPublish, toX1, byA+doSubscribe, belowX1)},
	{"share-offline-loses", "m1 is owed to [$share/g/x]", subscribed(narrow5, groupX1, byA+doDrop, 0, byC+doPublish, toX1)},
	{"share-not-beside-plain", "m1 is owed to [$share/g/x a]", subscribed(narrow5, groupX1, byA+doSubscribe, belowX1, byC+doPublish, toX1)},
	{"share-not-redelivered", "m1 is owed to [$share/g/x]", subscribed(clean311, groupX1, byC+doPublish, toX1, byB+doConnect, narrow5, byB+doSubscribe, groupX1, byA+doDrop, 0)},
	{"packet-id-constant", "which is in use", subscribed(stored311, belowX1, byC+doPublish, toX1, byC+doPublish, toX1)},
	{"receive-maximum-off-by-one", "more than its Receive Maximum", subscribed(narrow5, belowX1, byC+doPublish, toX1, byC+doPublish, toX1)},
}

// A ledger that excused everything would pass FuzzEvents too.
func TestAccountsFindDefects(t *testing.T) {
	for _, c := range faultyInputs {
		t.Run(c.defect, func(t *testing.T) {
			if w := runEvents(t, c.input); w.fault != "" {
				t.Errorf("without the defect: %s\n%s", w.fault, &w.out)
			}
			planted = c.defect
			defer func() { planted = "" }()
			if w := runEvents(t, c.input); !strings.Contains(w.fault, c.fault) {
				t.Errorf("the fault is %q, want %q\n%s", w.fault, c.fault, &w.out)
			}
		})
	}
}
