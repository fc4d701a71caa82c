package compat_test

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

// loadPackages returns the packages of the tree that another module can import.
var loadPackages = sync.OnceValues(func() ([]*types.Package, error) {
	dependOnTree()
	out, err := goCommand(*tree, "list", "-export", "-deps", "-f", "{{.ImportPath}}\t{{.Name}}\t{{.Export}}", "./...")
	if err != nil {
		return nil, err
	}
	var paths []string
	exports := map[string]string{}
	for _, line := range lines(string(out)) {
		f := strings.Split(line, "\t")
		exports[f[0]] = f[2]
		if strings.HasPrefix(f[0], module+"/") && !internal(f[0]) && f[1] != "main" && f[2] != "" {
			paths = append(paths, f[0])
		}
	}
	from := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	var list []*types.Package
	for _, path := range paths {
		p, err := from.Import(path)
		if err != nil {
			return nil, err
		}
		list = append(list, p)
	}
	return list, nil
})

func publicPackages(t *testing.T) []*types.Package {
	t.Helper()
	list, err := loadPackages()
	if err != nil || len(list) == 0 {
		t.Fatalf("%d packages: %v", len(list), err)
	}
	return list
}

func internal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }

func ours(o types.Object) bool {
	return o.Pkg() != nil && strings.HasPrefix(o.Pkg().Path(), module+"/")
}

// exported returns what packages export.
func exported(packages []*types.Package) []types.Object {
	var list []types.Object
	for _, p := range packages {
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				list = append(list, o)
			}
		}
	}
	return list
}

func fullName(o types.Object) string {
	return strings.TrimPrefix(o.Pkg().Path(), module+"/") + "." + o.Name()
}

// members returns the exported fields and methods of a type, promoted ones too.
func members(t types.Type) []types.Object {
	var list []types.Object
	if s, ok := t.Underlying().(*types.Struct); ok {
		for f := range s.Fields() {
			if f.Exported() {
				list = append(list, f)
			} else if f.Embedded() {
				inner := f.Type()
				if p, ok := inner.(*types.Pointer); ok {
					inner = p.Elem()
				}
				list = append(list, members(inner)...)
			}
		}
	}
	if !types.IsInterface(t) {
		t = types.NewPointer(t)
	}
	for m := range types.NewMethodSet(t).Methods() {
		if m.Obj().Exported() {
			list = append(list, m.Obj())
		}
	}
	return list
}

// mentioned returns the names of the types that another module sees in a type.
func mentioned(t types.Type) []*types.TypeName {
	var list []*types.TypeName
	var parts []types.Type
	switch t := t.(type) {
	case *types.Alias:
		if o := t.Obj(); ours(o) || o.Pkg() != nil && (!o.Exported() || internal(o.Pkg().Path())) {
			return mentioned(t.Rhs())
		}
	case *types.Named:
		list, parts = append(list, t.Obj()), slices.Collect(t.TypeArgs().Types())
	case *types.Map:
		parts = append(parts, t.Key(), t.Elem())
	case interface{ Elem() types.Type }:
		parts = append(parts, t.Elem())
	case *types.Signature:
		for _, v := range slices.Concat(slices.Collect(t.Params().Variables()), slices.Collect(t.Results().Variables())) {
			parts = append(parts, v.Type())
		}
	case *types.Struct, *types.Interface:
		for _, m := range members(t) {
			parts = append(parts, m.Type())
		}
	}
	for _, part := range parts {
		list = append(list, mentioned(part)...)
	}
	return list
}

// unnameable lists where the API of packages mentions a type that is unexported or
// internal and has no exported alias.
func unnameable(packages []*types.Package) []string {
	api := exported(packages)
	aliased := map[*types.TypeName]bool{}
	for _, o := range api {
		if named, ok := types.Unalias(o.Type()).(*types.Named); ok && isType(o) {
			aliased[named.Obj()] = true
		}
	}
	var list []string
	check := func(where string, t types.Type) {
		for _, o := range mentioned(t) {
			if o.Pkg() != nil && !aliased[o] && (!o.Exported() || internal(o.Pkg().Path())) {
				list = append(list, where+" mentions "+fullName(o))
			}
		}
	}
	for _, o := range api {
		if !isType(o) {
			check(fullName(o), o.Type())
			continue
		}
		switch u := o.Type().Underlying().(type) {
		case *types.Struct, *types.Interface: // their members follow
		default:
			check(fullName(o), u)
		}
		for _, m := range members(o.Type()) {
			check(fullName(o)+"."+m.Name(), m.Type())
		}
	}
	return list
}

func isType(o types.Object) bool {
	_, ok := o.(*types.TypeName)
	return ok
}

func TestEveryTypeInTheAPICanBeNamed_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	for _, line := range unnameable(publicPackages(t)) {
		t.Errorf("%s, which another module cannot name: export an alias of it", line)
	}
}

func TestUnnameableTypesAreFound(t *testing.T) {
	const source = `package p
type hidden struct{}
type aliased struct{ Inner []hidden }
type promoted struct{ Deep *hidden }
type Alias = aliased
type List []hidden
type T struct { promoted; private hidden; Fine Alias; Map map[string]hidden }
func (*T) Method(func() chan hidden) {}
var V hidden`
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "p.go", source, 0)
	if err != nil {
		t.Fatal(err)
	}
	p, err := new(types.Config).Check(module+"/p", files, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var want []string
	for _, name := range []string{"Alias.Inner", "List", "T.Deep", "T.Map", "T.Method", "V"} {
		want = append(want, "p."+name+" mentions p.hidden")
	}
	if got := unnameable([]*types.Package{p}); !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}

// This test covers what apidiff does not look into: a type that is an
// alias of one in another package.
func TestTypesKeepTheirMembers_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	var list []string
	for _, o := range exported(publicPackages(t)) {
		if !isType(o) {
			continue
		}
		if types.Comparable(o.Type()) {
			list = append(list, fullName(o)+" is comparable")
		}
		for _, m := range members(o.Type()) {
			list = append(list, fmt.Sprintf("%s.%s %s", fullName(o), m.Name(), spelling(m.Type())))
		}
	}
	keeps(t, "members.txt", list)
}

// This test covers also the optional fields that no sample of a result has.
func TestFieldsKeepTheirJSONNames_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	var list []string
	for _, o := range exported(publicPackages(t)) {
		s, ok := o.Type().Underlying().(*types.Struct)
		if !ok || !isType(o) {
			continue
		}
		for i := range s.NumFields() {
			if name, _, _ := strings.Cut(reflect.StructTag(s.Tag(i)).Get("json"), ","); name != "" && name != "-" {
				list = append(list, fmt.Sprintf("%s.%s %s", fullName(o), s.Field(i).Name(), name))
			}
		}
	}
	keeps(t, "json-names.txt", list)
}

// spelling writes a type without what may change: the names of parameters, and the
// package of ours that declares a type.
func spelling(t types.Type) string {
	if s, ok := t.(*types.Signature); ok {
		unnamed := func(tuple *types.Tuple) *types.Tuple {
			var list []*types.Var
			for v := range tuple.Variables() {
				list = append(list, types.NewParam(token.NoPos, nil, "", v.Type()))
			}
			return types.NewTuple(list...)
		}
		t = types.NewSignatureType(nil, nil, nil, unnamed(s.Params()), unnamed(s.Results()), s.Variadic())
	}
	return types.TypeString(t, func(p *types.Package) string {
		if strings.HasPrefix(p.Path(), module+"/") {
			return ""
		}
		return p.Name()
	})
}
