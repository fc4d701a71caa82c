package client_test

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference/client"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// A tour provokes a client in every way that a defect needs, and records what the client does.
type tour struct {
	*script
	log      strings.Builder
	echoes   []*packet.Publish // those of the current connection at QoS 1 and 2
	clientID string
}

var clientID = regexp.MustCompile(`echo[A-Z2-7]{12}`)

// listen records the client's packets for a time. It answers only SUBSCRIBE and PINGREQ.
func (r *tour) listen(d time.Duration) {
	_ = r.SetReadDeadline(time.Now().Add(d))
	for {
		first, body, err := r.frame()
		if err != nil {
			fmt.Fprintln(&r.log, r.bytesRead, "bytes; open:", errors.Is(err, os.ErrDeadlineExceeded))
			return
		}
		if id := string(clientID.Find(body)); id != "" && id != r.clientID {
			r.clientID = id
			fmt.Fprint(&r.log, "new identifier ")
		}
		fmt.Fprintf(&r.log, "%x %q\n", first, clientID.ReplaceAll(body, nil))
		p, _ := (&packet.Decoder{Version: r.version}).Decode(first, body)
		switch p := p.(type) {
		case *packet.Subscribe:
			r.send(&packet.Suback{ID: p.ID, Codes: make([]packet.ReasonCode, len(p.Subscriptions))})
		case *packet.Pingreq:
			r.send(&packet.Pingresp{})
		case *packet.Publish:
			if p.QoS > 0 {
				r.echoes = append(r.echoes, p)
			}
		}
	}
}

func (r *tour) say(packets ...packet.Packet) {
	r.send(packets...)
	r.listen(20 * time.Millisecond)
}

func (r *tour) sayBytes(b string) {
	_, _ = r.Write([]byte(b))
	r.listen(20 * time.Millisecond)
}

func (r *tour) accept(present bool, p packet.Properties) {
	r.reconnect()
	r.echoes = nil
	r.say(&packet.Connack{SessionPresent: present, Properties: p})
}

// answer sends the first acknowledgement of each echo.
func (r *tour) answer(code packet.ReasonCode) {
	var acks []packet.Packet
	for _, p := range r.echoes {
		acks = append(acks, &packet.Ack{Kind: packet.PUBACK + packet.Type(p.QoS-1), ID: p.ID, Code: code})
	}
	r.echoes = nil
	r.say(acks...)
}

func message(qos byte, id uint16, topic string) *packet.Publish {
	return &packet.Publish{QoS: qos, ID: id, Topic: topic, Payload: []byte{byte(id)}}
}

func pubrel(id uint16) *packet.Ack { return &packet.Ack{Kind: packet.PUBREL, ID: id} }

func ptr[T any](v T) *T { return &v }

func (r *tour) flows() {
	none := packet.Properties{}
	r.accept(false, none)
	r.say(message(0, 0, "in/\ufeff"), message(1, 1, "in/a"), message(1, 2, "in/a"), message(1, 3, "other"))
	r.say(message(2, 4, "in/a"), message(2, 5, "in/a"), message(2, 6, "in/a"))
	r.say(&packet.Publish{QoS: 1, ID: 1, Dup: true, Topic: "in/b", Payload: make([]byte, 200)})
	r.say(message(2, 4, "in/a"), pubrel(4), message(2, 4, "in/new"), pubrel(4), pubrel(99))
	expiring := packet.Properties{MessageExpiryInterval: ptr[uint32](1)}
	r.say(&packet.Publish{QoS: 2, ID: 7, Topic: "in/a", Properties: expiring})
	r.listen(5 * time.Second)
	r.say(pubrel(7))
	for range 8 {
		r.send(message(0, 0, "other"))
		r.listen(500 * time.Millisecond)
	}
	r.answer(packet.NoMatchingSubscribers)
	r.say(message(1, 10, "in/a"), message(1, 11, "in/b"), message(2, 12, "in/c"))
	r.accept(true, none)
	r.say(message(2, 5, "in/a"), pubrel(5), pubrel(12))
	r.accept(true, packet.Properties{ReceiveMaximum: ptr[uint16](1)})
	r.accept(false, none)
	r.say(message(2, 6, "in/new"), pubrel(6), message(1, 1, "in/a"))
	r.answer(packet.NotAuthorized)
	r.accept(true, none)
	r.sayBytes("\x30")
	r.sayBytes("\x04\x00\x01x\x00")
	r.sayBytes("\x30\x7f")
	r.accept(true, none)
	r.say(message(1, 1, "in/a"))
}

func (r *tour) limits() {
	r.accept(false, packet.Properties{ReceiveMaximum: ptr[uint16](1), ServerKeepAlive: ptr[uint16](1)})
	r.say(message(2, 1, "in/a"), message(1, 2, "in/a"), message(1, 3, "in/a"))
	r.listen(700 * time.Millisecond)
	r.answer(packet.NotAuthorized)
	r.answer(packet.Success)
	r.answer(packet.Success)
	r.say(message(2, 4, "in/a"), message(1, 5, "in/a"))
	r.answer(packet.Success)
	r.accept(false, packet.Properties{MaximumQoS: ptr[byte](1), RetainAvailable: ptr[byte](0)})
	r.say(&packet.Publish{QoS: 2, ID: 1, Retain: true, Topic: "in/a"})
	r.accept(false, packet.Properties{MaximumPacketSize: ptr[uint32](30)})
	r.say(message(1, 1, "in/"+strings.Repeat("a", 40)), message(2, 2, "in/a"), pubrel(2))
	r.answer(packet.Success)
	r.sayBytes("\x00\x00")
	for _, topic := range []string{"in/a", ""} {
		r.accept(false, packet.Properties{TopicAliasMaximum: ptr[uint16](2)})
		alias := packet.Properties{TopicAlias: ptr[uint16](1)}
		r.say(message(0, 0, "in/a"), &packet.Publish{Topic: topic, Properties: alias})
	}
}

func (r *tour) violations() {
	encode := func(p packet.Packet) string { return string(packet.Append(nil, r.version, p)) }
	suback := encode(&packet.Suback{ID: 99, Codes: []packet.ReasonCode{0}})
	for _, b := range []string{
		encode(message(3, 1, "in/a")), encode(message(1, 0, "in/a")), encode(message(0, 0, "in/+")),
		encode(message(0, 0, "in/\xff")), encode(message(0, 0, "in/\x00")),
		"\x60\x02\x00\x01", "\x91" + suback[1:], "\x00\x00", "\xe1\x00", "\xf1\x00", "\xe0\x00",
	} {
		r.accept(false, packet.Properties{})
		r.sayBytes(b)
	}
	r.reconnect()
	r.say(&packet.Connack{Code: packet.NotAuthorized})
}

// record returns what a client does on the whole tour.
func record(t *testing.T, c client.Config) (log string) {
	c.KeepAlive = 4
	virtual.Test(t, func(t *testing.T, n network.Network) {
		r := &tour{script: newScript(t, n, c)}
		if c.Version == packet.V5 {
			r.accept(true, packet.Properties{})
		}
		r.flows()
		r.limits()
		r.violations()
		log = r.log.String()
	})
	return log
}

// The suite proves that a defect violates its statements. This test shows that it has an effect.
func TestADefectShowsInItsVersionsOnly(t *testing.T) {
	for _, d := range client.Defects() {
		for name, version := range versions {
			declared := slices.ContainsFunc(d.Violates, func(key string) bool { return strings.HasPrefix(key, name+"/") })
			healthy := record(t, client.Config{Version: version, Policies: d.Policies})
			faulty := record(t, client.Config{Version: version, Policies: d.Policies, Defects: []string{d.Name}})
			if got, want := faulty != healthy, declared && !d.WebSocket; got != want {
				t.Errorf("%s in %s over TCP: changes the exchange: %t, want %t", d.Name, name, got, want)
			}
		}
	}
}
