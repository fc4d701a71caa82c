package grammar

import (
	"math"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// PacketIdentifiers are those at which a byte or a sign changes.
var PacketIdentifiers = []uint16{0x007f, 0x0080, 0x00ff, 0x0100, 0x7fff, 0x8000, 0xff00, 0xffff}

// SubscriptionIdentifiers are those at which the length changes, or a usual integer is full.
var SubscriptionIdentifiers = []uint32{127, 128, 255, 256, 16_383, 16_384, 65_535, 65_536, 2_097_151, 2_097_152, 268_435_455}

// FilterCounts include those at which the Remaining Length of SUBACK and UNSUBACK needs two bytes.
var FilterCounts = []int{2, 3, 4, 5, 8, 9, 16, 17, 33, 65, 125, 126}

// LargeSeconds overflow 16 or 32 bits, signed or not, as seconds or as milliseconds.
var LargeSeconds = []uint32{1 << 16, math.MaxInt32/1000 + 1, math.MaxUint32/1000 + 1, math.MaxInt32, math.MaxInt32 + 1, math.MaxUint32 - 1}

// LargeKeepAlives overflow 16 bits if they are signed or, from 43,691 on, multiplied by one and a half.
var LargeKeepAlives = []uint16{math.MaxInt16 + 1, 43691, math.MaxUint16}

// WrappingKeepAlives become one or two seconds in 8 or 16 bits: as they are, multiplied by one
// and a half, or in milliseconds.
var WrappingKeepAlives = []uint16{45, 66, 172, 257, 43692}

// Values are some values of a property.
type Values struct {
	ID     wire.PropertyID
	Values []uint32
}

// LargeLimits are limits in CONNECT that a server may take for negative or small.
var LargeLimits = []Values{
	{wire.ReceiveMaximum, []uint32{256, 0x8000, math.MaxUint16}},
	{wire.TopicAliasMaximum, []uint32{256, 0x8000, math.MaxUint16}},
	{wire.MaximumPacketSize, []uint32{0x1_0000, 0x1000_0004, 0x8000_0000, math.MaxUint32}},
}
