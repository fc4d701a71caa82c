package peer

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestEachAcknowledgementIsHeldOnceAndInOrder(t *testing.T) {
	var held Held
	for _, p := range []wire.Packet{
		wire.Publish{}, wire.Publish{QoS: 2, ID: 7}, wire.Publish{QoS: 1, ID: 8}, wire.Publish{QoS: 2, ID: 7, Dup: true},
		wire.Publish{QoS: 3, ID: 9}, wire.Ack{Type: wire.PUBACK, ID: 1}, wire.Ack{Type: wire.PUBREL, ID: 7}, wire.Pingresp{},
	} {
		if ack, due := Due(p); due {
			held.Add(ack)
		}
	}
	want := []wire.Ack{{Type: wire.PUBREC, ID: 7}, {Type: wire.PUBACK, ID: 8}, {Type: wire.PUBCOMP, ID: 7}}
	if got := held.Release(); !reflect.DeepEqual(got, want) || len(held) > 0 {
		t.Errorf("released %v and kept %v, want %v", got, held, want)
	}
}

func TestAPacketIdentifierIsNeverZero(t *testing.T) {
	last := uint16(65534)
	if got := []uint16{NextID(&last), NextID(&last), NextID(&last)}; !slices.Equal(got, []uint16{65535, 1, 2}) {
		t.Errorf("got %v", got)
	}
}

func TestPacketsAreFoundHoweverTheyAreSplit(t *testing.T) {
	want := [][]byte{wire.Bytes(wire.V5, Connect("id", 60, "user", nil)), wire.Bytes(wire.V5, wire.Pingreq{})}
	stream := append(bytes.Join(want, nil), 0x30)
	for size := 1; size <= len(stream); size++ {
		var tail Tail
		var got [][]byte
		for part := range slices.Chunk(stream, size) {
			got = append(got, tail.Follow(part)...)
		}
		if !reflect.DeepEqual(got, want) || len(tail) != 1 {
			t.Errorf("in parts of %d bytes: % x, and the tail % x", size, got, tail)
		}
	}
}
