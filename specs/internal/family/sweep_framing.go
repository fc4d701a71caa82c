package family

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// converse has a new connection send each kind of packet, some of them in one write, and one
// with a Remaining Length of two bytes.
func (p *play) converse(c *client) {
	c.hello(p.stage.ConnectPacket(), nil)
	c.answered()
	c.subscribe(p.filter("a", 1))
	long := p.message("a", 1)
	long.Payload += strings.Repeat(".", 128)
	c.publish(long)
	c.publish(p.message("a", 0), p.message("a", 1))
	p.settle()
	c.request(wire.Pingreq{}, wire.Unsubscribe{Filters: []string{p.topic("a")}}, wire.Pingreq{})
}

// cut divides bytes after the first n, or before the last -n.
func cut(raw []byte, n int) (head, tail []byte) {
	if n < 0 {
		n += len(raw)
	}
	n = max(1, min(n, len(raw)-1))
	return raw[:n], raw[n:]
}

// cuts has a value and its words for each place at which a sweep divides what it writes.
func cuts(visit func(n int, value, words string)) {
	for n := 1; n <= 48; n++ {
		visit(n, strconv.Itoa(n), fmt.Sprintf("after byte %d", n))
	}
	for n := 1; n <= 4; n++ {
		visit(-n, "last-"+strconv.Itoa(n), fmt.Sprintf("%d from its end", n))
	}
}

// commonCut tells whether a cut is tried at the default depth.
func commonCut(n int) bool { return n <= 16 || n%4 == 0 }

// splitPause lets a server read the first part of a write by itself.
const splitPause = 2 * time.Millisecond

// segments are packets that do not end where TCP segments do.
func segments() (list []row) {
	subject := keys{v5: "2.1.4-split-and-joined-packets"}
	cuts(func(n int, value, words string) {
		list = append(list, newRow("split", value, "each write split "+words, func(p *play) {
			c := p.dial("client", p.v)
			c.write = func(raw []byte) {
				head, tail := cut(raw, n)
				c.SendBytes(head)
				time.Sleep(splitPause)
				c.SendBytes(tail)
			}
			p.converse(c)
		}).about(subject).deepIf(!commonCut(n)))
	})
	for _, n := range []int{2, 10, 40} {
		list = append(list, newRow("joined", strconv.Itoa(n), fmt.Sprintf("%d requests in one write", n), func(p *play) {
			var packets []wire.Packet
			for i := range n {
				packets = append(packets, []wire.Packet{
					wire.Pingreq{}, wire.Unsubscribe{Filters: []string{p.topic("none")}}, p.message("none", 0),
				}[i%3])
			}
			p.connect("client").request(packets...)
		}).about(subject))
	}
	return list
}

// frameBoundaries are packets in several WebSocket messages, and messages of several packets [section 6].
func frameBoundaries() (list []row) {
	add := func(group, value, words string, divide func(raw []byte) [][]byte) {
		list = append(list, newRow(group, value, words, func(p *play) {
			c := p.dial("client", p.v)
			c.write = func(raw []byte) {
				var frames []wire.WSFrame
				for _, part := range divide(raw) {
					frames = append(frames, wire.WSFrame{Op: wire.OpBinary, Payload: part})
				}
				c.SendFrames(frames...)
			}
			p.converse(c)
		}).about(both("MQTT-6.0.0-2")))
	}
	add("joined", "", "several packets in one frame", func(raw []byte) [][]byte { return [][]byte{raw} })
	cuts(func(n int, value, words string) {
		add("split", value, "each write in two frames, split "+words, func(raw []byte) [][]byte {
			head, tail := cut(raw, n)
			return [][]byte{head, tail}
		})
		list[len(list)-1].deep = !commonCut(n)
	})
	for _, n := range []int{1, 2, 3, 5, 125, 126, 127} {
		add("size", strconv.Itoa(n), fmt.Sprintf("frames of at most %d bytes", n), func(raw []byte) [][]byte { return slices.Collect(slices.Chunk(raw, n)) })
	}
	// The server's own frames have a longer header from 126 bytes on.
	for _, n := range around(2, 126) {
		list = append(list, newRow("delivery", strconv.Itoa(n), fmt.Sprintf("a delivery of %d bytes", n), func(p *play) {
			c, m := p.connect("subscriber"), p.message("a", 1)
			m.Payload += strings.Repeat(".", max(0, n-len(m.Append(nil, p.v))))
			c.subscribe(p.filter("a", 1))
			publisher := p.connect("publisher")
			publisher.publish(m) // in a frame of its own: other rows are about several in one
			publisher.publish(p.message("a", 1))
		}))
	}
	return list
}
