package wire

import (
	"bytes"
	"cmp"
	"slices"
)

// mask stands in the place of whatever is hidden, however long that is.
const mask = "***"

// protocolName is how the body of a CONNECT begins.
const protocolName = "\x00\x04MQTT"

// masked returns the bytes of one write, or of one packet of the broker, as they would
// be if each user name, password and Authentication Data in them were the mask: the
// lengths in front of and around them are made to fit. A length that is wrong stays
// wrong, by one. The fields are found by their position and, since a malformed packet
// has no reliable positions, also by the values in secrets.
func masked(raw []byte, v Version, secrets []string) []byte {
	if len(secrets) == 0 && lacksCredentials(raw) {
		return raw
	}
	m := &masker{raw: raw, secrets: secrets}
	for at := 0; at < len(raw); {
		size, ok := FrameSize(raw[at:])
		if !ok {
			if len(secrets) > 0 && Type(raw[at]>>4) == CONNECT && len(raw) == at+2 {
				m.edits = append(m.edits, edit{at + 1, at + 2, "\x80"}) // half a Remaining Length
			}
			break
		}
		m.packet(at, min(at+size, len(raw)), v)
		at += size
	}
	if len(secrets) > 0 && !ordinary(raw, v) {
		m.anywhere()
	}
	return m.apply()
}

// lacksCredentials tells whether the bytes are one whole packet in which no position is that of a credential.
func lacksCredentials(raw []byte) bool {
	n, used, err := Varint(tail(raw, 1))
	if err != nil || 1+used+n != len(raw) {
		return false
	}
	t := Type(raw[0] >> 4)
	return t != CONNECT && t != CONNACK && t != AUTH && !bytes.HasPrefix(raw[1+used:], []byte(protocolName))
}

// ordinary tells whether the bytes are one well-formed packet that has no credentials.
func ordinary(raw []byte, v Version) bool {
	size, ok := FrameSize(raw)
	return ok && size == len(raw) && Type(raw[0]>>4) != CONNECT && receive(raw, v).Err == nil
}

// masker collects the edits that mask the secrets in some bytes.
type masker struct {
	raw     []byte
	secrets []string
	edits   []edit
	lengths []length
}

// edit replaces raw[from:to].
type edit struct {
	from, to int
	with     string
}

// length is a Remaining Length or Property Length.
type length struct {
	at      int
	telling bool // it counts credentials even if the bytes end before them
}

// at returns the position of a reader on the rest of the bytes.
func (m *masker) at(r *reader) int { return len(m.raw) - len(r.b) }

// packet masks the packet in raw[from:to]. Its fields are followed beyond to, since
// the Remaining Length may be too small.
func (m *masker) packet(from, to int, v Version) {
	r := &reader{b: m.raw[from+1:]}
	r.varint()
	remaining := length{at: from + 1}
	switch t := Type(m.raw[from] >> 4); {
	case t == CONNECT, t != PUBLISH && bytes.HasPrefix(r.b, []byte(protocolName)):
		remaining.telling = m.connect(r, to)
	case t == CONNACK && v == V5:
		r.take(2)
		m.properties(r)
	case t == AUTH && v == V5:
		r.take(1)
		m.properties(r)
		if r.err != nil || len(r.b) > 0 {
			m.search(from, to)
		}
	}
	m.lengths = append(m.lengths, remaining)
}

// connect masks a CONNECT and tells whether it has, or would go on with, credentials.
func (m *masker) connect(r *reader, to int) bool {
	const will, password, user, both = 0x04, 0x40, 0x80, 0xc0
	unknown := m.at(r) + len(protocolName) // from where a field may be an unannounced secret
	_, level := r.string(), r.byte()
	flags := r.byte()
	expected := len(m.secrets) > 0 && (r.err != nil || flags&both != 0)
	r.take(2)
	five := Version(level) == V5
	if five {
		m.properties(r)
	}
	payload := m.at(r)
	r.string()
	if flags&will != 0 {
		if five {
			m.properties(r)
		}
		r.string()
		r.string()
	}
	lost, lostAt := r.err != nil, m.at(r)
	for _, flag := range []byte{user, password} {
		if flags&flag != 0 && r.err == nil {
			m.field(r, len(m.raw))
		}
	}
	wellFormed := r.err == nil && m.at(r) == to
	if wellFormed && flags&both == both {
		return true
	}
	if wellFormed {
		unknown = payload
	}
	if !m.search(unknown, to) && lost && flags&both != 0 && lostAt < len(m.raw) {
		m.edits = append(m.edits, edit{lostAt, len(m.raw), mask})
	}
	return expected
}

// properties skips properties and masks the Authentication Data among them.
func (m *masker) properties(r *reader) {
	if r.err != nil || len(r.b) == 0 {
		return
	}
	at := m.at(r)
	n := r.varint()
	if r.err != nil {
		return
	}
	m.lengths = append(m.lengths, length{at: at})
	end := min(m.at(r)+n, len(m.raw))
	inner := &reader{b: r.b}
	for inner.err == nil && m.at(inner) < end {
		if PropertyID(inner.b[0]) == AuthenticationData {
			inner.byte()
			m.field(inner, end)
		} else {
			inner.property()
		}
	}
	r.take(n)
}

// field skips and masks a field with a two-byte length that should end before end.
func (m *masker) field(r *reader, end int) {
	from := m.at(r)
	announced := int(r.uint16())
	if r.err != nil {
		m.hide(from, len(m.raw), 0)
		return
	}
	has := min(announced, max(0, end-m.at(r)))
	for _, s := range m.secrets {
		if len(s) > has && bytes.HasPrefix(r.b, []byte(s)) {
			has = len(s)
		}
	}
	m.hide(from, from+2+has, announced)
	r.take(announced)
}

// hide masks the field in raw[from:to], which begins with its length.
func (m *masker) hide(from, to, announced int) {
	has := to - from - 2
	with := string([]byte{0, byte(len(mask) + cmp.Compare(announced, has))}) + mask
	switch {
	case has == -2, has == 0 && announced == 0:
		return
	case has <= 0:
		with = string([]byte{0, byte(len(mask))}[:to-from])
	}
	m.edits = append(m.edits, edit{from, to, with})
}

// search masks the fields after from whose value is a secret, and one that is cut off
// at to. It tells whether there was any.
func (m *masker) search(from, to int) bool {
	before := len(m.edits)
	for _, s := range m.secrets {
		field := AppendString(nil, s)
		for _, at := range occurrences(m.raw, field, from) {
			if !beginsConnect(m.raw[at:]) {
				m.hide(at, at+len(field), len(s))
			}
		}
	}
	for _, s := range m.secrets {
		field := AppendString(nil, s)
		for at := max(from, to-len(field)+1); at <= to-2; at++ {
			follows := func(e edit) bool { return e.to == at }
			if bytes.HasPrefix(field, m.raw[at:to]) && (at < to-2 || slices.ContainsFunc(m.edits, follows)) {
				m.hide(at, to, len(s))
				break
			}
		}
	}
	return len(m.edits) > before
}

// beginsConnect tells a Protocol Name from the password "MQTT".
func beginsConnect(b []byte) bool {
	rest, ok := bytes.CutPrefix(b, []byte(protocolName))
	return ok && len(rest) > 0 && (Version(rest[0]) == V311 || Version(rest[0]) == V5)
}

// anywhere masks secrets in bytes that need not look like a CONNECT.
func (m *masker) anywhere() {
	if at := bytes.Index(m.raw, []byte(protocolName)); at >= 0 && Type(m.raw[0]>>4) != CONNECT {
		m.search(at+len(protocolName), len(m.raw))
	}
	for _, s := range m.secrets {
		if !distinctive(s) {
			continue
		}
		for _, at := range occurrences(m.raw, []byte(s), 0) {
			if bytes.HasSuffix(m.raw[:at+len(s)], AppendString(nil, s)) {
				m.hide(at-2, at+len(s), len(s))
			} else {
				m.edits = append(m.edits, edit{at, at + len(s), mask})
			}
		}
	}
}

// occurrences returns where sub begins in b, from a position on.
func occurrences(b, sub []byte, from int) (found []int) {
	for from <= len(b) {
		i := bytes.Index(b[from:], sub)
		if i < 0 {
			break
		}
		found = append(found, from+i)
		from += i + len(sub)
	}
	return found
}

// apply returns the bytes with all edits made, and the lengths made to fit.
func (m *masker) apply() []byte {
	m.merge()
	// The length inside of another one comes later, and may change its own size.
	slices.SortFunc(m.lengths, func(a, b length) int { return b.at - a.at })
	for _, l := range m.lengths {
		m.fit(l)
	}
	if len(m.edits) == 0 {
		return m.raw
	}
	var shown []byte
	done := 0
	for _, e := range m.edits {
		shown = append(append(shown, m.raw[done:e.from]...), e.with...)
		done = e.to
	}
	return append(shown, m.raw[done:]...)
}

// merge sorts the edits and joins those that overlap.
func (m *masker) merge() {
	slices.SortStableFunc(m.edits, func(a, b edit) int { return a.from - b.from })
	var merged []edit
	for _, e := range m.edits {
		if last := len(merged) - 1; last >= 0 && e.from < merged[last].to {
			merged[last].to = max(merged[last].to, e.to)
		} else {
			merged = append(merged, e)
		}
	}
	m.edits = merged
}

// fit adds the edit that makes a length count what is shown.
func (m *masker) fit(l length) {
	const beyondCredentials = 1 << 18 // more than any credentials add up to
	if len(m.edits) == 0 && !l.telling {
		return
	}
	n, used, _ := Varint(m.raw[l.at:])
	from, to := l.at+used, l.at+used+n
	if slices.ContainsFunc(m.edits, func(e edit) bool { return e.from < from && e.to > l.at }) {
		return // it is masked itself
	}
	shown := m.moved(min(to, len(m.raw))) - m.moved(from)
	if to > len(m.raw) {
		masks := slices.ContainsFunc(m.edits, func(e edit) bool { return e.from >= from })
		if !masks && !l.telling || n >= beyondCredentials {
			return
		}
		shown++
	}
	with := AppendVarint(nil, shown)
	if used > varintSize(n) {
		with[len(with)-1] |= 0x80
		with = append(with, 0)
	}
	if !bytes.Equal(with, m.raw[l.at:from]) {
		m.edits = append(m.edits, edit{l.at, from, string(with)})
		m.merge()
	}
}

// moved returns where a position is once the edits are made.
func (m *masker) moved(at int) int {
	moved := at
	for _, e := range m.edits {
		switch {
		case e.to <= at:
			moved += len(e.with) - (e.to - e.from)
		case e.from < at:
			moved += min(at-e.from, len(e.with)-1) - (at - e.from)
		}
	}
	return moved
}
