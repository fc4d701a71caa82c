package findings

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// condition is something unusual that an exchange contains before its fault. A title names it without
// claiming that the fault needs it.
type condition struct {
	preposition string // "after" for an event, "with" for a setting
	// find returns the words for the condition, or "" if the exchange does not have it.
	find func(history) string
	// subject is a word that shows that a title speaks of the condition already.
	subject string
}

// generalConditions may explain any fault, and deliveryConditions a wrong or missing message. Each list
// begins with those that are most likely to explain it.
var (
	generalConditions = []condition{
		{"after", history.secondConnect, "second CONN"},
		{"after", history.invalidPacket, "short form"},
		{"after", history.errorCode, "normal DISCONNECT"},
		{"after", history.restart, "restart"},
		{"after", history.repeatedPublish, "freed"},
		{"after", history.takeOver, "take-over"},
		{"after", history.unknownRelease, "Packet Identifier"},
	}
	deliveryConditions = []condition{
		{"after", history.expiredMessage, "xpir"},
		{"after", history.oversizedMessage, "large"},
		{"after", history.repeatedSubscribe, "SUBSCRIBE"},
		{"after", history.unsubscribe, "UNSUB"},
		{"with", history.willDelay, "Will Delay"},
		{"with", history.sharedSubscription, "hared"},
		{"with", history.receiveMaximum, "Receive Maximum"},
		{"after", history.acknowledgement, "acknowledg"},
		{"after", history.resumption, "Session"},
		{"with", option("No Local"), "No Local"},
		{"with", option("Retain As Published"), "Retain As Published"},
		{"with", option("Retain Handling"), "Retain Handling"},
		{"with", history.topicAlias, "Topic Alias"},
	}
)

// maxConditions keeps a title short.
const maxConditions = 2

// withConditions appends the first conditions of an exchange to a title.
func withConditions(title string, h history) string {
	conditions := generalConditions
	if h.aboutMessage() {
		conditions = slices.Concat(generalConditions, deliveryConditions)
	}
	found, n := map[string][]string{}, 0
	for _, c := range conditions {
		// A title that has its own "after" names the event that matters.
		redundant := strings.Contains(title, c.subject) || c.preposition == "after" && strings.Contains(title, " after ")
		if redundant || n == maxConditions {
			continue
		}
		if words := c.find(h); words != "" {
			found[c.preposition] = append(found[c.preposition], words)
			n++
		}
	}
	hasClause := func(word string) bool { return strings.Contains(title, word) }
	if events := found["after"]; events != nil {
		if slices.ContainsFunc([]string{", ", " that ", " when a "}, hasClause) {
			title += ","
		}
		title += " after " + strings.Join(events, " and after ")
	}
	if settings := found["with"]; settings != nil {
		title += ", with " + strings.Join(settings, " and ")
	}
	return title
}

// The methods below each look for one condition.

func (h history) secondConnect() string {
	connected := map[int]bool{}
	for _, row := range h.sent("CONNECT") {
		if connected[row.Conn] {
			return "a second CONNECT"
		}
		connected[row.Conn] = true
	}
	return ""
}

func (h history) invalidPacket() string {
	for _, row := range h.sent() {
		if row.Type != "" && row.Malformed() {
			return "a malformed " + row.Type
		}
	}
	return ""
}

// errorCode finds an acknowledgement that reports a failure, or a DISCONNECT that is not a normal one.
func (h history) errorCode() string {
	for _, row := range h.sent("PUBACK", "PUBREC", "PUBREL", "PUBCOMP", "DISCONNECT") {
		code, _, _ := strings.Cut(row.Value("Reason Code"), " ")
		if code >= "0x80" || row.Type == "DISCONNECT" && code > "0x00" {
			return row.Type + " " + code
		}
	}
	return ""
}

// unknownRelease finds a PUBREL that belongs to no message of the exchange.
func (h history) unknownRelease() string {
	published := map[string]bool{}
	for _, row := range h.sent("PUBLISH", "PUBREL") {
		id := row.Value("Packet Identifier")
		if row.Type == "PUBREL" && !published[id] {
			return "a PUBREL whose Packet Identifier no PUBLISH has used"
		}
		published[id] = true
	}
	return ""
}

func (h history) restart() string {
	if slices.ContainsFunc(h.rows, func(row dissect.Row) bool { return row.Note == wire.NoteRestart }) {
		return "a restart"
	}
	return ""
}

// expiredMessage finds a message that expired before the last step of the exchange, and before the client with
// the fault had acknowledged it. The final wait for a missing packet does not count.
func (h history) expiredMessage() string {
	lastStep, received, subscribed := 0.0, map[string]float64{}, -1
	firstAck := 0.0
	for i, row := range h.rows {
		if firstAck == 0 && row.Dir == "send" && h.ofVictim(row) && (row.Type == "PUBACK" || row.Type == "PUBREC") {
			firstAck = row.Ms
		}
		if row.Type != "" && !strings.HasPrefix(row.Type, "PING") && h.involved[h.client(row)] {
			lastStep = row.Ms
		}
		if row.Type == "SUBSCRIBE" && subscribed < 0 && h.ofVictim(row) {
			subscribed = i
		}
		if _, again := received[row.Value("Payload")]; row.Delivers() && h.ofVictim(row) && !again {
			received[row.Value("Payload")] = row.Ms
		}
	}
	for i, row := range h.rows {
		seconds, err := strconv.Atoi(row.Value("Message Expiry Interval"))
		expiry := row.Ms + 1000*float64(seconds)
		at, arrived := received[row.Value("Payload")]
		switch {
		case !row.Publishes() || err != nil || seconds == 0 || lastStep < expiry:
		case arrived && at < expiry:
			if row.Value("QoS") != "0" && expiry < firstAck {
				return "a message has expired in flight"
			}
		case 0 <= subscribed && subscribed < i:
			return "a queued message has expired"
		case row.Value("RETAIN") == "1":
			return "a retained message has expired"
		}
	}
	return ""
}

func (h history) oversizedMessage() string {
	limit, err := strconv.Atoi(h.setting("Maximum Packet Size"))
	tooLarge := func(row dissect.Row) bool { return row.Dir == "send" && row.Type == "PUBLISH" && row.Size > limit }
	if err == nil && slices.ContainsFunc(h.rows, tooLarge) {
		return "a message that exceeds the client's Maximum Packet Size"
	}
	return ""
}

func (h history) repeatedPublish() string {
	switch n := h.copiesPublished(); {
	case n == 2:
		return "the client has sent the same PUBLISH twice"
	case n > 2:
		return fmt.Sprintf("the client has sent the same PUBLISH %d times", n)
	}
	return ""
}

func (h history) repeatedSubscribe() string {
	before, after, repeated := h.resubscription()
	if !repeated {
		return ""
	}
	for _, name := range subscriptionOptions {
		if before[name] != after[name] {
			return fmt.Sprintf("a second SUBSCRIBE changes %s from %s to %s", name, before[name], after[name])
		}
	}
	return "a second SUBSCRIBE for the same filter"
}

func (h history) takeOver() string {
	open := map[string]int{} // client → its connection
	for _, row := range h.rows {
		client := h.client(row)
		conn, connected := open[client]
		switch {
		case !h.involved[client]:
		case row.Type == "CONNECT" && connected && conn != row.Conn:
			flag := "Clean Start"
			if row.Value(flag) == "" {
				flag = "Clean Session"
			}
			return "a take-over with " + flag + " " + row.Value(flag)
		case row.Type == "CONNECT":
			open[client] = row.Conn
		case conn == row.Conn && (row.Ends() || row.Type == "DISCONNECT"):
			delete(open, client)
		}
	}
	return ""
}

func (h history) unsubscribe() string {
	if len(h.sent("UNSUBSCRIBE")) > 0 {
		return "an UNSUBSCRIBE"
	}
	return ""
}

// acknowledgement finds the packet that has returned send quota just before a wrong delivery.
func (h history) acknowledgement() string {
	if !h.fault.Delivers() || h.setting("Receive Maximum") == "" {
		return ""
	}
	for _, row := range slices.Backward(h.sent()) {
		switch {
		case row.Conn != h.fault.Conn || row.Type == "PINGREQ":
		case row.Type == "PUBACK" || row.Type == "PUBCOMP":
			return "a " + row.Type
		default:
			return ""
		}
	}
	return ""
}

func (h history) willDelay() string {
	for _, row := range h.sent("CONNECT") {
		if delay := row.Value("Will Delay Interval"); delay > "0" {
			expiry := cmp.Or(row.Value("Session Expiry Interval"), "0")
			return "Will Delay Interval " + delay + " and Session Expiry Interval " + expiry
		}
	}
	return ""
}

func (h history) sharedSubscription() string {
	for _, s := range h.subscriptions() {
		if strings.HasPrefix(s["Topic Filter"], "$share/") {
			return "a Shared Subscription"
		}
	}
	return ""
}

func (h history) receiveMaximum() string {
	if n := h.setting("Receive Maximum"); n != "" {
		return "Receive Maximum " + n
	}
	return ""
}

func (h history) resumption() string {
	if h.resumed() {
		return "the Session is resumed"
	}
	return ""
}

// option returns a function that finds a Subscription Option other than 0.
func option(name string) func(history) string {
	return func(h history) string {
		if _, _, replaced := h.resubscription(); replaced {
			return "" // repeatedSubscribe names the option that has changed
		}
		for _, s := range h.subscriptions() {
			if s[name] > "0" {
				return name + " " + s[name]
			}
		}
		return ""
	}
}

func (h history) topicAlias() string {
	if slices.ContainsFunc(h.rows, func(row dissect.Row) bool { return row.Value("Topic Alias") != "" }) {
		return "a Topic Alias"
	}
	return ""
}
