package reports

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// clientTrace numbers events that are written as "send HEX", "recv HEX" or "note TEXT".
func clientTrace(lines ...string) (trace []record.Event) {
	name := "client"
	for i, line := range lines {
		dir, text, _ := strings.Cut(line, " ")
		e := record.Event{N: wire.EventID(i + 1), Ms: float64(i), Client: name, Dir: dir, Text: text}
		if packet, _ := hex.DecodeString(text); dir != "note" {
			e.Type, e.Hex, e.Size = wire.Type(packet[0]>>4).String(), text, len(packet)
		} else if strings.HasPrefix(text, "the server closes") {
			name = "client #2"
		}
		trace = append(trace, e)
	}
	return trace
}

// resendAttempt is a check whose client does not retransmit a PUBLISH.
func resendAttempt(version string) record.Attempt {
	connect, publish := "100d00044d5154540400003c000163", "3206000174000178"
	fresh, resumed := "20020000", "20020100"
	if version == "v5" {
		connect, publish = "100e00044d5154540500003c00000163", "320700017400010078"
		fresh, resumed = "2003000000", "2003010000"
	}
	return record.Attempt{
		Check: record.Check{
			ID: version + "/4.4/resend/qos1", Name: "retransmits a PUBLISH", Cites: []string{version + "/MQTT-4.4.0-1"},
		},
		Trace: clientTrace("send "+connect, "recv "+fresh, "send "+publish, "note the server closes the connection",
			"send "+connect, "recv "+resumed),
		Outcomes: []record.Outcome{{
			Verdict: record.Fail, Cause: "no-retransmission-of-publish",
			Expected: "The client retransmits the PUBLISH.", Observed: "No PUBLISH arrived within 2s.",
			Marks: []wire.Mark{
				{Event: 6, Role: wire.RoleTrigger},
				{Event: 6, Role: wire.RoleMissing, Client: "client #2", Text: "PUBLISH with DUP 1"},
			},
		}},
	}
}

// ackAttempt is a check that passes. Its history has a violation for each cause.
func ackAttempt(causes ...string) record.Attempt {
	a := record.Attempt{
		Check: record.Check{ID: "v311/4.3.2/ack", Name: "acknowledges a PUBLISH", Cites: []string{"v311/MQTT-4.5.0-2"}},
		Trace: clientTrace("recv 3206000174000178", "send 40020002"),
	}
	a.Validation.Applied = []string{"v311/MQTT-2.3.1-6"}
	for _, cause := range causes {
		a.Validation.Judged = append(a.Validation.Judged, record.Outcome{
			Verdict: record.Fail, Statement: "v311/MQTT-2.3.1-6", Cause: cause,
			Expected: "PUBACK has Packet Identifier 1.", Observed: "PUBACK has Packet Identifier 2.",
			Marks: []wire.Mark{{Event: 1, Role: wire.RoleTrigger}, {Event: 2, Role: wire.RoleViolation}},
		})
	}
	return a
}

func clientInfo() RunInfo {
	rerun := []string{"mqttcheck", "client", "--start", "python3 echo.py {url}"}
	return RunInfo{
		Role: ClientRole, ID: "run1", Tool: "1.0", Command: rerun, Rerun: rerun, Duration: time.Second,
		Target:     Target{URL: "mqtt://127.0.0.1"},
		NotOffered: map[string]string{},
		Broker: Broker{
			Offered: map[string]bool{"v311": true, "v5": true}, Announced: map[string]string{"Receive Maximum": "20"},
			Features: []Feature{{Version: "v5", Name: "echo", State: "works"}, {Version: "v5", Name: "qos2", State: "absent"}},
		},
	}
}

func buildClient(t testing.TB, info RunInfo, attempts ...record.Attempt) Result {
	t.Helper()
	record.In(&info.recorded).Attempts = attempts
	return Build(info, nil)
}

// clientSample has two findings, and a statement that the client does not support.
func clientSample(t testing.TB) Result {
	absent := record.Attempt{
		Check:    record.Check{ID: "v5/4.3.3/qos2", Name: "completes QoS 2", Cites: []string{"v5/MQTT-4.3.3-1"}},
		Outcomes: []record.Outcome{{Verdict: record.Unsupported, Reason: "the client does not publish at QoS 2"}},
	}
	return buildClient(t, clientInfo(), resendAttempt("v311"), resendAttempt("v5"), ackAttempt("no-row"), absent)
}

// goneClient is the result of a program that ends before it connects.
func goneClient(t testing.TB, output string) Result {
	info := clientInfo()
	info.Broker = Broker{Offered: map[string]bool{"v311": false, "v5": false}}
	info.BrokerGone, info.PartialReason = true, "the program exited (exit 1)\n"+output
	return buildClient(t, info)
}

// clientFormats renders everything that people read of a client. The comparisons are with another result.
func clientFormats(t *testing.T, r, other Result) map[string]string {
	both := []Named{{"before", other}, {"after", r}}
	formats := maps.Clone(renderings)
	delete(formats, "JSON")
	maps.Copy(formats, map[string]func(io.Writer, Result) error{
		"quiet":            func(w io.Writer, r Result) error { return Text(w, r, TextOptions{Quiet: true}) },
		"annotations":      Annotations,
		"compare text":     func(w io.Writer, _ Result) error { return CompareText(w, both, TextOptions{}) },
		"compare Markdown": func(w io.Writer, _ Result) error { return CompareMarkdown(w, both) },
		"compare HTML":     func(w io.Writer, _ Result) error { return CompareHTML(w, both) },
		"baseline": func(w io.Writer, r Result) error {
			_, err := fmt.Fprint(w, WriteBaseline(w, r))
			return err
		},
	})
	out := Reproducers(r)
	for name, f := range formats {
		out[name] = string(render(t, r, f))
	}
	return out
}

func TestClientHasOneFindingForEachCause(t *testing.T) {
	r := buildClient(t, clientInfo(), resendAttempt("v311"), resendAttempt("v5"), ackAttempt("no-row", "wrong-acknowledgement"))
	var got []string
	for _, f := range r.Findings {
		got = append(got, fmt.Sprint(f.ID, ": ", f.Title, " ", f.Category, f.Statements, f.Checks, f.Hint))
	}
	want := []string{
		"no-retransmission-of-publish: The client does not retransmit an unacknowledged PUBLISH when it resumes its Session " +
			"loss[v311/MQTT-4.4.0-1 v5/MQTT-4.4.0-1] " +
			"[v311/4.4/resend/qos1 v5/4.4/resend/qos1]" +
			"Keep each message until its PUBACK or PUBREC, and send it again after every CONNACK with Session Present 1. " +
			"If the library leaves that to the application, the echo client has to do it.",
		"no-row: The client violates v311/MQTT-2.3.1-6 wrong-response[v311/MQTT-2.3.1-6] [v311/4.3.2/ack]",
		"wrong-acknowledgement: The client sends an acknowledgement that does not fit the QoS of the PUBLISH " +
			"wrong-response[v311/MQTT-2.3.1-6] [v311/4.3.2/ack]",
	}
	if !slices.Equal(got, want) {
		t.Fatalf("the findings are\n%s", strings.Join(got, "\n"))
	}
	f := r.Findings[0]
	if f.Observed != "No PUBLISH arrived within 2s." || r.ExitCode() != exitFail ||
		f.Command != "mqttcheck client v311/4.4/resend/qos1 --start 'python3 echo.py {url}'" {
		t.Errorf("observed %q, command %q, exit %d", f.Observed, f.Command, r.ExitCode())
	}
}

func TestTitleOfAClientsUnsteadyFault(t *testing.T) {
	r := buildClient(t, clientInfo(), resendAttempt("v5"))
	check := &statement(t, r, "v5/MQTT-4.4.0-1").Checks[0]
	for confirmation, want := range map[string]string{
		late:         "The client reacts late, after 3.0 s",
		intermittent: "In one of two runs, the client does not retransmit an unacknowledged PUBLISH when it resumes its Session",
	} {
		check.Confirmation, check.LateMs = confirmation, 3000
		if f := r.violations()[0]; !strings.HasPrefix(f.Title, want) || f.Category != timing {
			t.Errorf("%s: %q, %s", confirmation, f.Title, f.Category)
		}
	}
}

func TestNoFormatCallsAClientABroker(t *testing.T) {
	info := clientInfo()
	info.Target.Embedded, info.Broker.Name, info.Broker.Announced = true, "reference client", nil
	good := buildClient(t, info, ackAttempt())
	markup := regexp.MustCompile(`(?s)<style>.*?</style>|class="broker"`)
	foreign := regexp.MustCompile(`(?i).{0,40}(broker|--slow|--depth|--exclusive|seed|\.mqr|python file|mqttcheck run\b).{0,40}`)
	for _, r := range []Result{clientSample(t), good, goneClient(t, "no module paho")} {
		for name, out := range clientFormats(t, r, good) {
			if found := foreign.FindString(markup.ReplaceAllString(out, "")); found != "" {
				t.Errorf("%s: %q", name, found)
			}
		}
	}
}

func TestFormatsOfAClient(t *testing.T) {
	r := clientSample(t)
	out := clientFormats(t, r, buildClient(t, clientInfo(), ackAttempt()))
	var capture, exchange bytes.Buffer
	s := statement(t, r, "v5/MQTT-4.4.0-1")
	if err := errors.Join(r.pcapng(&capture, r.Findings[0]), Exchange(&exchange, r, s, s.Checks[0], TextOptions{})); err != nil {
		t.Fatal(err)
	}
	out["pcapng"], out["exchange"] = capture.String(), exchange.String()
	for name, wanted := range map[string][]string{
		"text":        {"the client · mqtt://127.0.0.1", "client #2 ← server  CONNACK", "the client violates 3 of"},
		"verbose":     {"Not supported by the client"},
		"exchange":    {"→ server  CONNECT", "← server  CONNACK"},
		"Markdown":    {"1. The client does not retransmit an unacknowledged PUBLISH when it resumes its Session"},
		"JUnit":       {`<property name="client"`, `name="MQTT-4.4.0-1 v5/4.4/resend/qos1"`},
		"annotations": {"::error title=The client does not retransmit an unacknowledged PUBLISH when it resumes its Session::"},
		"HTML": {
			"<b>Server</b>", `<li class="send r0 missing">`, `<li class="recv l0 close">`, "client #2 → server",
			"Announced in CONNECT", "Echoes a message",
		},
		"pcapng":                          {"TRIGGER: the client must react"},
		"no-retransmission-of-publish.md": {"- Client: ", "This command tests the client"},
		"compare text":                    {"1 new failure", "Not tested before"},
		"compare Markdown":                {"| Result | Client |"},
		"compare HTML":                    {"CONNECT · Receive Maximum"},
	} {
		for _, want := range wanted {
			if !strings.Contains(out[name], want) {
				t.Errorf("%s lacks %q", name, want)
			}
		}
	}
}

func TestAStoredClientResultRendersTheSame(t *testing.T) {
	r := clientSample(t)
	back, err := Read(bytes.NewReader(render(t, r, JSON)))
	if err != nil || !maps.Equal(clientFormats(t, r, r), clientFormats(t, back, back)) {
		t.Errorf("the reports differ: %v", err)
	}
}

func TestAClientThatNeverConnects(t *testing.T) {
	r := goneClient(t, "Traceback:\n  no module paho\n::error::x\n"+hostile)
	const want = "NOTHING WAS TESTED: the client did not connect; the run ended early (the program exited (exit 1))"
	out := clientFormats(t, r, r)
	if r.ExitCode() != exitBroker || !strings.HasPrefix(out["quiet"], want) {
		t.Errorf("exit %d: %s", r.ExitCode(), out["quiet"])
	}
	for _, name := range []string{"text", "verbose", "Markdown", "JUnit", "HTML", "annotations"} {
		if !strings.Contains(out[name], "  no module paho") {
			t.Errorf("%s lacks the output of the program", name)
		}
	}
	command := regexp.MustCompile(`(?m)^\s*::error::x|##\[`)
	hidden := func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }
	for name, text := range out {
		script := strings.HasSuffix(name, "HTML") && strings.Contains(text, "<script>alert")
		if script || strings.ContainsFunc(text, hidden) || command.MatchString(text) {
			t.Errorf("%s does not escape the output of the program", name)
		}
	}
}

func TestBaselineOfAClient(t *testing.T) {
	file := string(render(t, released(clientSample(t)), WriteBaseline))
	for _, want := range []string{
		"\nfail v5/MQTT-4.4.0-1 only v5/4.4/resend/qos1\n", "\nfail v311/MQTT-2.3.1-6 only v311/all/history no-row\n",
	} {
		if !strings.Contains(file, want) {
			t.Errorf("no %q in\n%s", want, file)
		}
	}
	const ofBroker = "fail stalled\n"
	known, err := ReadBaseline(strings.NewReader(file + ofBroker))
	if err != nil {
		t.Fatal(err)
	}
	if r := clientSample(t).WithBaseline("known.txt", known); r.ExitCode() != 0 || len(r.Baseline.Fixed) > 0 {
		t.Errorf("the same run exits with %d, and has fixed %q", r.ExitCode(), r.Baseline.Fixed)
	}
	if r := buildClient(t, clientInfo(), ackAttempt("wrong-acknowledgement")).WithBaseline("known.txt", known); r.ExitCode() != exitFail {
		t.Errorf("another cause of a known statement exits with %d", r.ExitCode())
	}

	fixed := resendAttempt("v5")
	fixed.Outcomes = nil
	r := buildClient(t, clientInfo(), resendAttempt("v311"), fixed, ackAttempt())
	if fixed := r.WithBaseline("known.txt", known).Baseline.Fixed; len(fixed) != 2 {
		t.Errorf("fixed are %q", fixed)
	}
	var rewritten strings.Builder
	if err := RewriteBaseline(&rewritten, released(r), strings.NewReader(file+ofBroker)); err != nil {
		t.Fatal(err)
	}
	left, _ := ReadBaseline(strings.NewReader(rewritten.String()))
	if got := fmt.Sprint(left); got != "[fail v311/MQTT-4.4.0-1 only v311/4.4/resend/qos1 fail stalled]" {
		t.Errorf("the baseline keeps %s", got)
	}
}

func TestAClientIsNotComparedWithABroker(t *testing.T) {
	err := CompareText(io.Discard, []Named{{"a", clientSample(t)}, {"b", sample(t)}}, TextOptions{})
	if err == nil || !strings.Contains(err.Error(), `"a" is the result of a client, and "b" of a broker`) {
		t.Errorf("the error is %v", err)
	}
}
