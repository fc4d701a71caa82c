package reports

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/onsi/ginkgo/v2/types"
)

func leaving(t *testing.T, name string, list ...Leftover) types.SpecReport {
	return spec(t, name, "1", types.SpecStatePassed, []string{labelA}, entry{"leftovers", list})
}

func TestLeftoversAreListedOnce(t *testing.T) {
	session, retained := Leftover{"session", "c"}, Leftover{"retained", "c"}
	r := build(t, leaving(t, "one", session, retained), leaving(t, "two", session))
	if !slices.Equal(r.Leftovers, []Leftover{retained, session}) || r.ExitCode() != 0 {
		t.Errorf("%q, exit code %d", r.Leftovers, r.ExitCode())
	}
	if r := build(t, leaving(t, "none")); strings.Contains(string(render(t, r, JSON)), "leftovers") || r.leftoverNote() != nil {
		t.Error("leftovers are mentioned though there are none")
	}
}

func TestLeftoversAreBounded(t *testing.T) {
	list := []Leftover{{"retained", strings.Repeat("a", 65535)}}
	for i := range maxLeftovers + 6 {
		list = append(list, Leftover{"retained", fmt.Sprint("t/", i)})
	}
	r := build(t, leaving(t, "many", list...))
	if len(r.Leftovers) != maxLeftovers || r.LeftoversOmitted != 7 || len(r.Leftovers[0].Name) > 2*maxLeftoverName {
		t.Errorf("%d listed, %d omitted, a name of %d bytes", len(r.Leftovers), r.LeftoversOmitted, len(r.Leftovers[0].Name))
	}
	if note := r.leftoverNote(); !strings.Contains(note.Head, "1007 items") || len(note.Items) != maxShownLeftovers+1 {
		t.Errorf("%+v", note)
	}
}

func TestReportsShowLeftoversAndCheckIDs(t *testing.T) {
	r := sample(t)
	for _, name := range []string{"text", "Markdown", "HTML"} {
		out := string(render(t, r, renderings[name]))
		for _, want := range []string{"could not remove 2 items", "session mqttcheck-1", "publish an empty retained message", "v5/3.3/of-3-closes", "v5/3.3/is-lost"} {
			if !strings.Contains(out, want) {
				t.Errorf("%s lacks %q", name, want)
			}
		}
	}
}
