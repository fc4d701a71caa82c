package defects

import (
	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// A way tells whether a delivery takes it; made once for each server, it may
// watch what becomes of deliveries.
type way func(r *server.Rules) func(d *server.Delivery) bool

func retainedPath(*server.Rules) func(*server.Delivery) bool {
	return func(d *server.Delivery) bool { return d.OnSubscribe }
}

func resentPath(*server.Rules) func(*server.Delivery) bool {
	return func(d *server.Delivery) bool { return d.Sent }
}

func sharedPath(*server.Rules) func(*server.Delivery) bool {
	return func(d *server.Delivery) bool { return d.Share != nil }
}

func queuedPath(r *server.Rules) func(*server.Delivery) bool {
	waited := map[*server.Delivery]bool{}
	r.StoresOffline = func(d *server.Delivery) bool {
		waited[d] = true
		return true
	}
	return func(d *server.Delivery) bool { return waited[d] }
}

func willPath(r *server.Rules) func(*server.Delivery) bool {
	will := leftAsWill(r)
	return func(d *server.Delivery) bool { return will(d.Message) }
}

// leftAsWill tells of messages whether their publisher has left a will on their topic.
func leftAsWill(r *server.Rules) func(m *server.Message) bool {
	left := map[[2]string]bool{}
	r.StoredWill = func(_ *server.Session, w *server.Will) *server.Will {
		left[[2]string{w.Message.Publisher, w.Message.Topic}] = true
		return w
	}
	return func(m *server.Message) bool { return left[[2]string{m.Publisher, m.Topic}] }
}

// along makes a defect of changing the PUBLISH of each delivery that takes a way.
func along(w way, change func(m *server.Message, p *packet.Publish)) func(*server.Rules) {
	return func(r *server.Rules) {
		takes := w(r)
		r.Formed = func(d *server.Delivery, p *packet.Publish) {
			if takes(d) {
				change(d.Message, p)
			}
		}
	}
}

// miscountedAlong makes a defect of taking what takes a way for some bytes larger than it is.
func miscountedAlong(w way, more int) func(*server.Rules) {
	return func(r *server.Rules) {
		wrong := map[packet.Packet]bool{}
		along(w, func(_ *server.Message, p *packet.Publish) { wrong[p] = true })(r)
		r.CountedSize = func(p packet.Packet, size int) int {
			if wrong[p] {
				return size + more
			}
			return size
		}
	}
}

// sentSo tells of messages whether the packet that brought them was of some kind.
func sentSo(r *server.Rules, is func(c *server.Conn, p packet.Packet) bool) func(m *server.Message) bool {
	last, so := false, map[*server.Message]bool{}
	r.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
		last = is(c, p)
		return p
	}
	r.Accepts = func(m *server.Message) bool {
		so[m], last = last, false // a will comes without a PUBLISH
		return true
	}
	return func(m *server.Message) bool { return so[m] }
}

// by311 is the way of messages that a client of MQTT 3.1.1 has published.
func by311(r *server.Rules) func(*server.Delivery) bool {
	old := sentSo(r, func(c *server.Conn, p packet.Packet) bool {
		_, ok := p.(*packet.Publish)
		return ok && !c.IsV5()
	})
	return func(d *server.Delivery) bool { return old(d.Message) }
}
