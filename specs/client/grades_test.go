package client_test

import (
	"flag"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reference/client"
	"github.com/mqttcheck/mqttcheck/reports"
)

var update = flag.Bool("update", false, "write the grades of the defects that ran to "+gradesFile)

// gradesFile has a line for each defect, with its name and the result of gradeOf.
const gradesFile = "testdata/grades.tsv"

// subjectsOf returns the first statement that a defect declares in each version.
func subjectsOf(d client.Defect) map[string]string {
	subjects := map[string]string{}
	for _, key := range slices.Backward(d.Violates) {
		version, _, _ := strings.Cut(key, "/")
		subjects[version] = key
	}
	return subjects
}

// gradeOf returns the verdicts of a defect's subjects, and the severities of the findings that violate no statement.
func gradeOf(d client.Defect, r reports.Result) string {
	var fields []string
	for _, key := range subjectsOf(d) {
		fields = append(fields, key+" "+string(verdictOf(r, key)))
	}
	for _, f := range r.Findings {
		if f.Kind != reports.Violation {
			fields = append(fields, f.Kind+" "+string(f.Severity))
		}
	}
	slices.Sort(fields)
	return strings.Join(fields, ", ")
}

func readGrades(t *testing.T) map[string]string {
	t.Helper()
	data, err := os.ReadFile(gradesFile)
	if err != nil {
		t.Fatal(err)
	}
	grades := map[string]string{}
	for line := range strings.Lines(string(data)) {
		name, grade, _ := strings.Cut(strings.TrimSpace(line), "\t")
		grades[name] = grade
	}
	return grades
}

func writeGrades(t *testing.T, grades map[string]string) {
	t.Helper()
	var text strings.Builder
	for _, d := range client.Defects() {
		if grade := grades[d.Name]; grade != "" {
			text.WriteString(d.Name + "\t" + grade + "\n")
		}
	}
	if err := os.WriteFile(gradesFile, []byte(text.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestEachDefectHasAGrade(t *testing.T) {
	grades := readGrades(t)
	for _, d := range client.Defects() {
		if grades[d.Name] == "" {
			t.Errorf("%s lacks a defect: make proof DEFECT=%s UPDATE=1", gradesFile, d.Name)
		}
		delete(grades, d.Name)
	}
	if len(grades) > 0 {
		t.Errorf("%s has unknown defects: %q", gradesFile, slices.Sorted(maps.Keys(grades)))
	}
}
