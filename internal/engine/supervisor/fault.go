package supervisor

// State is how a broker fails a control round trip.
type State int

// The states, the worst first.
const (
	Dead       State = iota // nobody listens
	Stalled                 // no CONNACK arrives
	NotRouting              // it accepts the client and does not deliver
	Closing                 // it closes without CONNACK: it is full, or a proxy for a dead broker
	Refusing                // it refuses the CONNECT that it used to accept, or names a limit: it is full
	// Interrupted is a broker that serves, but has just closed an idle connection or refused a new connection.
	// It may have been restarted. Only [Broker.Look] returns this state.
	Interrupted
	// Untested says nothing of the broker: this machine had no port or file descriptor for the client.
	// [Broker.Look] waits until it has one.
	Untested
)

// Fault describes a broker that does not serve.
type Fault struct {
	State State
	Seen  string
	// Certain tells that the broker has died, even if it serves again by now. A refused connection does not
	// prove that: some systems refuse connections while the queue of a listener is full.
	Certain bool
	// MayRestart tells that a broker which seems full has also closed an idle connection, as in a restart behind
	// a proxy. A later [Broker.Look] reports how that has ended.
	MayRestart bool
	// Exit is set if the broker's process has ended.
	Exit *Exit
}

// Exit is the end of a broker that mqttcheck has started. Its texts contain no credentials.
type Exit struct {
	// Status is the exit code or the signal, in words. It is empty for a broker that ran in the background.
	Status string
	// Crashed tells that the signal reports a fault, as SIGSEGV does.
	Crashed bool
	// Site and Place are as in stack.Crash. Both are empty if the broker has printed no report.
	Site, Place string
	// Output is the report, or else the end of the broker's output.
	Output string
}

// Full tells whether the broker may only lack the capacity for another client.
func (f *Fault) Full() bool { return f.State == Closing || f.State == Refusing }
