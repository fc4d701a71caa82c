package main

import (
	"bufio"
	"bytes"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
)

func targetFile(t *testing.T, format string, args ...any) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "target.yaml")
	if err := os.WriteFile(path, fmt.Appendf(nil, format, args...), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// expectChecks demands of each check a verdict and, after a space, a part of its reason.
func expectChecks(t *testing.T, want map[string]string, args ...string) (talk string) {
	t.Helper()
	for id := range want {
		args = append(args, id)
	}
	_, result, talk := judge(t, args...)
	got := map[string]reports.Check{}
	for _, s := range result.Statements {
		for _, c := range s.Checks {
			if old, seen := got[c.ID]; !seen || old.Verdict == reports.Inconclusive || c.Verdict == reports.Fail || c.Verdict == reports.Warn {
				got[c.ID] = c
			}
		}
	}
	for id, text := range want {
		if verdict, reason, _ := strings.Cut(text, " "); string(got[id].Verdict) != verdict || !strings.Contains(got[id].Reason, reason) {
			t.Errorf("%s: %s %s\nwant %s\n%s", id, got[id].Verdict, got[id].Reason, text, talk)
		}
	}
	return talk
}

func TestASetUpThatIsNotAsDeclaredIsSkipped_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	plain := brokertest.Reference(t, reference.Options{}).URL()
	limited := brokertest.Reference(t, reference.Options{Policies: map[string]string{"maximum-qos": "0"}}).URL()
	file := targetFile(t, `url: %s
username: ann
password: hunter2-hunter2
denied-publish: not/denied
auth-methods: SCRAM-SHA-256
variants:
  max-qos-0: %s
  no-wildcards: %[1]s
  users: %[1]s
  max-qos-1: %[3]s
  small-packets: {url: "%[3]s", start: "echo hunter2-hunter2; exit 7"}
`, plain, limited, brokertest.Nobody(t))

	talk := expectChecks(t, map[string]string{
		"v5/3.2.2/maximum-qos-accepted/max-qos-0": "pass",
		"v5/3.2.2/maximum-qos-accepted/max-qos-1": "skip the variant max-qos-1 does not work: cannot reach",
		"v5/3.2.2/oversized-publish-closes":       "skip the variant small-packets does not start",
		"v311/3.8.3/wildcards-unsupported":        "skip the variant no-wildcards serves wildcards in MQTT 3.1.1",
		"v311/3.3.5/unauthorized-publish/qos1":    `skip forwards the user's message on "not/denied"`,
		"v5/3.1.4/wrong-password-rejected":        "skip the variant users accepts any login",
		"v5/4.12/wrong-credentials":               "skip the broker refuses SCRAM-SHA-256 at once",
		"v311/4.7.3/unauthorized-filter":          "skip add --denied-subscribe FILTER (target file: denied-subscribe)",
	}, "--config", file)

	if n := strings.Count(talk, "mqttcheck: warning: "); n != 5 || strings.Contains(talk, "hunter2") {
		t.Errorf("want five warnings without the password, got\n%s", talk)
	}
}

// onlyFor forwards to a broker the clients with a User Name, whatever their password.
func onlyFor(t *testing.T, user, url string) func(net.Conn) {
	return func(client net.Conn) {
		in := bufio.NewReader(client)
		header, err := in.Peek(2)
		if err != nil {
			return
		}
		if connect, _ := in.Peek(2 + int(header[1]&0x7f)); !bytes.Contains(connect, append([]byte{0, byte(len(user))}, user...)) {
			return
		}
		brokertest.Relay(t, url, in, client)
	}
}

func TestAWrongPasswordIsGradedByWhatIsKnown_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	users := []core.User{{Name: "ann", Password: "wrong"}}
	strict := brokertest.Reference(t, reference.Options{Users: users}).URL()
	open := brokertest.Reference(t, reference.Options{}).URL()
	byName := brokertest.Listen(t, onlyFor(t, "ann", open))
	const wrong, anonymous, code = "v5/3.1.4/wrong-password-rejected", "v5/3.1.4/anonymous-rejected", "v5/3.2.2/wrong-password-code"
	for _, c := range []struct {
		args []string
		want map[string]string
	}{
		{[]string{strict}, map[string]string{wrong: "pass", anonymous: "pass", code: "pass"}},
		{[]string{open}, map[string]string{wrong: "unsupported accepts any login", anonymous: "unsupported", code: "unsupported"}},
		{[]string{open, "--checks-passwords"}, map[string]string{wrong: "fail"}},
		{[]string{byName}, map[string]string{wrong: "warn --checks-passwords", code: "unsupported"}},
		{[]string{open, "--variant", "users=" + byName}, map[string]string{wrong: "fail"}},
	} {
		expectChecks(t, c.want, append(c.args, "-u", "ann", "-P", "wrong")...)
	}
}

func TestTheRunStartsAndStopsVariants_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	port, err := proc.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprintf("127.0.0.1:%d", port)
	file := targetFile(t, "url: %s\nvariants:\n  no-retain:\n    url: mqtt://%s\n    start: test -f target.yaml && mqttcheck serve --listen %[2]s --policy retain=no\n",
		brokertest.Reference(t, reference.Options{}).URL(), address)

	if code, result, talk := judge(t, "--config", file, "v5/MQTT-3.2.2-14"); code != exitOK || strings.Contains(talk, "warning") {
		t.Errorf("exit %d: %s", code, talk)
	} else if again := result.Again("v5/MQTT-3.2.2-14"); again != "mqttcheck run v5/MQTT-3.2.2-14 --config "+file {
		t.Errorf("the command to run it again is %s", again)
	}
	if code, _, talk := judge(t, "mqtt://"+address, "v5/3.12"); code != exitBroker {
		t.Errorf("the variant still answers: exit %d: %s", code, talk)
	}
}

func TestInitWritesAFileWhoseCommentsLoadToo(t *testing.T) {
	t.Parallel()
	broker := brokertest.Reference(t, reference.Options{Listen: []string{"ws://127.0.0.1:0"}, Policies: map[string]string{"retain": "no"}})
	var out, talk bytes.Buffer
	args := []string{"init", broker.URL() + "?token=hunter2", "-u", "a: b", "-P", "hunter2", "--ws-header", "Token: hunter2", "-V", "5", "-o", "-"}
	if code := mqttcheck(args, nil, &out, &talk); code != exitOK {
		t.Fatalf("exit %d: %s", code, &talk)
	}
	text := out.String()
	if strings.Contains(text, "hunter2") || strings.Contains(text, "no-retain") || !strings.Contains(text, "Retain Available 0") || !strings.Contains(text, "max-qos-0") {
		t.Errorf("it holds a secret, or does not follow the broker:\n%s", text)
	}
	uncommented := regexp.MustCompile(`(?m)^#(\w|  \w)`).ReplaceAllString(text, "$1")
	for _, text := range []string{text, uncommented} {
		if _, err := settings.Load(targetFile(t, "%s", text), keysOf((&app{}).commands())); err != nil {
			t.Errorf("%v\n%s", err, text)
		}
	}
}

func TestTargetFilesOfTheRepositoryLoad(t *testing.T) {
	paths, _ := filepath.Glob(filepath.Join(repository, "brokers", "*.yaml"))
	page := pages(t)[filepath.Join(repository, "docs", "target-file.md")]
	for _, block := range fence.FindAllStringSubmatch(page, -1) {
		if block[1] == "yaml" {
			paths = append(paths, targetFile(t, "%s", block[2]))
		}
	}
	if len(paths) < 4 {
		t.Errorf("only %d files were found", len(paths))
	}
	for _, path := range paths {
		if _, err := settings.Load(path, keysOf((&app{}).commands())); err != nil {
			t.Error(err)
		}
	}
	for _, v := range setup.Variants {
		if row := fmt.Sprintf("| `%s` | %s", v.Name, v.Does); !strings.Contains(page, row) {
			t.Errorf("docs/target-file.md lacks %s", row)
		}
	}
}
