package reports

import (
	"compress/gzip"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestEveryStatementLinksToItsSection(t *testing.T) {
	for key, want := range map[string]string{
		"v5/MQTT-3.3.1-4": "mqtt-v5.0-os.html#_Toc3901103", "v5/MQTT-3.8.3-3": "#_Toc3901169", "v311/MQTT-4.7.1-2": "mqtt-v3.1.1-os.html#_Toc398718107",
	} {
		if got := specLink(key); !strings.HasSuffix(got, want) {
			t.Errorf("%s links to %s, want %s", key, got, want)
		}
	}
	for _, s := range normative.All() {
		if !strings.Contains(specLink(s.Key), "#") {
			t.Errorf("%s has no anchor", s.Key)
		}
	}
	if got := specLink("v5/javascript:"); got != "" {
		t.Errorf("what is no statement links to %s", got)
	}
}

// failed returns a statement whose one check has failed with a trace.
func failed(key, check string, x *exchange) Statement {
	id := versionOf(key) + "/" + check
	return Statement{ID: key, Verdict: Fail, Checks: []Check{{ID: id, Verdict: Fail, Subject: key, Trace: x.events}}}
}

// lostWill is the trace of a will that did not come after its connection ended in some way.
func lostWill(v wire.Version, end func(*exchange)) *exchange {
	x := &exchange{version: v}
	x.add("client", "send", RoleTrigger, wire.Connect{ClientID: "c", Will: &wire.Will{Topic: ownTopic}})
	end(x)
	return x.note("sub", RoleMissing, "PUBLISH")
}

func takeOver(x *exchange) { x.connect("newer", wire.Connect{ClientID: "c"}) }

func leaveWithError(x *exchange) { x.add("client", "send", "", wire.Disconnect{Code: 0x80}) }

func accepted(v wire.Version, bad wire.Packet) *exchange {
	return (&exchange{version: v}).add("client", "send", RoleTrigger, bad).note("client", RoleMissing, "the broker closes the connection")
}

func forwardedAs(published, delivered wire.Publish) *exchange {
	return (&exchange{version: wire.V5}).add("pub", "send", RoleTrigger, published).add("sub", "recv", RoleViolation, delivered)
}

func TestFindingsGoByCause(t *testing.T) {
	typed := wire.Publish{Topic: ownTopic, Retain: true, Properties: wire.Properties{{ID: wire.ContentType, Str: "text"}}}
	intermittentWill := failed("v5/MQTT-3.1.2-8", "3.1.2/will", lostWill(wire.V5, func(*exchange) {}))
	intermittentWill.Checks[0].Verdict, intermittentWill.Checks[0].Confirmation = Warn, intermittent
	for name, c := range map[string]struct {
		statements []Statement
		want       []string
	}{
		"one fault in two versions, three statements and a scenario": {
			[]Statement{
				failed("v311/3.1.2.5-will-on-takeover", "3.1.2/takeover", lostWill(wire.V311, takeOver)),
				failed("v5/MQTT-3.1.2-8", "journey/live/takeover-will", lostWill(wire.V5, takeOver)),
				failed("v5/3.1.4-takeover-will", "3.1.4/other", lostWill(wire.V5, takeOver)),
			},
			[]string{"The broker drops the Will Message after a take-over with Clean Session 0"},
		},
		"two faults against one statement": {
			[]Statement{
				failed("v5/MQTT-3.1.2-8", "3.1.2/one", lostWill(wire.V5, takeOver)),
				failed("v5/MQTT-3.1.2-8", "3.1.2/two", lostWill(wire.V5, leaveWithError)),
			},
			[]string{
				"The broker drops the Will Message after a take-over with Clean Start 0",
				"The broker drops the Will Message after DISCONNECT 0x80",
			},
		},
		"the title names only what is shown, and a loss comes first": {
			[]Statement{
				failed("v311/MQTT-2.2.2-2", "2.2.2/pingreq", accepted(wire.V311, wire.Raw{0xc1, 0})),
				failed("v5/MQTT-3.6.1-1", "3.6.1/pubrel", accepted(wire.V5, wire.Raw{0x60, 2, 0, 1})),
				failed("v5/MQTT-3.3.2-20", "3.3.2/type", forwardedAs(typed, wire.Publish{Topic: ownTopic})),
				failed("v5/MQTT-3.1.2-8", "3.1.2/will", lostWill(wire.V5, func(*exchange) {})),
			},
			[]string{
				"The broker does not publish the Will Message", "The broker drops or alters the Content Type of retained messages",
				"The broker accepts PINGREQ with wrong fixed header flags",
			},
		},
		"a consequence that does another harm": {
			[]Statement{
				failed("v5/MQTT-3.1.2-23", "3.1.2/session", (&exchange{version: wire.V5}).note("sub", RoleMissing, "PUBLISH")),
				failed("v5/MQTT-3.1.4-4", "3.1.4/clean", forwardedAs(typed, typed)),
			},
			[]string{"The broker does not resume a Session with all its state", "The broker keeps Session state across a Clean Start or a clean Session"},
		},
		"one statement binds both sides": {
			[]Statement{
				failed("v5/MQTT-2.1.3-1", "2.1.3/pingreq", accepted(wire.V5, wire.Raw{0xc1, 0})),
				failed("v5/MQTT-2.1.3-1", "all/packet-format", (&exchange{version: wire.V5}).add("client", "recv", RoleViolation, wire.Raw{0xd1, 0})),
			},
			[]string{"The broker sends PINGRESP with wrong fixed header flags", "The broker accepts PINGREQ with wrong fixed header flags"},
		},
		"a consequence in another type of packet": {
			[]Statement{
				failed("v311/MQTT-3.9.3-2", "all/packet-format", (&exchange{version: wire.V311}).add("client", "recv", RoleViolation, wire.Suback{ID: 1, Codes: []byte{3}})),
				failed("v311/MQTT-3.1.3-9", "3.1.3/rejected", (&exchange{version: wire.V311}).
					add("client", "send", RoleTrigger, wire.Connect{}).add("client", "recv", RoleViolation, wire.Connack{})),
			},
			[]string{"The broker sends SUBACK with a code that a server cannot use there", "The broker sends a wrong or unexpected CONNACK (MQTT-3.1.3-9)"},
		},
		"the acknowledgement that fits the QoS": {
			[]Statement{failed("v311/MQTT-3.3.4-1", "3.3.4/qos2", (&exchange{version: wire.V311}).
				add("pub", "send", RoleTrigger, wire.Publish{Topic: ownTopic, QoS: 2, ID: 1}).note("pub", RoleMissing, "PUBACK or PUBREC"))},
			[]string{"The broker does not answer PUBLISH with PUBREC"},
		},
		"a cause that the catalogue lacks": {
			[]Statement{failed("v5/MQTT-3.3.2-20", "3.3.2/type", (&exchange{version: wire.V5}).
				add("pub", "send", RoleTrigger, typed).note("pub", RoleViolation, "the broker closed the connection"))},
			[]string{"The broker closes the connection after PUBLISH (MQTT-3.3.2-20)"},
		},
		"what did not recur": {[]Statement{intermittentWill}, []string{"In one of two runs, the broker does not publish the Will Message"}},
	} {
		r := Result{Statements: c.statements}

		r.addViolations()

		var titles []string
		for _, f := range r.Findings {
			titles = append(titles, f.Title)
		}
		if !slices.Equal(titles, c.want) {
			t.Errorf("%s: got %q, want %q", name, titles, c.want)
		}
		accountsForAll(t, r)
	}
}

func TestAFindingSaysWhatItHasAbsorbed(t *testing.T) {
	r := Result{Statements: []Statement{
		failed("v5/MQTT-3.1.2-8", "3.1.2/will", lostWill(wire.V5, func(*exchange) {})),
		failed("v5/3.1.4-takeover-will", "3.1.4/will", lostWill(wire.V5, takeOver)),
	}}

	r.addViolations()

	if len(r.Findings) != 1 || !strings.HasSuffix(r.Findings[0].Observed, "the Will Message after a take-over with Clean Start 0.") {
		t.Errorf("got %+v", r.Findings)
	}
}

// accountsForAll demands a finding for each failure and warning.
func accountsForAll(t *testing.T, r Result) {
	t.Helper()
	for _, s := range r.Statements {
		for _, c := range s.Checks {
			if c.Verdict.accuses() && !c.Elsewhere && !slices.ContainsFunc(r.Findings, func(f Finding) bool {
				return slices.Contains(f.Statements, s.ID) && (c.Verdict == Warn || f.Severity == Failure) && f.Command != "" && f.Links[s.ID] != ""
			}) {
				t.Errorf("no finding accounts for %s of %s", c.ID, s.ID)
			}
		}
	}
}

func TestAFindingShowsItsSmallestNewFailure(t *testing.T) {
	short, long := lostWill(wire.V5, takeOver), lostWill(wire.V5, func(x *exchange) { takeOver(x); x.connect("other", plainClient("2")) })
	r := Result{Statements: []Statement{failed("v5/3.1.4-takeover-will", "3.1.4/long", long), failed("v5/MQTT-3.1.2-8", "3.1.2/short", short)}}
	for _, c := range []struct {
		baseline, check, reason string
		known                   bool
	}{
		{"", "v5/3.1.2/short", "", false},
		{"fail v5/MQTT-3.1.2-8 # later", "v5/3.1.4/long", "", false},
		{"fail v5/MQTT-3.1.2-8 # later\nfail v5/3.1.4-takeover-will", "v5/3.1.2/short", "later", true},
	} {
		known, _ := ReadBaseline(strings.NewReader("# known\n" + c.baseline))

		f := r.WithBaseline("known.txt", known).Findings[0]

		if f.Command != "mqttcheck run "+c.check || f.Known != c.known || f.KnownReason != c.reason {
			t.Errorf("with %q: %s, known %v for %q", c.baseline, f.Command, f.Known, f.KnownReason)
		}
	}
}

func TestABaselineAcceptsTheScenariosOfAKnownFault(t *testing.T) {
	known, _ := ReadBaseline(strings.NewReader("fail v311/3.1.2.5-will-on-takeover v311/3.1.2/takeover"))
	written := failed("v311/3.1.2.5-will-on-takeover", "3.1.2/takeover", lostWill(wire.V311, takeOver))
	for code, end := range []func(*exchange){takeOver, leaveWithError} {
		r := Result{Statements: []Statement{written, failed("v5/MQTT-3.1.2-8", "journey/live/will", lostWill(wire.V5, end))}}

		if got := r.WithBaseline("known.txt", known).Run.ExitCode; got != code {
			t.Errorf("exit code %d, want %d", got, code)
		}
	}
}

func TestABaselineNamesOnlyTheFamily(t *testing.T) {
	written := string(render(t, familyRun(RunInfo{}, failedScenario), WriteBaseline))
	other := strings.Replace(failedScenario, "qos1", "qos2/retained", 1)
	known, warnings, err := LoadBaseline(strings.NewReader(written), map[string][]string{"v5/journey/live": {"v5/MQTT-4.5.0-1"}})

	r := familyRun(RunInfo{BaselineFile: "known.txt", Known: known}, other)

	if again := string(render(t, r, WriteBaseline)); again != written || r.ExitCode() != 0 || err != nil || warnings != nil {
		t.Errorf("exit code %d, %v, %q; the baselines are\n%s\n%s", r.ExitCode(), err, warnings, written, again)
	}
}

func TestAReleasedResultGetsFindings(t *testing.T) {
	file, err := os.Open("../test/compat/testdata/e1dc8cd/stored/result.json.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	plain, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}

	r, err := Read(plain)

	if err != nil || len(r.Findings) == 0 {
		t.Fatalf("%d findings, %v", len(r.Findings), err)
	}
	accountsForAll(t, r)
}
