package version

import (
	"runtime/debug"
	"testing"
)

func TestCommitOf(t *testing.T) {
	revision := debug.BuildSetting{Key: "vcs.revision", Value: "0123456789abcdef0123456789abcdef01234567"}
	modified := debug.BuildSetting{Key: "vcs.modified", Value: "true"}
	for name, tc := range map[string]struct {
		version  string
		settings []debug.BuildSetting
		want     string
	}{
		"a clone":                 {"(devel)", []debug.BuildSetting{revision}, "0123456789ab"},
		"a modified clone":        {"(devel)", []debug.BuildSetting{revision, modified}, "0123456789ab+dirty"},
		"go install of a commit":  {"v0.0.0-20260102030405-fedcba987654", nil, "fedcba987654"},
		"a commit after a tag":    {"v1.2.4-0.20260102030405-fedcba987654", nil, "fedcba987654"},
		"go install of a release": {"v1.2.3", nil, ""},
	} {
		if got := commitOf(&debug.BuildInfo{Main: debug.Module{Version: tc.version}, Settings: tc.settings}); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
