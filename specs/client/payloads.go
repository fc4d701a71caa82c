package client

import (
	"fmt"
	"math/rand/v2"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	judge "github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var (
	readsShort = judge.Must("fails-on-short-payload", "MQTT-4.3.2-2", "MQTT-4.3.2-4")
	// A client that has no room for a message may close the connection. To go on without an answer blocks the
	// server's queue, but a small device may have no other choice.
	answersLong = judge.Should("ignores-long-message", "MQTT-4.5.0-2", "MQTT-4.5.0-2")
)

// payloads has the client echo messages of unusual sizes. The judge compares each echo with its message.
func payloads(c suite) {
	echo := needs(testserver.Receives(1), testserver.NeedsEcho)
	It("passes on payloads of 0, 1 and 2 bytes unchanged", c.id("3.3.3/short-payloads"),
		c.cites(judge.IntactPayload), echo, c.play(echoShortPayloads))
	It("passes on binary payloads of up to 70,000 bytes unchanged", c.id("3.3.3/long-payloads"),
		c.cites(judge.IntactPayload), c.watches(answersLong), echo, provoking, c.play(echoLongPayloads))
}

func echoShortPayloads(s *server) {
	const expected = "the application gets a message with a payload of any length"
	s.Connect()
	s.Sync()
	s.MustTolerate(readsShort, expected)
	for _, payload := range []string{"1", "12", "\x00", "\xff\x00", ""} {
		m := s.NewMessage(1)
		m.Payload = payload
		delivery := s.Send(m)
		s.AcknowledgedUnder(readsShort, delivery)
		if !isEchoed(s, delivery) {
			s.Sync()
			needEcho(s, readsShort.InDoubt(), expected, delivery)
		}
	}
}

func echoLongPayloads(s *server) {
	s.Connect()
	s.Sync()
	for _, size := range []int{100, 300, 5_000, 70_000} {
		m := binaryMessage(s, 1, size)
		if !s.Fits(m) {
			return
		}
		delivery := s.Send(m)
		echoed := isEchoed(s, delivery)
		_, acknowledged := s.Await(delivery, s.Timeout, testserver.Acknowledges(wire.PUBACK, delivery))
		if !acknowledged && s.Connected() {
			s.Violate(s.Missing(answersLong, "the client acknowledges a long message, or closes the connection",
				testserver.AckDebt(delivery).Packet, s.Timeout, delivery))
		}
		s.Settle()
		if !echoed || !s.Connected() {
			s.Observe("3.3.3", "payload-limit", fmt.Sprint(size), fmt.Sprintf("The client does not echo %d bytes.", size))
			return
		}
	}
}

// binaryMessage returns a message of a size whose bytes take all values, and do not repeat in a pattern.
func binaryMessage(s *server, qos byte, size int) wire.Publish {
	m := s.NewMessage(qos)
	noise := make([]byte, size-len(m.Payload))
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise) // it never fails
	m.Payload += "\x00" + string(noise[1:])
	return m
}

// isEchoed waits for the echo of the latest delivery, whether or not its payload is intact.
func isEchoed(s *server, delivery event) bool {
	topic := judge.EchoTopic(testserver.Message(delivery).Topic)
	_, ok := s.Await(delivery, s.Timeout, func(e event) bool {
		m := testserver.Message(e)
		return testserver.Carries(delivery)(e) || topic != "" && m.Topic == topic && !m.Dup
	})
	return ok
}

// needEcho ends the check with a violation unless a delivery is echoed. A later message must have been echoed.
func needEcho(s *server, r rule, expected string, delivery event, causes ...event) {
	if _, echoed := s.Await(delivery, s.Timeout, testserver.Carries(delivery)); !echoed {
		s.NeedConnection()
		s.Violate(s.Missing(r, expected, testserver.TheEcho, s.Timeout, append(causes, delivery)...))
	}
}
