package clientjudge_test

import (
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// story builds a history of MQTT 5.0.
type story struct {
	clientjudge.History
	conn int
}

func (s *story) add(e clientjudge.Event) *story {
	e.ID, e.Conn = wire.EventID(len(s.Events)+1), s.conn
	s.Events = append(s.Events, e)
	return s
}

func (s *story) packets(kind clientjudge.Kind, packets []wire.Packet) *story {
	for _, p := range packets {
		raw := p.Append(nil, s.Version)
		parsed, err := wire.Parse(raw[0], wire.Body(raw), s.Version)
		s.add(clientjudge.Event{Kind: kind, Raw: raw, Packet: parsed, Err: err})
	}
	return s
}

func (s *story) client(packets ...wire.Packet) *story {
	return s.packets(clientjudge.FromClient, packets)
}
func (s *story) server(packets ...wire.Packet) *story {
	return s.packets(clientjudge.FromServer, packets)
}

func (s *story) connect() *story {
	s.conn++
	keep := wire.Properties{{ID: wire.SessionExpiryInterval, Int: 60}}
	return s.add(clientjudge.Event{Kind: clientjudge.Opened}).client(wire.Connect{ClientID: "c", Properties: keep})
}

func connected() *story {
	return (&story{History: clientjudge.History{Version: wire.V5}}).connect().server(wire.Connack{})
}

// These histories are at the edges of what the judge may claim, where the reference client does not go.
func TestTheJudgeClaimsOnlyWhatTheHistoryProves(t *testing.T) {
	in, out := wire.Publish{Topic: "in/t", Payload: "m"}, wire.Publish{QoS: 1, ID: 1, Topic: "out/t", Payload: "m"}
	again := out
	again.Dup = true
	present, puback := wire.Connack{Flags: 1}, wire.Ack{Type: wire.PUBACK, ID: 1}
	later, laterAck := wire.Publish{QoS: 1, ID: 7, Topic: "in/t", Payload: "n"}, wire.Ack{Type: wire.PUBACK, ID: 7}
	first, second := wire.Publish{QoS: 2, ID: 1, Topic: "t"}, wire.Publish{QoS: 2, ID: 2, Topic: "t"}
	rec := func(id uint16) wire.Ack { return wire.Ack{Type: wire.PUBREC, ID: id} }
	rel := func(id uint16) wire.Ack { return wire.Ack{Type: wire.PUBREL, ID: id} }
	continued := connected()
	continued.EarlierID = 6

	for name, tc := range map[string]struct {
		story *story
		want  []string // verdicts and causes
	}{
		"a PUBACK just before the end may be unread": {
			connected().server(in).client(out).server(puback).connect().server(present).client(again), nil,
		},
		"a PUBACK before an answered packet is read": {
			connected().server(in).client(out).server(puback,
				later).client(laterAck).connect().server(present).client(again),
			[]string{"fail resends-acknowledged-message"},
		},
		"the first transmission may be lost with a connection": {connected().server(in).connect().server(present).client(again), nil},
		"a retransmission before CONNACK knows of no lost Session": {
			connected().server(in).client(out).connect().client(again).server(wire.Connack{}), nil,
		},
		"a device may have restarted": {
			connected().client(out).connect().server(present).client(out), []string{"warn resends-without-dup"},
		},
		"an echo shows that it has not": {
			connected().server(in).client(out).connect().server(present).client(out), []string{"fail resends-without-dup"},
		},
		"a device may repeat a message of its own": {connected().client(out).server(puback).client(out), nil},
		"an acknowledgement may belong to an earlier check": {
			continued.server(later).client(wire.Ack{Type: wire.PUBACK, ID: 6}, laterAck), nil,
		},
		"a second PUBREC does not change the order": {
			connected().client(first, second).server(rec(1), rec(2), rec(1)).client(rel(1), rel(2)), nil,
		},
		"a repeated property is named": {
			connected().client(wire.Publish{Topic: "t",
				Properties: wire.Properties{{ID: wire.ContentType}, {ID: wire.ContentType}}}),
			[]string{"fail invalid-property"},
		},
		"an acknowledgement may have its long form": {
			connected().server(later).client(wire.Frame{Type: wire.PUBACK, Body: []byte{0, 7, 0}}), nil,
		},
	} {
		var got []string
		for _, o := range clientjudge.Judge(tc.story.History).Judged {
			got = append(got, string(o.Verdict)+" "+o.Cause)
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
