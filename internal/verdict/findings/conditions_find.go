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

// Each method in this file looks for one condition, and returns the words for it or "".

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

func (h history) disconnectCode() string { return h.lastCode("0x01", "DISCONNECT") }

func (h history) acknowledgementCode() string {
	return h.lastCode("0x80", "PUBACK", "PUBREC", "PUBREL", "PUBCOMP")
}

// lastCode names the last packet with at least a given Reason Code. A check that tries several codes has
// passed with the earlier ones.
func (h history) lastCode(least string, types ...string) string {
	for _, row := range slices.Backward(h.sent(types...)) {
		code, _, _ := strings.Cut(row.Value("Reason Code"), " ")
		if code >= least {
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
	if before.row == after.row {
		return "a SUBSCRIBE that has the same filter twice"
	}
	for _, name := range subscriptionOptions {
		if before.fields[name] != after.fields[name] {
			return fmt.Sprintf("a second SUBSCRIBE changes %s from %s to %s", name, before.fields[name], after.fields[name])
		}
	}
	return "a second SUBSCRIBE for the same filter"
}

func (h history) takeOver() string {
	connect := h.takingOver()
	for _, flag := range []string{"Clean Start", "Clean Session"} {
		if value := connect.Value(flag); value != "" {
			return "a take-over with " + flag + " " + value
		}
	}
	return ""
}

func (h history) takeOverFlag() string {
	connect := h.takingOver()
	return connect.Value("Clean Start") + connect.Value("Clean Session")
}

// takingOver returns the first CONNECT of a client that is still connected, or the zero Row.
func (h history) takingOver() dissect.Row {
	open := map[string]int{} // client → its connection
	for _, row := range h.rows {
		client := h.client(row)
		conn, connected := open[client]
		switch {
		case !h.involved[client]:
		case row.Type == "CONNECT" && connected && conn != row.Conn:
			return row
		case row.Type == "CONNECT":
			open[client] = row.Conn
		case conn == row.Conn && (row.Ends() || row.Type == "DISCONNECT"):
			delete(open, client)
		}
	}
	return dissect.Row{}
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
		if strings.HasPrefix(s.fields["Topic Filter"], "$share/") {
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
			if s.fields[name] > "0" {
				return name + " " + s.fields[name]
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

func (h history) largeMessage() string {
	const kibibytes = 4
	if slices.ContainsFunc(h.rows, func(row dissect.Row) bool { return row.Publishes() && row.Size > kibibytes<<10 }) {
		return fmt.Sprintf("a message of more than %d KiB", kibibytes)
	}
	return ""
}

func (h history) manyMessages() string {
	const few = 10
	published := 0
	for _, row := range h.rows {
		if row.Publishes() && !row.IsAid() {
			published++
		}
	}
	if published > few {
		return fmt.Sprintf("more than %d messages", few)
	}
	return ""
}
