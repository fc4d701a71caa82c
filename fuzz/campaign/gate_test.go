package campaign

import (
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/internal/trait"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/reference"
)

func parsed(t *testing.T, text string) script.Script {
	t.Helper()
	s, err := script.Parse(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Two defects have the key undue-delivery, and accepting one does not hide the other.
func TestABaselineAcceptsOneCauseAndNoOther(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		see := func(defect string, known ...string) Found {
			o := Options{Address: start(t, nw, reference.Options{Defects: []string{defect}}), Known: known, Patience: generous, Shrink: generous, timing: quick()}
			c, err := begin(t.Context(), o)
			if err != nil {
				t.Fatal(err)
			}
			c.one(t.Context(), generate.Case{Script: smallest(t, defect), Prefix: "a"})
			c.tasks.Wait()
			list := c.snapshot().Findings
			if len(list) != 1 || list[0].Key != "undue-delivery" || list[0].Statement == "" || list[0].Expected == "" ||
				!slices.ContainsFunc(list[0].Trace, func(e Event) bool { return e.Role == "violation" && e.Type == "PUBLISH" }) {
				t.Fatalf("%s: %+v", defect, list)
			}
			return list[0]
		}
		first := see("plus-many-levels")
		if first.Known || !strings.Contains(first.Recurs, " of ") || len(trait.Foreign(parsed(t, first.Script), "a")) > 0 {
			t.Errorf("it recurs %q:\n%s", first.Recurs, first.Script)
		}
		if again := see("plus-many-levels", first.ID); !again.Known || again.Script != "" {
			t.Errorf("%s is not accepted, or is minimised again: %+v", first.ID, again)
		}
		if other := see("unsubscribe-ignored", first.ID); other.Known {
			t.Errorf("%s hides another cause", first.ID)
		}
	})
}

func TestAKeyCoversWhatHasAllItsTraits(t *testing.T) {
	entry := parseKey("model-lost-message/v5+share")
	for other, want := range map[string]bool{
		"model-lost-message/v5+share+will": true, "model-lost-message/v5/MQTT-4.5.0-1+share": true,
		"model-lost-message/v5+will": false, "model-lost-message/v311+share": false, "model-lost-message-2/v5+share": false,
	} {
		if entry.covers(parseKey(other)) != want {
			t.Errorf("%s is covered: %v", other, !want)
		}
	}
}

func TestOnlyTheTriggerOfAKnownCrashIsNotSent(t *testing.T) {
	fatal := slices.Clone(known[:8])
	for _, k := range fatal {
		c := &campaign{o: Options{Known: []string{key{rule: "crash-process/x", traits: trait.Of(parsed(t, k.script)).Trigger()}.String()}}}
		c.readBaseline()
		for _, other := range fatal {
			if got := c.avoids(parsed(t, other.script)); got != (other == k) {
				t.Errorf("with %s for %s, %s is avoided: %v", c.o.Known, k.defect, other.defect, got)
			}
		}
	}
}

func TestReplayFailsOnAnotherViolation(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		f := finding.File{Oracle: "format", Key: "v5/MQTT-3.3.4-9", Prefix: "a", Script: smallest(t, "dup-always")}
		o := ReplayOptions{Address: start(t, nw, reference.Options{Defects: []string{"dup-always"}}), Patience: generous, timing: quick()}
		r, err := Replay(t.Context(), f, o)
		if err != nil || !r.Happened || !r.Other || !strings.Contains(r.Observed, "[violation] A < PUBLISH") {
			t.Errorf("%+v, %v", r, err)
		}
		f.Recurs = finding.Recurrence(20, 20, true)
		o.Address = start(t, nw, reference.Options{})
		if r, err := Replay(t.Context(), f, o); err != nil || r.Happened || r.Times != 10 {
			t.Errorf("%+v, %v", r, err)
		}
		if f.Recurs = finding.Recurrence(2, 20, true); playsFor(f) < 100 {
			t.Errorf("a rare finding gets %d plays", playsFor(f))
		}
	})
}

func TestReportsOfSanitizersAreFindings(t *testing.T) {
	for want, output := range map[string]string{
		"heap-use-after-free-relay": "==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x60 at pc 0x1\nREAD of size 1\n" +
			"    #0 0x7f in __interceptor_memcpy ../libsanitizer/x.inc:827\n    #1 0x55 in relay /src/b.c:9\n\nSUMMARY: AddressSanitizer: x\n",
		"leak-keep": "==7==ERROR: LeakSanitizer: detected memory leaks\n\nDirect leak of 9 byte(s) in 1 object(s) allocated from:\n" +
			"    #0 0x7f in malloc ../libsanitizer/a.cpp:69\n    #1 0x55 in keep /src/b.c:9\n\n",
		"signed-integer-overflow-count": "b.c:3:9: runtime error: signed integer overflow: 1 + 2147483647\n    #0 0x55 in count /src/b.c:3\n\n",
		"data-race-get-and-put": "WARNING: ThreadSanitizer: data race (pid=7)\n  Write of size 4:\n    #0 put /src/b.c:3 (b+0x1)\n\n" +
			"  Previous read of size 4:\n    #0 get /src/b.c:4 (b+0x2)\n\nSUMMARY: ThreadSanitizer: data race\n",
		"data-race-main.serve": "==================\nWARNING: DATA RACE\nRead at 0x01 by goroutine 8:\n  main.serve()\n      /src/b.go:3 +0x1\n\n" +
			"Previous write at 0x01 by goroutine 7:\n  main.serve.func1()\n      /src/b.go:3 +0x1\n==================\n",
	} {
		var s scanner
		for _, b := range []byte("a log line with runtime error in it\n" + output + "more of the log\n") {
			_, _ = s.Write([]byte{b})
		}
		got := s.take(t.Context())
		if len(got) != 1 || got[0].f.Key != want || !strings.Contains(got[0].output, "/src/b.") || strings.Contains(got[0].output, "log") {
			t.Errorf("want %s, got %+v", want, got)
		}
	}
}

func TestMemoryIsNotJudgedUnderASanitizer(t *testing.T) {
	for _, sanitized := range []bool{false, true} {
		var r resources
		for n := range int64(trend + 1) {
			r.add(proc.Usage{Memory: n << 24, Sanitized: sanitized})
		}
		if rising := len(r.rising()) > 0; rising == sanitized {
			t.Errorf("sanitized %v, rising %v", sanitized, rising)
		}
	}
}
