package hazard

import "github.com/mqttcheck/mqttcheck/specs/wire"

// LastPacket returns the type of the last packet that a client sent, or 0. That is the fatal packet of a replay
// that has stopped at the crash.
func (e Exchange) LastPacket() wire.Type {
	last, _ := e.finalPackets()
	return last
}

// FirstUnanswered returns the type of the first packet after which the broker sent nothing more, or else that
// of the last packet. That is the likeliest fatal packet if the clients went on sending after the crash.
func (e Exchange) FirstUnanswered() wire.Type {
	last, unanswered := e.finalPackets()
	if unanswered == 0 {
		return last
	}
	return unanswered
}

// finalPackets ignores PINGREQ, which checks append to other packets as a barrier.
func (e Exchange) finalPackets() (last, unanswered wire.Type) {
	incomplete := map[int][]byte{} // by connection
	for _, s := range e.Steps {
		if s.Kind == wire.StepReceived {
			unanswered = 0
		}
		if s.Kind != wire.StepSent {
			continue
		}
		data := append(incomplete[s.Conn], s.Bytes...)
		for len(data) > 0 {
			if kind := wire.Type(data[0] >> 4); kind != wire.PINGREQ {
				last = kind
				if unanswered == 0 {
					unanswered = kind
				}
			}
			size, ok := wire.FrameSize(data)
			if !ok || size > len(data) {
				break
			}
			data = data[size:]
		}
		incomplete[s.Conn] = data
	}
	return last, unanswered
}
