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
			m, fits := longMessage(s, 128)
			if !fits {
				s.End(record.Unsupported, "the client's Maximum Packet Size is too small")
			}
			s.MustRead(readsLong, "the client reads a Remaining Length of two bytes")
			s.AcknowledgedUnder(readsLong, s.Send(m))
		}))

	It("writes each Remaining Length around the values where it gains a byte", c.id("2.1/own-remaining-length"),
		c.watches(judge.WholeFields, judge.ShortestForm), needs(testserver.NeedsEcho), c.play(writeLengths))
}

// longMessage returns a message at QoS 1, if the client takes that, with so many more bytes. It tells whether the
// client's Maximum Packet Size allows it.
func longMessage(s *server, more int) (m wire.Publish, fits bool) {
	m = s.NewMessage(min(1, s.Profile.Granted))
	m.Payload += strings.Repeat(testserver.Padding, max(more, 0))
	return m, s.Fits(m)
}

// writeLengths has the client echo messages of chosen sizes, for as long as it does so.
func writeLengths(s *server) {
	s.Connect()
	plain, _ := longMessage(s, 0)
	length := len(wire.Body(s.Echo(s.Send(plain)).Raw))
	for _, wanted := range []int{127, 128, 129, 16383, 16384} {
		m, fits := longMessage(s, wanted-length)
		if s.Settle(); !fits || !s.Connected() {
			return
		}
		delivery := s.Send(m)
		if _, echoed := s.Await(delivery, s.Timeout, testserver.Carries(delivery)); !echoed {
			return
		}
	}
}

func readSplit(r rule) func(*server) {
	return func(s *server) {
		s.Connect()
		s.Barrier()
		s.MustRead(r, "the client reads a packet however it is split")
		s.AcknowledgedUnder(r, s.SendSplit(s.NewMessage(1)))

		// A Remaining Length of two bytes can be split too, if the client reads one that is not.
		whole, fits := longMessage(s, 128)
		if s.Settle(); !fits {
			return
		}
		if handles(s, s.Send(whole)) {
			split, _ := longMessage(s, 127) // its number may have a digit more
			s.AcknowledgedUnder(r, s.SendSplit(split))
		}
	}
}

// handles tells whether the client acknowledges a QoS 1 message and stays connected. A small client may close the
// connection when the message, or its echo, does not fit a buffer.
func handles(s *server, control event) bool {
	_, acknowledged := s.Await(control, s.Timeout, testserver.Acknowledges(wire.PUBACK, control))
	if acknowledged && s.Profile.Echoes {
		s.Await(control, s.Timeout, testserver.Carries(control))
	}
	s.Settle()
	return acknowledged && s.Connected()
}

func readJoined(r rule) func(*server) {
	return func(s *server) {
		s.Connect()
		s.Barrier()
		s.MustRead(r, "the client reads each of several packets that arrive together")
		s.Note("the next three packets go out together")
		s.AcknowledgedUnder(r, s.SendJoined(s.NewMessage(0), s.NewMessage(0), s.NewMessage(1))[2])
	}
}
