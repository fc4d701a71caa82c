package settings

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"
)

func commands() []Command {
	var list []Command
	for _, name := range []string{"run", "fuzz"} {
		f := pflag.NewFlagSet(name, pflag.ContinueOnError)
		f.String("host", "", "")
		f.String("username", "", "")
		f.String("password", "", "")
		f.String("password-file", "", "`FILE`")
		f.String("start", "", "`COMMAND`")
		f.String("json", "", "`FILE`")
		f.Duration("timeout", time.Second, "")
		list = append(list, Command{name, f})
	}
	list[0].Flags.Bool("strict", false, "")
	list[0].Flags.StringArray("also", nil, "")
	list[0].Flags.StringSlice("protocol-version", nil, "")
	list[1].Flags.Uint64("first", 0, "")
	return list
}

// apply returns what a command ends up with, as "key=value" in the order of the alphabet.
func apply(path, text string, command int, given Arguments, args ...string) (string, error) {
	all := commands()
	keys, c := KeysOf(all), all[command]
	if err := c.Flags.Parse(args); err != nil {
		return "", err
	}
	file, err := parse(path, []byte(text), keys)
	if err != nil {
		return "", err
	}
	applied, err := Apply(c.Flags, given, append(keys.Environment(c.Name), file.Layers(c.Name)...)...)
	var got []string
	c.Flags.VisitAll(func(f *pflag.Flag) {
		if f.Changed {
			got = append(got, f.Name+"="+f.Value.String())
		}
	})
	return strings.TrimSpace(strings.Join(append(append(got, applied.URL), applied.Select...), " ")), err
}

func TestPrecedence(t *testing.T) {
	const run, fuzz = 0, 1
	for _, c := range []struct {
		name, file string
		env        map[string]string
		command    int
		given      Arguments
		args       []string
		want       string
	}{
		{name: "file", file: "url: mqtt://a\nselect: v5\nstrict: yes\nprotocol-version: [3.1.1, 5.0]\npassword: 007",
			want: "password=007 protocol-version=[3.1.1,5.0] strict=true mqtt://a v5"},
		{name: "BOM and CRLF", file: "\uFEFFurl: mqtt://a\r\nalso:\r\n  - ws://b\r\n", want: "also=[ws://b] mqtt://a"},
		{name: "environment over file", file: "url: mqtt://a\nusername: f\ntimeout: 3s\nalso: [ws://f]",
			env:  map[string]string{"URL": "mqtt://e", "USERNAME": "e", "TIMEOUT": "", "ALSO": "ws://1\nws://2", "HOST": "pod"},
			want: "also=[ws://1,ws://2] timeout=3s username=e mqtt://e"},
		{name: "flags over environment", file: "strict: true\nselect: v5", env: map[string]string{"URL": "mqtt://e", "USERNAME": "e"},
			given: Arguments{Select: []string{"v311"}}, args: []string{"--host=h", "--username=u", "--strict=false"}, want: "host=h strict=false username=u"},
		{name: "login in an address", file: "username: f\npassword-file: p", given: Arguments{URL: "mqtt://u:p@a"}, want: ""},
		{name: "login in the environment's address", file: "username: f\npassword: p", env: map[string]string{"URL": "mqtt://u@a"}, want: "password=p mqtt://u@a"},
		{name: "an overridden secret is not read", file: "password: {env: MQTTCHECK_UNSET}", args: []string{"--password-file=p"}, want: "password-file=p"},
		{name: "reference", file: "password: {env: MQTTCHECK_SECRET}", env: map[string]string{"SECRET": "s"}, want: "password=s"},
		{name: "top level for another command", command: fuzz, file: "timeout: 3s\njson: r.json\nstrict: true", env: map[string]string{"JSON": "e.json"}, want: "timeout=3s"},
		{name: "section", command: fuzz, file: "fuzz: {timeout: 4s, json: f.json, first: 1}\ntimeout: 3s\nrun: {username: r}",
			env: map[string]string{"FUZZ_FIRST": "2"}, want: "first=2 json=f.json timeout=4s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, name := range []string{"URL", "USERNAME", "PASSWORD"} {
				t.Setenv(Variable(name), "")
			}
			for name, value := range c.env {
				t.Setenv(Variable(name), value)
			}
			if got, err := apply("t.yaml", c.file, c.command, c.given, c.args...); got != c.want || err != nil {
				t.Errorf("got %q, %v; want %q", got, err, c.want)
			}
		})
	}
}

func TestPathsAndCommandsAreRelativeToTheFile(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the command is that of sh")
	}
	t.Setenv(Variable("PASSWORD"), "")
	dir := filepath.Join(t.TempDir(), "it's")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "secret"), []byte("\uFEFFs p\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := apply(filepath.Join(dir, "t.yaml"), "json: r.json\npassword: {file: secret}\nstart: ./b", 0, Arguments{URL: "mqtt://a"})
	want := fmt.Sprintf(`json=%s/r.json password=s p start=cd '%s/it'\''s' || exit; ./b`, dir, filepath.Dir(dir))
	if got != want || err != nil {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

// invalid are files that the reader refuses, and the schema too unless they are marked.
var invalid = []struct {
	file, want  string
	beyondTypes bool
}{
	{"url: mqtt://a\ntimeuot: 1s", `t.yaml:2: unknown key "timeuot"; did you mean "timeout"?`, false},
	{"user: a", `did you mean "username"?`, false},
	{"Password_File: a", `did you mean "password-file"?`, false},
	{"first: 1", `t.yaml:1: first is not a flag of run: move it into the section "fuzz"`, false},
	{"fuzz:\n  frist: 1", `t.yaml:2: unknown key "frist" in fuzz; did you mean "first"?`, false},
	{"fuzz:\n  first: many", `t.yaml:2: first is wrong: write a whole number`, false},
	{"timeout: 5", `t.yaml:1: timeout is wrong: write a duration with its unit`, false},
	{"strict: maybe", `t.yaml:1: strict is wrong: write true or false`, false},
	{"password: [hunter2]", `t.yaml:1: password is wrong: write a text, not a list`, false},
	{"password: {hunter2}", `{env: NAME} or {file: PATH}`, false},
	{"password: #hunter2", `t.yaml:1: password has no value`, false},
	{"password:hunter2: x", `unknown key "password…"`, false},
	{"- url", `t.yaml:1: a target file consists of lines of the form KEY: VALUE`, false},
	{"variants:\n  no-retian: mqtt://a", `t.yaml:2: unknown variant "no-retian"; did you mean "no-retain"?`, false},
	{"variants:\n  no-retain: {start: x}", `t.yaml:2: the variant no-retain has no address`, false},
	{"variants:\n  no-retain:\n    url: mqtt://a\n    strat: x", `t.yaml:4: unknown key "strat" in the variant no-retain; did you mean "start"?`, false},
	{"auth-methods:\n  - username: a", `t.yaml:2: the Authentication Method has no name`, false},
	{"auth-methods:\n  - {name: a, steps: [hunter2]}", `t.yaml:2: steps is wrong: write the data of each step in Base64`, true},
	{"password: *hunter2", `t.yaml: not valid YAML: a value begins with *`, true},
	{"password: !hunter2", `t.yaml:1: password begins with !`, true},
	{"url: a\n\tstrict: true", `t.yaml:2: not valid YAML`, true},
	{"url: mqtt://a\nurl: mqtt://b", `t.yaml:2: url is set in line 1 already`, true},
	{"url: mqtt://a\n---\nstrict: true", `t.yaml:2: a second YAML document`, true},
	{"# nothing", `t.yaml is empty`, true},
	{"url: http://u:hunter2@a", `t.yaml:1: url is wrong: http://***@a: the scheme`, true},
	{"password: {env: MQTTCHECK_UNSET}", `t.yaml:1: the environment variable MQTTCHECK_UNSET is not set`, true},
	{"password: {file: absent}", `t.yaml:1: the file absent: no such file`, true},
}

func TestErrorsNameTheLineAndNoSecret(t *testing.T) {
	t.Setenv(Variable("URL"), "")
	t.Setenv(Variable("PASSWORD"), "")
	for _, c := range invalid {
		_, err := apply("t.yaml", c.file, 0, Arguments{})
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v, want %s", c.file, err, c.want)
		}
	}
}

const whole = `url: mqtt://a
password: {env: P}
protocol-version: 5
also: [ws://a, {file: b}]
timeout: 1m30s
variants:
  no-retain: mqtt://b
  users: {url: "mqtt://c", start: x, stop: y, username: u, password: {file: p}}
auth-methods: [SCRAM-SHA-256, {name: m, steps: [null, YQ==]}]
run:
fuzz: {first: 3}
`

func TestSchemaAgreesWithTheReader(t *testing.T) {
	keys := KeysOf(commands())
	var document any
	if err := json.Unmarshal(keys.Schema(), &document); err != nil {
		t.Fatal(err)
	}
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("schema.json", document); err != nil {
		t.Fatal(err)
	}
	schema := compiler.MustCompile("schema.json")
	validate := func(file string) error {
		var content any
		if err := yaml.Unmarshal([]byte(file), &content); err != nil {
			t.Fatal(err)
		}
		return schema.Validate(content)
	}
	f, err := parse("t.yaml", []byte(whole), keys)
	if err != nil || len(f.Variants) != 2 || fmt.Sprintf("%q", f.AuthMethods[1].Steps) != `["" "a"]` || f.AuthMethods[1].Steps[0] != nil {
		t.Errorf("got %+v, %v", f, err)
	}
	if err := validate(whole); err != nil {
		t.Error(err)
	}
	for _, c := range invalid {
		if !c.beyondTypes && validate(c.file) == nil {
			t.Errorf("the schema allows %q", c.file)
		}
	}
}

func TestQuotedTextsAreReadBack(t *testing.T) {
	t.Setenv(Variable("USERNAME"), "")
	for _, text := range []string{"a: b", "# x", "null", "007", " x", "a\nb", "!x", "{env: X}", `"'\`, strings.Repeat("long line ", 30) + "x"} {
		f, err := parse("t.yaml", []byte("username: "+Quote(text)), KeysOf(commands()))
		if err != nil || f.top.value("username").text != text {
			t.Errorf("%q is written as %s: %v", text, Quote(text), err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(whole)
	f.Add("also: &a [*a]")
	for _, c := range invalid {
		f.Add(c.file)
	}
	keys := KeysOf(commands())
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := parse("t.yaml", []byte(text), keys); err != nil && !strings.HasPrefix(err.Error(), "t.yaml") {
			t.Errorf("the error does not name the file: %v", err)
		}
	})
}
