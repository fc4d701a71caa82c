package client

import (
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	judge "github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var (
	pings               = judge.Must("no-ping", "MQTT-3.1.2-23", "MQTT-3.1.2-20")
	pingsWhileReceiving = judge.Must("no-ping-while-receiving", "MQTT-3.1.2-23", "MQTT-3.1.2-20")
	pingsPromptly       = judge.Should("late-ping", "MQTT-3.1.2-23", "MQTT-3.1.2-20")
	usesServerKeepAlive = judge.Must("ignores-server-keep-alive", "", "MQTT-3.1.2-21 MQTT-3.2.2-21")
)

// Keep Alive values in seconds. Some libraries accept none below the short one, and the checks wait for none above
// the longest.
const (
	shortKeepAlive   = 5
	longestKeepAlive = 120
)

// timerSlack is how late a ping may be without any verdict: the timers of libraries are coarse, and a busy machine
// delays them.
const timerSlack = 2 * time.Second

func keepAlive(c suite) {
	stays := needs(testserver.NeedsStay)
	It("sends PINGREQ when it has nothing else to send", c.id("3.1.2/keep-alive"), c.cites(pings), stays, timing,
		c.play(func(s *server) {
			seconds, connect := connectWithKeepAlive(s)
			pingsInTime(s, pings, seconds, connect)
			if seconds <= 2*shortKeepAlive { // some timers fire only once
				pingsInTime(s, pings, seconds, connect)
			}
		}))

	It("sends PINGREQ while it only receives", c.id("3.1.2/keep-alive-while-receiving"), c.cites(pingsWhileReceiving),
		needs(testserver.Receives(0)), timing, c.play(pingWhileReceiving))

	if !c.v5() {
		return
	}
	It("uses the Server Keep Alive in place of its own", c.id("3.2.2/server-keep-alive"), c.cites(usesServerKeepAlive),
		stays, timing,
		c.play(pingsAsTold))

	It("uses the Server Keep Alive of its latest connection", c.id("3.2.2/server-keep-alive-on-reconnect"),
		c.cites(usesServerKeepAlive), stays, needs(testserver.NeedsReconnect), timing, c.play(func(s *server) {
			s.Connect(number(wire.ServerKeepAlive, longestKeepAlive))
			s.Cut()
			pingsAsTold(s)
		}))

	It("sends PINGREQ while its send quota is used up", c.id("4.9/ping-without-quota"), c.cites(answersWithoutQuota),
		needs(testserver.Echoes(1)), timing, c.play(func(s *server) {
			seconds, connect := connectWithKeepAlive(s, receiveMaximum(1))
			s.Hold(wire.PUBLISH)
			s.Offer(1, 1)
			debt := pingDebt(s, answersWithoutQuota, seconds, connect)
			debt.Match = testserver.Is(wire.PINGREQ)
			delayedByQuota(s, debt)
		}))
}

// pingsAsTold accepts a connection with a short Server Keep Alive.
func pingsAsTold(s *server) {
	connect := s.Accept()
	if own := s.Asked().KeepAlive; own != 0 && own <= 2*shortKeepAlive {
		s.End(record.Skip, "it needs a client whose own Keep Alive is 0 or above %d seconds", 2*shortKeepAlive)
	}
	connack := s.Admit(s.Resumes(), number(wire.ServerKeepAlive, shortKeepAlive))
	s.Ready()
	pingsInTime(s, usesServerKeepAlive, shortKeepAlive, connect, connack)
}

// connectWithKeepAlive connects a client that is told a short Keep Alive. It returns the one that the client has
// chosen, and its CONNECT.
func connectWithKeepAlive(s *server, properties ...wire.Property) (seconds int, connect event) {
	s.KeepAlive = shortKeepAlive
	connect = s.Accept()
	seconds = int(s.Asked().KeepAlive)
	s.Admit(s.Resumes(), properties...)
	switch {
	case seconds == 0:
		s.End(record.Unsupported, "the client connects with Keep Alive 0")
	case seconds > longestKeepAlive, seconds > 2*shortKeepAlive && !s.Device():
		s.End(record.Skip, "the client's Keep Alive of %d seconds is too long to wait for: use {keepalive} in the command, "+
			"or at most %d seconds on a device", seconds, longestKeepAlive)
	}
	s.Ready()
	return seconds, connect
}

// pingDebt returns the duty to send some packet after the latest one, which is its last trigger.
func pingDebt(s *server, r rule, seconds int, triggers ...event) testserver.Debt {
	wait := time.Duration(seconds)*1500*time.Millisecond + timerSlack
	s.Say(fmt.Sprintf("PINGREQ, up to %s", wait.Round(time.Second)))
	sent := s.Sent(event{}, testserver.Is())
	return testserver.Debt{
		Rule: r, Expected: fmt.Sprintf("the client sends a packet within the Keep Alive of %d s", seconds),
		Packet: testserver.Awaited{Type: wire.PINGREQ}, Match: testserver.Is(),
		Triggers: append(triggers, sent[len(sent)-1]), Wait: wait, Timed: true,
	}
}

// pingsInTime waits for the client's next packet. It fails a client that a server would have disconnected, and warns
// of one that is late by less.
func pingsInTime(s *server, r rule, seconds int, triggers ...event) {
	debt := pingDebt(s, r, seconds, triggers...)
	packet := s.Collect(debt)
	silence := packet.At - debt.Triggers[len(triggers)].At
	late := testserver.Wrong(pingsPromptly, debt.Expected, fmt.Sprintf("it was silent for %.1f s", silence.Seconds()),
		packet, debt.Triggers...)
	late.Absence = true
	s.Otherwise(late).Expect(silence).To(BeNumerically("<=", time.Duration(seconds)*time.Second+timerSlack))
}

// pingWhileReceiving sends messages that need no answer and no echo. Only what the client sends restarts its timer.
func pingWhileReceiving(s *server) {
	seconds, connect := connectWithKeepAlive(s)
	debt := pingDebt(s, pingsWhileReceiving, seconds, connect)
	step := time.Duration(seconds) * time.Second / 5
	for waited := time.Duration(0); waited < debt.Wait; waited += step {
		m := s.NewMessage(0)
		m.Topic = testserver.OtherTopic
		if packet, ok := s.Await(debt.Triggers[1], min(step, debt.Wait-waited), debt.Match); ok {
			if s.IsEcho(packet) {
				s.End(record.Skip, "it needs an echo client that ignores topics outside in/#")
			}
			s.NeedConnection()
			return
		}
		s.Send(m)
	}
	missing := s.Missing(debt.Rule, debt.Expected, debt.Packet, debt.Wait, debt.Triggers...)
	// The control: the client pings once the messages stop. If it does not, that is another check's finding.
	if _, ok := s.Await(debt.Triggers[1], debt.Wait, testserver.Is(wire.PINGREQ)); !ok {
		s.NeedConnection()
		s.GiveUp("the client sent no PINGREQ, with or without messages from the server")
	}
	missing.Observed += "; it came once the server had stopped sending"
	s.Violate(missing)
}
