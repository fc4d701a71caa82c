package wire

import "testing"

func TestARepeatedCodeIsCounted(t *testing.T) {
	codes := append(make([]byte, 14), 1, 0)
	const want = "SUBACK id 1, 0x00 Granted QoS 0 (14 times), 0x01 Granted QoS 1, 0x00 Granted QoS 0"
	if got := (Suback{ID: 1, Codes: codes}).String(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
