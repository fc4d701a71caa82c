package compat_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

// hidden are the flags that no help shows, by command.
var hidden = map[string]map[string]option{
	"run":    {"--second": {takesValue: true}, "--tls-alpn": {takesValue: true}},
	"probe":  {"--tls-alpn": {takesValue: true}},
	"init":   {"--tls-alpn": {takesValue: true}},
	"fuzz":   {"--safe": {}, "--tls-alpn": {takesValue: true}},
	"replay": {"--safe": {}, "--tls-alpn": {takesValue: true}},
	"soak":   {"--safe": {}, "--tls-alpn": {takesValue: true}},
}

// kinds are the types of flags, each with a value that it takes and no later one does.
var kinds = []struct{ name, sample string }{
	{"string", "x"}, {"duration", "1s"}, {"float", "0.5"}, {"int", "-1"}, {"uint", "2"}, {"bool", "true"},
}

// flagRow matches the help of a flag: shorthand, name, placeholder and default.
var flagRow = regexp.MustCompile(`(?m)^ +(?:(-\w), )?(--[\w-]+)( \S+)?  .*?(?:\(default (\S+)\))?$`)

// option is a flag as the help shows it.
type option struct {
	shorthand, byDefault string
	takesValue           bool
}

// help calls a command with --help after its flags. The command "mqttcheck" is the root.
func help(t *testing.T, name string, flags ...string) outcome {
	t.Helper()
	return call(t, slices.Concat(strings.Fields(strings.TrimPrefix(name, "mqttcheck")), flags, []string{"--help"})...)
}

// unwrapped joins the lines of each flag's description, with two spaces before the first.
func unwrapped(help string) string {
	help = regexp.MustCompile(`(?m)^( +(?:-\w, )?--[\w-]+(?: \S+)?)\n {8,}`).ReplaceAllString(help, "$1  ")
	return regexp.MustCompile(`\n {8,}`).ReplaceAllString(help, " ")
}

func options(t *testing.T, name string) map[string]option {
	t.Helper()
	text := help(t, name).stdout
	if !strings.Contains(text, "Usage:\n  "+name) {
		t.Errorf("there is no command %q", name)
	}
	list := map[string]option{}
	for _, m := range flagRow.FindAllStringSubmatch(unwrapped(text), -1) {
		list[m[2]] = option{m[1], strings.Trim(m[4], `"`), m[3] != ""}
	}
	for flag, o := range hidden[strings.TrimPrefix(name, "mqttcheck ")] {
		if _, shown := list[flag]; !shown {
			list[flag] = o
		}
	}
	return list
}

// subcommand matches a line of a list of commands.
var subcommand = regexp.MustCompile(`(?m)^  ([a-z]+)  +[A-Z]`)

// describe returns the rows of flags.tsv for a command and those below it. The type of
// a flag is found by trying values.
func describe(t *testing.T, name string) []string {
	var rows []string
	for flag, o := range options(t, name) {
		i := slices.IndexFunc(kinds, func(k struct{ name, sample string }) bool { return help(t, name, flag+"="+k.sample).code == 0 })
		if i < 0 {
			t.Fatalf("%s %s takes none of %v", name, flag, kinds)
		}
		rows = append(rows, strings.Join([]string{name, flag, o.shorthand, kinds[i].name, o.byDefault}, "\t"))
	}
	for _, m := range subcommand.FindAllStringSubmatch(help(t, name).stdout, -1) {
		rows = append(rows, describe(t, name+" "+m[1])...)
	}
	return rows
}

func TestFlagsAreKept_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	if *freeze {
		freezeList(t, "flags.tsv", describe(t, "mqttcheck"))
	}
	forEach(t, "surface/flags.tsv", keepsFlags)
	if help(t, "mqttcheck run", "--second=x").code == 0 {
		t.Error("--help hides wrong values, so this test cannot see types")
	}
}

func keepsFlags(t *testing.T, path string) {
	samples := map[string]string{}
	for _, k := range kinds {
		samples[k.name] = k.sample
	}
	now, all := map[string]map[string]option{}, map[string][]string{}
	for _, row := range entries(t, path) {
		f := strings.Split(row, "\t")
		name, flag, kind, want := f[0], f[1], f[3], option{f[2], f[4], f[3] != "bool"}
		if now[name] == nil {
			now[name] = options(t, name)
		}
		got, ok := now[name][flag]
		if want.shorthand == "" {
			got.shorthand = "" // one may be added
		}
		if !ok || got != want {
			t.Errorf("%s %s is %+v (present: %v), released as %+v", name, flag, got, ok, want)
		}
		all[name] = append(all[name], flag+"="+samples[kind])
	}
	for name, flags := range all {
		if o := help(t, name, flags...); o.code != 0 {
			t.Errorf("%s refuses a value of the released type: %s", name, o.stderr)
		}
	}
}

// This test covers what the type of a flag does not show: commas and repetition.
func TestListsOfValuesAreKept_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	both := exits(t, 0, "list", "v311/3.12", "v5/3.12").stdout
	for _, flags := range [][]string{{"-V", "3.1.1,5"}, {"-V", "3.1.1", "-V", "5"}} {
		if got := exits(t, 0, append([]string{"list", "v311/3.12", "v5/3.12"}, flags...)...).stdout; got != both {
			t.Errorf("%v lists\n%s\nwant\n%s", flags, got, both)
		}
	}
}
