package reports

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// allocated returns how many bytes f allocates: a measure of work that does not
// depend on the load of the machine.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

func repeated(element string, n int) string { return strings.Repeat(element+",", n-1) + element }

func TestReadRefusesTooMany(t *testing.T) {
	half := `{"checks":[` + repeated("{}", maxResultChecks/2+1) + `]}`
	for name, c := range map[string]struct{ body, want string }{
		"statements":           {`"statements":[` + repeated("{}", 1_000_000) + `]`, "5000 statements"},
		"in another spelling":  {`"ST\u0041TEMENTS":[` + repeated("null", maxStatements+1) + `]`, "5000 statements"},
		"after a wrong type":   {`"run":[1],"target":1e999,"statements":[` + repeated("{}", maxStatements+1) + `]`, "5000 statements"},
		"checks of two":        {`"statements":[` + half + `,` + half + `]`, "50000 checks"},
		"events":               {`"statements":[{"checks":[{"trace":[` + repeated("{}", maxResultEvents+1) + `]}]}]`, "1000000 trace events"},
		"observations":         {`"observations":[` + repeated("{}", maxObservations+1) + `]`, "50000 observations"},
		"words of the command": {`"run":{"command":[` + repeated(`""`, maxEntries+1) + `]}`, "100000 entries"},
		"members of a map":     {`"summary":{"byLevel":{` + repeated(`"a":{}`, maxEntries+1) + `}}`, "100000 entries"},
	} {
		var err error
		used := allocated(func() { _, err = Read(strings.NewReader(`{"schemaVersion":"1.0",` + c.body + `}`)) })
		if err == nil || !strings.Contains(err.Error(), "more than "+c.want) || !strings.Contains(err.Error(), writeAgain) {
			t.Errorf("%s: %v", name, err)
		}
		if used > 64<<20 {
			t.Errorf("%s: %d MB allocated to refuse %d bytes", name, used>>20, len(c.body))
		}
	}
}

func TestReadTakesAsManyAsTheLimit(t *testing.T) {
	r, err := Read(strings.NewReader(`{"schemaVersion":"1.0","statements":[` + repeated(`{"id":"v5/a","verdict":"pass"}`, maxStatements) + `]}`))
	if err != nil || len(r.Statements) != maxStatements {
		t.Errorf("%d statements, %v", len(r.Statements), err)
	}
}

// A list that is added to Result needs a quota.
func TestEveryListHasAQuota(t *testing.T) {
	var walk func(path string, typ reflect.Type, s shape)
	walk = func(path string, typ reflect.Type, s shape) {
		switch typ.Kind() {
		case reflect.Pointer:
			walk(path, typ.Elem(), s)
		case reflect.Slice, reflect.Map:
			if s.quota == nil {
				t.Errorf("%s has no quota in resultShape", path)
			}
			walk(path, typ.Elem(), s.ofElement())
		case reflect.Struct:
			for _, f := range reflect.VisibleFields(typ) {
				if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" {
					walk(path+"."+name, f.Type, s.field(name))
				}
			}
		}
	}
	walk("", reflect.TypeFor[Result](), resultShape)
}

func TestTheCatalogueIsWithinTheLimits(t *testing.T) {
	if err := Build(RunInfo{}, nil).vet(); err != nil || len(normative.All()) > maxStatements {
		t.Errorf("%d statements: %v", len(normative.All()), err)
	}
}

func TestLargeFileIsRefusedUnread(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "large.json"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := f.Truncate(maxResultBytes + 1); err != nil {
		t.Fatal(err)
	}
	if used := allocated(func() { _, err = Read(f) }); used > 1<<20 || err == nil || !strings.Contains(err.Error(), "larger than 512 MB") {
		t.Errorf("%v, after %d bytes were allocated", err, used)
	}
}

// Four times the input may take about four times the work, not sixteen.
func TestRenderingIsLinear(t *testing.T) {
	grown := func(n int) Result {
		long := strings.Repeat("word ", 20*n)
		r := Result{Tool: Tool{Version: long}, Target: Target{URL: "mqtt://" + strings.Repeat(long, 2)}}
		for i := range n {
			r.Run.Command = append(r.Run.Command, "--defect", "one-of-many")
			r.Observations = append(r.Observations, Observation{Key: "v5/k", Value: fmt.Sprint(long[:500], i)})
			r.Statements = append(r.Statements, Statement{
				ID: fmt.Sprintf("v%d/a", i), Section: fmt.Sprint(i), Verdict: Fail, Checks: []Check{{Verdict: Fail}},
			})
		}
		r.Statements[0].Checks[0].Observed = strings.Repeat(long, 5)
		return r
	}
	small, large := grown(100), grown(400)
	formats := map[string]func(io.Writer, Result) error{
		"text": text(false), "verbose": verbose, "JUnit": JUnit, "Markdown": Markdown, "HTML": HTML,
		"comparison": func(w io.Writer, r Result) error { return CompareHTML(w, []Named{{"a", r}, {"b", r}}) },
	}
	for name, f := range formats {
		a, b := allocated(func() { render(t, small, f) }), allocated(func() { render(t, large, f) })
		if b > 7*a {
			t.Errorf("%s: %d bytes allocated, then %d", name, a, b)
		}
	}
}

func TestCompareRefusesUnrelatedResults(t *testing.T) {
	results := make([]Named, 5)
	for i := range maxComparedRows + 1 {
		r := &results[i%len(results)]
		r.Statements = append(r.Statements, Statement{ID: fmt.Sprint("v5/", i), Verdict: Pass})
	}
	for _, err := range []error{CompareHTML(io.Discard, results), CompareText(io.Discard, results, TextOptions{})} {
		if err == nil || !strings.Contains(err.Error(), "more than 20000 different") {
			t.Error(err)
		}
	}
}
