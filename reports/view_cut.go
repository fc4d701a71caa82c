package reports

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// weight is how much a row explains of the marked ones.
type weight int

const (
	routine weight = iota // set-up, clean-up, a round trip, or a connection that has no part in it
	detail                // an acknowledgement
	traffic               // a message
	premise               // it makes the state in which the fault shows
	proof                 // it is marked
)

// rowsToShow picks the marked rows and, up to most in all, the weightiest and nearest others.
func rowsToShow(weights []weight, most int) []bool {
	// What leads up to a mark explains it. Without marks, that is the end.
	distance, order, next := make([]int, len(weights)), make([]int, len(weights)), len(weights)
	for i, w := range slices.Backward(weights) {
		if w == proof {
			next = i
		}
		distance[i], order[i] = next-i, i
	}
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Or(cmp.Compare(weights[b], weights[a]), cmp.Compare(distance[a], distance[b]))
	})
	shown := make([]bool, len(weights))
	for rank, i := range order {
		shown[i] = weights[i] == proof || rank < most && weights[i] != routine
	}
	return shown
}

// weigh tells of each row how much it explains.
func weigh(rows []traceRow) []weight {
	f := focusOf(rows)
	weights := make([]weight, len(rows))
	opened := map[flow]int{} // the row with which each flow began
	left := map[int]bool{}   // connections that the client has begun to end
	for i, row := range rows {
		request, answers := opened[row.flow()]
		if answers = answers && row.acknowledges(); !row.acknowledges() {
			opened[row.flow()] = i
		}
		switch {
		case row.Role != "":
			weights[i] = proof
		case i > f.last, row.isAid(), row.ends() && left[row.Conn], row.Conn != f.victim && f.elsewhere(row):
		case answers && (weights[request] == routine || f.messages && row.refusal() == "" && f.takenForGranted(rows[request], row)):
		case answers && rows[request].Role != "" && !f.messages:
			weights[i] = premise
		case f.involved == nil, row.Conn < 0, f.involved[row.Conn]:
			weights[i] = row.weight()
		case f.messages && (row.publishes() || row.Type == "PUBLISH" || strings.HasSuffix(row.Type, "SUBSCRIBE")):
			weights[i] = detail
			if row.publishes() {
				weights[i] = traffic
			}
		}
		left[row.Conn] = left[row.Conn] || row.ends() || row.Dir == "send" && row.Type == "DISCONNECT"
	}
	keepRequests(rows, weights)
	return weights
}

// focus is what the marks of a trace are about.
type focus struct {
	last     int             // the row after which all is clean-up
	victim   int             // the connection on which the fault shows
	involved map[int]bool    // the connections of the clients that have a marked event; nil without marks
	roots    map[string]bool // of the topics in marked packets
	messages bool            // the fault is about a message, in which any client may have a part
}

func focusOf(rows []traceRow) focus {
	f := focus{last: len(rows) - 1, victim: -1, roots: map[string]bool{}}
	// Triggers alone, as of an incident, do not tell where the fault shows: all may matter.
	if !slices.ContainsFunc(rows, func(row traceRow) bool { return row.Role == RoleViolation || row.Role == RoleMissing }) {
		return f
	}
	violated := false
	for i, row := range rows {
		if row.Role == "" {
			continue
		}
		if f.involved == nil {
			f.involved = map[int]bool{}
		}
		// An answer has shown that the connection is open: how it ends is of no interest.
		if stillOpen := violated && row.Role == RoleMissing && awaited(row.Label) == ""; !stillOpen {
			f.last = i
		}
		if row.Role != RoleTrigger {
			f.victim, violated = row.Conn, row.Role == RoleViolation
		}
		if root := row.root(); root != "" {
			f.roots[root] = true
		}
		f.involved[row.Conn] = true
		f.messages = f.messages || row.Type == "PUBLISH" && row.Dir == "recv" || row.Role == RoleMissing && awaited(row.Label) == "PUBLISH"
	}
	clients := map[string]bool{}
	for range 2 { // first to learn the Client Identifiers, then to find them again
		for _, row := range rows {
			if id := row.value("Client Identifier"); id != "" && (f.involved[row.Conn] || clients[id]) {
				f.involved[row.Conn], clients[id] = true, true
			}
		}
	}
	return f
}

// topicRoot matches the levels that a check gets for one of its topics.
var topicRoot = regexp.MustCompile(`mqttcheck/[^/]+/[0-9]+-[0-9]+`)

func (row traceRow) root() string {
	return topicRoot.FindString(cmp.Or(row.value("Topic Name"), row.value("Topic Filter"), row.value("Will Topic")))
}

// elsewhere tells whether a packet is about other topics than the marked ones are.
func (f focus) elsewhere(row traceRow) bool {
	root := row.root()
	return len(f.roots) > 0 && root != "" && !f.roots[root]
}

// takenForGranted tells whether a successful acknowledgement adds nothing to a fault in the
// delivery of a message: it grants what was asked for, or is for the publisher of another message.
func (f focus) takenForGranted(request, ack traceRow) bool {
	if ack.Type == "SUBACK" {
		return strings.HasSuffix(cmp.Or(ack.value("Reason Code"), ack.value("Return Code")), "QoS "+request.value("QoS"))
	}
	return request.Dir == "send" && request.Type == "PUBLISH" && request.Role == ""
}

// flow is a packet with its acknowledgements.
type flow struct {
	conn     int
	outbound bool // the broker began it
	id       string
}

func (row traceRow) flow() flow {
	reply := row.acknowledges() && row.Type != "PUBREL"
	return flow{row.Conn, (row.Dir == "recv") != reply, row.value("Packet Identifier")}
}

func (row traceRow) acknowledges() bool {
	return slices.Contains([]string{"PUBACK", "PUBREC", "PUBREL", "PUBCOMP", "SUBACK", "UNSUBACK"}, row.Type)
}

// isAid tells whether a packet belongs to a sentinel: a message with which a check only
// learns that the broker has dealt with all before it.
func (row traceRow) isAid() bool {
	return strings.HasPrefix(row.value("Payload"), "sentinel-") || strings.HasSuffix(row.value("Topic Filter"), "/sentinel")
}

// weight is that of a row on a connection that has a part in the fault.
func (row traceRow) weight() weight {
	switch {
	case row.has(func(f packetField) bool { return f.Deciding }) && row.Type != "PUBLISH", row.refusal() != "":
		return premise
	case row.Type == "CONNECT" && row.plainConnect(), row.Type == "CONNACK" && row.value("Session Present") == "0":
		return routine
	case row.Type == "PINGREQ", row.Type == "PINGRESP":
		return routine
	case row.Type == "PUBLISH":
		return traffic
	case row.acknowledges(), row.Type == "" && row.Dir != "note", row.Dir == "note" && row.Conn >= 0 && !row.ends():
		return detail
	}
	return premise
}

// plainConnect tells whether a CONNECT asks for nothing but a clean Session.
func (row traceRow) plainConnect() bool {
	return !row.has(func(f packetField) bool {
		return !f.Routine && f.Name != "Client Identifier" && !(strings.HasPrefix(f.Name, "Clean ") && f.Value == "1")
	})
}

// requests are the packets that a CONNACK or PINGRESP makes no sense without.
var requests = map[string]string{"CONNACK": "CONNECT", "PINGRESP": "PINGREQ"}

// keepRequests gives a request the weight of its answer, and keeps the CONNECT that takes a
// Session over or ends it.
func keepRequests(rows []traceRow, weights []weight) {
	type request struct {
		conn int
		kind string
	}
	latest, seen := map[request]int{}, map[string]int{}
	end := len(weights)
	for end > 0 && weights[end-1] == routine {
		end--
	}
	for i, row := range rows[:end] {
		latest[request{row.Conn, row.Type}] = i
		if at, ok := latest[request{row.Conn, requests[row.Type]}]; ok && requests[row.Type] != "" {
			weights[at] = max(weights[at], min(weights[i], premise))
		}
		if id := row.value("Client Identifier"); id != "" {
			if at, again := seen[id]; again && max(weights[at], weights[i]) > routine {
				weights[at], weights[i] = max(weights[at], premise), max(weights[i], premise)
			}
			seen[id] = i
		}
	}
}

// everywhere are fields that a text may name without their being the point.
var everywhere = []string{"Packet Type", "Topic Name", "Topic Filter", "Client Identifier", "Packet Identifier", "QoS", "Reason Code", "Return Code", "Payload", "Will Flag"}

// essentials are the fields that matter in an unmarked response of the broker.
var essentials = []string{"Packet Identifier", "Session Present", "Reason Code", "Return Code"}

// decideFields marks the fields that the verdict rests on: those that are illegal, those in which a
// marked delivery differs from its publication, and those that the text about names.
func decideFields(rows []traceRow, about string) {
	about = strings.ReplaceAll(about, "payload", "Payload")
	violation := marksOf(rows).violation
	var altered []string
	if source, ok := publication(rows, violation); ok {
		altered = differing(source, violation)
	}
	for i, row := range rows {
		for j, f := range row.Fields {
			named := strings.Contains(about, f.Name) && f.Name != "Packet Type"
			state := row.Type == "CONNECT" || row.Type == "SUBSCRIBE" || row.Type == "CONNACK" && strings.Contains(about, "own "+f.Name)
			if f.illegal || row.Role != "" && (named || slices.Contains(altered, row.inMessage(f))) ||
				named && state && !slices.Contains(everywhere, f.Name) && !(f.Routine && row.Type == "CONNECT") && !strings.HasPrefix(f.Name, "Clean ") {
				row.Fields[j].Deciding, row.Fields[j].Routine = true, false
			} else if row.Role == "" && row.Dir == "recv" && row.Type != "PUBLISH" && !slices.Contains(essentials, f.Name) {
				row.Fields[j].Routine = true
			}
		}
		if (row.Role == RoleViolation || row.Type == "PUBLISH" && row.Role != "") && row.Type != "" && strings.Contains(about, "Maximum Packet Size") {
			rows[i].Fields = append(row.Fields, packetField{Name: "Packet size", Value: fmt.Sprint(row.Size, " bytes"), Deciding: true})
		}
	}
}
