package brokertest

import (
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Meter is a forwarder that records what a broker sees of its clients.
type Meter struct {
	URL string

	mu         sync.Mutex
	open, peak int
	visits     []*Visit
}

// Visit is one connection through a Meter.
type Visit struct {
	Opened  time.Time
	Greeted time.Time // when the client's first bytes arrived
	Sent    []byte    // by the client
	Got     []byte
}

// Metered returns a Meter in front of the broker at an mqtt:// URL.
func Metered(t testing.TB, url string) *Meter {
	t.Helper()
	m := new(Meter)
	m.URL = Listen(t, func(client net.Conn) {
		v := new(Visit)
		m.locked(func() {
			v.Opened, m.open, m.visits = time.Now(), m.open+1, append(m.visits, v)
			m.peak = max(m.peak, m.open)
		})
		defer m.locked(func() { m.open-- })
		Relay(t, url, io.TeeReader(client, tap{m, v, &v.Sent}), io.MultiWriter(tap{m, v, &v.Got}, client))
	})
	return m
}

func (m *Meter) locked(do func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	do()
}

type tap struct {
	m    *Meter
	v    *Visit
	into *[]byte
}

func (t tap) Write(b []byte) (int, error) {
	t.m.locked(func() {
		if *t.into = append(*t.into, b...); t.v.Greeted.IsZero() {
			t.v.Greeted = time.Now()
		}
	})
	return len(b), nil
}

// Peak returns the most connections that were open at a time.
func (m *Meter) Peak() (n int) {
	m.locked(func() { n = m.peak })
	return n
}

// Visits returns the connections in the order in which they were opened.
func (m *Meter) Visits() (list []Visit) {
	m.locked(func() {
		for _, v := range m.visits {
			list = append(list, *v)
		}
	})
	return list
}

// Rate returns the most connections that were opened within a second.
func (m *Meter) Rate() (most int) {
	visits := m.Visits()
	for first, last := 0, 0; last < len(visits); last++ {
		for visits[last].Opened.Sub(visits[first].Opened) > time.Second {
			first++
		}
		most = max(most, last-first+1)
	}
	return most
}

// Gap returns the shortest time between two connections of one Client Identifier, and whether
// there were any.
func (m *Meter) Gap() (shortest time.Duration, reused bool) {
	visits, last := m.Visits(), map[string]time.Time{}
	slices.SortFunc(visits, func(a, b Visit) int { return a.Greeted.Compare(b.Greeted) })
	for _, v := range visits {
		packets, _ := v.Packets(v.Sent)
		if len(packets) == 0 {
			continue
		}
		if connect, _ := packets[0].(wire.Connect); connect.ClientID != "" {
			if before, ok := last[connect.ClientID]; ok && (!reused || v.Greeted.Sub(before) < shortest) {
				shortest, reused = v.Greeted.Sub(before), true
			}
			last[connect.ClientID] = v.Greeted
		}
	}
	return shortest, reused
}

// Packets decodes Sent or Got as far as that goes, and tells whether it went to the end.
func (v Visit) Packets(stream []byte) (packets []wire.Packet, whole bool) {
	version := wire.V311
	if len(v.Sent) > 1 && strings.HasPrefix(string(wire.Body(v.Sent)), "\x00\x04MQTT\x05") {
		version = wire.V5
	}
	for len(stream) > 0 {
		size, ok := wire.FrameSize(stream)
		if !ok || size > len(stream) {
			return packets, false
		}
		p, err := wire.Parse(stream[0], wire.Body(stream[:size]), version)
		if err != nil {
			return packets, false
		}
		packets, stream = append(packets, p), stream[size:]
	}
	return packets, true
}

// Topics returns the Topic Names and Topic Filters in a packet of a client, without the group of
// a Shared Subscription. An empty one names no topic, and is left out.
func Topics(packet wire.Packet) (list []string) {
	var filters []string
	switch p := packet.(type) {
	case wire.Connect:
		if p.Will != nil {
			list = append(list, p.Will.Topic)
		}
	case wire.Publish:
		list = append(list, p.Topic)
	case wire.Subscribe:
		for _, s := range p.Subscriptions {
			filters = append(filters, s.Filter)
		}
	case wire.Unsubscribe:
		filters = p.Filters
	}
	for _, filter := range filters {
		if group, shared := strings.CutPrefix(filter+"/", "$share/"); shared {
			_, filter, _ = strings.Cut(strings.TrimSuffix(group, "/"), "/")
		}
		list = append(list, filter)
	}
	return slices.DeleteFunc(list, func(topic string) bool { return topic == "" })
}
