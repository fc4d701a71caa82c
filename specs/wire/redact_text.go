package wire

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// hidden is what a trace has hidden in packets. Checks describe the same packets in
// their own words: redact hides it there too.
type hidden struct {
	secrets []string
	packets []hiddenPacket
	writes  [][2][]byte // as it went out, as it is shown
	values  [][2]string

	rules map[[2]byte][]substitution // by their first bytes, longest first; nil when out of date
}

// hiddenPacket is a packet as it came, and as it is shown.
type hiddenPacket struct {
	came, shown Packet
	foreign     bool // it is another client's message
}

// substitution replaces one way to write something that is hidden.
type substitution struct {
	old, new string
	where    place
}

// place is where in a text a substitution applies.
type place int

const (
	everywhere place = iota
	asWord           // not inside of a longer word
	asValue          // nor among the words of a sentence: alone, or in a list or struct as %v prints it
)

// covers tells whether a part of a text is in the place.
func (p place) covers(text string, from, to int) bool {
	if p != everywhere && (inWord(text, from) || inWord(text, to)) {
		return false
	}
	return p != asValue || to-from == len(text) || strings.ContainsAny(text[:from], "[{")
}

func (h *hidden) packet(p hiddenPacket) { h.packets, h.rules = append(h.packets, p), nil }

func (h *hidden) write(sent, shown []byte) {
	if len(sent) <= maxEventBytes {
		h.writes, h.rules = append(h.writes, [2][]byte{bytes.Clone(sent), shown}), nil
	}
}

func (h *hidden) value(came, shown string) {
	h.values, h.rules = append(h.values, [2]string{came, shown}), nil
}

// redact returns the text without what is hidden, but for the topics that the check
// has named itself.
func (h *hidden) redact(text string, named map[string]bool) string {
	if h.rules == nil {
		h.compile(named)
	}
	var b strings.Builder
	for at := 0; at < len(text); {
		if n, with := h.match(text, at); n > 0 {
			b.WriteString(with)
			at += n
		} else {
			b.WriteByte(text[at])
			at++
		}
	}
	return b.String()
}

// match returns how many bytes at a position of the text are replaced, and by what.
// What is long may have been cut short, with an ellipsis.
func (h *hidden) match(text string, at int) (n int, with string) {
	const leastCut = 8
	rest := text[at:]
	if len(rest) < 2 {
		return 0, ""
	}
	for _, s := range h.rules[[2]byte{rest[0], rest[1]}] {
		if len(s.old) <= n {
			break
		}
		same := 0
		for same < len(s.old) && same < len(rest) && s.old[same] == rest[same] {
			same++
		}
		whole := same == len(s.old) && s.where.covers(text, at, at+same)
		cut := same >= leastCut && same < len(s.old) && strings.HasPrefix(rest[same:], "...")
		if (whole || cut) && same > n {
			n, with = same, s.new
		}
	}
	return n, with
}

// compile lists the ways in which a text may have what is hidden. Most traces are never
// asked for that.
func (h *hidden) compile(named map[string]bool) {
	h.rules = map[[2]byte][]substitution{}
	for _, secret := range h.secrets {
		if distinctive(secret) {
			h.add(secret, mask, everywhere)
		}
		for _, form := range encodings(secret) {
			if len(secret) >= telltale && len(form) >= shortSecret {
				h.add(form, mask, everywhere)
			}
		}
	}
	for _, w := range h.writes {
		h.add(fmt.Sprintf("% x", w[0]), fmt.Sprintf("% x", w[1]), asWord)
		h.add(fmt.Sprintf("%x", w[0]), fmt.Sprintf("%x", w[1]), asWord)
	}
	for _, v := range h.values {
		h.addValue(v[0], v[1], asWord)
	}
	for _, p := range h.packets {
		h.addPacket(p, named)
	}
	for key, list := range h.rules {
		slices.SortStableFunc(list, func(a, b substitution) int { return len(b.old) - len(a.old) })
		h.rules[key] = slices.Compact(list)
	}
}

func (h *hidden) add(old, new string, where place) {
	if len(old) >= 2 && old != new {
		key := [2]byte{old[0], old[1]}
		h.rules[key] = append(h.rules[key], substitution{old, new, where})
	}
}

// addPacket adds a packet as it is described on one line, and each of its values.
func (h *hidden) addPacket(p hiddenPacket, named map[string]bool) {
	h.add(fmt.Sprint(p.came), fmt.Sprint(p.shown), everywhere)
	kept := map[string]bool{"": true}
	for _, text := range texts(p.shown) {
		kept[text] = true
	}
	message, _ := p.came.(Publish)
	for _, text := range texts(p.came) {
		with, bare := mask, asWord
		if shown, ok := p.shown.(Publish); ok && text == message.Topic {
			with = shown.Topic
		} else if p.foreign && !distinctive(strings.ReplaceAll(text, " ", "")) {
			// A sentence quotes a payload or property. Masking the same words where they are its
			// own would garble it, and tell what they are.
			bare = asValue
		}
		if !kept[text] && !named[text] {
			h.addValue(text, with, bare)
		}
	}
}

// addValue adds a value, quoted and bare. Without quotation marks a very short one cannot
// be told from the words around it.
func (h *hidden) addValue(value, with string, bare place) {
	h.add(quote(value), quote(with), everywhere)
	h.add(strconv.Quote(value), quote(with), everywhere)
	if len(value) >= telltale || with != mask {
		h.add(value, with, bare)
	}
}
