package reports

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

func TestWiresharkDissectsACapture_Integration(t *testing.T) {
	tier.Integration(t)
	tshark := proc.Need(t, "tshark")
	packet := func(client, dir, kind, hex string, role Role) Event {
		return Event{Client: client, Dir: dir, Type: kind, Hex: hex, Size: len(hex) / 2, Role: role}
	}
	long := packet("sub", "recv", "PUBLISH", "30a08d060003742f31006869", "")
	long.Size = 100_004
	f := Finding{Title: "QoS 3 is forwarded", Statements: []string{"v5/MQTT-3.3.1-4"}, Trace: []Event{
		packet("sub", "send", "CONNECT", "101000044d5154540502003c000003737562", ""),
		packet("pub", "send", "CONNECT", "100f00044d5154540402003c0003707562", ""),
		packet("pub", "send", "PUBLISH", "36090003742f3100016869", RoleTrigger),
		long,
		packet("sub", "recv", "PUBLISH", "340a0003742f310001006869", RoleViolation),
		{Client: "pub", Dir: "note", Text: "a close", Role: RoleMissing},
		{Client: "sub", Dir: "note", Text: "the broker closed the connection"},
	}}
	var file bytes.Buffer
	if err := (Result{Run: Run{Started: time.Unix(1_800_000_000, 0)}}).pcapng(&file, f); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(tshark, "-n", "-r", "-", "-T", "fields", "-E", "separator=|", "-e", "tcp.srcport", "-e", "mqtt.msgtype",
		"-e", "mqtt.qos", "-e", "mqtt.topic", "-e", "tcp.flags.fin", "-e", "tcp.analysis.flags", "-e", "frame.comment")
	cmd.Stdin = &file
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	// Later versions of tshark print a flag as a word.
	got := strings.Split(strings.NewReplacer("False", "0", "True", "1").Replace(strings.TrimSpace(string(out))), "\n")
	// The packet after the long one has the flag "previous segment not captured".
	want := []string{
		"49152|1|||0||Connection: sub",
		"49153|1|||0||Connection: pub",
		"49153|3|3|t/1|0||TRIGGER: the broker must react to this",
		"1883|3|0|t/1|0||",
		"1883|3|2|t/1|0|1|VIOLATION: QoS 3 is forwarded,MISSING after this packet, on pub: a close",
		"1883||||1||",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("tshark (-want +got):\n%s", diff)
	}
}
