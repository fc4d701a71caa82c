package reports

// subject is the kind of program that a result is about. Every format takes its words for that program from here.
// The methods are exported for the templates.
type subject int

const (
	aBroker subject = iota
	aClient
)

func (r Result) subject() subject {
	if r.Run.Role == ClientRole {
		return aClient
	}
	return aBroker
}

// IsClient tells whether a client was tested against the scripted server of mqttcheck.
func (s subject) IsClient() bool { return s == aClient }

func (s subject) either(ofBroker, ofClient string) string {
	if s.IsClient() {
		return ofClient
	}
	return ofBroker
}

// Noun names the program under test.
func (s subject) Noun() string { return s.either("broker", "client") }

// Heading is Noun with a capital letter.
func (s subject) Heading() string { return s.either("Broker", "Client") }

// Embedded names the reference program inside mqttcheck.
func (s subject) Embedded() string { return "the embedded reference " + s.Noun() }

// Server names the end of a connection that receives CONNECT.
func (s subject) Server() string { return s.either("broker", "server") }

// ServerHeading is Server with a capital letter.
func (s subject) ServerHeading() string { return s.either("Broker", "Server") }

// Greeting is the packet in which the program announces its properties.
func (s subject) Greeting() string { return s.either("CONNACK", "CONNECT") }

// Occurs says which kind of peer meets a fault. It returns "" if that is not known.
func (s subject) Occurs(p Peer) string {
	switch p {
	case conforming:
		return s.either("with conforming clients", "with a conforming server")
	case violating:
		return "only after " + s.either("a client", "the server") + " has violated the protocol"
	}
	return ""
}

// sends is the direction that the packets of the program have in a trace.
func (s subject) sends() string { return s.either("recv", "send") }

// unsupported heads the list of the features that the program lacks.
func (s subject) unsupported() string { return "Not supported by the " + s.Noun() }

// gone says why a run with Run.BrokerGone has ended, without a capital letter or a full stop.
func (s subject) gone() string { return s.either("the broker is gone", "the client did not connect") }
