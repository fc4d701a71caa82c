//go:build unix

package main

import (
	"bufio"
	"context"
	"fmt"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// durable is a broker with a folder for its data, in a process that is killed
// and started again.
type durable struct {
	t      *testing.T
	folder string
	cmd    *exec.Cmd
	url    string
}

func (b *durable) start() {
	b.t.Helper()
	b.cmd = program(b.t, "serve", "--listen", "127.0.0.1:0", "--data", b.folder)
	out, err := b.cmd.StdoutPipe()
	if err == nil {
		err = b.cmd.Start()
	}
	if err != nil {
		b.t.Fatal(err)
	}
	b.url = "mqtt://" + listeningOn(b.t, bufio.NewScanner(out))
}

func (b *durable) kill() {
	_ = b.cmd.Process.Signal(syscall.SIGKILL)
	_ = b.cmd.Wait()
}

func (b *durable) dial(connect wire.Connect) *wire.Conn {
	b.t.Helper()
	c, err := wire.Dial(context.Background(), wire.Address{URL: b.url}, wire.Options{Version: wire.V5})
	if err == nil {
		b.t.Cleanup(func() { _ = c.Close() })
		err = c.Send(connect)
	}
	if err != nil {
		b.t.Fatal(err)
	}
	return c
}

// lasting is a CONNECT of a Session that lasts.
func lasting(id string) wire.Connect {
	return wire.Connect{ClientID: id, Properties: wire.Properties{{ID: wire.SessionExpiryInterval, Int: 1000}}}
}

// takes returns the next packet of a connection; ok is false when none comes.
func takes(c *wire.Conn, wait time.Duration) (wire.Received, bool) {
	r, status := c.Take(time.Now().Add(wait), func(wire.Received) bool { return true })
	return r, status == wire.Got
}

// sender publishes numbered messages, the even ones at QoS 1 and the odd ones
// at QoS 2, and remembers what is open as a client should.
type sender struct {
	next int
	sent atomic.Int64 // next, for another goroutine
	open map[uint16]*opened
	ids  uint16
	lost error
}

type opened struct {
	publish  wire.Publish
	received bool // PUBREC came
}

// publishing sends until the connection ends or stop is closed, and then until
// nothing is open.
func (s *sender) publishing(c *wire.Conn, stop <-chan struct{}) {
	for id, o := range s.open {
		if o.received {
			_ = c.Send(wire.Ack{Type: wire.PUBREL, ID: id})
			continue
		}
		o.publish.Dup = true
		_ = c.Send(o.publish)
	}
	for {
		stopped := false
		select {
		case <-stop:
			stopped = true
		default:
		}
		if stopped && len(s.open) == 0 {
			return
		}
		for !stopped && len(s.open) < 20 {
			s.ids++
			p := wire.Publish{Topic: "t", QoS: byte(1 + s.next%2), ID: s.ids, Payload: fmt.Sprint(s.next)}
			s.next++
			s.sent.Add(1)
			s.open[p.ID] = &opened{publish: p}
			_ = c.Send(p)
		}
		r, ok := takes(c, time.Minute)
		if !ok {
			return
		}
		s.heed(c, r)
	}
}

func (s *sender) heed(c *wire.Conn, r wire.Received) {
	ack, ok := r.Packet.(wire.Ack)
	if !ok {
		return
	}
	o := s.open[ack.ID]
	switch {
	case ack.Type == wire.PUBCOMP:
		delete(s.open, ack.ID) // also with 0x92: the first PUBCOMP was lost
	case o == nil || ack.Code >= 0x80:
		s.lost = fmt.Errorf("%v for identifier %d with code %#x", ack.Type, ack.ID, ack.Code)
	case ack.Type == wire.PUBACK:
		delete(s.open, ack.ID)
	case ack.Type == wire.PUBREC:
		o.received = true
		_ = c.Send(wire.Ack{Type: wire.PUBREL, ID: ack.ID})
	}
}

// taker receives them, and counts.
type taker struct {
	open  map[uint16]bool
	count map[string]int
}

func (s *taker) receiving(c *wire.Conn, wait time.Duration) {
	for {
		r, ok := takes(c, wait)
		if !ok {
			return
		}
		switch p := r.Packet.(type) {
		case wire.Publish:
			if p.QoS < 2 || !s.open[p.ID] {
				s.count[p.Topic+" "+p.Payload]++
			}
			if p.QoS == 2 {
				s.open[p.ID] = true
				_ = c.Send(wire.Ack{Type: wire.PUBREC, ID: p.ID})
			} else if p.QoS == 1 {
				_ = c.Send(wire.Ack{Type: wire.PUBACK, ID: p.ID})
			}
		case wire.Ack:
			delete(s.open, p.ID)
			_ = c.Send(wire.Ack{Type: wire.PUBCOMP, ID: p.ID})
		}
	}
}

// This test kills the broker again and again in the middle of
// traffic: every message arrives, and none of QoS 2 twice.
func TestKilledBrokerLosesNothing_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	b := &durable{t: t, folder: t.TempDir()}
	b.start()
	s := &sender{open: map[uint16]*opened{}}
	r := &taker{open: map[uint16]bool{}, count: map[string]int{}}
	c := b.dial(lasting("taker"))
	_ = c.Send(wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: "t", QoS: 2}, {Filter: "will", QoS: 1}}})
	await(t, c, wire.SUBACK)
	_ = c.Close()
	kills := 6
	if testing.Short() {
		kills = 2
	}
	for round := range kills {
		will := lasting("dying")
		will.Will = &wire.Will{Topic: "will", Payload: fmt.Append(nil, round), QoS: 1}
		await(t, b.dial(will), wire.CONNACK)
		ended := make(chan struct{}, 2)
		stop := make(chan struct{})
		from, to := b.dial(lasting("sender")), b.dial(lasting("taker"))
		enough := s.sent.Load() + int64(40+37*round)
		go func() { s.publishing(from, stop); ended <- struct{}{} }()
		go func() { r.receiving(to, time.Minute); ended <- struct{}{} }()
		for deadline := time.Now().Add(time.Minute); s.sent.Load() < enough && time.Now().Before(deadline); {
			time.Sleep(time.Millisecond)
		}
		b.kill()
		<-ended
		<-ended
		b.start()
	}
	done := make(chan struct{})
	close(done)
	s.publishing(b.dial(lasting("sender")), done)
	last := b.dial(lasting("taker"))
	for tries := 0; tries == 0 || tries < 30 && len(r.count) < s.next+kills; tries++ {
		r.receiving(last, time.Second) // until all has come and a second has brought nothing more
	}
	if s.lost != nil || len(s.open) > 0 || s.next < 20*kills {
		t.Errorf("%d published, %d open; %v", s.next, len(s.open), s.lost)
	}
	for i := range s.next {
		if n := r.count[fmt.Sprint("t ", i)]; n == 0 || i%2 == 1 && n > 1 {
			t.Errorf("message %d at QoS %d came %d times", i, 1+i%2, n)
		}
	}
	for i := range kills {
		if r.count[fmt.Sprint("will ", i)] == 0 {
			t.Errorf("will %d was not published", i)
		}
	}
	t.Logf("%d messages, %d kills", s.next, kills)
	b.kill()
}

// The expiry of retained messages and Sessions keeps running while the broker is down.
func TestRetainedMessagesOutliveTheBroker_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	b := &durable{t: t, folder: t.TempDir()}
	b.start()
	published := time.Now()
	c := b.dial(lasting("publisher"))
	for _, p := range []struct {
		topic  string
		expiry uint32
	}{{"r/short", 1}, {"r/long", 100}, {"r/gone", 100}} {
		_ = c.Send(wire.Publish{Topic: p.topic, QoS: 1, ID: 1, Retain: true, Payload: "x", Properties: wire.Properties{{ID: wire.MessageExpiryInterval, Int: p.expiry}}})
	}
	_ = c.Send(wire.Publish{Topic: "r/gone", QoS: 1, ID: 2, Retain: true})
	for range 4 {
		await(t, c, wire.PUBACK)
	}
	brief := lasting("brief")
	brief.Properties[0].Int = 1
	d := b.dial(brief)
	if r, ok := takes(d, time.Minute); !ok || r.Type != wire.CONNACK {
		t.Fatal("no CONNACK")
	}
	b.kill()
	time.Sleep(2200 * time.Millisecond)
	b.start()
	if r, ok := takes(b.dial(brief), time.Minute); !ok || r.Packet.(wire.Connack).SessionPresent() {
		t.Error("a Session outlives its expiry")
	}
	c = b.dial(lasting("new"))
	_ = c.Send(wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: "r/#", QoS: 1}}})
	_ = c.Send(wire.Publish{Topic: "r/sentinel", QoS: 1, ID: 2})
	var got []string
	for {
		r, ok := takes(c, time.Minute)
		if !ok {
			t.Fatal("the sentinel did not arrive")
		}
		p, ok := r.Packet.(wire.Publish)
		if !ok {
			continue
		}
		if p.Topic == "r/sentinel" {
			break
		}
		got = append(got, p.Topic)
		least := 99 - int(time.Since(published).Seconds())
		if left := int(p.Properties[0].Int); left < least || left > 98 {
			t.Errorf("%d seconds are left, want %d to 98", left, least)
		}
	}
	if strings.Join(got, " ") != "r/long" {
		t.Errorf("retained: %q, want r/long", got)
	}
	b.kill()
}

func await(t *testing.T, c *wire.Conn, kind wire.Type) {
	t.Helper()
	if _, status := c.Take(time.Now().Add(time.Minute), func(r wire.Received) bool { return r.Type == kind }); status != wire.Got {
		t.Fatalf("no %s", kind)
	}
}
