package probe

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// fillerSize is how many bytes are sent after a packet without an answer: some brokers read
// on until all its fields are there, and notice only then that its length is wrong.
const fillerSize = 1 << 16

// fillerBlock is repeated in the payload of the filler. A broker that reads its zeros as fields finds
// them empty, and soon has them all. A broker that reads them as packets and skips each would be busy
// with 32,768 packets, so the block ends with the header of a PUBLISH that takes in all the rest.
// The length of the block is odd, so that steps of two bytes meet every second header.
var fillerBlock = strings.Repeat("\x00", 122) + "\x30\x80\x80\x80\x02"

// filler returns the packet that follows one whose end the broker may not have seen. It keeps to the
// broker's Maximum Packet Size.
func (c *Client) filler() wire.Packet {
	const rest = 8 // of the packet
	topic := c.fillerTopic()
	room := int(c.Limit(wire.MaximumPacketSize, 2*fillerSize)) - len(topic) - rest
	return wire.Publish{Topic: topic, Payload: fillerPayload(max(0, min(fillerSize, room)))}
}

func fillerPayload(size int) string {
	return strings.Repeat(fillerBlock, size/len(fillerBlock)+1)[:size]
}

func (c *Client) fillerTopic() string { return c.b.TopicRoot() + c.b.RunID + "/filler" }
