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

// Each method in this file looks for one condition, and returns the zero value if the exchange lacks it.

func (h history) secondConnect() instance {
	connected := map[int]bool{}
	for _, row := range h.sent("CONNECT") {
		if connected[row.Conn] {
			return instance{"a second CONNECT", row}
		}
		connected[row.Conn] = true
	}
	return instance{}
}

func (h history) invalidPacket() instance {
	for _, row := range h.sent() {
		if row.Type != "" && row.Malformed() {
			return instance{"a malformed " + row.Type, row}
		}
	}
	return instance{}
}

func (h history) disconnectCode() instance { return h.lastCode("0x01", "DISCONNECT") }

func (h history) acknowledgementCode() instance {
	return h.lastCode("0x80", "PUBACK", "PUBREC", "PUBREL", "PUBCOMP")
}

// lastCode names the last packet with at least a given Reason Code. A check that tries several codes has
// passed with the earlier ones.
func (h history) lastCode(least string, types ...string) instance {
	for _, row := range slices.Backward(h.sent(types...)) {
		code, _, _ := strings.Cut(row.Value("Reason Code"), " ")
		if code >= least {
			return instance{row.Type + " " + code, row}
		}
	}
	return instance{}
}

// unknownRelease finds a PUBREL that belongs to no message of the exchange.
func (h history) unknownRelease() instance {
	published := map[string]bool{}
	for _, row := range h.sent("PUBLISH", "PUBREL") {
		id := row.Value("Packet Identifier")
		if row.Type == "PUBREL" && !published[id] {
			return instance{"a PUBREL whose Packet Identifier no PUBLISH has used", row}
		}
		published[id] = true
	}
	return instance{}
}

func (h history) restart() instance {
	if slices.ContainsFunc(h.rows, func(row dissect.Row) bool { return row.Note == wire.NoteRestart }) {
		return instance{words: "a restart"}
	}
	return instance{}
}

// expiredMessage finds a message that expired before the last step of the exchange, and before the client with
// the fault had acknowledged it. The final wait for a missing packet does not count.
func (h history) expiredMessage() instance {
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
				return instance{"a message has expired in flight", row}
			}
		case 0 <= subscribed && subscribed < i:
			return instance{"a queued message has expired", row}
		case row.Value("RETAIN") == "1":
			return instance{"a retained message has expired", row}
		}
	}
	return instance{}
}

func (h history) oversizedMessage() instance {
	limit, err := strconv.Atoi(h.setting("Maximum Packet Size"))
	tooLarge := func(row dissect.Row) bool { return row.Dir == "send" && row.Type == "PUBLISH" && row.Size > limit }
	if i := slices.IndexFunc(h.rows, tooLarge); err == nil && i >= 0 {
		return instance{"a message that exceeds the client's Maximum Packet Size", h.rows[i]}
	}
	return instance{}
}

func (h history) repeatedPublish() instance {
	switch n, last := h.copiesPublished(); {
	case n == 2:
		return instance{"the client has sent the same PUBLISH twice", last}
	case n > 2:
		return instance{fmt.Sprintf("the client has sent the same PUBLISH %d times", n), last}
	}
	return instance{}
}

func (h history) repeatedSubscribe() instance {
	before, after, repeated := h.resubscription()
	if !repeated {
		return instance{}
	}
	packet := h.rows[after.row]
	if before.row == after.row {
		return instance{"a SUBSCRIBE that has the same filter twice", packet}
	}
	for _, name := range subscriptionOptions {
		if before.fields[name] != after.fields[name] {
			return instance{fmt.Sprintf("a second SUBSCRIBE changes %s from %s to %s", name, before.fields[name], after.fields[name]), packet}
		}
	}
	return instance{"a second SUBSCRIBE for the same filter", packet}
}

func (h history) takeOver() instance {
	connect := h.takingOver()
	for _, flag := range []string{"Clean Start", "Clean Session"} {
		if value := connect.Value(flag); value != "" {
			return instance{"a take-over with " + flag + " " + value, connect}
		}
	}
	return instance{}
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

func (h history) unsubscribe() instance {
	if sent := h.sent("UNSUBSCRIBE"); len(sent) > 0 {
		return instance{"an UNSUBSCRIBE", sent[len(sent)-1]}
	}
	return instance{}
}

// acknowledgement finds the packet that has returned send quota just before a wrong delivery.
func (h history) acknowledgement() instance {
	if !h.fault.Delivers() || h.setting("Receive Maximum") == "" {
		return instance{}
	}
	for _, row := range slices.Backward(h.sent()) {
		switch {
		case row.Conn != h.fault.Conn || row.Type == "PINGREQ":
		case row.Type == "PUBACK" || row.Type == "PUBCOMP":
			return instance{"a " + row.Type, row}
		default:
			return instance{}
		}
	}
	return instance{}
}

func (h history) willDelay() instance {
	for _, row := range h.sent("CONNECT") {
		if delay := row.Value("Will Delay Interval"); delay > "0" {
			expiry := cmp.Or(row.Value("Session Expiry Interval"), "0")
			return instance{words: "Will Delay Interval " + delay + " and Session Expiry Interval " + expiry}
		}
	}
	return instance{}
}

func (h history) sharedSubscription() instance {
	for _, s := range h.subscriptions() {
		if strings.HasPrefix(s.fields["Topic Filter"], "$share/") {
			return instance{words: "a Shared Subscription"}
		}
	}
	return instance{}
}

func (h history) receiveMaximum() instance {
	if n := h.setting("Receive Maximum"); n != "" {
		return instance{words: "Receive Maximum " + n}
	}
	return instance{}
}

func (h history) resumption() instance {
	if h.resumed() {
		return instance{words: "the Session is resumed"}
	}
	return instance{}
}

// option returns a function that finds a Subscription Option other than 0.
func option(name string) func(history) instance {
	return func(h history) instance {
		if _, _, replaced := h.resubscription(); replaced {
			return instance{} // repeatedSubscribe names the option that has changed
		}
		for _, s := range h.subscriptions() {
			if s.fields[name] > "0" {
				return instance{words: name + " " + s.fields[name]}
			}
		}
		return instance{}
	}
}

func (h history) topicAlias() instance {
	if slices.ContainsFunc(h.rows, func(row dissect.Row) bool { return row.Value("Topic Alias") != "" }) {
		return instance{words: "a Topic Alias"}
	}
	return instance{}
}

func (h history) largeMessage() instance {
	const kibibytes = 4
	if i := slices.IndexFunc(h.rows, func(row dissect.Row) bool { return row.Publishes() && row.Size > kibibytes<<10 }); i >= 0 {
		return instance{fmt.Sprintf("a message of more than %d KiB", kibibytes), h.rows[i]}
	}
	return instance{}
}

func (h history) manyMessages() instance {
	const few = 10
	published := 0
	for _, row := range h.rows {
		if row.Publishes() && !row.IsAid() {
			published++
		}
	}
	if published > few {
		return instance{words: fmt.Sprintf("more than %d messages", few)}
	}
	return instance{}
}
