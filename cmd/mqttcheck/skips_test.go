package main

import (
	"go/ast"
	"go/types"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// A check is skipped by SkipFor or by a guard.Refusal. Each has its remedy worded by package
// setup, which names the flag and the key, or passes on the Reason of one that has.
func TestEverySkipSaysHowToRunTheCheck(t *testing.T) {
	var keys []string
	for _, key := range keysOf([]*cobra.Command{new(app).runCommand()}).Of("run") {
		keys = append(keys, key.Name)
	}
	skips := 0
	eachFile(t, func(dir, path string, file *ast.File) {
		ast.Inspect(file, func(n ast.Node) bool {
			var parts []ast.Expr
			switch n := n.(type) {
			case *ast.CallExpr:
				if strings.HasSuffix(types.ExprString(n.Fun), "SkipFor") {
					parts = n.Args
				}
				for _, flag := range flagsOfRemedy(n) {
					if !slices.Contains(keys, flag) {
						t.Errorf("%s: the remedy %s names %q, which is no key of a target file", path, types.ExprString(n), flag)
					}
				}
			case *ast.CompositeLit:
				if n.Type == nil {
					break
				}
				if name := types.ExprString(n.Type); name == "guard.Refusal" || name == "Refusal" && dir == "internal/guard" {
					parts = n.Elts
				}
			}
			if parts != nil {
				if skips++; !slices.ContainsFunc(parts, hasRemedy) {
					t.Errorf("%s: a skip without a remedy of package setup: %s", path, types.ExprString(parts[0]))
				}
			}
			return true
		})
	})
	if skips < 30 {
		t.Errorf("only %d skips were found", skips)
	}
}

func hasRemedy(e ast.Expr) bool {
	if field, ok := e.(*ast.KeyValueExpr); ok {
		e = field.Value
	}
	text := types.ExprString(e)
	return strings.Contains(text, "setup.") || strings.HasSuffix(text, ".Reason")
}

// flagsOfRemedy returns the flags that a call of package setup names literally.
func flagsOfRemedy(call *ast.CallExpr) (flags []string) {
	// The first argument that is a flag, and the distance to the next.
	at, ok := map[string][2]int{"setup.Add": {0, 2}, "setup.Instead": {1, 2}, "setup.Change": {1, 1}, "setup.Without": {0, 1}}[types.ExprString(call.Fun)]
	for i := at[0]; ok && i < len(call.Args); i += at[1] {
		if flag, err := strconv.Unquote(types.ExprString(call.Args[i])); err == nil {
			flags = append(flags, flag)
		}
	}
	return flags
}
