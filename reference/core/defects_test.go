package core

import (
	"slices"
	"testing"
)

func TestDefectsNameWhatTheyReplace(t *testing.T) {
	for name, want := range map[string][]string{
		"pieces-keep-alive":    {"bytesKeepAlive"},
		"aliases-of-everybody": {"notesAlias", "unknownAlias"},
		"auth-empty-ignored":   {"incoming"}, // and switches two rules of format off
	} {
		d, err := LookupDefect(name)
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.Sorted(slices.Values(d.Replaces())); !slices.Equal(got, want) {
			t.Errorf("%s replaces %q, want %q", name, got, want)
		}
	}
}
