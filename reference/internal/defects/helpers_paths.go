package defects

import (
	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// A way tells whether a delivery takes it; made once for each server, it may
// watch what becomes of deliveries.
type way func(f *faults) func(d *server.Delivery) bool

func retainedPath(*faults) func(*server.Delivery) bool {
	return func(d *server.Delivery) bool { return d.OnSubscribe }
}

func resentPath(*faults) func(*server.Delivery) bool {
	return func(d *server.Delivery) bool { return d.Sent }
}

func sharedPath(*faults) func(*server.Delivery) bool {
	return func(d *server.Delivery) bool { return d.Share != nil }
}

func queuedPath(f *faults) func(*server.Delivery) bool {
	waited := map[*server.Delivery]bool{}
	f.DropsOffline = func(d *server.Delivery) bool {
		waited[d] = true
		return false
	}
	return func(d *server.Delivery) bool { return waited[d] }
}

func willPath(f *faults) func(*server.Delivery) bool {
	will := leftAsWill(f)
	return func(d *server.Delivery) bool { return will(d.Message) }
}

// leftAsWill tells of messages whether their publisher has left a will on their topic.
func leftAsWill(f *faults) func(m *server.Message) bool {
	left := map[[2]string]bool{}
	f.storedWill = func(_ *server.Session, w *server.Will) *server.Will {
		left[[2]string{w.Message.Publisher, w.Message.Topic}] = true
		return w
	}
	return func(m *server.Message) bool { return left[[2]string{m.Publisher, m.Topic}] }
}

// along makes a defect of changing the PUBLISH of each delivery that takes a way.
func along(w way, change func(m *server.Message, p *packet.Publish)) func(*faults) {
	return func(f *faults) {
		takes := w(f)
		f.Publication = func(_ *server.Server, d *server.Delivery, p *packet.Publish) {
			if takes(d) {
				change(d.Message, p)
			}
		}
	}
}

// miscountedAlong makes a defect of taking what takes a way for some bytes larger than it is.
func miscountedAlong(w way, more int) func(*faults) {
	return func(f *faults) {
		wrong := map[packet.Packet]bool{}
		along(w, func(_ *server.Message, p *packet.Publish) { wrong[p] = true })(f)
		f.CountedSize = func(p packet.Packet, size int) int {
			if wrong[p] {
				return size + more
			}
			return size
		}
	}
}

// sentSo tells of messages whether the packet that brought them was of some kind.
func sentSo(f *faults, is func(c *server.Conn, p packet.Packet) bool) func(m *server.Message) bool {
	last, so := false, map[*server.Message]bool{}
	f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
		last = is(c, p)
		return p
	}
	f.DropsMessage = func(m *server.Message) bool {
		so[m], last = last, false // a will comes without a PUBLISH
		return false
	}
	return func(m *server.Message) bool { return so[m] }
}

// by311 is the way of messages that a client of MQTT 3.1.1 has published.
func by311(f *faults) func(*server.Delivery) bool {
	old := sentSo(f, func(c *server.Conn, p packet.Packet) bool {
		_, ok := p.(*packet.Publish)
		return ok && !c.IsV5()
	})
	return func(d *server.Delivery) bool { return old(d.Message) }
}
