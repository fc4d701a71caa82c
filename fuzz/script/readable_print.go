package script

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Text writes the script in format 3. A packet is written as bytes only if no fields describe it.
func (s Script) Text() string {
	lines := fold(slices.DeleteFunc(s.Lines(), func(line string) bool { return line == "" }))
	return strings.Join(append(lines, ""), "\n")
}

// Lines returns the line of each step in format 3. It is empty for an Open that the CONNECT after it implies.
func (s Script) Lines() []string {
	clients := map[int]*client{}
	lines := make([]string, len(s))
	for i, st := range s {
		if st.restarts() {
			for _, c := range clients {
				c.follow(st)
			}
		}
		if !st.OfClient() {
			lines[i] = string(st.appendPlain(nil, 0))
			continue
		}
		if clients[st.Client] == nil {
			clients[st.Client] = &client{index: st.Client, name: st.Name}
		}
		c := clients[st.Client]
		wasConnected := c.connected
		lines[i] = c.line(st)
		if c.follow(st); st.Op == Open && !wasConnected && i+1 < len(s) && c.connectsWith(s[i+1]) {
			lines[i] = ""
		}
	}
	return lines
}

// connectsWith tells whether a step is a CONNECT of the client that is written by its fields.
func (c *client) connectsWith(st Step) bool {
	t, _, named := c.decode(st)
	return st.Op == Send && st.Client == c.index && named && t == wire.CONNECT
}

// decode returns the fields of the packet in a step, if the parser reads them as the same step.
func (c *client) decode(st Step) (t wire.Type, list fields.List, named bool) {
	t, list, named = fields.Decode(st.Bytes, c.version)
	opens, holds := t == wire.CONNECT && !c.connected, acknowledges(t) && !c.holds
	return t, list, named && c.version != 0 && !opens && !holds && len(list) < mostFields
}

var waitWords = map[Op]string{Expect: "<", Must: "must", Never: "never"}

func (c *client) line(st Step) string {
	switch st.Op {
	case Expect, Must, Never:
		return st.ClientName() + " " + waitWords[st.Op] + " " + st.Want.String()
	case Send, Answer:
		return string(st.appendArrow(nil)) + " " + c.packet(st)
	}
	return string(st.appendPlain(nil, c.version))
}

// packet returns what follows the arrow of a Send or Answer.
func (c *client) packet(st Step) string {
	t, list, named := c.decode(st)
	switch {
	case st.Op == Answer && st.Want != nil:
		return t.String() + " for=" + fields.Quote(st.Want.Fields.Get("payload")) + list.Without("id").String()
	case st.Op == Answer:
		return t.String() + list.Without("id").String()
	case !named:
		return fields.EscapeBraces("bytes" + string(st.appendRaw(nil, c.version)))
	case t == wire.CONNECT && list.Get("client-id") == c.defaultID():
		list = list.Without("client-id")
	}
	return t.String() + list.String()
}
