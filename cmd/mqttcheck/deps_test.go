package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// module is the prefix of the import paths of our own packages.
const module = "github.com/mqttcheck/mqttcheck/"

// arrows is the architecture: which packages a package may import, beside the
// standard library. "x/..." stands for x and all below it; paths of our own
// are written without the module. Every package of the product has a row.
var arrows = map[string][]string{
	// Data, and the tester's own codec: fuzz uses both without a suite.
	"specs/normative":     {"internal/base/words"},
	"internal/base/words": {},
	"specs/checkid":       {},
	"specs/wire":          {"internal/base/retainrate", "internal/base/network", "internal/base/waitlock", "internal/base/sockerr", "internal/permit", "internal/base/words", "github.com/gobwas/ws/..."},

	// What clients send, in the suite and in the fuzzer.
	"internal/mqtt/peer":    {"specs/wire"},
	"internal/mqtt/fields":  {"internal/base/nearest", "specs/wire"},
	"internal/mqtt/grammar": {"specs/wire"},
	"internal/mqtt/auth":    {"specs/wire", "github.com/xdg-go/scram"},

	// The model of the specification, for the suite and the fuzzer.
	"internal/mqtt/transcript": {"specs/wire"},
	"specs/judge":              {"internal/verdict/causes", "internal/verdict/record", "internal/base/words", "internal/mqtt/transcript", "specs/wire"},

	// From what a run has seen to its verdicts.
	"internal/verdict/profile":    {"specs/judge", "specs/wire"},
	"internal/verdict/causes":     {},
	"internal/verdict/gate":       {"internal/verdict/grade", "internal/verdict/record", "specs/checkid"},
	"internal/verdict/record":     {"specs/wire"},
	"internal/verdict/dissect":    {"internal/base/words", "internal/verdict/record", "specs/wire"},
	"internal/verdict/findings":   {"internal/base/order", "internal/mqtt/transcript", "internal/verdict/dissect", "internal/verdict/guarantee", "internal/verdict/record", "specs/normative", "specs/wire"},
	"internal/base/order":         {},
	"internal/verdict/guarantee":  {"specs/normative"},
	"internal/verdict/evidence":   {"internal/verdict/record", "specs/wire"},
	"internal/verdict/assess":     {"internal/verdict/causes", "internal/verdict/record", "specs/judge", "specs/normative", "specs/wire"},
	"internal/verdict/specreport": {"internal/base/label", "internal/verdict/record", "specs/checkid", "specs/normative", "github.com/onsi/ginkgo/v2/types"},
	"internal/verdict/grade":      {"internal/base/order", "internal/verdict/causes", "internal/verdict/record", "internal/mqtt/protocol", "specs/checkid", "specs/normative", "specs/wire"},
	"internal/base/label":         {},

	// What a run may do to a broker.
	"internal/permit":         {"internal/base/waitlock"},
	"internal/guard":          {"internal/base/setup", "internal/mqtt/transcript", "specs/wire"},
	"internal/engine/manners": {"internal/guard", "internal/permit", "internal/base/target", "specs/probe"},

	// The suite knows a broker by its address only, and not how it is reported.
	"specs/probe": {"internal/base/playqueue", "internal/base/retainrate", "internal/mqtt/transcript", "internal/verdict/causes", "internal/verdict/evidence", "internal/mqtt/hazard", "internal/mqtt/peer", "internal/verdict/profile", "internal/verdict/assess", "internal/verdict/record", "internal/base/network", "internal/base/sockerr", "internal/guard", "internal/permit", "internal/base/setup", "internal/base/words", "github.com/onsi/ginkgo/v2/...", "github.com/onsi/gomega/...", "internal/mqtt/auth", "specs/wire", "specs/normative", "specs/judge"},
	"specs":       {"internal/verdict/record", "internal/base/label", "internal/base/setup", "github.com/onsi/ginkgo/v2/...", "github.com/onsi/gomega/...", "specs/wire", "specs/normative", "specs/checkid", "specs/probe", "specs/internal/scenario", "specs/internal/family"},

	// The steps that checks are written in.
	"specs/internal/family":   {"internal/base/playqueue", "internal/base/sockerr", "internal/verdict/record", "internal/verdict/causes", "internal/base/setup", "internal/mqtt/peer", "internal/base/waitlock", "internal/mqtt/grammar", "internal/guard", "specs/wire", "specs/probe", "specs/judge"},
	"specs/internal/scenario": {"internal/mqtt/grammar", "internal/base/setup", "github.com/onsi/gomega/...", "specs/wire", "specs/probe"},

	// The reference is written from the standard, not from the suite: two
	// codecs, so that the bug of one shows.
	"reference/packet":           {},
	"reference/topic":            {},
	"reference/internal/policy":  {},
	"reference/internal/server":  {"reference/internal/policy", "reference/packet", "reference/topic", "github.com/xdg-go/scram"},
	"reference/internal/defects": {"reference/internal/policy", "reference/internal/server", "reference/packet", "reference/topic"},
	"reference/core":             {"reference/internal/...", "reference/packet"},
	"reference/store":            {"reference/core", "go.etcd.io/bbolt/..."},
	"reference":                  {"internal/base/network", "internal/base/waitlock", "reference/...", "github.com/coder/websocket", "golang.org/x/crypto/..."},

	// Reports are of any broker: they read what the suite said, as data.
	"reports": {"internal/base/order", "internal/verdict/gate", "internal/verdict/guarantee", "internal/verdict/causes", "internal/verdict/findings", "internal/verdict/dissect", "fuzz/script", "internal/mqtt/fields", "reports/internal/python", "internal/base/words", "github.com/onsi/ginkgo/v2/types", "internal/base/capture", "internal/base/layout", "internal/verdict/grade", "internal/verdict/record", "internal/verdict/specreport", "specs/normative", "specs/checkid", "specs/wire", "golang.org/x/text/..."},

	"reports/internal/python": {"fuzz/script", "internal/mqtt/fields", "internal/mqtt/peer", "specs/wire"},

	"fuzz/script":         {"internal/mqtt/fields", "internal/mqtt/peer", "specs/wire"},
	"fuzz/play":           {"internal/mqtt/fields", "internal/permit", "internal/mqtt/peer", "internal/mqtt/grammar", "internal/base/sockerr", "fuzz/script", "specs/wire"},
	"fuzz/generate":       {"fuzz/script", "internal/mqtt/grammar", "specs/wire"},
	"fuzz/model":          {"internal/verdict/record", "internal/verdict/causes", "internal/verdict/profile", "fuzz/play", "fuzz/script", "internal/mqtt/transcript", "specs/judge", "specs/wire"},
	"fuzz/oracle":         {"internal/permit", "internal/mqtt/peer", "internal/mqtt/grammar", "fuzz/model", "fuzz/play", "fuzz/script", "specs/judge", "specs/wire"},
	"fuzz/internal/trait": {"fuzz/script", "internal/mqtt/transcript", "specs/wire"},
	"fuzz/shrink":         {"internal/mqtt/fields", "fuzz/internal/trait", "fuzz/script", "specs/wire"},
	"fuzz/finding":        {"internal/engine/files/stamp", "fuzz/script", "internal/mqtt/fields"},
	"fuzz/campaign":       {"internal/verdict/record", "internal/verdict/grade", "internal/engine/supervisor", "internal/verdict/causes", "internal/engine/files/stamp", "internal/permit", "internal/base/stack", "internal/base/waitlock", "fuzz/...", "internal/mqtt/auth", "internal/proc", "specs/wire"},

	"internal/engine/soak":        {"internal/verdict/record", "internal/verdict/grade", "internal/engine/supervisor", "internal/verdict/causes", "internal/base/waitlock", "internal/engine/control", "internal/engine/message", "internal/engine/preflight", "internal/mqtt/protocol", "internal/engine/soak/ledger", "internal/base/words", "reports", "specs/probe", "specs/wire", "golang.org/x/text/..."},
	"internal/engine/soak/ledger": {"internal/verdict/causes", "internal/base/words", "specs/wire"},

	// The engine. It knows a broker by its address, and no exit code.
	"specs/runner":              {"internal/base/sockerr", "internal/base/retainrate", "specs/internal/family", "internal/verdict/gate", "internal/mqtt/hazard", "specs", "internal/engine/incident", "internal/engine/testserver", "internal/mqtt/listener", "internal/verdict/evidence", "internal/engine/reduce", "specs/checkid", "internal/engine/supervisor", "internal/verdict/record", "internal/base/network", "internal/engine/manners", "internal/base/setup", "internal/engine/catalog", "internal/engine/control", "internal/engine/files", "internal/base/layout", "internal/engine/message", "internal/engine/preflight", "internal/proc", "internal/mqtt/protocol", "internal/engine/scheduler", "internal/base/target", "internal/base/version", "reports", "specs/normative", "specs/probe", "specs/wire"},
	"internal/engine/replay":    {"fuzz/play", "fuzz/script", "internal/base/network", "internal/guard", "internal/mqtt/...", "internal/permit", "internal/verdict/...", "specs/judge", "specs/probe", "specs/wire"},
	"internal/engine/reduce":    {"fuzz/play", "fuzz/script", "fuzz/shrink", "internal/base/network", "internal/base/waitlock", "internal/engine/replay", "internal/mqtt/...", "internal/permit", "internal/verdict/...", "reports", "specs/judge", "specs/probe", "specs/wire"},
	"internal/engine/scriptrun": {"internal/engine/supervisor", "fuzz/finding", "fuzz/play", "fuzz/script", "internal/base/words", "internal/engine/control", "internal/engine/replay", "internal/mqtt/...", "internal/permit", "internal/verdict/...", "reports", "specs/judge", "specs/normative", "specs/probe", "specs/wire"},
	"internal/engine/catalog":   {"internal/base/nearest", "internal/mqtt/protocol", "internal/engine/scheduler", "internal/base/target", "specs", "specs/checkid", "specs/normative", "specs/probe"},
	"internal/engine/scheduler": {"internal/base/retainrate", "internal/base/sockerr", "internal/verdict/profile", "internal/base/label", "internal/base/network", "internal/engine/child", "internal/engine/incident", "internal/engine/supervisor", "internal/engine/testserver", "internal/mqtt/hazard", "internal/permit", "internal/proc", "internal/verdict/evidence", "internal/verdict/grade", "internal/verdict/record", "reports", "specs", "specs/probe", "specs/wire"},
	"internal/engine/child":     {"internal/base/playqueue", "internal/base/retainrate", "internal/base/network", "internal/base/waitlock", "internal/engine/testserver", "internal/mqtt/hazard", "internal/mqtt/protocol", "internal/permit", "internal/proc", "internal/verdict/evidence", "internal/verdict/record", "internal/verdict/specreport", "specs", "specs/client", "specs/probe", "github.com/onsi/ginkgo/v2/..."},
	"internal/engine/preflight": {"internal/engine/supervisor", "internal/verdict/evidence", "specs/checkid", "internal/mqtt/peer", "internal/verdict/profile", "internal/base/words", "internal/verdict/record", "internal/base/waitlock", "internal/guard", "internal/permit", "internal/base/setup", "internal/proc", "internal/base/sockerr", "internal/mqtt/protocol", "internal/base/target", "reports", "specs/judge", "specs/probe", "specs/wire"},
	"internal/engine/control":   {"internal/engine/supervisor", "internal/mqtt/peer", "internal/base/sockerr", "internal/mqtt/protocol", "specs/probe", "specs/wire"},
	"internal/base/capture":     {"github.com/gopacket/gopacket/..."},
	"internal/engine/files":     {"internal/verdict/gate", "internal/engine/files/stamp", "golang.org/x/text/...", "internal/engine/message", "reports"},
	"internal/base/layout":      {"github.com/charmbracelet/x/ansi", "golang.org/x/term"},
	"internal/engine/message":   {"reports"},
	"internal/base/nearest":     {"specs/normative"},
	"internal/mqtt/protocol":    {"specs/wire"},
	"internal/proc":             {"internal/base/secrets", "internal/base/sockerr", "golang.org/x/sys/windows"},
	"internal/base/sockerr":     {},
	"internal/base/target":      {"github.com/youmark/pkcs8", "golang.org/x/text/..."},
	"internal/base/version":     {},
	"internal/base/setup":       {},
	"internal/cli/settings":     {"internal/base/nearest", "internal/base/setup", "internal/base/target", "go.yaml.in/yaml/v3", "github.com/spf13/pflag"},

	// The checks of a client, and the reference client.
	"internal/mqtt/listener":       {"internal/base/network", "internal/base/waitlock", "specs/wire", "github.com/gobwas/ws/..."},
	"internal/verdict/clientjudge": {"internal/base/words", "internal/verdict/record", "specs/normative", "specs/wire"},
	"internal/engine/testserver":   {"internal/base/stack", "internal/base/network", "internal/mqtt/listener", "internal/proc", "internal/verdict/clientjudge", "internal/verdict/record", "specs/normative", "specs/wire", "github.com/onsi/gomega"},
	"specs/client":                 {"internal/base/label", "internal/engine/testserver", "internal/mqtt/protocol", "internal/verdict/clientjudge", "internal/verdict/record", "internal/verdict/specreport", "specs/checkid", "specs/normative", "specs/wire", "github.com/onsi/ginkgo/v2", "github.com/onsi/gomega"},
	"reference/client":             {"internal/base/words", "internal/base/network", "reference/packet", "github.com/coder/websocket"},

	// What protects a user's files and secrets.
	"internal/engine/files/stamp": {},
	"internal/base/secrets":       {},

	// A broker that crashes.
	"internal/base/stack":        {},
	"internal/mqtt/hazard":       {"internal/base/sockerr", "specs/wire"},
	"internal/engine/supervisor": {"internal/base/stack", "internal/proc"},
	"internal/engine/incident":   {"internal/verdict/gate", "internal/engine/supervisor", "internal/verdict/grade", "internal/verdict/evidence", "internal/base/waitlock", "internal/engine/control", "internal/engine/preflight", "internal/mqtt/hazard", "internal/verdict/record", "reports", "specs/probe", "specs/wire"},

	// Virtual time for tests.
	"internal/base/playqueue":  {},
	"internal/base/retainrate": {},
	"internal/base/network":    {},
	"internal/base/waitlock":   {},
	"internal/testkit/memnet":  {},
	"internal/testkit/hidden":  {"internal/verdict/record", "reports"},
	"internal/testkit/tier":    {},
	"internal/testkit/virtual": {"internal/testkit/memnet", "internal/base/network", "github.com/onsi/ginkgo/v2"},

	// What benchmarks measure.
	"internal/testkit/footprint": {},

	// Where the suite and the reference broker meet.
	"internal/cli/embedded":       {"internal/engine/testserver", "reference/client", "reference/packet", "internal/engine/reduce", "internal/base/network", "internal/engine/scheduler", "reference", "specs/probe", "specs/runner"},
	"internal/testkit/brokertest": {"internal/base/network", "reference", "reference/core", "specs/wire"},
	"cmd/mqttcheck":               {"reference/client", "specs/...", "reference", "reference/core", "reports", "fuzz/...", "internal/...", "github.com/spf13/cobra", "github.com/spf13/pflag", "golang.org/x/text/..."},
}

// once are imports that a package keeps in one of its files.
var once = map[string][]string{
	"internal/engine/child": {"github.com/onsi/ginkgo/v2/..."},
	"specs/wire":            {"github.com/gobwas/ws/..."},
	"reports":               {"github.com/onsi/ginkgo/v2/types"},
	"reference/store":       {"go.etcd.io/bbolt/..."},
}

// banned are packages of the standard library that some packages may not
// import, and why.
var banned = map[string]map[string]string{
	"specs":                      {"os/...": "a spec knows a broker by its address", "net/...": "a spec knows a broker by its address"},
	"specs/internal/scenario":    {"os/...": "a spec knows a broker by its address", "net/...": "a spec knows a broker by its address"},
	"specs/probe":                {"os/...": "the parent owns the outside", "net": "wire dials", "net/http/...": "wire dials"},
	"reference/core":             impure,
	"internal/verdict/assess":    impure,
	"internal/verdict/grade":     impure,
	"internal/verdict/gate":      impure,
	"reference/internal/server":  impure,
	"reference/internal/defects": impure,
	"reference/store":            {"testing": "it is a product"},
	"reference":                  {"testing": "it is a product"},
	"cmd/mqttcheck":              {"flag": "Ginkgo fills flag.CommandLine when it is imported"},
}

// calls are functions of package time that some packages may not use, and why.
var calls = map[string]map[string]string{
	"specs":                      {"Sleep": "absence is proved by a sentinel"},
	"specs/internal/scenario":    {"Sleep": "absence is proved by a sentinel"},
	"specs/probe":                {"Sleep": "absence is proved by a sentinel"},
	"reference/core":             clocks,
	"internal/verdict/assess":    clocks,
	"internal/verdict/grade":     clocks,
	"internal/verdict/gate":      clocks,
	"reference/internal/server":  clocks,
	"reference/internal/defects": clocks,
}

// backsOff is the one file that may pause: the clean-up waits before it connects again
// to a broker that refused it. No verdict rests on that.
const backsOff = "specs/probe/clean.go"

// What pure code, such as the core of the reference broker, may not use.
var (
	impure = map[string]string{"net/...": "the package is pure", "os/...": "the package is pure", "math/rand/...": "random bytes come with the event", "crypto/rand": "random bytes come with the event", "testing": "it is a product"}
	clocks = map[string]string{"Sleep": "the core does not wait", "Now": "time comes with the event", "Since": "time comes with the event", "Until": "time comes with the event", "After": "the core asks to be woken", "AfterFunc": "the core asks to be woken", "NewTimer": "the core asks to be woken", "Tick": "the core asks to be woken", "NewTicker": "the core asks to be woken"}
)

func TestPackagesImportOnlyWhatTheyMay(t *testing.T) {
	kept := map[string][]string{} // package and import, to files
	rows := map[string]bool{}
	eachFile(t, func(dir, path string, file *ast.File) {
		allowed, known := arrows[dir]
		if !known {
			t.Errorf("%s: the package %s has no row in the table of arrows", path, dir)
		}
		rows[dir] = true
		for _, imported := range imports(t, file) {
			for pattern, why := range banned[dir] {
				if matchesPath(pattern, imported) {
					t.Errorf("%s imports %s: %s", path, imported, why)
				}
			}
			for _, pattern := range once[dir] {
				if at := dir + " " + pattern; matchesPath(pattern, imported) && !slices.Contains(kept[at], path) {
					kept[at] = append(kept[at], path)
				}
			}
			if standard(imported) {
				continue
			}
			name := strings.TrimPrefix(imported, module)
			if !slices.ContainsFunc(allowed, func(pattern string) bool { return matchesPath(pattern, name) }) {
				t.Errorf("%s imports %s, which no arrow allows", path, imported)
			}
		}
	})
	for what, files := range kept {
		if len(files) > 1 {
			t.Errorf("%s is imported by %d files, and one is to keep it: %v", what, len(files), files)
		}
	}
	for dir := range maps.Keys(arrows) {
		if !rows[dir] {
			t.Errorf("the table of arrows has a row for %s, which has no files", dir)
		}
	}
}

func TestPackagesUseNoClockThatTheyMayNot(t *testing.T) {
	eachFile(t, func(dir, path string, file *ast.File) {
		clock := nameOf(file, "time")
		if clock == "" || calls[dir] == nil || dir+"/"+filepath.Base(path) == backsOff {
			return
		}
		if clock == "." {
			t.Errorf("%s imports time without its name", path)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			sel, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			x, ok := sel.X.(*ast.Ident)
			if why, no := calls[dir][sel.Sel.Name]; ok && no && x.Name == clock {
				t.Errorf("%s uses time.%s: %s", path, sel.Sel.Name, why)
			}
			return true
		})
	})
}

// layers are the folders of internal, lowest first.
var layers = []string{"base", "mqtt", "verdict", "engine", "cli"}

func TestNoLayerImportsAHigherOne(t *testing.T) {
	layerOf := func(path string) int {
		return slices.IndexFunc(layers, func(layer string) bool { return matchesPath("internal/"+layer+"/...", path) })
	}
	for from, imported := range arrows {
		for _, to := range imported {
			if own := layerOf(from); own >= 0 && layerOf(to) > own {
				t.Errorf("%s may import %s, which is of a higher layer", from, to)
			}
		}
	}
}

// The test is worth nothing if its patterns match too much or too little.
func TestPatternsOfArrows(t *testing.T) {
	for _, tc := range []struct {
		pattern, path string
		want          bool
	}{
		{"os/...", "os", true},
		{"os/...", "os/exec", true},
		{"os/...", "ostrich", false},
		{"specs/wire", "specs/wire", true},
		{"specs/wire", "specs/wireless", false},
		{"github.com/onsi/ginkgo/v2/types", "github.com/onsi/ginkgo/v2", false},
		{"reference/...", "reference/core", true},
	} {
		if got := matchesPath(tc.pattern, tc.path); got != tc.want {
			t.Errorf("%s matches %s: %v, want %v", tc.pattern, tc.path, got, tc.want)
		}
	}
}

// matchesPath tells whether a path of arrows names an import path.
func matchesPath(pattern, path string) bool {
	if prefix, all := strings.CutSuffix(pattern, "/..."); all {
		return path == prefix || strings.HasPrefix(path, prefix+"/")
	}
	return path == pattern
}

// standard tells whether a package is of the standard library: the first part
// of all other paths is a host.
func standard(path string) bool {
	host, _, _ := strings.Cut(path, "/")
	return !strings.Contains(host, ".")
}

func imports(t *testing.T, file *ast.File) []string {
	t.Helper()
	list := make([]string, len(file.Imports))
	for i, spec := range file.Imports {
		path, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			t.Fatal(err)
		}
		list[i] = path
	}
	return list
}

// nameOf returns the name under which a file imports a package of one word, ""
// when it does not.
func nameOf(file *ast.File, path string) string {
	for _, spec := range file.Imports {
		switch {
		case spec.Path.Value != strconv.Quote(path):
		case spec.Name != nil:
			return spec.Name.Name
		default:
			return path
		}
	}
	return ""
}

// eachFile parses every file of the product that is no test. Nested modules
// and the folder test are not part of it.
func eachFile(t *testing.T, visit func(dir, path string, file *ast.File)) {
	t.Helper()
	root := filepath.Join("..", "..")
	seen := 0
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			_, nested := os.Stat(filepath.Join(path, "go.mod"))
			if path != root && (nested == nil || d.Name() == "testdata" || d.Name() == "test" || strings.HasPrefix(d.Name(), ".")) {
				return fs.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		dir, err := filepath.Rel(root, filepath.Dir(path))
		if err != nil {
			return err
		}
		seen++
		visit(filepath.ToSlash(dir), path, file)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if seen < 50 {
		t.Fatalf("only %d files found", seen)
	}
}
