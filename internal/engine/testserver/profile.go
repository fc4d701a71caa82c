package testserver

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/stack"
	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Profile is what a client does when all goes well, in one version.
type Profile struct {
	// Connected tells that the client has sent something in this version, and Usable that checks can run.
	Connected, Usable bool
	// OtherVersion says which version the client has asked for instead, or is "".
	OtherVersion string
	// Declined tells that the program has exited with the code for a version that its library lacks.
	Declined bool
	// Obstacle follows a sentence, and says why its connections came to nothing. It may be "".
	Obstacle string

	Stays         bool // it has kept its connection, and has shown that it reads
	Subscribes    bool
	Granted       byte // the QoS of its subscription
	CompletesQoS2 bool // in one direction at least
	Echoes        bool
	EchoesOnOut   bool    // the topic of its echo is that of the contract
	EchoesAt      [3]bool // by QoS: it republishes a message at the same QoS
	PublishesAt   [3]bool // by QoS: it publishes messages of its own
	Persistent    bool    // it asks for a Session that outlasts the connection
	Reconnects    bool
	AliasMaximum  uint32

	ReconnectDelay time.Duration
	Announced      map[string]string // the numbers in its CONNECT
}

// LacksVersion tells whether the client has shown that it does not offer the version. A crash does not show that.
func (p Profile) LacksVersion() bool { return p.OtherVersion != "" || p.Declined }

// Measure plays a plain connection, and leaves the profile in Host.Measured.
func (s *Server) Measure() {
	s.host.Measured = Profile{}
	p := &s.host.Measured
	s.firstConnection(p)
	p.announce(s.Asked())
	connack := s.Admit(s.Resumes())
	s.host.Awaiting("the client to subscribe or publish")
	if p.Subscribes = s.await(3*s.Timeout, s.subscribed); p.Subscribes {
		s.Pause()
		s.measureEcho(p)
	}
	for _, e := range s.Sent(connack, Is(wire.PUBLISH)) {
		if !s.IsEcho(e) {
			p.PublishesAt[Message(e).QoS] = true
		}
	}
	s.await(s.Timeout, s.idle)
	p.CompletesQoS2 = len(s.Sent(connack, Is(wire.PUBCOMP, wire.PUBREL))) > 0
	reads := p.Echoes || s.responds() // a sensor may have gone to sleep after its first packets
	alive := reads || len(s.Sent(connack, Is(wire.PUBLISH, wire.PUBACK, wire.PUBREC))) > 0
	p.Stays, p.Reconnects = s.Connected() && reads, s.Device() // the user of a device can reconnect it
	if p.Usable = s.Device() || alive; !p.Usable {
		if s.Connected() {
			s.hung(connack, "the client connected, but then sent no message and acknowledged none: it seems to hang")
		}
		s.Exits()
		s.GiveUp("the client connected, but closed the connection before it had sent or acknowledged a message")
	}
	if s.Device() {
		return
	}
	if p.Stays {
		s.measureReconnection(p)
	} else {
		s.Exits()
	}
	if !p.Echoes {
		s.GiveUp("%s", p.withoutEcho())
	}
	if !p.Reconnects {
		s.GiveUp("the client did not reconnect after the connection had ended")
	}
}

// firstConnection accepts the client, unless it speaks another version.
func (s *Server) firstConnection(p *Profile) {
	defer func() { p.Obstacle = s.obstacle() }()
	a, ok := s.arrive(s.StartTimeout)
	switch level := a.level(); {
	case !ok && s.exited():
		crashed := len(stack.LastWords(s.program.Output(), false)) > 0 // a Go program that panics has the same code
		p.Declined = s.program.ExitCode() == 2 && !crashed
		s.GiveUp("the client did not connect%s", s.obstacle())
	case !ok:
		s.GiveUp("the client did not connect within %s%s", s.StartTimeout, s.obstacle())
	case level == 0 || level == s.Version:
		p.Connected = true
		s.adopt(a)
	case s.Device() && !slices.Contains(s.Versions, level): // it may fall back to a version of the run
		s.refuse(a)
		s.Accept()
		p.Connected = true
	default:
		if s.Device() {
			s.peer.waiting = &a
		} else {
			s.refuse(a)
		}
		p.OtherVersion = versionName(level)
		s.End(record.Unsupported, "it connects with %s", p.OtherVersion)
	}
}

func versionName(level wire.Version) string {
	if name, ok := map[wire.Version]string{3: "MQTT 3.1", wire.V311: "MQTT 3.1.1", wire.V5: "MQTT 5.0"}[level]; ok {
		return name
	}
	return fmt.Sprintf("Protocol Level %d", level)
}

func (p *Profile) announce(connect wire.Connect) {
	p.Persistent, p.AliasMaximum = clientjudge.Expiry(connect) > 0, connect.Properties.Number(wire.TopicAliasMaximum, 0)
	p.Announced = map[string]string{"Keep Alive": strconv.Itoa(int(connect.KeepAlive))}
	for _, id := range []wire.PropertyID{wire.SessionExpiryInterval, wire.ReceiveMaximum, wire.MaximumPacketSize,
		wire.TopicAliasMaximum} {
		if property, ok := connect.Properties.First(id); ok {
			p.Announced[id.String()] = strconv.Itoa(int(property.Int))
		}
	}
}

// measureEcho sends a message at each QoS. Missing acknowledgements are left to the checks.
func (s *Server) measureEcho(p *Profile) {
	p.Granted = s.granted()
	var deliveries []Event
	for qos := byte(0); qos <= p.Granted && s.Connected(); qos++ {
		delivery := s.write(s.NewMessage(qos))[0]
		s.Await(delivery, 2*s.Timeout, Carries(delivery))
		deliveries = append(deliveries, delivery)
	}
	for qos, delivery := range deliveries {
		for _, echo := range s.Echoes(delivery) {
			p.Echoes, p.EchoesAt[qos] = true, Message(echo).QoS == byte(qos)
			p.EchoesOnOut = Message(echo).Topic == clientjudge.EchoTopic(echoTopic)
		}
	}
}

func (s *Server) measureReconnection(p *Profile) {
	s.Cut()
	cut := time.Now()
	if a, ok := s.arrive(s.StartTimeout); ok {
		p.Reconnects, p.ReconnectDelay = true, time.Since(cut)
		a.conn.Close()
	}
}

// withoutEcho says how far a client got that has not echoed.
func (p Profile) withoutEcho() string {
	switch {
	case !p.Stays:
		return "the client closed its connection, or stopped reading, before it echoed a message"
	case !p.Subscribes:
		return "the client connected, but did not subscribe to " + echoFilter + ", as an echo client does"
	}
	return "the client subscribed, but did not republish a message on " + echoTopic + ", as an echo client does"
}
