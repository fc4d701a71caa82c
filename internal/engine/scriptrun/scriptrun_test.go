package scriptrun_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/replay"
	"github.com/mqttcheck/mqttcheck/internal/engine/scriptrun"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// setting is the broker and the options of a test.
type setting struct {
	defect, policy string
	prefix         string
	strict         bool
	times          int
	// before prepares the broker.
	before func(*testing.T, replay.Broker)
}

func (s setting) test(t *testing.T, file finding.File) (result scriptrun.Result) {
	t.Helper()
	o := reference.Options{Defects: strings.Fields(s.defect)}
	if name, value, given := strings.Cut(s.policy, "="); given {
		o.Policies = map[string]string{name: value}
	}
	virtual.Test(t, func(t *testing.T, n network.Network) {
		broker := brokertest.Reference(brokertest.On(t, n), o)
		target := probe.Target{URL: broker.URL(), Timeout: time.Second, RunID: "abcdef"}
		target.TopicPrefix, target.IDPrefix = s.prefix, strings.TrimSuffix(s.prefix, "/")
		network.Set(&target, n)
		profile, err := preflight.Run(t.Context(), target, []string{"v311", "v5"})
		if err != nil {
			t.Fatal(err)
		}
		if s.before != nil {
			s.before(t, replay.Broker{Target: target})
		}
		options := scriptrun.Options{Target: profile.Apply(target), Strict: s.strict, Times: s.times}
		options.Broker = &supervisor.Broker{Hook: func(bool) error { return broker.Close() }} // the broker stays down
		if result, err = scriptrun.Test(t.Context(), scriptrun.File{File: file, Name: "s.mqr"}, options); err != nil {
			t.Fatal(err)
		}
	})
	return result
}

// parsed returns a file whose first line holds the title, so that the text begins in line 2.
func parsed(t *testing.T, text string) finding.File {
	t.Helper()
	file, err := finding.Read(strings.NewReader("mqttcheck-replay 3\n" + text))
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// told returns a result without its traces, as one text.
func told(r scriptrun.Result) string {
	text := fmt.Sprintf("%s (%s)", r.Verdict, r.Reason)
	for _, remark := range r.NotJudged {
		text += fmt.Sprintf("\n%d: %s", remark.Line, remark.Text)
	}
	for _, e := range r.Excused {
		text += fmt.Sprintf("\nexcused: %s by %s", e.Cause, e.Rule)
	}
	for _, f := range r.Faults {
		text += fmt.Sprintf("\n%s %s: %s; %v", f.Statement, f.Title, f.Observed, f.Facts)
	}
	return text
}

// subscribed has the lines 2 to 5.
const subscribed = `sub > CONNECT
sub > SUBSCRIBE filter=a/b qos=2
sub < SUBACK
pub > CONNECT
`

// delivered has the lines 2 to 6.
const delivered = subscribed + "pub > PUBLISH topic=a/b qos=1 payload=hello\n"

// queued has a message for an offline client, which then reconnects.
const queued = `sub > CONNECT session-expiry-interval=60
sub > SUBSCRIBE filter={run}/t qos=2
sub < SUBACK
sub fin
pub > CONNECT
pub > PUBLISH topic={run}/t qos=2 payload=hello
pub < PUBREC
pub > PUBREL
pub < PUBCOMP
sub > CONNECT clean-start=0
`

// will has a will that is published after two seconds.
const will = `sub > CONNECT
sub > SUBSCRIBE filter={run}/w qos=1
sub < SUBACK
c > CONNECT session-expiry-interval=9 will-topic={run}/w will-qos=1 will-payload=gone will-delay-interval=2
c < CONNACK
c rst
`

// verdictCase is a script with the result that it has in a setting.
type verdictCase struct {
	setting
	text    string
	verdict reports.Verdict
	faults  int
	says    string
}

func TestVerdicts(t *testing.T) {
	testVerdicts(t, map[string]verdictCase{
		"a plain topic passes": {
			setting{}, delivered + "sub must PUBLISH topic=a/b",
			reports.Pass, 0, "",
		},
		"a plain topic is judged": {
			setting{defect: "dup-always"}, delivered,
			reports.Fail, 2, "v5/MQTT-3.3.1-3",
		},
		"a loss is confirmed": {
			setting{defect: "offline-qos2-not-queued"}, queued,
			reports.Fail, 1, "with a longer wait",
		},
		"a loss and its must are one": {
			setting{defect: "offline-qos2-not-queued"}, queued + "sub must PUBLISH",
			reports.Fail, 1, ":12} {Assertion sub must PUBLISH}",
		},
		"a loss fails, not its wait": {
			setting{defect: "offline-qos2-not-queued"}, queued + "sub < PUBLISH",
			reports.Fail, 1, "v5/MQTT-4.5.0-1",
		},
		"a must fails": {
			setting{}, delivered + "sub must PUBLISH qos=2",
			reports.Fail, 1, "the last of that type was PUBLISH QoS 1",
		},
		"a never fails": {
			setting{}, delivered + "sub never PUBLISH\nsub fin",
			reports.Fail, 1, "8: the steps from here on were not played",
		},
		"a late packet warns": {
			setting{}, will + "sub must PUBLISH",
			reports.Warn, 1, "late, not lost",
		},
		"a late packet fails if strict": {
			setting{strict: true}, will + "sub must PUBLISH",
			reports.Fail, 1, "late, not lost",
		},
		"a late set-up is repeated": {
			setting{}, will + "sub < PUBLISH",
			reports.Pass, 0, "",
		},
		"then an absence is confirmed": {
			setting{}, will + "sub < PUBLISH\nsub must PUBACK",
			reports.Fail, 1, "with a longer wait",
		},
		"a SHOULD warns": {
			setting{}, "statement: v5/4.8.2-qos1-redelivery-after-session-end\n" + delivered + "sub must PUBREL",
			reports.Warn, 1, "",
		},
		"a failed set-up": {
			setting{}, delivered + "sub < PUBREL\nsub must PUBLISH",
			reports.Inconclusive, 0, "line 7: the set-up failed",
		},
		"a refused client": {
			setting{policy: "empty-client-id=refuse"}, "c > CONNECT client-id=\"\"\nc > PINGREQ\nc must PINGRESP",
			reports.Inconclusive, 0, "refused",
		},
		"a missing version": {
			setting{policy: "versions=3.1.1"}, delivered,
			reports.Unsupported, 0, "line 2: the broker does not offer MQTT 5.0",
		},
		"a missing feature": {
			setting{policy: "maximum-qos=1"}, queued,
			reports.Unsupported, 0, "line 7: the script needs QoS 2",
		},
		"the refusal of a feature": {
			setting{policy: "retain=no"}, "c > CONNECT\nc > PUBLISH topic=a retain=1\nc must DISCONNECT code=0x81",
			reports.Fail, 1, "",
		},
		"a denied topic": {
			setting{policy: "topic-access=mqttcheck"}, delivered + "sub must PUBLISH",
			reports.Inconclusive, 0, "access rules",
		},
		"an invalid client": {
			setting{}, delivered + "pub > bytes c1 00\npub must close\npub > PINGREQ",
			reports.Pass, 0, "7: pub violates the specification",
		},
		"a packet that is not sent": {
			setting{}, delivered + "pub > bytes c1 00\npub must close\npub > PINGREQ",
			reports.Pass, 0, "9: pub had no connection",
		},
		"an assertion on a denied topic is excused": {
			setting{policy: "topic-access=mqttcheck"}, delivered + "sub must PUBLISH",
			reports.Inconclusive, 0, "excused: assertion by missing-feature",
		},
		"a wrong packet counts although the broker dies": {
			setting{defect: "dup-always"}, delivered + "sub < PUBLISH\nrestart",
			reports.Fail, 3, "v5/MQTT-3.3.1-3",
		},
		"a broker that dies": {
			setting{}, delivered + "restart",
			reports.Fail, 1, "The broker dies",
		},
		"QoS 0": {
			setting{}, subscribed + "pub > PUBLISH topic=a/b",
			reports.Pass, 0, "6: a message at QoS 0 may be lost",
		},
		"a well-known group": {
			setting{}, strings.Replace(delivered, "=a/b", "=$share/g/a/b", 1),
			reports.Pass, 0, "6: other clients may be members",
		},
		"a misspelt payload": {
			setting{}, delivered + "sub never PUBLISH payload=helo",
			reports.Pass, 0, "7: this assertion could hardly fail",
		},
		"a wildcard in a pattern": {
			setting{}, delivered + "sub never PUBLISH topic=a/#",
			reports.Pass, 0, "without wildcards",
		},
		"a $ topic below a prefix": {
			setting{prefix: "bench/"}, "c > CONNECT\nc > PUBLISH topic=$SYS/a",
			reports.Skip, 0, "--topic-prefix",
		},
		"a foreign message": {
			setting{before: retainOne}, delivered,
			reports.Pass, 0, "did not publish",
		},
		"a retained copy of the payload": {
			setting{before: retainOne}, strings.Replace(delivered, "sub < SUBACK", "", 1),
			reports.Pass, 0, "did not publish",
		},
	})
}

func testVerdicts(t *testing.T, cases map[string]verdictCase) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			got := c.test(t, parsed(t, c.text))
			if got.Verdict != c.verdict || len(got.Faults) != c.faults || !strings.Contains(told(got), c.says) {
				t.Errorf("want %s with %d faults and %q, got %s", c.verdict, c.faults, c.says, told(got))
			}
		})
	}
}

// retainOne leaves a retained message on a/b, as another client would.
func retainOne(t *testing.T, b replay.Broker) {
	s := parsed(t, "c > CONNECT\nc > PUBLISH topic=a/b qos=1 retain=1 payload=hello\nc < PUBACK").Script
	if _, failed := play.Play(t.Context(), s, play.Options{Address: b.Target.Address()}).Failed(); failed {
		t.Fatal("the message was not accepted")
	}
}

func TestAScriptGetsEachPrefixOnce(t *testing.T) {
	const text = "c > CONNECT client-id=IDc\nc > SUBSCRIBE filter=$share/g/TOPIC{run} qos=1\nc < SUBACK\n" +
		"c > PUBLISH topic=TOPIC{run} qos=1\nc never PUBLISH topic=TOPIC{run}"
	for _, names := range []*strings.Replacer{
		strings.NewReplacer("IDc", "c", "TOPIC", ""), strings.NewReplacer("IDc", "benchc", "TOPIC", "bench/"),
	} {
		got := setting{prefix: "bench/"}.test(t, parsed(t, names.Replace(text)))
		trace := fmt.Sprint(got.Faults)
		if !strings.Contains(trace, `"benchc"`) || !strings.Contains(trace, "$share/g/bench/") || strings.Contains(trace, "bench/bench") {
			t.Errorf("the faults are %s", trace)
		}
	}
}

func TestAResultHasNoCredentialsOfTheScript(t *testing.T) {
	const text = "about: hunter-two\nc > CONNECT username=annabel password=hunter-two\n" +
		"c must CONNACK reason-string=hunter-two authentication-data=xyz"
	got := setting{}.test(t, parsed(t, text))
	all, err := json.Marshal(got)
	if err != nil || len(got.Faults) != 1 {
		t.Fatal(told(got), err)
	}
	for _, secret := range []string{"annabel", "hunter-two", fmt.Sprintf("%x", "hunter-two"), "xyz"} {
		if strings.Contains(string(all), secret) {
			t.Errorf("%s is in %s", secret, all)
		}
	}
}

// exampleDefects has, for each example, a defect that fails it and the statement of that failure.
var exampleDefects = map[string][2]string{
	"qos2.mqr":             {"qos2-repeated-delivered", "v5/MQTT-4.3.3-10"},
	"dup.mqr":              {"dup-never", "v311/MQTT-3.3.1-1"},
	"sys-wildcards.mqr":    {"dollar-matched-by-wildcard", "v5/MQTT-4.7.2-1"},
	"share-redelivery.mqr": {"share-qos2-not-finished", "v5/MQTT-4.8.2-4"},
}

// examplePolicies change how the broker treats the examples, but leave it the features that they need.
var examplePolicies = strings.Fields(`qos2-onward=pubrel dollar-topics=reserved dollar-topics=refused dollar-topics=open
	share-redelivery=at-once share-offline=counted acknowledges=early resumption=later disconnect-detection=later
	response-order=freely subscribe-timing=later reordering=freely unsolicited-publish=qos2 window=1 reconnects=once-a-second`)

func TestExamples(t *testing.T) {
	paths, _ := filepath.Glob("../../../examples/*" + finding.Extension)
	if len(paths) != len(exampleDefects) {
		t.Fatalf("the examples are %v: each needs a defect", paths)
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			file, err := finding.Load(path)
			if err := cmp.Or(err, scriptrun.Check(file)); err != nil {
				t.Fatal(err)
			}
			for _, policy := range append([]string{""}, examplePolicies...) {
				if got := (setting{policy: policy}).test(t, file); got.Verdict != reports.Pass {
					t.Errorf("policy %q: %s", policy, told(got))
				}
			}
			want := exampleDefects[filepath.Base(path)]
			got := setting{defect: want[0]}.test(t, file)
			violates := func(f reports.Fault) bool { return f.Statement == want[1] && !f.Warning }
			if got.Verdict != reports.Fail || len(got.Keys) != 1 || !slices.ContainsFunc(got.Faults, violates) {
				t.Errorf("defect %s: %s", want[0], told(got))
			}
		})
	}
}
