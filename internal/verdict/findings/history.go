package findings

import (
	"slices"
	"strconv"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// history is an exchange up to its fault, with what is needed to ask questions about its clients.
type history struct {
	rows     []dissect.Row   // the last is the fault, if a row is marked as one
	fault    dissect.Row     // the first row that is missing, or else the first violation
	ids      map[int]string  // connection → Client Identifier
	involved map[string]bool // the clients that have a marked row
}

func historyOf(rows []dissect.Row) history {
	h := history{rows: rows, fault: dissect.Row{Conn: -1}, ids: map[int]string{}, involved: map[string]bool{}}
	for _, role := range []wire.Role{wire.RoleViolation, wire.RoleMissing} {
		if i := slices.IndexFunc(rows, func(row dissect.Row) bool { return row.Role == role }); i >= 0 {
			h.rows, h.fault = rows[:i+1], rows[i]
		}
	}
	for _, row := range rows {
		if row.Type == "CONNECT" && h.ids[row.Conn] == "" {
			h.ids[row.Conn] = row.Value("Client Identifier")
		}
	}
	for _, row := range rows {
		if row.Role != "" {
			h.involved[h.client(row)] = true
		}
	}
	return h
}

// client returns a name that all connections of a client share.
func (h history) client(row dissect.Row) string {
	if id := h.ids[row.Conn]; id != "" {
		return id
	}
	return "\x00" + strconv.Itoa(row.Conn)
}

// ofVictim tells whether a row belongs to the client on whose connection the fault shows.
func (h history) ofVictim(row dissect.Row) bool { return h.client(row) == h.client(h.fault) }

// sent returns the packets that the involved clients have sent: those of some types, or all.
func (h history) sent(types ...string) (rows []dissect.Row) {
	for _, row := range h.rows {
		if row.Dir == "send" && h.involved[h.client(row)] && (types == nil || slices.Contains(types, row.Type)) {
			rows = append(rows, row)
		}
	}
	return rows
}

// first returns the first packet of a type on the connection of the fault.
func (h history) first(kind string) dissect.Row {
	for _, row := range h.rows {
		if row.Conn == h.fault.Conn && row.Type == kind {
			return row
		}
	}
	return dissect.Row{}
}

// setting returns a field of the CONNECT on the connection of the fault, or "".
func (h history) setting(name string) string { return h.first("CONNECT").Value(name) }

// resumed tells whether the connection of the fault has asked for a stored Session and got it.
func (h history) resumed() bool {
	clean := h.setting("Clean Start") == "1" || h.setting("Clean Session") == "1"
	return !clean && h.first("CONNACK").Value("Session Present") == "1"
}

// replaced tells whether a valid CONNECT has followed with the Client Identifier of the connection of the fault.
func (h history) replaced() bool {
	return slices.ContainsFunc(h.rows, func(row dissect.Row) bool {
		return row.Type == "CONNECT" && row.Conn > h.fault.Conn && h.ofVictim(row) && !row.Malformed()
	})
}

// aboutMessage tells whether the fault is a wrong or missing delivery.
func (h history) aboutMessage() bool {
	return h.fault.Delivers() || h.fault.Awaited == "PUBLISH"
}

// subscription is a Topic Filter and its options.
type subscription struct {
	fields map[string]string
	row    int // the index of its SUBSCRIBE; only resubscription sets it
}

var subscriptionOptions = []string{"No Local", "Retain As Published", "Retain Handling", "QoS"}

// subscriptionsIn returns what a SUBSCRIBE asks for. A packet of a sentinel has none.
func subscriptionsIn(row dissect.Row) (list []subscription) {
	if row.Type != "SUBSCRIBE" || row.IsAid() {
		return nil
	}
	for _, f := range row.Fields {
		if f.Name == "Topic Filter" {
			list = append(list, subscription{fields: map[string]string{f.Name: f.Raw()}})
		} else if len(list) > 0 && slices.Contains(subscriptionOptions, f.Name) {
			list[len(list)-1].fields[f.Name] = f.Value
		}
	}
	return list
}

// subscriptions returns all that the client with the fault has asked for, in order.
func (h history) subscriptions() (list []subscription) {
	for _, row := range h.rows {
		if h.ofVictim(row) {
			list = append(list, subscriptionsIn(row)...)
		}
	}
	return list
}

// resubscription returns the last subscription that has replaced one of the client with the fault.
func (h history) resubscription() (before, after subscription, found bool) {
	current := map[string]subscription{}
	for i, row := range h.rows {
		if !h.ofVictim(row) {
			continue
		}
		if row.Type == "UNSUBSCRIBE" || row.Value("Session Present") == "0" {
			clear(current)
		}
		for _, s := range subscriptionsIn(row) {
			s.row = i
			if earlier := current[s.fields["Topic Filter"]]; earlier.fields != nil {
				before, after, found = earlier, s, true
			}
			current[s.fields["Topic Filter"]] = s
		}
	}
	return before, after, found
}

// copiesPublished returns how often a client has sent one QoS 2 PUBLISH without a PUBREL in between, at most.
// It also returns the last of these packets.
func (h history) copiesPublished() (most int, last dissect.Row) {
	copies, payloads := map[[2]string]int{}, map[[2]string]string{}
	for _, row := range h.sent("PUBLISH", "PUBREL") {
		flow := [2]string{h.client(row), row.Value("Packet Identifier")}
		if row.Type == "PUBREL" || payloads[flow] != row.Value("Payload") {
			copies[flow], payloads[flow] = 0, row.Value("Payload")
		}
		if row.Value("QoS") == "2" {
			copies[flow]++
		}
		if copies[flow] > most {
			most, last = copies[flow], row
		}
	}
	return most, last
}

// earlierDelivery returns the first delivery of the same payload to the same client, if that is another row.
func (h history) earlierDelivery(i int) (dissect.Row, bool) {
	delivery := h.rows[i]
	for _, row := range h.rows[:i] {
		if row.Delivers() && row.Value("Payload") == delivery.Value("Payload") && h.client(row) == h.client(delivery) {
			return row, true
		}
	}
	return dissect.Row{}, false
}

// deliveredBefore tells whether the fault is the delivery of a message that its client has received before.
func (h history) deliveredBefore() bool {
	if !h.fault.Delivers() {
		return false
	}
	_, found := h.earlierDelivery(len(h.rows) - 1)
	return found
}

// renumbered tells whether a resumed Session has begun with a message that the client had received under
// another Packet Identifier.
func (h history) renumbered() bool {
	i := slices.IndexFunc(h.rows, func(row dissect.Row) bool { return row.Conn == h.fault.Conn && row.Delivers() })
	if i < 0 || !h.resumed() {
		return false
	}
	earlier, found := h.earlierDelivery(i)
	was, is := earlier.Value("Packet Identifier"), h.rows[i].Value("Packet Identifier")
	return found && was != "" && is != "" && was != is
}

// refusalAfterTrigger returns the packet with which the broker has refused the trigger, if it has.
func (h history) refusalAfterTrigger() (refusal dissect.Row) {
	for _, row := range h.rows {
		switch {
		case row.Conn != h.fault.Conn:
		case row.Role == wire.RoleTrigger && row.Dir == "send":
			refusal = dissect.Row{}
		case row.Refusal() != "" && refusal.Type == "":
			refusal = row
		}
	}
	return refusal
}

// subscribedOnlyBefore tells whether the client with the fault has subscribed before a time, and not since.
func (h history) subscribedOnlyBefore(ms float64) (only bool) {
	for _, row := range h.rows {
		if row.Type == "SUBSCRIBE" && h.ofVictim(row) && !row.IsAid() {
			only = row.Ms < ms
		}
	}
	return only
}

// silentAfterTrigger tells whether the broker has sent nothing since the trigger, although the client has
// asked for a CONNACK or has tested the connection with a further PINGREQ.
func (h history) silentAfterTrigger() bool {
	asked := false
	for _, row := range slices.Backward(h.rows) {
		switch {
		case row.Conn != h.fault.Conn:
		case row.Dir == "recv":
			return false
		case row.Role == wire.RoleTrigger:
			return asked || row.Type == "CONNECT"
		case row.Type == "PINGREQ":
			asked = true
		}
	}
	return false
}
