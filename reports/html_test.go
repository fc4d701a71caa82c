package reports

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

func TestPageAsksForNothing(t *testing.T) {
	page := string(render(t, sample(t), HTML))
	for _, bad := range []string{"src=", "url(", "@import", "<link", "<iframe", "<img", "fetch(", "XMLHttpRequest", "innerHTML", "eval(", " style=", " onclick="} {
		if strings.Contains(page, bad) {
			t.Errorf("the page has %q", bad)
		}
	}
	for _, m := range regexp.MustCompile(`href="([^"]*)"`).FindAllStringSubmatch(page, -1) {
		if !regexp.MustCompile(`^(#|data:application/octet-stream;base64,|https://docs\.oasis-open\.org/mqtt/)`).MatchString(m[1]) {
			t.Errorf("a link leads neither into the page nor to the specification: %s", m[1])
		}
	}
	parts := regexp.MustCompile(`(?s)<(?:script|style)[^>]*>(.*?)</(?:script|style)>`).FindAllStringSubmatch(page, -1)
	if len(parts) != 3 {
		t.Fatalf("%d scripts and styles, want 3", len(parts))
	}
	for _, part := range parts {
		sum := sha256.Sum256([]byte(part[1]))
		if hash := base64.StdEncoding.EncodeToString(sum[:]); !strings.Contains(html.UnescapeString(page), "'sha256-"+hash+"'") {
			t.Errorf("the policy does not allow %.60s", part[0])
		}
	}
}

func TestPageShowsEveryStatement(t *testing.T) {
	r := Build(RunInfo{Versions: []string{"v311", "v5"}}, sampleSpecs(t))
	page := string(render(t, r, HTML))
	all := normative.All()
	if len(all) != len(r.Statements) {
		t.Fatalf("the result has %d statements of %d", len(r.Statements), len(all))
	}
	for _, st := range all {
		id := `id="s-` + strings.Replace(st.Key, "/", "-", 1) + `"`
		i := strings.Index(page, id)
		if i < 0 {
			t.Errorf("%s is not in the page", st.Key)
			continue
		}
		if row, _, _ := strings.Cut(page[i:], "</details>"); st.Testable == "client" && !strings.Contains(row, "untested") {
			t.Errorf("%s: no reason why it is not tested", st.Key)
		}
	}
}

// broken is a whole result with so many findings, each with a long trace in which one
// packet is marked.
func broken(failures, warnings int) Result {
	r := Build(RunInfo{Versions: protocolVersions}, nil)
	raw := []byte("\x30\x40\x00\x01t\x00" + strings.Repeat("x", 60))
	events := slices.Repeat([]Event{{Client: "sub", Dir: "recv", Type: "PUBLISH", Hex: hex.EncodeToString(raw), Size: len(raw)}}, 300)
	events[150].Role = RoleViolation
	for n := range failures + warnings {
		f := Finding{ID: fmt.Sprint(n), Kind: Violation, Severity: Failure, Statements: []string{"v5/MQTT-3.3.1-4"}, Trace: events}
		if n >= failures {
			f.Severity = Warning
		}
		r.Findings = append(r.Findings, f)
	}
	return r
}

func TestWarningsGiveWayToFailures(t *testing.T) {
	for _, c := range []struct {
		failures, warnings int
		small              bool
	}{{8, 150, true}, {40, 1, false}} {
		page := string(render(t, broken(c.failures, c.warnings), HTML))
		if c.small && len(page) > 2_000_000 {
			t.Errorf("%+v: %d bytes, want less than 2 MB", c, len(page))
		}
		failures := regexp.MustCompile(`(?s)<article class="finding card fail".*?</article>`).FindAllString(page, -1)
		if len(failures) != c.failures {
			t.Errorf("%+v: %d failures", c, len(failures))
		}
		for _, card := range failures {
			if !strings.Contains(card, `<table class="packet violation">`) || !strings.Contains(card, `.pcapng"`) {
				t.Fatalf("%+v: a failure lacks its marked packet or its capture", c)
			}
		}
		if !strings.Contains(page, "left out to keep this page small") {
			t.Errorf("%+v: no note on the packets of warnings", c)
		}
	}
}

func TestTheDecidingByteIsMarked(t *testing.T) {
	f := Finding{Statements: []string{"v5/MQTT-3.3.1-4"}, Trace: []Event{
		{Client: "pub", Dir: "send", Type: "PUBLISH", Hex: "360a0003742f310001006869", Size: 12, Role: RoleTrigger},
		{Client: "pub", Dir: "note", Text: "a close", Role: RoleMissing},
	}}
	d := newDiagram(Result{}.view(f))
	var marked, all []string
	for _, span := range d.Packets[0].Spans {
		if all = append(all, span.Hex); span.Deciding {
			marked = append(marked, span.Hex)
		}
	}
	if got := strings.Join(all, "|"); got != "36|0a|00 03 74 2f 31|00 01|00|68 69" || !slices.Equal(marked, []string{"36"}) {
		t.Errorf("bytes %s, marked %q", got, marked)
	}
	if missing := d.Arrows[1]; missing.Way != "recv" || missing.Place != d.Lanes[0].Place {
		t.Errorf("what is missing does not point from the broker to its client: %+v", missing)
	}
}

func TestConnectionsWithoutALaneAreNamedOnTheirArrows(t *testing.T) {
	var v traceView
	for i := range 9 {
		name := fmt.Sprint("c", i)
		v.Conns, v.Rows = append(v.Conns, dissect.Conn{Name: name}), append(v.Rows, dissect.Row{Conn: i, Client: name, Dir: "send"})
	}
	d := newDiagram(v)
	last := d.Lanes[len(d.Lanes)-1]
	if len(d.Lanes) != 6 || last.Name != "4 others" {
		t.Fatalf("lanes %v", d.Lanes)
	}
	for i, a := range d.Arrows {
		if a.Shared != (i >= 5) || a.Shared != (a.Place == last.Place) {
			t.Errorf("arrow %d: %+v", i, a)
		}
	}
}

func TestADecodedPacketShowsWhatItsBytesHold(t *testing.T) {
	const topic = "mqttcheck/run/4-7/a"
	f := Finding{Statements: []string{"v311/MQTT-3.8.4-5"}, Trace: []Event{
		{Client: "sub", Dir: "send", Type: "SUBSCRIBE", Hex: "821800010013" + hex.EncodeToString([]byte(topic)) + "00", Size: 26, Role: RoleTrigger},
		{Ms: 2000, Client: "sub", Dir: "recv", Type: "SUBACK", Hex: "90050001000000", Size: 7, Role: RoleViolation},
	}}
	page, err := execute("diagram", newDiagram(Result{Run: Run{ID: "run"}}.view(f)))
	if err != nil {
		t.Fatal(err)
	}
	arrows, packets, _ := strings.Cut(string(page), `class="packets"`)
	if strings.Contains(arrows, topic) || !strings.Contains(arrows, "t7/a") || !strings.Contains(arrows, "2.0 s later") {
		t.Errorf("want a short topic and the pause in %s", arrows)
	}
	if !strings.Contains(packets, topic) || strings.Count(packets, "Return Code") != 1 || !strings.Contains(packets, "(3 times)") {
		t.Errorf("want the whole topic, and equal codes once, in %s", packets)
	}
}
