package reports

import (
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// A released check whose name ends in what looks like a comment.
const (
	hashKey  = "v5/MQTT-4.7.2-1"
	hashName = "4.7 Topics that begin with $ do not match #"
	hashID   = "v5/4.7.2/root-wildcard-live/hash"
)

// savedForms returns a text as editors and shells save it.
func savedForms(s string) map[string][]byte {
	wide := func(s string, order binary.AppendByteOrder) (b []byte) {
		for _, unit := range utf16.Encode([]rune(s)) {
			b = order.AppendUint16(b, unit)
		}
		return b
	}
	crlf := strings.ReplaceAll(s, "\n", "\r\n")
	return map[string][]byte{
		"LF": []byte(s), "CRLF": []byte(crlf), "CR": []byte(strings.ReplaceAll(s, "\n", "\r")),
		"CR CR LF": []byte(strings.ReplaceAll(s, "\n", "\r\r\n")), "BOM": []byte("\ufeff" + s),
		"UTF-16LE": wide("\ufeff"+crlf, binary.LittleEndian), "UTF-16BE": wide("\ufeff"+s, binary.BigEndian),
		"UTF-16LE without BOM": wide(s, binary.LittleEndian), "UTF-16BE without BOM": wide(s, binary.BigEndian),
	}
}

func TestBaselineAsSaved(t *testing.T) {
	file := "# café\nfail " + hashKey + " " + hashID + "  # why\n\ninconclusive " + keyA + " v5/3.3/gone\n"
	want := []Known{{Verdict: Fail, Statement: hashKey, Check: hashID, Reason: "why"}, {Verdict: Inconclusive, Statement: keyA, Check: "v5/3.3/gone"}}
	for name, saved := range savedForms(file) {
		known, warnings, err := LoadBaseline(strings.NewReader(string(saved)), map[string][]string{hashID: {hashKey}})
		if err != nil || !slices.Equal(known, want) || len(warnings) != 1 || !strings.HasPrefix(warnings[0], "line 4: ") {
			t.Errorf("%s: %q, warnings %q, %v", name, known, warnings, err)
		}
	}
	for name, saved := range savedForms("") {
		if known, err := ReadBaseline(strings.NewReader(string(saved))); err != nil || len(known) > 0 {
			t.Errorf("empty, %s: %q, %v", name, known, err)
		}
	}
}

// Every name of a released check is read whole, with a comment after it or not.
func TestBaselineReadsEveryReleasedName(t *testing.T) {
	table, err := os.ReadFile("../specs/checkid/former-names.tsv")
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	for row := range strings.Lines(string(table)) {
		f := strings.Split(strings.TrimSpace(row), "\t")
		if len(f) != 3 {
			continue
		}
		n++
		want := f[2]
		if _, merged := normative.Lookup(want); merged {
			want = ""
		}
		for _, comment := range []string{"", " # see #12", "\t#why"} {
			line := "fail " + f[0] + "/MQTT-3.3.1-4 " + oneLine(f[1]) + comment
			if k, err := parseKnown(line); err != nil || k.id() != want {
				t.Errorf("%q is about %q, want %q: %v", line, k.id(), want, err)
			}
		}
	}
	if n < 1788 {
		t.Errorf("only %d released names", n)
	}
}

func TestReleasedBaselineMatchesARewordedCheck(t *testing.T) {
	failing := func(name, id string) types.SpecReport {
		return spec(t, name, "1", types.SpecStateFailed, []string{"v5:MQTT-4.7.2-1", checkid.Label(id)}, verdict(judgement{Verdict: Fail}))
	}
	r := against(t, "fail "+hashKey+" "+hashName+" # why", failing("a reworded", hashID), failing("b new", "v5/4.7.2/new"))
	if checks := statement(t, r, hashKey).Checks; !checks[0].Known || checks[1].Known {
		t.Errorf("want only the first known: %+v", checks)
	}
	want := "\nfail " + hashKey + " " + hashID + "  # why\n"
	if written := string(render(t, released(r), WriteBaseline)); !strings.Contains(written, want) {
		t.Errorf("want %q in\n%s", want, written)
	}
}

func TestNameOfAMergedCheckCoversTheStatement(t *testing.T) {
	t.Cleanup(func() { formerName = checkid.Successor })
	formerName = func(_, name string) (string, bool) {
		if name == "3.3 merged" {
			return keyC, true
		}
		return "", false
	}
	r := against(t, "fail "+keyC+" 3.3 merged # why")
	if since := r.since(statement(t, r, keyC)); since != "known" {
		t.Errorf("the failure is %q", since)
	}
	if warnings := CheckBaseline([]Known{{Verdict: Fail, Statement: keyC, Check: "3.3 merged"}}, map[string][]string{}); len(warnings) > 0 {
		t.Error(warnings)
	}
	old := Result{Statements: []Statement{{ID: keyC, Checks: []Check{{Name: "3.3 merged"}}}}}
	if old.fillIDs(); old.Statements[0].Checks[0].ID != "" {
		t.Errorf("the key of a statement became the id of a check: %+v", old.Statements)
	}
}

func TestCheckBaseline(t *testing.T) {
	cites := map[string][]string{hashID: {keyA, hashKey}}
	for k, want := range map[Known]string{
		{Verdict: Fail, Statement: hashKey, Check: hashID}:              "",
		{Verdict: Fail, Statement: hashKey, Check: hashName}:            "",
		{Verdict: Fail, Statement: keyB}:                                "",
		{Verdict: Fail, Statement: keyB, Check: "v5/all/packet-format"}: "",
		{Verdict: Fail, Statement: keyB, Check: StandingCheck}:          "",
		{Verdict: Fail, Statement: keyB, Check: hashID}:                 "does not cite " + keyB,
		{Verdict: Fail, Statement: keyB, Check: hashName}:               "does not cite " + keyB,
		{Verdict: Fail, Statement: hashKey, Check: "v5/4.7.2/typo"}:     `has no check "v5/4.7.2/typo"`,
		{Verdict: Fail, Statement: hashKey, Check: "4.7 \x1b[2J\n"}:     "has no check",
	} {
		got := strings.Join(CheckBaseline([]Known{k}, cites), "\n")
		if (got == "") != (want == "") || !strings.Contains(got, want) || strings.ContainsAny(got, "\n\x1b") {
			t.Errorf("%q: %q, want %q", k, got, want)
		}
	}
}

func TestIncompleteRunKeepsTheOldBaseline(t *testing.T) {
	path := filepath.Join(t.TempDir(), "known.txt")
	if err := os.WriteFile(path, []byte("old"), 0o644); err != nil {
		t.Fatal(err)
	}
	only := func(v Verdict) []types.SpecReport {
		return []types.SpecReport{spec(t, "one", "1", types.SpecStatePassed, []string{labelA}, verdict(judgement{Verdict: v}))}
	}
	for name, r := range map[string]Result{
		"interrupted":      Build(RunInfo{Interrupted: true}, only(Fail)),
		"--fail-fast":      Build(RunInfo{PartialReason: "--fail-fast stopped it"}, only(Fail)),
		"broker gone":      released(Build(RunInfo{BrokerGone: true}, only(Fail))),
		"ended early":      released(Build(RunInfo{PartialReason: "two\nlines"}, only(Fail))),
		"nothing ran":      Build(RunInfo{}, nil),
		"all skipped":      Build(RunInfo{}, only(Skip)),
		"all inconclusive": Build(RunInfo{}, only(Inconclusive)),
	} {
		err := WriteFile(path, func(w io.Writer) error { return WriteBaseline(w, r) })
		if !errors.Is(err, ErrIncomplete) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v", name, err)
		}
		if data, _ := os.ReadFile(path); string(data) != "old" {
			t.Fatalf("%s: the baseline is now %q", name, data)
		}
	}
}

func TestReasonsAreRead(t *testing.T) {
	for line, want := range map[string]Known{
		"fail " + keyA:                                   {Verdict: Fail, Statement: keyA},
		"fail " + keyA + "#by design":                    {Verdict: Fail, Statement: keyA, Reason: "by design"},
		"fail " + keyA + " v5/3.3/one\t# see  #12 ":      {Verdict: Fail, Statement: keyA, Check: "v5/3.3/one", Reason: "see #12"},
		"fail stalled v5/3.3/one # a lock":               {Verdict: Fail, Statement: "stalled", Check: "v5/3.3/one", Reason: "a lock"},
		"fail " + hashKey + " " + hashName:               {Verdict: Fail, Statement: hashKey, Check: hashName},
		"fail " + hashKey + " " + hashName + " # #1 too": {Verdict: Fail, Statement: hashKey, Check: hashName, Reason: "#1 too"},
	} {
		if got, err := parseKnown(line); got != want || err != nil {
			t.Errorf("%q: %#v, %v", line, got, err)
		}
	}
}
