package reports

import "testing"

func TestNamesAreShortenedUnderAnyPrefix(t *testing.T) {
	r := Result{Run: Run{ID: "abc"}, Target: Target{TopicPrefix: "a/b/", IDPrefix: "b-"}}
	got := withoutRun("b-abcx4x2 on $share/g/a/b/abc/4-7/x, not a/b/abc/filler; b-{run}sub on a/b/{run}/t1/x", r.names())
	if want := "c2 on $share/g/t7/x, not a/b/abc/filler; sub on t1/x"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
