package script

import (
	"bytes"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var sample = Script{
	{Client: 0, Op: Open, Version: wire.V5},
	{Client: 0, Op: Send, Bytes: wire.Bytes(wire.V5, wire.Connect{CleanStart: true, ClientID: "a"})},
	{Client: 1, Op: Open, Version: wire.V311},
	{Client: 1, Op: Send, Bytes: bytes.Repeat([]byte{'x'}, 300), Split: 2},
	{Client: 1, Op: Hold},
	{Client: 0, Op: Fence},
	{Op: Pause, Pause: 20 * time.Millisecond},
	{Client: 1, Op: Finish},
	{Client: 0, Op: Reset},
}

// later has each step of format 2.
const later = `A hold pubcomp
A ack
A ack 80
B stall 1s
restart
B frames binary+more:1 ping:2 continuation > c0 00  # PINGREQ
B frames 0x3+slow+unmasked+wide+rsv=4+length=9 close >2 c0 00  # PINGREQ
`

func TestOnlyTheLaterStepsNeedFormat2(t *testing.T) {
	if sample.Format() != 1 {
		t.Error("the released steps need format 2")
	}
	for line := range strings.Lines(later) {
		s, err := Parse(strings.NewReader(line))
		if err != nil || s.String() != line || s.Format() != 2 {
			t.Errorf("%q is read as %q in format %d: %v", line, s, s.Format(), err)
		}
	}
}

func TestFramesCarryTheBytes(t *testing.T) {
	for text, want := range map[string]struct {
		payloads  string
		misframed bool
	}{
		"binary":                            {"abc", false},
		"binary:1 binary binary:1":          {"a||bc", false},
		"binary+more:9 continuation":        {"abc|", false},
		"binary+more:1 ping:3 continuation": {"a|\x03\xe8.|bc", true},
		"binary+more":                       {"abc", true},
		"binary:2 continuation":             {"ab|c", true},
		"text":                              {"abc", true},
		"binary+unmasked":                   {"abc", true},
	} {
		s, err := Parse(strings.NewReader("A frames " + text + ` > "abc"`))
		if err != nil {
			t.Fatal(err)
		}
		var payloads []string
		for _, f := range s[0].Cut(s[0].Bytes) {
			payloads = append(payloads, string(f.Payload))
		}
		if got := strings.Join(payloads, "|"); got != want.payloads || s[0].Misframed() != want.misframed {
			t.Errorf("%s: %q, misframed: %v", text, got, s[0].Misframed())
		}
	}
}

func TestTextIsReadBack(t *testing.T) {
	got, err := Parse(strings.NewReader(sample.String()))
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, sample) {
		t.Errorf("read back:\n%s\nwant:\n%s", got, sample)
	}
}

func TestTheLargestScriptIsWithinTheBoundsOfItsText(t *testing.T) {
	// No byte has a short form, and the packet a comment of full length.
	step := func(size int) Step {
		return Step{Op: Send, Split: 65535, Bytes: wire.Bytes(wire.V311, wire.Publish{Topic: strings.Repeat("\x01\x02", 70), Payload: strings.Repeat("\x01\x02", size/2-80)})}
	}
	one := Script{step(maxBytes)}
	if n := len(one.Append(nil)); n > maxLine {
		t.Errorf("one step of %d bytes is a line of %d, and %d are read", one.Size(), n, maxLine)
	}
	short := Script{step(maxBytes / maxSteps)}
	if n := maxSteps * len(short.Append(nil)); n > MaxText {
		t.Errorf("%d steps of %d bytes are a text of %d, and MaxText is %d", maxSteps, short.Size(), n, MaxText)
	}
}

func TestTextIsReadable(t *testing.T) {
	for _, want := range []string{
		"A open 5\n", `A > 10 0e 00 04 "MQTT" 05 02 00 00 00 00 01 61  # CONNECT "a"`, "B >2 78*300", "pause 20ms\n", "B fin\n", "A rst\n", "B hold\n", "A fence\n",
	} {
		if !strings.Contains(sample.String(), want) {
			t.Errorf("%q is missing in\n%s", want, sample)
		}
	}
}

func TestNoBreakSpacesSeparateWordsOutsideQuotes(t *testing.T) {
	s, err := Parse(strings.NewReader("\u00a0A\u00a0>\u00a0c0\u00a0\"\u00a0\""))
	if err != nil || len(s) != 1 || string(s[0].Bytes) != "\xc0\u00a0" {
		t.Errorf("%v: %v", s, err)
	}
}

func TestBrokenTextIsExplained(t *testing.T) {
	for text, want := range map[string]string{
		"Z open 5":                "line 1: \"Z\" is not a client",
		"A":                       "does nothing",
		"\n\nA dance":             "line 3: \"dance\" is not a step",
		"A open 4":                "open 5 or open 3.1.1",
		"A > zz":                  "not hex",
		"A > 61*x":                "how many times",
		"A > 61*99999999":         "how many times",
		`A > "abc`:                "no closing quote",
		"A >0 61":                 "at a time",
		"pause":                   "pause 20ms",
		"pause 3h":                "from 0 to 10s",
		"pause x":                 "such as 20ms",
		"A fence now":             "not a step",
		"A stall":                 "such as 20ms",
		"A ack 800":               "such as ack 80",
		"restart A":               "alone on its line",
		"A frames > c0":           "1 to 64 frames",
		"A frames binary":         "1 to 64 frames",
		"A frames binary+rsv=8 >": "not a frame",
		"A frames blob > c0":      "not a frame",
		"A > 6":                   "not hex",
		"Aopen 5 # comment":       "not a client",
	} {
		if _, err := Parse(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v, want %q in it", text, err, want)
		}
	}
}

func TestAScriptBeyondTheLimitsIsRefused(t *testing.T) {
	for name, text := range map[string]string{
		"steps":               strings.Repeat("A fin\n", maxSteps+1),
		"bytes of one step":   "A > 61*16000000 61*16000000",
		"bytes of the script": "A > 61*16000000\nA > 61*16000000",
	} {
		if _, err := Parse(strings.NewReader(text)); !errors.Is(err, errTooLarge) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAnErrorIsShortWhateverTheLine(t *testing.T) {
	long := strings.Repeat("z", 10_000)
	for _, text := range []string{long, "A " + long, "A >" + long, "A > " + long, "A > 61*" + long, "pause " + long, "A frames " + long, "A stall " + long} {
		if _, err := Parse(strings.NewReader(text)); err == nil || len(err.Error()) > 200 {
			t.Errorf("%.20q: %.300v", text, err)
		}
	}
}

// FuzzParse holds that whatever is read is printed so that it reads the same.
func FuzzParse(f *testing.F) {
	f.Add(sample.String())
	f.Add(later)
	f.Add("A > 10 0004 \"MQ\\x00T\" 61*12 # x\r\n\npause 1s\nH rst")
	f.Fuzz(func(t *testing.T, text string) {
		s, err := Parse(strings.NewReader(text))
		// One word can stand for more bytes than are read back in the time that the engine gives.
		if err != nil || s.Size() > 1<<16 {
			return
		}
		again, err := Parse(strings.NewReader(s.String()))
		if err != nil {
			t.Fatalf("%v in\n%s", err, s)
		}
		if len(s) != len(again) {
			t.Fatalf("%d steps, read back %d", len(s), len(again))
		}
		for i := range s {
			if !s[i].Equal(again[i]) {
				t.Fatalf("step %d is %+v, read back %+v", i, s[i], again[i])
			}
		}
	})
}
