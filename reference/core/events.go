package core

// ConnID names a network connection.
type ConnID uint64

// Event is something that happened outside.
type Event interface{ event() }

// Opened says that a network connection was made: an ordered, lossless stream
// of bytes in both directions.
type Opened struct {
	Conn ConnID
	// Listener is the address that the client came to.
	Listener string
	// Entropy are random bytes, from which the server makes Client Identifiers
	// and challenges.
	Entropy [16]byte
}

// Received says that bytes came on a connection. Their borders mean nothing.
type Received struct {
	Conn  ConnID
	Bytes []byte
}

// Closed says that the client, or the network, has ended a connection.
type Closed struct{ Conn ConnID }

// Pending says how many bytes of a connection wait to be written, whenever
// that changes much: to a client that reads slowly the server sends less, and
// one that does not read is cut off.
type Pending struct {
	Conn  ConnID
	Bytes int
}

// Tick says that time has passed: Deadline has been reached.
type Tick struct{}

// Shutdown says that the server is about to stop: every client is told, and
// disconnected. Wills stay unpublished; those of a durable server are published
// when it is restored.
type Shutdown struct{}

func (Opened) event()   {}
func (Received) event() {}
func (Closed) event()   {}
func (Pending) event()  {}
func (Tick) event()     {}
func (Shutdown) event() {}

// Output is something to be done outside: a Send or a Close.
type Output interface{ output() }

// Send asks for bytes to be written to a connection. Those of a Stream keep their
// order and may be overtaken by others; without one all do.
type Send struct {
	Conn   ConnID
	Bytes  []byte
	Stream string
}

// Close asks for a connection to be ended once what was sent is written.
type Close struct{ Conn ConnID }

func (Send) output()  {}
func (Close) output() {}
