package findings

import (
	"bytes"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/internal/verdict/guarantee"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Peer is what the other side has to do for a fault to occur: the clients of a broker, or the server of a client.
type Peer string

// The kinds of peers. A fault counts as one of conforming peers unless its exchange proves a violation.
const (
	Conforming Peer = "conforming"
	Violating  Peer = "violating"
)

// PeerOf returns the kind of peer in an exchange that belongs to no violation, such as that of a crash.
func PeerOf(trace []dissect.Event, statement string, byClient bool) Peer {
	conns, rows := dissect.Trace(trace, statement)
	if byClient && serverViolates(rows) || !byClient && clientViolates(conns, rows) {
		return Violating
	}
	return Conforming
}

// refusalsOfValidInput are the causes of missing validation in which the accepted packets are valid in themselves.
var refusalsOfValidInput = []string{
	"accepts-bad-credentials", "accepts-unknown-method", "acts-after-refusal", "accepts-unknown-session", "open-after-server-error",
}

// needsViolation tells whether the peer has violated the protocol before the fault.
func (o *offence) needsViolation() bool {
	trace := o.Trace
	if !o.aboutValue() { // the marks of such an assertion may come before the fault
		trace = untilFault(trace)
	}
	return o.acceptsInvalidInput() || PeerOf(trace, o.Statement, o.ByClient) == Violating
}

// acceptsInvalidInput tells whether the fault is by its nature the acceptance of something invalid.
func (o *offence) acceptsInvalidInput() bool {
	if o.cause.plain {
		return o.cause.category == MissingValidation && guarantee.AboutInvalidInput(o.Statement)
	}
	return o.cause.category == MissingValidation && !slices.Contains(refusalsOfValidInput, o.cause.id)
}

// untilFault returns the events up to the last one that is marked as a fault, or all if there is none.
func untilFault(trace []dissect.Event) []dissect.Event {
	for i, e := range slices.Backward(trace) {
		if e.Role == wire.RoleViolation || e.Role == wire.RoleMissing {
			return trace[:i+1]
		}
	}
	return trace
}

// serverViolates tells whether the scripted server has sent an invalid packet.
func serverViolates(rows []dissect.Row) bool {
	return slices.ContainsFunc(rows, func(row dissect.Row) bool {
		if row.Dir != "recv" || row.Type == "" { // a valid packet may be sent in pieces
			return false
		}
		reservedType := row.Bytes[0]>>4 == 0 || wire.Type(row.Bytes[0]>>4) == wire.AUTH && row.Size == 2
		return row.Malformed() || reservedType || strings.ContainsAny(row.Value("Topic Name"), "+#")
	})
}

// clientViolates tells whether some client has surely violated a rule.
func clientViolates(conns []dissect.Conn, rows []dissect.Row) bool {
	malformed := func(row dissect.Row) bool { return row.Dir == "send" && len(row.Fields) > 0 && row.Malformed() }
	if slices.ContainsFunc(rows, malformed) {
		return true
	}
	t := transcript.Read(wireHistory(conns, rows), func(string) string { return "" })
	return slices.ContainsFunc(t.Conns, func(c *transcript.Conn) bool { return c.Invalid < transcript.Never })
}

// mostPadding bounds the bytes that wireHistory adds to the payloads of a trace.
const mostPadding = 1 << 20

// wireHistory rebuilds the history of a trace, as far as the trace has no gap.
func wireHistory(conns []dissect.Conn, rows []dissect.Row) (h wire.History) {
	for _, c := range conns {
		h.Conns = append(h.Conns, wire.ConnInfo{Name: c.Name, Version: c.Version})
	}
	padding := 0
	for _, row := range rows {
		unrecorded := row.Size - len(row.Bytes)
		padding += unrecorded
		onlyPayloadIsCut := row.Type == "PUBLISH" && row.Value("Payload") != "" && padding <= mostPadding
		mayStandForEvents := row.Conn < 0 && row.Note == wire.NoteRemark && row.Role == ""
		if unrecorded > 0 && !onlyPayloadIsCut || mayStandForEvents {
			break
		}
		raw := slices.Concat(row.Bytes, bytes.Repeat([]byte("x"), unrecorded))
		if step, known := stepOf(row, raw, conns); known {
			h.Steps = append(h.Steps, step)
		}
	}
	return h
}

func stepOf(row dissect.Row, raw []byte, conns []dissect.Conn) (step wire.Step, known bool) {
	step.Conn = row.Conn
	switch {
	case row.Note == wire.NoteRestart:
		step.Kind = wire.StepRestarted
	case row.Conn < 0:
	case row.Dir == "send":
		step.Kind = wire.StepSent
		step.Bytes = raw
	case row.Dir == "recv" && row.Type != "":
		packet, err := wire.Parse(raw[0], wire.Body(raw), conns[row.Conn].Version)
		step.Kind = wire.StepReceived
		step.Packet = wire.Received{Type: wire.Type(raw[0] >> 4), Raw: raw, Packet: packet, Err: err}
	case row.EndedByServer():
		step.Kind = wire.StepEnded
	case row.Ends():
		step.Kind = wire.StepCut
	}
	return step, step.Kind != 0
}
