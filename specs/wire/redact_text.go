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
	packets [][2]Packet // as it came, as it is shown
	writes  [][2][]byte // as it went out, as it is shown
	values  [][2]string

	rules map[[2]byte][]substitution // by their first bytes, longest first; nil when out of date
}

// substitution replaces one way to write something that is hidden.
type substitution struct {
	old, new string
	word     bool // not inside of a longer word
}

func (h *hidden) packet(came, shown Packet) {
	h.packets, h.rules = append(h.packets, [2]Packet{came, shown}), nil
}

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
		whole := same == len(s.old) && !(s.word && (inWord(text, at) || inWord(text, at+same)))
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
			h.add(secret, mask, false)
		}
		for _, form := range encodings(secret) {
			if len(secret) >= telltale && len(form) >= shortSecret {
				h.add(form, mask, false)
			}
		}
	}
	for _, w := range h.writes {
		h.add(fmt.Sprintf("% x", w[0]), fmt.Sprintf("% x", w[1]), true)
		h.add(fmt.Sprintf("%x", w[0]), fmt.Sprintf("%x", w[1]), true)
	}
	for _, v := range h.values {
		h.addValue(v[0], v[1])
	}
	for _, p := range h.packets {
		h.addPacket(p[0], p[1], named)
	}
	for key, list := range h.rules {
		slices.SortStableFunc(list, func(a, b substitution) int { return len(b.old) - len(a.old) })
		h.rules[key] = slices.Compact(list)
	}
}

func (h *hidden) add(old, new string, word bool) {
	if len(old) >= 2 && old != new {
		key := [2]byte{old[0], old[1]}
		h.rules[key] = append(h.rules[key], substitution{old, new, word})
	}
}

// addPacket adds a packet as it is described on one line, and each of its values.
func (h *hidden) addPacket(came, shown Packet, named map[string]bool) {
	h.add(fmt.Sprint(came), fmt.Sprint(shown), false)
	kept := map[string]bool{"": true}
	for _, text := range texts(shown) {
		kept[text] = true
	}
	message, _ := came.(Publish)
	for _, text := range texts(came) {
		with := mask
		if p, ok := shown.(Publish); ok && text == message.Topic {
			with = p.Topic
		}
		if !kept[text] && !named[text] {
			h.addValue(text, with)
		}
	}
}

// addValue adds a value, quoted and bare. Without quotation marks a very short one cannot
// be told from the words around it.
func (h *hidden) addValue(value, with string) {
	h.add(quote(value), quote(with), false)
	h.add(strconv.Quote(value), quote(with), false)
	if len(value) >= telltale || with != mask {
		h.add(value, with, true)
	}
}
