package script

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// readable has each step of format 3, as Text writes it.
const readable = `sub > CONNECT v=5 clean-start=0 session-expiry-interval=60 receive-maximum=1 will-topic={run}/w will-qos=1 will-delay-interval=2 will-payload="a b"
sub hold
sub < CONNACK session-present=0
sub > SUBSCRIBE id=1 filter={run}/# qos=2 no-local=1 filter=$share/g/{run}/+ user-property=k:v
sub < SUBACK code=0x02 code=0x00
pub > CONNECT v=3.1.1 client-id=""
repeat 4
  pub > PUBLISH topic={run}/t qos=1 id={n} payload=m{n}
  pub < PUBACK id={n}
end
pub >2 PUBLISH topic="\x00" retain=1 payload="a"+"x"*300+"\x7bn}"
pub > PUBLISH topic="'a'" payload="\x7bname}"
sub > PUBREC for=m1 code=0x80
sub > PUBCOMP
sub > PUBACK id=7
sub must PUBLISH payload=m2 without=content-type after=m1 times=2 within=500ms
sub > CONNECT v=5
sub > bytes c1 00  # PINGREQ
sub must close
sub > CONNECT v=3.1.1
sub never close within=1s
pause 20ms
A open 5
A > PINGREQ
A fin
`

func parsed(t *testing.T, text string) Script {
	t.Helper()
	s, err := ParseText(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestReadableTextIsWrittenAsItWasRead(t *testing.T) {
	if got := parsed(t, readable).Text(); got != readable {
		t.Errorf("written as\n%s", got)
	}
}

func TestFieldsMakeThePacket(t *testing.T) {
	s := parsed(t, `c > CONNECT
c > SUBSCRIBE filter=a/# qos=1 # the second # begins a comment
c > PUBLISH topic=a/b qos=2 retain=1 payload="x y" content-type=text
c > PUBREL`)
	want := []wire.Packet{
		wire.Connect{CleanStart: true, KeepAlive: 60, ClientID: "mc{run}c"},
		wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: "a/#", QoS: 1}}},
		wire.Publish{Topic: "a/b", QoS: 2, ID: 2, Retain: true, Payload: "x y", Properties: wire.Properties{{ID: wire.ContentType, Str: "text"}}},
		wire.Ack{Type: wire.PUBREL, ID: 2},
	}
	if len(s) != 5 || s[0].Op != Open || s[0].Version != wire.V5 {
		t.Fatalf("read as\n%s", s)
	}
	for i, p := range want {
		if !bytes.Equal(s[i+1].Bytes, wire.Bytes(wire.V5, p)) || s[i+1].Line != i+1 {
			t.Errorf("line %d is % x, want %v", s[i+1].Line, s[i+1].Bytes, p)
		}
	}
}

func TestAnAcknowledgementInTheScriptHoldsBackTheAutomaticOnes(t *testing.T) {
	got := parsed(t, "x > CONNECT\ny > CONNECT\ny < PUBLISH\nx > PUBACK\ny > PUBREC").Text()
	if want := "x > CONNECT v=5\nx hold\ny > CONNECT v=5\ny hold\ny < PUBLISH\nx > PUBACK\ny > PUBREC\n"; got != want {
		t.Errorf("read as\n%s", got)
	}
}

func TestLetterCaseMattersOnlyInValues(t *testing.T) {
	got := parsed(t, "Sub > connect V=5 Clean_Session=0\nREPEAT 1\nSUB MUST publish Payload=Ab{N}{RUN}\nEND\nPAUSE 1S\nsub FIN").Text()
	if want := "sub > CONNECT v=5 clean-start=0\nsub must PUBLISH payload=Ab1{run}\npause 1s\nsub fin\n"; got != want {
		t.Errorf("read as\n%s", got)
	}
}

func TestTheEarlierFormatsAreWrittenInTheReadableOne(t *testing.T) {
	old, err := Parse(strings.NewReader(sample.String() + later + "C open 5\nC > 40 02 00 01"))
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{old.String(), old.Text()} {
		if got := parsed(t, text); !slices.EqualFunc(got, old, Step.Equal) {
			t.Errorf("%s\nis read as\n%s", text, got)
		}
	}
	if want := "A > CONNECT v=5 client-id=a keep-alive=0\n"; !strings.HasPrefix(old.Text(), want) {
		t.Errorf("written as\n%s", old.Text())
	}
}

func TestAMistakeGetsItsLineAndTheNearestName(t *testing.T) {
	for text, want := range map[string]string{
		"sub > PUBLSH":                           "did you mean PUBLISH?",
		"sub < SUBAK":                            "did you mean SUBACK?",
		"sub must clos":                          "did you mean close?",
		"sub musst PUBLISH":                      "did you mean must?",
		"sbu < CONNACK":                          "did you mean sub?",
		"sub > PUBLISH topic=a paylod=b":         "did you mean payload?",
		"sub > CONNECT recieve-maximum=1":        "did you mean receive-maximum?",
		"sub > PUBACK fro=a":                     "did you mean for?",
		"sub never PUBLISH time=2":               "did you mean times?",
		"paus 1s":                                "did you mean pause?",
		"sub PUBLISH topic=a":                    "has no direction",
		"sub > PUBLISH topic=a qos=4":            "from 0 to 3",
		"sub > PUBLISH topic=a payload=two part": "quote a value",
		"sub > PUBLISH payload=a":                "add topic=",
		"sub > PUBLISH topic=a topic=b":          "twice",
		"sub > PUBLISH topic=a content-type=b":   "needs MQTT 5.0",
		"sub > SUBSCRIBE qos=1 filter=a":         "after filter=",
		"sub > SUBACK":                           "only a server sends",
		"sub > bytes c":                          "not hex",
		`sub > PUBLISH topic="a`:                 "no closing quote",
		"sub > PUBLISH topic = a":                "without spaces",
		"sub > SUBSCRIBE filter= #":              "has no value",
		"sub > PUBLISH topic=“a”":                "straight double quotes",
		"sub > PUBLISH topic='a'":                "straight double quotes",
		"sub > PUBLISH topic={rnu}/a":            "did you mean {run}?",
		"sub > PUBLISH topic=a/{n}":              "between repeat and end",
		"sub > PUBLISH topic=caf\xe9":            "save the file as UTF-8",
		"sub>PINGREQ":                            "between spaces",
		"sub >PINGREQ":                           "between spaces",
		"sub -> PINGREQ":                         "between spaces",
		"sub <- CONNACK":                         "between spaces",
		"sub must not PUBLISH":                   "write never",
		"sub close":                              "write fin",
		"about: a test":                          "move a header",
		"sub never PUBLISH content-type=a":       "no packet can match",
		"sub never PUBLISH qos=1 qos=2":          "no packet can match",
		"sub never PUBLISH id=1 without=id":      "no packet can have",
		"repeat 2":                               "has no end",
		"end":                                    "has no repeat",
		"repeat x":                               "a number from 1",
	} {
		_, err := ParseText("sub > CONNECT v=3.1.1\n\n" + text)
		if err == nil || !strings.HasPrefix(err.Error(), "line 3: ") || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v, want %q in line 3", text, err, want)
		}
	}
}

func TestAShortTextCannotStandForAnEndlessScript(t *testing.T) {
	for name, text := range map[string]string{
		"steps":        "repeat 100000\nrepeat 100000\nA fin\nend\nend",
		"empty blocks": "repeat 100000\nrepeat 100000\nend\nend",
		"bytes":        "A > CONNECT\nrepeat 100\nA > PUBLISH topic=a payload=\"x\"*1000000\nend",
		"patterns":     "A > CONNECT\nrepeat 100\nA < PUBLISH payload=\"xy\"*1000000\nend",
	} {
		if _, err := ParseText(text); !errors.Is(err, errTooLarge) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// FuzzParseText holds that whatever is read is written so that it reads the same.
func FuzzParseText(f *testing.F) {
	f.Add(readable)
	f.Add(sample.String() + later)
	f.Fuzz(func(t *testing.T, text string) {
		s, err := ParseText(text)
		if err != nil || s.Size() > 1<<16 || len(s) > 1000 {
			return
		}
		if again, err := ParseText(s.Text()); err != nil || !slices.EqualFunc(s, again, Step.Equal) {
			t.Fatalf("%s\nis read as\n%s\n%v", s.Text(), again.Text(), err)
		}
	})
}
