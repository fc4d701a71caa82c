package client

import (
	"fmt"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	judge "github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The application may have stopped publishing.
var outlastsIdentifiers = judge.Should("stops-after-many-messages", "MQTT-2.3.1-2", "MQTT-2.2.1-3")

// longWait outlasts the timers of 30 seconds that libraries often have.
const longWait = 40 * time.Second

// endurance has the checks of --depth deep, which need much traffic or time.
func endurance(c suite) {
	started := needs(testserver.NeedsStart) // the load is too much for a device
	It("skips 0 and a Packet Identifier in flight when its identifiers wrap around", c.id("2.2/identifier-wrap-around"),
		c.cites(judge.UnusedID, judge.NonZeroID), needs(testserver.Echoes(1)), started, deep, timing, c.play(wrapAround))

	It("sends whole packets to a server that reads slowly", c.id("2.1/back-pressure"), c.cites(judge.IntactPayload),
		needs(testserver.NeedsEcho), started, deep, timing, c.play(backPressure))

	It("follows the rules of retransmission during a long wait for acknowledgements", c.id("4.4/long-wait"),
		c.watches(judge.DupOnResend), c.cites(judge.NoLiveResend), needs(testserver.Publishes(1), testserver.NeedsStay),
		deep, timing, c.play(waitLong))
}

// wrapAround leaves one echo unacknowledged, and has the client publish more messages than there are identifiers.
func wrapAround(s *server) {
	const count = 66_000
	unanswered := inFlight(s, 1)
	delivery := s.Send(s.NewMessage(1))
	echo, ok := s.Await(delivery, s.Timeout, testserver.Carries(delivery))
	if !ok {
		s.NeedConnection()
		s.End(record.Unsupported, "the client has only one message in flight at a time")
	}
	s.Answer(echo, 0)
	s.Acknowledged(delivery)
	echoed, odd := s.Repeat(delivery, unanswered, count)
	if odd.ID != 0 || echoed == count {
		return // the judge decides
	}
	// A client may wait for the identifier to become free, or give up on a server that does not acknowledge.
	stalled := s.Note("the client has stopped after %d echoes", echoed)
	s.NeedConnection()
	s.Release()
	s.Settle()
	next := s.Send(s.NewMessage(1))
	s.Collect(testserver.Debt{
		Rule: outlastsIdentifiers, Expected: "the client goes on publishing once all its Packet Identifiers are free",
		Packet: testserver.TheEcho, Match: testserver.Carries(next), Triggers: []event{stalled, next},
	})
}

// backPressure has the client echo more than the network holds. It may drop echoes or close the connection. If it
// drops the rest of a packet, the following bytes take its place, and the judge finds a wrong payload.
func backPressure(s *server) {
	const size, count, pause = 60_000, 120, 1500 * time.Millisecond
	s.Connect()
	control := binaryMessage(s, 0, size)
	if !s.Fits(control) || !isEchoed(s, s.Send(control)) {
		s.End(record.Unsupported, "the client does not echo a message of %d bytes", size)
	}
	var messages []wire.Publish
	for range count {
		messages = append(messages, binaryMessage(s, 0, size))
	}
	corrupt := func(e event) bool {
		sent := func(m wire.Publish) bool { return m.Payload == testserver.Message(e).Payload }
		return s.IsEcho(e) && !sent(control) && !slices.ContainsFunc(messages, sent)
	}
	began := s.Latest()
	burst, later := messages[:count-2], messages[count-2:]
	if s.SendUnread(burst, pause, corrupt) {
		return
	}
	s.Release()
	for _, m := range later {
		if _, found := s.Await(began, s.Timeout/2, corrupt); found || !s.Connected() {
			return
		}
		s.Send(m)
	}
	s.Await(began, s.Timeout, corrupt)
}

// waitLong withholds the acknowledgements of a message at each QoS. The client may give up and close the connection.
func waitLong(s *server) {
	s.KeepAlive = shortKeepAlive
	first := inFlight(s, 1)
	if s.Profile.EchoesAt[2] {
		s.Offer(2, 1)
	}
	s.Say(fmt.Sprintf("the end of a silence of %s", longWait))
	s.Watch(longWait)
	// A client may ping at any time, so even a flood is no violation.
	const usualPerInterval = 4
	interval := time.Duration(s.Asked().KeepAlive) * time.Second
	count := len(s.Sent(first, testserver.Is(wire.PINGREQ)))
	if interval > 0 && count > usualPerInterval*int(longWait/interval+1) {
		s.Observe("3.1.2.10", "ping-rate", "flood", "The client sends far more PINGREQ packets than its Keep Alive needs.")
	}
}
