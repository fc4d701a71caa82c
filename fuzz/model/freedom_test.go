package model

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// written is the log of a conversation that is written down: the lines of a script,
// with what the broker sends as "A < 20 02 00 00", and "A ended" where it ends the
// connection. Fences are answered, also those at the end.
func written(t *testing.T, text string) *play.Log {
	t.Helper()
	log := &play.Log{}
	now := map[int]int{}
	add := func(client int, k play.Kind, bytes []byte, auto bool) {
		e := play.Event{Kind: k, Conn: now[client], Step: len(log.Script), Bytes: bytes, Auto: auto}
		if k == play.Received {
			p, err := wire.Parse(bytes[0], wire.Body(bytes), log.Conns[e.Conn].Version)
			if err != nil {
				t.Fatalf("% x: %v", bytes, err)
			}
			e.Bytes, e.Packet = nil, wire.Received{Type: wire.Type(bytes[0] >> 4), Raw: bytes, Packet: p}
		}
		log.Events = append(log.Events, e)
	}
	fence := func(client int) {
		add(client, play.Sent, []byte{0xc0, 0}, true)
		add(client, play.Received, []byte{0xd0, 0}, false)
		add(client, play.Fenced, nil, false)
	}
	open := map[int]bool{}
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if name, ended := strings.CutSuffix(line, " ended"); ended {
			client := int(name[0] - 'A')
			add(client, play.Ended, nil, false)
			open[client] = false
			continue
		}
		s, err := script.Parse(strings.NewReader(strings.Replace(line, " < ", " > ", 1)))
		if err != nil {
			t.Fatal(err)
		}
		for _, st := range s {
			switch {
			case st.Op == script.Open:
				now[st.Client], open[st.Client] = len(log.Conns), true
				log.Conns = append(log.Conns, play.Conn{Client: st.Client, Version: st.Version})
				add(st.Client, play.Opened, nil, false)
			case strings.Contains(line, " < "):
				add(st.Client, play.Received, st.Bytes, false)
				continue
			case st.Op == script.Send:
				kind := wire.Type(st.Bytes[0] >> 4)
				add(st.Client, play.Sent, st.Bytes, kind == wire.PUBACK || kind == wire.PUBREC || kind == wire.PUBCOMP)
			case st.Op == script.Fence:
				fence(st.Client)
			case st.Op == script.Finish:
				add(st.Client, play.Cut, nil, false)
				add(st.Client, play.Ended, nil, false)
				open[st.Client] = false
			}
			log.Script = append(log.Script, st)
		}
	}
	for client := range script.MaxClients {
		if open[client] {
			fence(client)
		}
	}
	return log
}

// What the conversations below have in common: the Client Identifiers are a and b.
const (
	a311    = "A open 3.1.1\n" + `A > 10 0d 0004 "MQTT" 04 02 0000 0001 "a"` + "\nA < 20 02 00 00\n"
	a5      = "A open 5\n" + `A > 10 0e 0004 "MQTT" 05 02 0000 00 0001 "a"` + "\nA < 20 03 00 00 00\n"
	a5lasts = "A open 5\n" + `A > 10 13 0004 "MQTT" 05 00 0000 05 11 00000258 0001 "a"` + "\n"
	b5      = "B open 5\n" + `B > 10 0e 0004 "MQTT" 05 00 0000 00 0001 "b"` + "\nB < 20 03 00 00 00\n"
	nobody  = `10 0c 0004 "MQTT" 04 02 0000 0000`
)

// TestFreedomsAreNotAccused holds the model against servers that make use of what the
// specification leaves to them, and against one each that goes too far.
func TestFreedomsAreNotAccused(t *testing.T) {
	for _, k := range []struct{ name, text, want string }{
		{"more is open than the Receive Maximum", "A open 5\n" + `A > 10 0e 0004 "MQTT" 05 02 0000 00 0001 "a"` + "\nA < 20 06 00 00 03 21 0001\n" +
			`A > 34 08 0003 "x/a" 0001 00` + "\n" + `A > 34 08 0003 "x/a" 0002 00` + "\nA ended", ""},
		{"as much is open as the Receive Maximum", "A open 5\n" + `A > 10 0e 0004 "MQTT" 05 02 0000 00 0001 "a"` + "\nA < 20 06 00 00 03 21 0002\n" +
			`A > 34 08 0003 "x/a" 0001 00` + "\n" + `A > 34 08 0003 "x/a" 0002 00` + "\nA ended", "closed-for-nothing"},
		{"a message of MQTT 3.1.1 is not taken", a311 + "A fence\n" + `A > 31 05 0003 "x/a"` + "\nA ended", ""},
		{"a message of MQTT 3.1.1 was taken", a311 + `A > 31 05 0003 "x/a"` + "\nA fence\nA ended", "closed-for-nothing"},
		{"no CONNACK", "A open 3.1.1\n" + `A > 10 0d 0004 "MQTT" 04 02 0000 0001 "a"` + "\nA ended", ""},
		{"the quota is exceeded", a5 + "A < e0 01 97\nA ended", ""},
		{"a protocol error that was none", a5 + "A < e0 01 82\nA ended", "closed-for-nothing"},
		{"a long filter", a311 + `A > 82 b2 02 0001 012d 61*301 00` + "\nA ended", ""},
		{"PUBREL for what was refused", a5 + `A > 34 08 0003 "x/a" 0001 00` + "\nA < 50 03 0001 97\nA > 62 02 0001\nA ended", ""},
		{"two clients without a name", "A open 3.1.1\nA > " + nobody + "\nA < 20 02 00 00\n" + `A > 82 08 0001 0003 "x/a" 00` + "\nA < 90 03 0001 00\n" +
			"B open 3.1.1\nB > " + nobody + "\nB < 20 02 00 00\n" + `B > a2 07 0001 0003 "x/a"` + "\nB < b0 02 0001\n" + `B > 30 06 0003 "x/a" "m"` + "\n" + `A < 30 06 0003 "x/a" "m"`, ""},
		{"a malformed SUBSCRIBE is carried out in part", a311 + `A > 82 08 0001 0003 "x/#" 00` + "\nA < 90 03 0001 00\n" + `A > 82 0b 0002 0003 "x/a" 02 0009 "a"` + "\n" +
			b5 + `B > 34 09 0003 "x/a" 0005 00 "m"` + "\nB < 50 02 0005\nB > 62 02 0005\nB < 70 02 0005\n" + `A < 34 08 0003 "x/a" 0001 "m"`, ""},
		{"a filter with $ means something to the server", a5 + `A > 82 11 0001 00 000b "$$share/s/#" 00` + "\nA < 90 04 0001 00 00\n" + `A > 82 09 0002 00 0003 "x/a" 04` + "\nA < 90 04 0002 00 00\n" +
			`A > 30 07 0003 "x/a" 00 "m"` + "\n" + `A < 30 07 0003 "x/a" 00 "m"`, ""},
		{"the Session ends with DISCONNECT", a5lasts + "A < 20 03 00 00 00\nA fence\nA > e0 07 00 05 11 00000000\nA fin\n" + a5lasts + "A < 20 03 00 00 00", ""},
		{"the Session is lost", a5lasts + "A < 20 03 00 00 00\nA fence\nA fin\n" + a5lasts + "A < 20 03 00 00 00", "session-lost"},
		{"the version has changed", a5lasts + "A < 20 03 00 00 00\nA fence\nA fin\nA open 3.1.1\n" + `A > 10 0d 0004 "MQTT" 04 00 0000 0001 "a"` + "\nA < 20 02 00 00", ""},
		{"a message at QoS 2 is sent again to a new Session", again(b5 + `B > 3c 09 0003 "x/a" 0005 00 "m"` + "\nB < 50 02 0005"), ""},
		{"a message at QoS 2 comes again", again(""), "qos2-again"},
		{"a message is lost", a311 + `A > 82 08 0001 0003 "x/a" 01` + "\nA < 90 03 0001 01\n" + `A > 32 08 0003 "x/a" 0002 "m"` + "\nA < 40 02 0002", "lost-message"},
		{"a message is dropped while another is open", a311 + `A > 82 08 0001 0003 "x/a" 01` + "\nA < 90 03 0001 01\n" +
			`A > 34 08 0003 "x/b" 0003 "n"` + "\nA < 50 02 0003\n" + `A > 32 08 0003 "x/a" 0002 "m"` + "\nA < 40 02 0002", ""},
		{"PUBREC may not have arrived", strings.Replace(again(""), "A < 62 02 0001\nA > 70 02 0001\n", "", 1), ""},
	} {
		t.Run(k.name, func(t *testing.T) {
			log := written(t, k.text)
			var keys []string
			for _, f := range Judge(log, "x", nil) {
				keys = append(keys, f.Key)
			}
			if got := strings.Join(slices.Compact(keys), " "); got != k.want {
				t.Errorf("found %q, want %q\n%s", got, k.want, show(log))
			}
		})
	}
}

// again is a message at QoS 2 that comes before and after a client resumes its Session,
// with what the publisher does in between.
func again(between string) string {
	return a5lasts + "A < 20 03 00 00 00\n" + `A > 82 09 0001 00 0003 "x/a" 02` + "\nA < 90 04 0001 00 02\n" +
		b5 + `B > 34 09 0003 "x/a" 0005 00 "m"` + "\nB < 50 02 0005\n" + `A < 34 09 0003 "x/a" 0001 00 "m"` + "\nA > 50 02 0001\nA < 62 02 0001\nA > 70 02 0001\nA fence\nA fin\nB fin\n" +
		a5lasts + "A < 20 03 01 00 00\n" + between + "\n" + `A < 34 09 0003 "x/a" 0002 00 "m"` + "\nA > 50 02 0002\nA < 62 02 0002\nA > 70 02 0002\n"
}

// TestFreedomsAreNoDifference compares a server that takes everything with one that
// makes use of what is left to it.
func TestFreedomsAreNoDifference(t *testing.T) {
	subscribe := a5 + `A > 82 09 0001 00 0003 "x/a" 00` + "\n"
	resume := func(connack, present string) string {
		return a5lasts + "A < " + connack + "\nA fence\nA fin\n" + a5lasts + "A < 20 03 " + present + " 00 00"
	}
	for _, k := range []struct{ name, one, other, want string }{
		{"not authorized", subscribe + "A < 90 04 0001 00 00", subscribe + "A < 90 04 0001 00 87", ""},
		{"not a filter", subscribe + "A < 90 04 0001 00 00", subscribe + "A < 90 04 0001 00 8f", "suback"},
		{"a Session for a shorter time", resume("20 03 00 00 00", "01"), resume("20 08 00 00 05 11 00000001", "00"), ""},
		{"a lost Session", resume("20 03 00 00 00", "01"), resume("20 03 00 00 00", "00"), "session-present"},
		{"no Will at QoS 2", a5, strings.Replace(a5, "20 03 00 00", "20 03 00 9b", 1) + "A ended", ""},
		{"a refusal", a5, strings.Replace(a5, "20 03 00 00", "20 03 00 82", 1) + "A ended", "connack"},
	} {
		t.Run(k.name, func(t *testing.T) {
			got := ""
			for _, f := range Compare(written(t, k.one), written(t, k.other), "x") {
				got += fmt.Sprint(f.Key)
			}
			if got != k.want {
				t.Errorf("found %q, want %q", got, k.want)
			}
		})
	}
}
