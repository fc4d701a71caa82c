package compat_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func decode[T any](t *testing.T, data []byte) T {
	t.Helper()
	var v T
	if err := json.Unmarshal(data, &v); err != nil {
		t.Fatalf("%v in %.200s", err, data)
	}
	return v
}

func TestStatementKeysAndCheckIDsAreKept(t *testing.T) {
	t.Parallel()
	data := []byte(exits(t, 0, "list", "--json", "-").stdout)
	type statement struct {
		ID       string
		CheckIDs []string
	}
	var keys, ids []string
	for _, s := range decode[[]statement](t, data) {
		keys, ids = append(keys, s.ID), append(ids, s.CheckIDs...)
	}
	keeps(t, "check-ids.txt", ids)
	listsLaterChecks(t, "check-ids.txt", ids)
	keeps(t, "statements.txt", keys)
	keeps(t, "fields-list.txt", fields(t, data))
}

// table returns the rows that serve prints with a flag, and demands that each begins
// with the released columns.
func table(t *testing.T, flag string, columns ...string) [][]string {
	t.Helper()
	row := regexp.MustCompile("^(" + strings.Join(columns, ")\t(") + ")(\t.*)?$")
	var rows [][]string
	for _, line := range lines(exits(t, 0, "serve", flag).stdout) {
		if !row.MatchString(line) {
			t.Errorf("%s: the columns have changed: %q", flag, line)
		}
		rows = append(rows, strings.Split(line, "\t"))
	}
	return rows
}

const sentence = `[^\t]+ [^\t]+`

func TestDefectNamesAreKept(t *testing.T) {
	t.Parallel()
	const key = `v(311|5)/[^\s,]+`
	var names []string
	for _, row := range table(t, "--list-defects", `[a-z0-9-]+`, key+"(,"+key+")*", sentence, "run|warn|hook|deep|fuzz|incident|rare|soak") {
		names = append(names, row[0])
	}
	keeps(t, "defects.txt", names)
}

func TestPolicyValuesAreKept(t *testing.T) {
	t.Parallel()
	const section = `(3\.1\.1|5\.0):[\d.]+`
	var values []string
	seen := map[string]bool{}
	for _, row := range table(t, "--list-policies", `[a-z0-9-]+=\S+`, section+"(,"+section+")*", sentence) {
		values = append(values, row[0])
		if name, _, _ := strings.Cut(row[0], "="); !seen[name] {
			seen[name] = true
			values = append(values, fmt.Sprintf("%s is the default", row[0]))
		}
	}
	keeps(t, "policies.txt", values)
}

func TestNamesOfTheClientSuiteAreKept(t *testing.T) {
	t.Parallel()
	var ids, defects, policies []string
	list := exits(t, 0, "list", "--client", "--json", "-").stdout
	for _, statement := range decode[[]struct{ CheckIDs []string }](t, []byte(list)) {
		ids = append(ids, statement.CheckIDs...)
	}
	for _, line := range lines(exits(t, 0, "client", "--list-defects").stdout) {
		name, _, _ := strings.Cut(line, "\t")
		defects = append(defects, name)
	}
	for _, line := range lines(exits(t, 0, "client", "--list-policies").stdout) {
		setting, _, _ := strings.Cut(line, "\t")
		name, values, _ := strings.Cut(setting, "=")
		for i, value := range strings.Split(values, "|") {
			policies = append(policies, name+"="+value)
			if i == 0 {
				policies = append(policies, name+"="+value+" is the default")
			}
		}
	}
	keeps(t, "client-check-ids.txt", ids)
	listsLaterChecks(t, "client-check-ids.txt", ids)
	keeps(t, "client-defects.txt", defects)
	keeps(t, "client-policies.txt", policies)
}

// listsLaterChecks demands that package reports knows each check that the last release with lists of failures lacks.
func listsLaterChecks(t *testing.T, file string, ids []string) {
	t.Helper()
	if otherTree {
		return
	}
	const release = "94d49c97"
	old := lines(string(read(t, filepath.Join("testdata", release, "surface", file))))
	later := lines(string(read(t, "../../reports/later_checks.tsv")))
	for _, id := range ids {
		if line := id + "\t" + release; !slices.Contains(old, id) && !slices.Contains(later, line) {
			t.Errorf("add the line %q to reports/later_checks.tsv", line)
		}
	}
}
