package client

import (
	"strings"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	judge "github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var (
	readsSplit        = judge.Must("fails-on-split-packet", "MQTT-4.3.2-2", "2.1.4-split-and-joined-packets MQTT-4.3.2-4")
	readsJoined       = judge.Must("fails-on-joined-packets", "MQTT-4.3.2-2", "2.1.4-split-and-joined-packets MQTT-4.3.2-4")
	readsSplitFrames  = judge.Must("fails-on-split-packet", "MQTT-6.0.0-2", "MQTT-6.0.0-2")
	readsJoinedFrames = judge.Must("fails-on-joined-packets", "MQTT-6.0.0-2", "MQTT-6.0.0-2")
	// A small device may have a limit that MQTT 3.1.1 gives it no way to announce.
	readsLong = judge.Should("fails-on-long-packet", "2.2.3-remaining-length-large", "MQTT-4.3.2-4")
)

func framing(c suite) {
	receives := testserver.Receives(1)
	It("reads a packet that arrives byte by byte", c.id("2.1/split-packet"), c.cites(readsSplit),
		needs(receives, testserver.NeedsStream), c.play(readSplit(readsSplit)))
	It("reads packets that arrive together", c.id("2.1/joined-packets"), c.cites(readsJoined),
		needs(receives, testserver.NeedsStream), c.play(readJoined(readsJoined)))
	It("reads a packet that spans several WebSocket frames", c.id("6/split-packet"), c.cites(readsSplitFrames),
		needs(receives, testserver.NeedsWebSocket), c.play(readSplit(readsSplitFrames)))
	It("reads several packets in one WebSocket frame", c.id("6/joined-packets"), c.cites(readsJoinedFrames),
		needs(receives, testserver.NeedsWebSocket), c.play(readJoined(readsJoinedFrames)))

	It("reads a packet whose Remaining Length has two bytes", c.id("2.1/long-packet"), c.cites(readsLong), needs(receives),
		c.play(func(s *server) {
			s.Connect()
			s.Barrier()
			m := s.NewMessage(1)
			m.Payload += strings.Repeat(testserver.Padding, 128)
			if limit, ok := s.Asked().Properties.First(wire.MaximumPacketSize); ok && int(limit.Int) < len(m.Append(nil, s.Version)) {
				s.End(record.Unsupported, "the client's Maximum Packet Size is too small")
			}
			s.MustAccept(readsLong, "the client reads a Remaining Length of two bytes")
			s.AcknowledgedUnder(readsLong, s.Send(m))
		}))
}

func readSplit(r rule) func(*server) {
	return func(s *server) {
		s.Connect()
		s.Barrier()
		s.MustAccept(r, "the client reads a packet however it is split")
		s.AcknowledgedUnder(r, s.SendSplit(s.NewMessage(1)))
	}
}

func readJoined(r rule) func(*server) {
	return func(s *server) {
		s.Connect()
		s.Barrier()
		s.MustAccept(r, "the client reads each of several packets that arrive together")
		s.Note("the next three packets go out together")
		s.AcknowledgedUnder(r, s.SendJoined(s.NewMessage(0), s.NewMessage(0), s.NewMessage(1))[2])
	}
}
