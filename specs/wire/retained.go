package wire

import "time"

// admit returns when a write may be made, or says why it must not be.
func (c *Conn) admit(data []byte, frames []WSFrame) error {
	if c.retainRate != nil {
		if n := retainedIn(data); n > 0 {
			time.Sleep(c.retainRate.Reserve(n))
		}
	}
	return c.guard.Sending(data, frames)
}

// retainedIn counts the messages and wills with RETAIN among the whole packets at the beginning of a write.
func retainedIn(data []byte) (n int) {
	const (
		retain      = 0x01
		willRetain  = 0x20
		flagsOffset = len("\x00\x04MQTT\x05")
	)
	for {
		size, ok := FrameSize(data)
		if !ok || size > len(data) {
			return n
		}
		kind, body := Type(data[0]>>4), Body(data[:size])
		retainedMessage := kind == PUBLISH && data[0]&retain != 0
		retainedWill := kind == CONNECT && len(body) > flagsOffset && body[flagsOffset]&willRetain != 0
		if retainedMessage || retainedWill {
			n++
		}
		data = data[size:]
	}
}
