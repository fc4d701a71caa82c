package script

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ParseText reads format 3, which has all steps of the earlier formats and adds names:
//
//	sub > CONNECT v=5 receive-maximum=1     # connects, unless sub is connected
//	sub < CONNACK                           # waits for a packet
//	sub > SUBSCRIBE filter={run}/t qos=1    # {run} is new in each play
//	repeat 3
//	  sub > PUBLISH topic={run}/t qos=1 payload=m{n}
//	end
//	sub > PUBACK for=m1                     # acknowledges the message with that payload
//	sub must PUBLISH payload=m2
//	sub never PUBLISH payload=m3
//	sub > bytes c1 00
//	sub must close
//
// docs/scripts.md describes it in full. An error names the line.
func ParseText(text string) (Script, error) {
	p := parser{clients: map[string]*client{}}
	if err := expand(text, p.line); err != nil {
		return nil, err
	}
	return p.script, nil
}

// mostNames bounds the clients that are not known by a letter.
const mostNames = 56

// parser is the state of ParseText.
type parser struct {
	script  Script
	size    int
	clients map[string]*client // by their names in lower case
	named   int
}

// client is what the steps so far tell about a client. The parser fills in what a line leaves out
// from it, and Text leaves out the same.
type client struct {
	index     int
	name      string       // as in Step
	version   wire.Version // of its latest connection, or 0
	connected bool
	holds     bool   // its latest connection has had a Hold
	connect   int    // the place in the script after its latest Open, and after the CONNECT that follows it
	lastID    uint16 // of its latest request
	lastQoS2  uint16 // the Packet Identifier of its latest PUBLISH at QoS 2
}

// follow takes note of a step of the client.
func (c *client) follow(st Step) {
	closes := st.Want != nil && st.Want.Type == fields.Close && st.Op != Never
	disconnects := st.Op == Send && len(st.Bytes) > 0 && wire.Type(st.Bytes[0]>>4) == wire.DISCONNECT
	switch {
	case st.Op == Open:
		c.version, c.connected, c.holds = st.Version, true, false
	case st.Op == Hold, st.Op == HoldPubcomp:
		c.holds = true
	case st.Op == Finish, st.Op == Reset, st.restarts(), closes, disconnects:
		c.connected = false
	}
}

// defaultID is the Client Identifier of a CONNECT without one.
func (c *client) defaultID() string {
	return "mc" + fields.Run + strings.ToLower(Step{Client: c.index, Name: c.name}.ClientName())
}

// acknowledges tells whether the receiver of a message sends packets of a type.
func acknowledges(t wire.Type) bool { return t == wire.PUBACK || t == wire.PUBREC || t == wire.PUBCOMP }

func (p *parser) add(c *client, st Step) error {
	st.Client, st.Name = c.index, c.name
	c.follow(st)
	p.script = append(p.script, st)
	if st.Op == Open {
		c.connect = len(p.script)
	}
	if st.Want != nil {
		p.size += st.Want.Size()
	}
	if p.size += st.weight(); len(p.script) > maxSteps || p.size > maxBytes {
		return errTooLarge
	}
	return nil
}

// addForAll adds a step that belongs to no client.
func (p *parser) addForAll(line int, st Step) error {
	st.Line = line
	for _, c := range p.clients {
		c.follow(st)
	}
	return p.add(&client{}, st)
}

var verbs = []string{"must", "never", "open", "frames", "fence", "fin", "rst", "hold", "ack", "stall"}

// line reads one line that is not empty.
func (p *parser) line(number int, line string) error {
	first, rest, err := nextField(line)
	if err != nil {
		return err
	}
	first = strings.ToLower(first)
	if first == "pause" || first == "restart" {
		st, _, err := parseLine(strings.ToLower(line))
		if err != nil {
			return err
		}
		return p.addForAll(number, st)
	}
	verb, rest, err := nextField(rest)
	if err != nil {
		return err
	}
	if first == "kill" && verb == "" { // with more words, it is the name of a client
		return p.addForAll(number, Step{Op: Kill})
	}
	verb = strings.ToLower(verb)
	if err := checkArrow(first, verb); err != nil {
		return err
	}
	if !strings.HasPrefix(verb, ">") && verb != "<" && !slices.Contains(verbs, verb) {
		return p.unknownStep(first, verb)
	}
	c, err := p.client(first)
	if err != nil {
		return err
	}
	st := Step{Line: number}
	switch count, sends := strings.CutPrefix(verb, ">"); {
	case sends:
		if err = st.parseSplit(count); err == nil {
			return p.send(c, st, rest)
		}
	case verb == "frames":
		if rest, err = st.parseFrames(rest); err == nil {
			return p.send(c, st, rest)
		}
	case verb == "<", verb == "must", verb == "never":
		err = st.parseWait(verb, rest)
	default:
		rest, _, _ = strings.Cut(strings.ToLower(rest), "#")
		err = st.parseOp(verb, strings.Fields(rest))
	}
	if err != nil {
		return err
	}
	// A step of the earlier formats does nothing if its client has no connection.
	if st.Op != Open && c.version == 0 && (c.name != "" || st.Want != nil) {
		return p.notConnected(first)
	}
	if st.Want != nil {
		if err := st.Want.Possible(c.version); err != nil {
			return err
		}
	}
	return p.add(c, st)
}

// arrow matches > and < and their usual misspellings, and sendArrow the valid forms of >.
var arrow, sendArrow = regexp.MustCompile(`[<>→←]`), regexp.MustCompile(`^>[0-9]*$`)

// checkArrow finds a misspelt arrow among the first two words of a line.
func checkArrow(first, verb string) error {
	switch {
	case strings.HasSuffix(first, ":"):
		return fmt.Errorf("%.40q is not a step: move a header above the first step, or remove the colon", first)
	case arrow.MatchString(first), arrow.MatchString(verb) && verb != "<" && !sendArrow.MatchString(verb):
		return errors.New("write a client, > or < between spaces, and a packet, such as sub > CONNECT or sub < CONNACK")
	}
	return nil
}

func (p *parser) unknownStep(first, verb string) error {
	_, isClient := p.clients[first]
	switch _, isPacket := fields.TypeOf(verb); {
	case verb == "close" || verb == "closes":
		return errors.New("close is not a step: write fin to close the connection, or must close to demand that the broker does")
	case isPacket:
		return fmt.Errorf("%.40s has no direction: write > before it to send it, or < to wait for it", strings.ToUpper(verb))
	case !isClient && (verb == "" || verb[0] >= '0' && verb[0] <= '9'):
		return fmt.Errorf("%.40q is not a step: did you mean %s?", first, fields.Suggest(first, []string{"pause", "repeat", "restart", "end"}))
	case verb == "":
		return fmt.Errorf("%.40s does nothing: write >, <, must or never, and a packet", first)
	}
	return fmt.Errorf("%.40q is not a step: did you mean %s? Write > to send, and < to wait", verb, fields.Suggest(verb, verbs))
}

func (p *parser) notConnected(name string) error {
	var known []string
	for _, other := range slices.Sorted(maps.Keys(p.clients)) {
		if p.clients[other].version != 0 {
			known = append(known, other)
		}
	}
	if len(known) == 0 {
		return fmt.Errorf("%s has no connection: begin with %[1]s > CONNECT", name)
	}
	return fmt.Errorf("%s has no connection: did you mean %s? Otherwise begin with %[1]s > CONNECT", name, fields.Suggest(name, known))
}

var clientName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,31}$`)

func (p *parser) client(name string) (*client, error) {
	switch c := p.clients[name]; {
	case c != nil:
		return c, nil
	case !clientName.MatchString(name):
		return nil, fmt.Errorf("%.40q is not a name for a client: write a letter and up to 31 letters, digits, - or _", name)
	case len(name) == 1 && name[0] < 'a'+MaxClients:
		p.clients[name] = &client{index: int(name[0] - 'a')}
	case p.named == mostNames:
		return nil, fmt.Errorf("a script has at most %d named clients: use a name again", mostNames)
	default:
		p.clients[name] = &client{index: MaxClients + p.named, name: name}
		p.named++
	}
	return p.clients[name], nil
}

// parseWait reads the pattern of Expect, Must or Never.
func (st *Step) parseWait(verb, rest string) error {
	st.Op = map[string]Op{"<": Expect, "must": Must, "never": Never}[verb]
	word, rest, err := nextField(rest)
	if err != nil {
		return err
	}
	t, known := fields.TypeOf(word)
	if st.Op == Must && strings.EqualFold(word, "not") {
		return errors.New("must not is not a step: write never")
	}
	if !known && !strings.EqualFold(word, "close") {
		return unknownPacket(word, "close")
	}
	st.Want = &fields.Pattern{Type: t}
	return eachField(rest, st.Want.Add)
}

func unknownPacket(word, other string) error {
	if word == "" {
		return fmt.Errorf("the packet is missing: write a type such as PUBLISH, or %s", other)
	}
	return fmt.Errorf("%.40q is not a packet: did you mean %s?", word, fields.Suggest(word, append(fields.TypeNames(), other)))
}

// send reads what follows the arrow of a Send.
func (p *parser) send(c *client, st Step, text string) error {
	word, rest, _ := nextWord(text) // parseRaw reports the same error
	if t, named := fields.TypeOf(word); named {
		return p.sendPacket(c, st, t, rest)
	}
	explicit := strings.EqualFold(word, "bytes")
	if explicit {
		text = rest
	}
	switch err := st.parseRaw(text); {
	case err != nil && !explicit && len(st.Bytes) == 0 && !strings.ContainsAny(word, `"*`), !explicit && word == "":
		return unknownPacket(word, "bytes")
	case err != nil:
		return err
	case c.version == 0 && c.name != "":
		return fmt.Errorf("%s has no connection: begin with %[1]s > CONNECT, or with %[1]s open 5", c.name)
	}
	return p.add(c, st)
}

func (p *parser) sendPacket(c *client, st Step, t wire.Type, text string) error {
	list, message, err := parseFields(t, text)
	if err != nil {
		return err
	}
	opens := t == wire.CONNECT && !c.connected
	if opens {
		open := Step{Op: Open, Version: wire.V5, Line: st.Line}
		if list.Has("v") {
			if open.Version, err = fields.ParseVersion(list.Get("v")); err != nil {
				return err
			}
		}
		if err := p.add(c, open); err != nil {
			return err
		}
		c.connect++
	}
	if c.version == 0 {
		return p.notConnected(strings.ToLower(Step{Client: c.index, Name: c.name}.ClientName()))
	}
	if acknowledges(t) {
		if p.hold(c, st.Line); !list.Has("id") {
			st.Op, st.Want = Answer, message
		} else if message != nil {
			return errors.New("id= and for= both name the message: remove one")
		}
	}
	if st.Bytes, err = fields.Build(t, c.version, c.complete(t, list)); err != nil {
		return err
	}
	c.sent(st.Bytes)
	return p.add(c, st)
}

// hold keeps a connection from acknowledging by itself, since the script does that.
func (p *parser) hold(c *client, line int) {
	if c.holds {
		return
	}
	c.holds = true
	p.script = slices.Insert(p.script, c.connect, Step{Client: c.index, Name: c.name, Op: Hold, Line: line})
	for _, other := range p.clients {
		if other.connect > c.connect {
			other.connect++
		}
	}
}

// complete adds the fields whose defaults depend on the client.
func (c *client) complete(t wire.Type, list fields.List) fields.List {
	add := func(name string, value any) {
		if !list.Has(name) {
			list = append(list, fields.Field{Name: name, Value: fmt.Sprint(value)})
		}
	}
	switch qos := list.Get("qos"); {
	case t == wire.CONNECT:
		add("client-id", c.defaultID())
	case t == wire.PUBREL:
		add("id", c.lastQoS2)
	case t == wire.SUBSCRIBE, t == wire.UNSUBSCRIBE, t == wire.PUBLISH && qos != "" && qos != "0":
		next := c.lastID
		add("id", peer.NextID(&next))
	}
	return list
}

// sent takes note of the Packet Identifier in a packet that fields.Build has made.
func (c *client) sent(raw []byte) {
	packet, _ := wire.Parse(raw[0], wire.Body(raw), c.version)
	switch p := packet.(type) {
	case wire.Subscribe:
		c.lastID = p.ID
	case wire.Unsubscribe:
		c.lastID = p.ID
	case wire.Publish:
		if p.QoS > 0 {
			c.lastID = p.ID
		}
		if p.QoS == 2 {
			c.lastQoS2 = p.ID
		}
	}
}

// parseFields reads the fields of a packet that a client sends. message is the one that for= names.
func parseFields(t wire.Type, text string) (list fields.List, message *fields.Pattern, err error) {
	var others []string
	if acknowledges(t) {
		others = []string{"for"}
	}
	err = eachField(text, func(name, value string) error {
		if acknowledges(t) && strings.EqualFold(name, "for") {
			message = &fields.Pattern{Type: wire.PUBLISH, Fields: fields.List{{Name: "payload", Value: value}}}
			return nil
		}
		f, err := fields.New(t, name, value, others...)
		list = append(list, f)
		return err
	})
	return list, message, err
}

// mostFields bounds the fields of one line.
const mostFields = 1000

// eachField calls add for each NAME=VALUE in a text.
func eachField(text string, add func(name, value string) error) error {
	size := 0
	for range mostFields + 1 {
		word, rest, err := nextField(text)
		if err != nil || word == "" {
			return err
		}
		name, value, found := strings.Cut(word, "=")
		if !found {
			return fmt.Errorf("%.40q is not a field: write NAME=VALUE without spaces, and quote a value that has spaces", word)
		}
		if err := fields.CheckSpelling(name, value); err != nil {
			return err
		}
		if value, err = fields.Unquote(value, maxBytes-size); err != nil {
			return err
		}
		if err := add(name, value); err != nil {
			return err
		}
		text, size = rest, size+len(value)
	}
	return fmt.Errorf("a line has at most %d fields: write the packet as bytes", mostFields)
}

// nextField is nextWord for format 3: a word may contain quoted parts, and # begins a comment only at the
// start of a word, since it is also a wildcard.
func nextField(line string) (word, rest string, err error) {
	line = strings.TrimLeft(line, blanks)
	if strings.HasPrefix(line, "#") {
		return "", "", nil
	}
	for at := 0; ; {
		n := strings.IndexAny(line[at:], blanks+`"`)
		if n < 0 {
			return line, "", nil
		}
		if at += n; line[at] != '"' {
			return line[:at], line[at:], nil
		}
		literal, _, err := nextWord(line[at:])
		if err != nil {
			return "", "", err
		}
		at += len(literal)
	}
}
