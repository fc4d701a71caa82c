package core

import (
	"strings"
	"testing"
)

// What takes too many packets for a script in testdata/field.
func TestRareBehaviours(t *testing.T) {
	for _, tc := range []struct {
		first, repeated string
		times           int
		sign            string
		want            int
	}{
		{"policy subscribe-timing=uneven\na connect clean", "a subscribe t 0\nwait 6999ms\na ping\nwait 1ms", 1000, "wait 1ms\n\ta < SUBACK", 2},
		{"defect takeover-race\na connect v5 expiry=9\na subscribe t 1\na publish t m q1", "a connect v5 expiry=9", 100, " dup", 98},
		{"defect connack-race\na connect\na subscribe t 1\na publish t m q1", "a connect", 20, " dup\n\ta < CONNACK", 2},
		{"defect unsuback-code-race\na connect v5 clean", "a unsubscribe t", 40, "0x11", 38},
	} {
		got := runScript(t, "policy sys=none\n"+tc.first+strings.Repeat("\n"+tc.repeated, tc.times))
		if n := strings.Count(got, tc.sign); n != tc.want {
			t.Errorf("%s: %q came %d times, want %d", tc.first, tc.sign, n, tc.want)
		}
	}
}

func TestAHugeFilterKillsAfterSixSeconds(t *testing.T) {
	s := newScript(t)
	s.run("defect huge-filter-kills-later\na connect clean\na subscribe " + strings.Repeat("/", 65535) + " 0\nwait 5999ms\na ping")
	if err := s.server.Err(); err != nil {
		t.Fatalf("too early: %v", err)
	}

	s.run("wait 1ms\na ping")

	if s.server.Err() == nil {
		t.Error("the server runs on")
	}
	if n := strings.Count(s.out.String(), "PINGRESP"); n != 1 {
		t.Errorf("%d PINGREQ packets were answered, want the first only", n)
	}
}
