package probe

import (
	"encoding/binary"
	"testing"
)

// A broker that has read too far may take any byte of the filler for the start of a packet.
func TestTheFillerIsFewPacketsFromAnyOffset(t *testing.T) {
	payload := []byte(fillerPayload(fillerSize))
	for _, skipsReservedBodies := range []bool{true, false} {
		for offset := range len(fillerBlock) {
			packets := 0
			for at := offset; at < len(payload); packets++ {
				length, size := binary.Uvarint(payload[at+1:])
				if payload[at]>>4 == 0 && !skipsReservedBodies {
					length = 0
				}
				at += 1 + size + int(length)
			}
			if packets > 200 {
				t.Errorf("from offset %d the filler is %d packets (skipping bodies: %v)", offset, packets, skipsReservedBodies)
			}
		}
	}
}

func TestTheFillerCompletesAConnectFromAnyOffset(t *testing.T) {
	const fields = 5 // Client Identifier, Will Topic, Will Payload, User Name, Password
	payload := []byte(fillerPayload(fillerSize))
	for offset := range len(fillerBlock) {
		at := offset
		for range fields {
			if at += 2 + int(binary.BigEndian.Uint16(payload[at:])); at+2 > len(payload) {
				t.Fatalf("from offset %d a field reaches beyond the filler", offset)
			}
		}
	}
}
