package wire

import (
	"bufio"
	"bytes"
	"testing"
)

func TestAStreamChecksEndlesslyInBoundedMemory(t *testing.T) {
	const packets = 20 * maxRemembered
	var in []byte
	in = Connack{}.Append(in, V5)
	for i := range packets {
		in = Publish{Topic: "t", QoS: 1, ID: uint16(i + 1)}.Append(in, V5)
	}
	in = Publish{Topic: "t", QoS: 1, ID: 7, Payload: "another"}.Append(in, V5)
	s := &Stream{in: bufio.NewReaderSize(bytes.NewReader(in), streamBuffer), checker: newChecker(V5)}
	s.Queue(Connect{ClientID: "c"})
	var found []Violation
	for batch, err := s.Read(); err == nil; batch, err = s.Read() {
		for _, raw := range batch {
			r, violations := s.Check(raw)
			found = append(found, violations...)
			if p, ok := r.Packet.(Publish); ok && p.ID != 7 {
				s.Queue(Ack{Type: PUBACK, ID: p.ID})
			}
		}
	}
	if len(found) != 1 || found[0].Key != "v5/MQTT-2.2.1-4" || found[0].Seq != packets+2 {
		t.Errorf("for an identifier that is still in flight at the end: %+v", found)
	}
	if n := len(s.checker.latest); n > maxRemembered+2 {
		t.Errorf("%d identifiers are remembered", n)
	}
}

func TestShowHidesWhatATraceHides(t *testing.T) {
	trace := NewPrivateTrace(Privacy{Secrets: []string{"sesame"}, Own: []string{"run/"}})
	user := "sesame"
	for _, e := range []Event{
		trace.Show("c", V5, false, Connect{Username: &user}.Append(nil, V5)),
		trace.Show("c", V5, true, Publish{Topic: "other/private", Payload: "private"}.Append(nil, V5)),
	} {
		if all := append([]byte(e.Text), e.Bytes...); e.Type == "" || bytes.Contains(all, []byte(user)) || bytes.Contains(all, []byte("private")) {
			t.Errorf("%+v", e)
		}
	}
}
