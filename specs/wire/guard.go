package wire

// A Guard decides what a connection may send. A write that it refuses neither reaches the
// broker nor the trace, and returns its error.
type Guard interface {
	// Check tells whether a write would be allowed. frames are those that carry the data, if
	// the caller has chosen them.
	Check(data []byte, frames []WSFrame) error
	// Sending is Check for a write that follows unless it is refused.
	Sending(data []byte, frames []WSFrame) error
	// Received is told each packet of the broker before anybody else can read it.
	Received(Packet)
}

// unguarded allows everything.
type unguarded struct{}

func (unguarded) Check([]byte, []WSFrame) error   { return nil }
func (unguarded) Sending([]byte, []WSFrame) error { return nil }
func (unguarded) Received(Packet)                 {}
