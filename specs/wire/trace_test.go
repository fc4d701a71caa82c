package wire

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestTraceIsBounded(t *testing.T) {
	trace := NewTrace()
	for i := range 3 * maxKept {
		trace.add(Event{Client: "c", Dir: "recv", Text: strings.Repeat("é", i%1000), Bytes: make([]byte, 2*maxEventBytes)})
	}
	trace.Note("c", "%s", "the end")
	list := trace.Events()

	if len(list) != maxEvents+1 {
		t.Fatalf("%d events", len(list))
	}
	if want := fmt.Sprintf("%d more events", 3*maxKept+1-maxEvents); list[maxEvents/2].Text != want {
		t.Errorf("in the middle: %q, want %q", list[maxEvents/2].Text, want)
	}
	if last := list[len(list)-1].Text; last != "the end" {
		t.Errorf("the last event is %q", last)
	}
	for _, e := range list {
		if len(e.Bytes) > maxEventBytes || len(e.Text) > maxEventText+3 || strings.ToValidUTF8(e.Text, "") != e.Text {
			t.Fatalf("an event of %d bytes and %q", len(e.Bytes), e.Text)
		}
	}
}

func TestTraceJSON(t *testing.T) {
	trace := NewTrace()
	trace.add(Event{Client: "sub", Dir: "recv", Type: "PUBLISH", Text: "a\x00b", Bytes: []byte{0x30, 0}})
	b, err := json.Marshal(trace)
	if err != nil {
		t.Fatal(err)
	}
	var list []map[string]any
	if err := json.Unmarshal(b, &list); err != nil || len(list) != 1 {
		t.Fatalf("%s: %v", b, err)
	}
	for field, want := range map[string]any{"client": "sub", "dir": "recv", "type": "PUBLISH", "text": "a\x00b", "hex": "3000", "size": 2.0} {
		if list[0][field] != want {
			t.Errorf("%s = %v, want %v", field, list[0][field], want)
		}
	}
	if _, ok := list[0]["ms"].(float64); !ok {
		t.Errorf("ms = %v", list[0]["ms"])
	}
	if b, _ := json.Marshal(NewTrace()); string(b) != "[]" {
		t.Errorf("an empty trace is %s", b)
	}
}

func TestNoTrace(t *testing.T) {
	var trace *Trace
	trace.Note("c", "nothing keeps this")
}

func TestTraceShowsAPacketAsItWasWhenItWasSent(t *testing.T) {
	for _, size := range []int{1, 2 * maxEventBytes} {
		raw := Publish{Topic: "a", Payload: strings.Repeat("x", size)}.Append(nil, V5)
		trace := NewTrace()
		trace.packet("c", raw, V5, sent)
		clear(raw)
		e := trace.Events()[0]
		if e.Type != "PUBLISH" || e.Size != len(raw) || len(e.Bytes) != min(len(raw), maxEventBytes) || e.Bytes[0] != 0x30 {
			t.Errorf("a payload of %d bytes is shown as %+v", size, e)
		}
	}
}
