package ledger

import (
	"strconv"
	"strings"
)

// filler gives payloads their different lengths.
const filler = " abcdefghijklmnopqrstuvwxyz0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ"

// payload returns "STREAM#NUMBER CHECKSUM FILLER". The checksum covers the Topic Name, so
// that no other topic or run has the same payload.
func (t *Topic) payload(id ID) string {
	b := make([]byte, 0, 32+len(filler))
	b = strconv.AppendInt(b, int64(id.Stream), 10)
	b = strconv.AppendUint(append(b, '#'), id.N, 10)
	sum := checksum(t.salt, b)
	b = strconv.AppendUint(append(b, ' '), uint64(sum), 36)
	return string(append(b, filler[:sum%uint32(len(filler))]...))
}

// claimed returns the published message that a payload begins like.
func (t *Topic) claimed(payload string) (ID, bool) {
	head, _, _ := strings.Cut(payload, " ")
	first, second, _ := strings.Cut(head, "#")
	stream, badStream := strconv.ParseUint(first, 10, 16)
	n, badNumber := strconv.ParseUint(second, 10, 64)
	if badStream != nil || badNumber != nil || int(stream) >= len(t.streams) || n == 0 || n >= t.streams[stream].next {
		return ID{}, false
	}
	return ID{int(stream), n}, true
}

// checksum is FNV-1a.
func checksum[T string | []byte](seed uint32, text T) uint32 {
	sum := seed ^ 2166136261
	for i := range len(text) {
		sum = (sum ^ uint32(text[i])) * 16777619
	}
	return sum
}

// Published reports whether a payload is that of a message of the topic.
func (t *Topic) Published(payload string) bool {
	id, ok := t.claimed(payload)
	return ok && payload == t.payload(id)
}
