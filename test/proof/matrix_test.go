package proof

import (
	"cmp"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
)

// matrix is the kill matrix: which defect makes which check fail or warn.
const matrix = "testdata/kills.tsv"

const matrixHead = "defect\tstatement\tcheck\tverdict\tseen in\n"

// kill is one check that fails or warns under a defect.
type kill struct {
	defect, statement, check string
	verdict                  reports.Verdict
	// seenIn is, where ofAll, a check in which the broker shows it, and for a family's spec a
	// scenario that does. It is only an example: another one makes the same kill.
	seenIn string
}

// killOf returns the kill that a check of a result would be.
func killOf(defect, statement string, c reports.Check) kill {
	if spec, ok := checkid.FamilySpec(c.ID); ok {
		return kill{defect, statement, spec, c.Verdict, c.ID}
	}
	return kill{defect, statement, c.ID, c.Verdict, c.SeenIn}
}

// generated tells whether the kill is one of a family.
func (k kill) generated() bool { return strings.HasPrefix(k.seenIn, k.check+"/") }

// where returns the check or scenario that has to run for the kill to show.
func (k kill) where() string { return cmp.Or(k.seenIn, k.check) }

func (k kill) line() string {
	return strings.Join([]string{k.defect, k.statement, k.check, string(k.verdict), cmp.Or(k.seenIn, "-")}, "\t")
}

// ofAll tells whether the kill is one of packet validation or of the judge, which look
// at every check.
func (k kill) ofAll() bool { return checkid.SumsUp(k.check) }

// target names what was killed: a check or a family's spec, or one statement of what looks at every check.
func (k kill) target() string {
	if k.ofAll() {
		return k.check + " of " + k.statement
	}
	return k.check
}

// same tells whether two kills differ at most in where they were seen.
func (k kill) same(other kill) bool {
	other.seenIn = k.seenIn
	return other == k
}

type kills []kill

func (list kills) has(k kill) bool { return slices.ContainsFunc(list, k.same) }

// of tells whether a check of the statement has the verdict.
func (list kills) of(statement string, verdict reports.Verdict) bool {
	return slices.ContainsFunc(list, func(k kill) bool { return k.statement == statement && k.verdict == verdict })
}

func (list kills) targets() map[string]bool {
	set := map[string]bool{}
	for _, k := range list {
		set[k.target()] = true
	}
	return set
}

func (list kills) places() map[string]bool {
	set := map[string]bool{}
	for _, k := range list {
		set[k.where()] = true
	}
	return set
}

func (list kills) byDefect() map[string]kills {
	of := map[string]kills{}
	for _, k := range list {
		of[k.defect] = append(of[k.defect], k)
	}
	return of
}

func readMatrix(t *testing.T) kills {
	t.Helper()
	b, err := os.ReadFile(matrix)
	if err != nil {
		t.Fatal(err)
	}
	var list kills
	for line := range strings.Lines(strings.TrimPrefix(string(b), matrixHead)) {
		f := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		if len(f) != 5 {
			t.Fatalf("%s: %q", matrix, line)
		}
		list = append(list, kill{f[0], f[1], f[2], reports.Verdict(f[3]), strings.TrimPrefix(f[4], "-")})
	}
	return list
}

// rows returns what the matrix is to record of a trial, a line for each kill. Many families show
// most defects, and which of their scenarios is reported can vary. So a family's kill is recorded
// only where it has a use: nothing else catches the statement, or nothing else kills the family.
func (p prover) rows(tr trial) (lines string) {
	if !certain(tr.defect) {
		return ""
	}
	examples := slices.DeleteFunc(slices.Clone(tr.kills), kill.generated)
	killed := slices.Concat(slices.Collect(maps.Values(p.recorded))...).targets()
	for _, k := range tr.kills {
		needless := k.generated() && examples.of(k.statement, k.verdict) && killed[k.target()]
		if i := slices.IndexFunc(p.recorded[k.defect], k.same); i >= 0 {
			k, needless = p.recorded[k.defect][i], false // its example stays
		}
		if !needless && !tr.incidental(k) {
			lines += k.line() + "\n"
		}
	}
	return lines
}

// writeMatrix enters the rows of some defects, also where they are not what the defects declare:
// TestMatrixIsAsDeclared then fails until one of the two is corrected. The rows of other
// defects stay, as long as those exist.
func writeMatrix(t *testing.T, rows map[string]string) {
	t.Helper()
	recorded := readMatrix(t).byDefect()
	var lines []string
	for _, d := range core.CurrentDefects() {
		if seen, tried := rows[d.Name]; tried {
			lines = slices.AppendSeq(lines, strings.Lines(seen))
			continue
		}
		for _, k := range recorded[d.Name] {
			lines = append(lines, k.line()+"\n")
		}
	}
	slices.Sort(lines)
	if err := os.WriteFile(matrix, []byte(matrixHead+strings.Join(lines, "")), 0o644); err != nil {
		t.Fatal(err)
	}
}

// The matrix has every defect, with what it declares today, and names only checks
// that exist.
func TestMatrixIsAsDeclared(t *testing.T) {
	recorded := readMatrix(t).byDefect()
	exists := map[string]bool{}
	for _, c := range allChecks(t) {
		exists[c.ID] = true
	}
	for _, d := range provable() {
		if !certain(d) {
			continue
		}
		for _, problem := range (trial{defect: d, kills: recorded[d.Name]}).problems() {
			t.Errorf("%s is not proven as it is declared: %s", d.Name, problem)
		}
		for _, k := range recorded[d.Name] {
			if !exists[k.where()] && !(k.generated() && exists[k.check]) {
				t.Errorf("%s: there is no check %s", matrix, k.where())
			}
		}
		delete(recorded, d.Name)
	}
	for _, name := range sortedKeys(recorded) {
		t.Errorf("%s: there is no defect %s", matrix, name)
	}
}
