package reports

import (
	"cmp"
	"fmt"
	"slices"
)

// history is an exchange up to its fault, with what is needed to ask questions about its clients.
type history struct {
	rows     []traceRow      // the last is the fault, if a row is marked as one
	fault    traceRow        // the first row that is missing, or else the first violation
	ids      map[int]string  // connection → Client Identifier
	involved map[string]bool // the clients that have a marked row
}

func historyOf(rows []traceRow) history {
	h := history{rows: rows, fault: traceRow{Conn: -1}, ids: map[int]string{}, involved: map[string]bool{}}
	for _, role := range []Role{RoleViolation, RoleMissing} {
		if i := slices.IndexFunc(rows, func(row traceRow) bool { return row.Role == role }); i >= 0 {
			h.rows, h.fault = rows[:i+1], rows[i]
		}
	}
	for _, row := range rows {
		if row.Type == "CONNECT" && h.ids[row.Conn] == "" {
			h.ids[row.Conn] = row.value("Client Identifier")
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
func (h history) client(row traceRow) string {
	return cmp.Or(h.ids[row.Conn], fmt.Sprint("\x00", row.Conn))
}

// ofVictim tells whether a row belongs to the client on whose connection the fault shows.
func (h history) ofVictim(row traceRow) bool { return h.client(row) == h.client(h.fault) }

// sent returns the packets that the involved clients have sent: those of some types, or all.
func (h history) sent(types ...string) (rows []traceRow) {
	for _, row := range h.rows {
		if row.Dir == "send" && h.involved[h.client(row)] && (types == nil || slices.Contains(types, row.Type)) {
			rows = append(rows, row)
		}
	}
	return rows
}

// first returns the first packet of a type on the connection of the fault.
func (h history) first(kind string) traceRow {
	for _, row := range h.rows {
		if row.Conn == h.fault.Conn && row.Type == kind {
			return row
		}
	}
	return traceRow{}
}

// setting returns a field of the CONNECT on the connection of the fault, or "".
func (h history) setting(name string) string { return h.first("CONNECT").value(name) }

// resumed tells whether the connection of the fault has asked for a stored Session and got it.
func (h history) resumed() bool {
	clean := h.setting("Clean Start") == "1" || h.setting("Clean Session") == "1"
	return !clean && h.first("CONNACK").value("Session Present") == "1"
}

// replaced tells whether a valid CONNECT has followed with the Client Identifier of the connection of the fault.
func (h history) replaced() bool {
	return slices.ContainsFunc(h.rows, func(row traceRow) bool {
		return row.Type == "CONNECT" && row.Conn > h.fault.Conn && h.ofVictim(row) && !row.malformed()
	})
}

// aboutMessage tells whether the fault is a wrong or missing delivery.
func (h history) aboutMessage() bool {
	return h.fault.delivers() || h.fault.Role == RoleMissing && awaited(h.fault.Label) == "PUBLISH"
}

func (row traceRow) delivers() bool { return row.Dir == "recv" && row.Type == "PUBLISH" }

// subscription is a Topic Filter and its options, by the names of their fields.
type subscription map[string]string

var subscriptionOptions = []string{"No Local", "Retain As Published", "Retain Handling", "QoS"}

// subscriptions returns what a SUBSCRIBE asks for. A packet of a sentinel has none.
func (row traceRow) subscriptions() (list []subscription) {
	if row.Type != "SUBSCRIBE" || row.isAid() {
		return nil
	}
	for _, f := range row.Fields {
		if f.Name == "Topic Filter" {
			list = append(list, subscription{f.Name: f.raw()})
		} else if len(list) > 0 && slices.Contains(subscriptionOptions, f.Name) {
			list[len(list)-1][f.Name] = f.Value
		}
	}
	return list
}

// subscriptions returns all that the client with the fault has asked for, in order.
func (h history) subscriptions() (list []subscription) {
	for _, row := range h.rows {
		if h.ofVictim(row) {
			list = append(list, row.subscriptions()...)
		}
	}
	return list
}

// resubscription returns the last subscription that has replaced one of the client with the fault.
func (h history) resubscription() (before, after subscription, found bool) {
	current := map[string]subscription{}
	for _, row := range h.rows {
		if !h.ofVictim(row) {
			continue
		}
		if row.Type == "UNSUBSCRIBE" || row.value("Session Present") == "0" {
			clear(current)
		}
		for _, s := range row.subscriptions() {
			if earlier := current[s["Topic Filter"]]; earlier != nil {
				before, after, found = earlier, s, true
			}
			current[s["Topic Filter"]] = s
		}
	}
	return before, after, found
}

// copiesPublished returns how often a client has sent one QoS 2 PUBLISH without a PUBREL in between, at most.
func (h history) copiesPublished() (most int) {
	copies, payloads := map[[2]string]int{}, map[[2]string]string{}
	for _, row := range h.sent("PUBLISH", "PUBREL") {
		flow := [2]string{h.client(row), row.value("Packet Identifier")}
		if row.Type == "PUBREL" || payloads[flow] != row.value("Payload") {
			copies[flow], payloads[flow] = 0, row.value("Payload")
		}
		if row.value("QoS") == "2" {
			copies[flow]++
			most = max(most, copies[flow])
		}
	}
	return most
}

// earlierDelivery returns the first delivery of the same payload to the same client, if that is another row.
func (h history) earlierDelivery(i int) (traceRow, bool) {
	delivery := h.rows[i]
	for _, row := range h.rows[:i] {
		if row.delivers() && row.value("Payload") == delivery.value("Payload") && h.client(row) == h.client(delivery) {
			return row, true
		}
	}
	return traceRow{}, false
}

// deliveredBefore tells whether the fault is the delivery of a message that its client has received before.
func (h history) deliveredBefore() bool {
	if !h.fault.delivers() {
		return false
	}
	_, found := h.earlierDelivery(len(h.rows) - 1)
	return found
}

// renumbered tells whether a resumed Session has begun with a message that the client had received under
// another Packet Identifier.
func (h history) renumbered() bool {
	i := slices.IndexFunc(h.rows, func(row traceRow) bool { return row.Conn == h.fault.Conn && row.delivers() })
	if i < 0 || !h.resumed() {
		return false
	}
	earlier, found := h.earlierDelivery(i)
	was, is := earlier.value("Packet Identifier"), h.rows[i].value("Packet Identifier")
	return found && was != "" && is != "" && was != is
}

// refusalAfterTrigger returns the packet with which the broker has refused the trigger, if it has.
func (h history) refusalAfterTrigger() (refusal traceRow) {
	for _, row := range h.rows {
		switch {
		case row.Conn != h.fault.Conn:
		case row.Role == RoleTrigger && row.Dir == "send":
			refusal = traceRow{}
		case row.refusal() != "" && refusal.Type == "":
			refusal = row
		}
	}
	return refusal
}

// subscribedOnlyBefore tells whether the client with the fault has subscribed before a time, and not since.
func (h history) subscribedOnlyBefore(ms float64) (only bool) {
	for _, row := range h.rows {
		if row.Type == "SUBSCRIBE" && h.ofVictim(row) && !row.isAid() {
			only = row.Ms < ms
		}
	}
	return only
}
