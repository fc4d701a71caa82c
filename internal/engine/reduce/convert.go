package reduce

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Why a history cannot be played as a script.
var (
	errRestart     = errors.New("the check restarts the broker")
	errTransport   = errors.New("the check depends on how bytes are framed or read")
	errListeners   = errors.New("the check uses several listeners, or another configuration of the broker")
	errCredentials = errors.New("the exchange contains credentials")
	errNothingSent = errors.New("the check sends nothing")
)

// runStandIn replaces the id of the run in a script. It has the same length, because sizes can matter.
const runStandIn = fields.Run + "0"

// converter makes a script of a history. The Line of each step is the event that it comes from.
type converter struct {
	target  probe.Target
	history wire.History
	script  script.Script
	conns   []*conn
	names   map[string]int // the index of each client in the script
	at      time.Duration  // of the latest step that the script has
}

// conn is the state of one connection of the history.
type conn struct {
	step     script.Step // has its client
	version  wire.Version
	clientID string
	spoke    bool
	left     bool // it has sent DISCONNECT, after which the broker need not be the one to close
	over     bool
	sendsRaw bool // it has sent raw bytes, so the player no longer knows which messages are acknowledged
	held     peer.Held
	payloads map[uint16]string // of its deliveries
}

// convert returns the script that repeats a history, up to the last mark if there is one.
func convert(h wire.History, marks []wire.Mark, t probe.Target) (script.Script, error) {
	c := converter{target: t, history: h, names: map[string]int{}, conns: make([]*conn, len(h.Conns))}
	for _, s := range h.Steps {
		if last := len(marks) - 1; last >= 0 {
			end := marks[last]
			byBroker := s.Kind == wire.StepReceived || s.Kind == wire.StepEnded
			proves := byBroker && s.Event == end.Event && slices.Contains(marks, wire.Mark{Event: s.Event, Role: wire.RoleViolation})
			if proves {
				c.pause(s)
			}
			cleansUp := end.Role == wire.RoleMissing && s.Event == end.Event && s.Kind == wire.StepCut && c.waitedBefore(s)
			if proves || cleansUp || s.Event > end.Event {
				break
			}
		}
		if err := c.step(s); err != nil {
			return nil, err
		}
	}
	if c.script.Packets() == 0 {
		return nil, errNothingSent
	}
	return normalised(c.script), nil
}

// waitedBefore tells whether a client had given up waiting before a step.
func (c *converter) waitedBefore(s wire.Step) bool {
	return slices.ContainsFunc(c.history.Steps, func(w wire.Step) bool {
		return w.Kind == wire.StepWaited && w.Event == s.Event && w.At <= s.At
	})
}

func (c *converter) step(s wire.Step) error {
	switch {
	case s.Kind == wire.StepRestarted:
		return errRestart
	case s.Kind == wire.StepStalled, s.Misframed:
		return errTransport
	case c.history.Conns[s.Conn].URL != c.target.URL:
		return errListeners
	}
	switch on := c.conns[s.Conn]; {
	case s.Kind == wire.StepOpened:
		c.open(s)
	case on.over:
	case s.Kind == wire.StepSent:
		return c.sent(on, s)
	case s.Kind == wire.StepReceived:
		c.received(on, s)
	case s.Kind == wire.StepHalfClosed, s.Kind == wire.StepCut, s.Kind == wire.StepEnded && on.left:
		c.add(on, s, script.Step{Op: script.Finish})
		on.over = true
	case s.Kind == wire.StepEnded:
		c.add(on, s, script.Step{Op: script.Expect, Want: &fields.Pattern{Type: fields.Close}})
		on.over = true
	}
	return nil
}

func (c *converter) add(on *conn, from wire.Step, st script.Step) {
	c.pause(from)
	st.Client, st.Name, st.Line = on.step.Client, on.step.Name, int(from.Event)
	c.script = append(c.script, st)
}

// longestPause is the limit of one step in the text of a script.
const longestPause = 10 * time.Second

// pause keeps the time before a step, if that is long enough to have been on purpose.
func (c *converter) pause(before wire.Step) {
	const shortest, grain = 150 * time.Millisecond, 100 * time.Millisecond
	gap := before.At - c.at
	if c.at = before.At; gap < shortest || len(c.script) == 0 {
		return
	}
	for gap = (gap + grain*3/4).Truncate(grain); gap > 0; gap -= longestPause {
		c.script = append(c.script, script.Step{Op: script.Pause, Pause: min(gap, longestPause)})
	}
}

// open begins a connection. A client keeps its name when it connects again after its connection has ended.
func (c *converter) open(s wire.Step) {
	info := c.history.Conns[s.Conn]
	on := &conn{version: info.Version, clientID: c.clientID(s.Conn), payloads: map[uint16]string{}}
	for _, earlier := range c.conns {
		if earlier != nil && on.clientID != "" && earlier.clientID == on.clientID && !c.inUse(earlier.step.Client) {
			on.step, on.payloads = earlier.step, earlier.payloads
		}
	}
	if on.step.Name == "" {
		name := plainName(info.Name)
		for n := 2; c.names[name] != 0; n++ {
			name = fmt.Sprint(plainName(info.Name), n)
		}
		c.names[name] = script.MaxClients + len(c.names)
		on.step = script.Step{Client: c.names[name], Name: name}
	}
	c.conns[s.Conn] = on
	c.add(on, s, script.Step{Op: script.Open, Version: info.Version})
}

func (c *converter) inUse(client int) bool {
	return slices.ContainsFunc(c.conns, func(on *conn) bool { return on != nil && on.step.Client == client && !on.over })
}

var shortNames = map[string]string{"subscriber": "sub", "publisher": "pub"}

// plainName returns the first word of a connection's name, as a name for a client.
func plainName(name string) string {
	const longest = 10
	word := strings.ToLower(name)
	if end := strings.IndexFunc(word, func(r rune) bool { return r < 'a' || r > 'z' }); end >= 0 {
		word = word[:end]
	}
	if short, has := shortNames[word]; has {
		return short
	}
	if len(word) < 3 || len(word) > longest || slices.Contains([]string{"end", "pause", "repeat", "restart"}, word) {
		return "client"
	}
	return word
}

// clientID returns the Client Identifier in the first packet of a connection, or "".
func (c *converter) clientID(index int) string {
	for _, s := range c.history.Steps {
		if s.Conn == index && s.Kind == wire.StepSent {
			_, list, _ := fields.Decode(s.Bytes, c.history.Conns[index].Version)
			return list.Get("client-id")
		}
	}
	return ""
}

func (c *converter) sent(on *conn, s wire.Step) error {
	raw, err := c.withoutLogin(s.Bytes, on.version)
	if err != nil {
		return err
	}
	st := script.Step{Op: script.Send, Bytes: bytes.ReplaceAll(raw, []byte(c.target.RunID), []byte(runStandIn))}
	kind, list, named := fields.Decode(st.Bytes, on.version)
	on.sendsRaw = on.sendsRaw || !named
	if !on.sendsRaw {
		packet, _ := wire.Parse(raw[0], wire.Body(raw), on.version)
		if ack, is := packet.(wire.Ack); is && on.held.Has(ack) {
			on.held = slices.DeleteFunc(on.held, func(due wire.Ack) bool { return due.Type == ack.Type && due.ID == ack.ID })
			st.Op, st.Want = script.Answer, c.message(on.payloads[ack.ID])
			st.Bytes, _ = fields.Build(kind, on.version, list.Without("id")) // Decode has built the same
		}
	}
	c.add(on, s, st)
	if !on.spoke && c.getsMessages(s.Conn) {
		c.add(on, s, script.Step{Op: script.Hold})
	}
	on.spoke, on.left = true, bytes.Equal(raw, wire.Bytes(on.version, wire.Disconnect{}))
	return nil
}

func (c *converter) getsMessages(index int) bool {
	return slices.ContainsFunc(c.history.Steps, func(s wire.Step) bool {
		_, due := peer.Due(s.Packet.Packet)
		return s.Conn == index && due
	})
}

// withoutLogin takes the run's user name and password out of a CONNECT. The player puts them in again.
func (c *converter) withoutLogin(raw []byte, v wire.Version) ([]byte, error) {
	kind, list, named := fields.Decode(raw, v)
	ownLogin := list.Get("username") == c.target.Username && list.Get("password") == string(c.target.Password)
	hasLogin := c.target.Username != "" || len(c.target.Password) > 0
	switch {
	case kind == wire.AUTH && list.Has("authentication-data"), list.Has("authentication-data") && len(c.target.AuthMethods) > 0:
		return nil, errCredentials
	case named && kind == wire.CONNECT && ownLogin:
		return fields.Build(kind, v, list.Without("username", "password"))
	case named && kind == wire.CONNECT && (hasLogin || list.Has("password") && c.target.Users != nil): // it may be derived from a real one
		return nil, errCredentials
	case !named || kind == wire.CONNECT:
		for _, secret := range c.target.Privacy().Secrets {
			if secret != "" && bytes.Contains(raw, []byte(secret)) {
				return nil, errCredentials
			}
		}
	}
	return raw, nil
}

// message returns the pattern for a message that a client of the script has sent, or nil.
func (c *converter) message(payload string) *fields.Pattern {
	payload = strings.ReplaceAll(payload, c.target.RunID, runStandIn)
	sent := func(st script.Step) bool { return st.Op == script.Send && bytes.Contains(st.Bytes, []byte(payload)) }
	if payload == "" || !slices.ContainsFunc(c.script, sent) {
		return nil
	}
	return &fields.Pattern{Type: wire.PUBLISH, Fields: fields.List{{Name: "payload", Value: payload}}}
}

// received makes the script wait for a packet, by no more than what tells it from others.
func (c *converter) received(on *conn, s wire.Step) {
	if due, is := peer.Due(s.Packet.Packet); is {
		on.held.Add(due)
	}
	got := fields.Received(s.Packet)
	want := &fields.Pattern{Type: got.Type}
	switch p := s.Packet.Packet.(type) {
	case wire.Connack:
		if p.Code == 0 {
			want.Fields = fields.List{{Name: "code", Value: "0"}}
		}
	case wire.Publish:
		on.payloads[p.ID] = p.Payload
		if want = c.message(p.Payload); want == nil && !strings.Contains(s.Packet.Topic, c.target.RunID) {
			return // it is another client's message
		}
		if want == nil {
			want = &fields.Pattern{Type: wire.PUBLISH}
		}
	case wire.Ack, wire.Suback, wire.Unsuback:
		if got.Type != wire.PUBREL { // the broker has chosen that identifier
			want.Fields = fields.List{{Name: "id", Value: got.Fields.Get("id")}}
		}
	case wire.Pingresp:
	default:
		return
	}
	c.add(on, s, script.Step{Op: script.Expect, Want: want})
}
