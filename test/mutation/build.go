package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
)

//go:embed testdata/switch.go
var switchSource []byte

func goTool(args ...string) ([]byte, error) {
	cmd := exec.Command("go", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s: %w", args[0], err)
	}
	return out, nil
}

// load parses and type-checks the files of packages, without their tests.
func load(packages ...string) (sources []source, err error) {
	out, err := goTool(append([]string{"list", "-deps", "-export", "-json=Dir,ImportPath,Export,GoFiles,DepOnly"}, packages...)...)
	if err != nil {
		return nil, err
	}
	fset, exports := token.NewFileSet(), map[string]string{}
	config := types.Config{Importer: importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(exports[path])
	})}
	for list := json.NewDecoder(bytes.NewReader(out)); list.More(); { // a package follows its imports
		var p struct {
			Dir, ImportPath, Export string
			GoFiles                 []string
			DepOnly                 bool
		}
		if err := list.Decode(&p); err != nil {
			return nil, err
		}
		if exports[p.ImportPath] = p.Export; p.DepOnly {
			continue
		}
		pkg, info := types.NewPackage(p.ImportPath, ""), &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
		var files []*ast.File
		for _, name := range p.GoFiles {
			path := filepath.Join(p.Dir, name)
			text, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			file, err := parser.ParseFile(fset, path, text, parser.ParseComments)
			if err != nil {
				return nil, err
			}
			files = append(files, file)
			sources = append(sources, source{filepath.Base(p.Dir) + "/" + name, text, file, fset, info, pkg})
		}
		if err := types.NewChecker(&config, fset, pkg, info).Files(files); err != nil {
			return nil, err
		}
	}
	return sources, nil
}

// build builds a program in dir with all the mutants in it, and returns its path.
func build(dir, program string, sources []source, mutants []mutant) (string, error) {
	texts := map[string][]byte{}
	for _, s := range sources {
		path := s.fset.Position(s.file.Pos()).Filename
		texts[path] = rewrite(path, s.text, mutants)
		texts[filepath.Join(filepath.Dir(path), "mutant_switch.go")] = bytes.Replace(switchSource, []byte("package mutated"), []byte("package "+s.pkg.Name()), 1)
	}
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	for path, text := range texts {
		overlay.Replace[path] = filepath.Join(dir, fmt.Sprint(len(overlay.Replace)))
		if err := os.WriteFile(overlay.Replace[path], text, 0o600); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(overlay)
	if err != nil {
		return "", err
	}
	list, binary := filepath.Join(dir, "overlay.json"), filepath.Join(dir, "mutants.exe")
	if err := os.WriteFile(list, text, 0o600); err != nil {
		return "", err
	}
	_, err = goTool("build", "-buildvcs=false", "-overlay", list, "-o", binary, program)
	return binary, err
}
