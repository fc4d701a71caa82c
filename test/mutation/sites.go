package main

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// mutant is one small change of the source.
type mutant struct {
	id    string // file, function, operator and code: it outlasts edits elsewhere
	at    token.Position
	cites []string // the statements that its function cites, or else its file
	edits []edit   // put it behind its switch
}

// edit replaces the bytes from..to of a file. In its text, @ is the number of the mutant.
type edit struct {
	from, to int
	text     string
	closes   bool // it ends what an earlier edit began
}

// switches names the function of testdata/switch.go that stands for an operator.
var switches = map[token.Token]string{
	token.LSS: "mutantLess", token.LEQ: "mutantAtMost", token.GTR: "mutantMore", token.GEQ: "mutantAtLeast",
	token.LAND: "mutantAnd", token.LOR: "mutantOr",
}

var citation = regexp.MustCompile(`\[(v(?:311|5)/[^] ]+)]`)

func citations(text string) (keys []string) {
	for _, m := range citation.FindAllStringSubmatch(text, -1) {
		keys = append(keys, m[1])
	}
	return keys
}

// source is a parsed file with its types.
type source struct {
	name string // its folder and name
	text []byte
	file *ast.File
	fset *token.FileSet
	info *types.Info
	pkg  *types.Package
}

// mutants returns every mutant of the functions of a file, outer ones first.
func (s source) mutants() (all []mutant) {
	seen := map[string]int{}
	for _, decl := range s.file.Decls {
		fn, ok := decl.(*ast.FuncDecl)
		if !ok || fn.Body == nil {
			continue
		}
		cites := citations(fn.Doc.Text() + s.code(fn))
		if len(cites) == 0 {
			cites = citations(string(s.text))
		}
		s.walk(fn.Body, func(operator string, n ast.Node, edits ...edit) {
			id := fmt.Sprintf("%s %s %s: %s", s.name, fn.Name, operator, s.code(n))
			if seen[id]++; seen[id] > 1 {
				id += fmt.Sprintf(" #%d", seen[id])
			}
			all = append(all, mutant{id, s.fset.Position(n.Pos()), cites, edits})
		})
	}
	return all
}

// walk calls add for each mutant of a function's body.
func (s source) walk(body *ast.BlockStmt, add func(operator string, n ast.Node, edits ...edit)) {
	negate := func(cond ast.Expr) { add("negate", cond, s.around(cond, "mutantNot(@, ", ")")...) }
	ast.PreorderStack(body, nil, func(n ast.Node, stack []ast.Node) bool {
		if e, ok := n.(ast.Expr); ok && s.info.Types[e].Value != nil { // a constant stays one inside
			if lit, ok := e.(*ast.BasicLit); ok && lit.Kind == token.INT {
				if kind, ok := s.typeName(e); ok {
					add("increment", stack[len(stack)-1], s.around(e, "mutantPlusOne["+kind+"](@, ", ")")...)
				}
			}
			return false
		}
		switch n := n.(type) {
		case *ast.GenDecl:
			return n.Tok == token.VAR
		case *ast.ArrayType:
			return false
		case *ast.IfStmt:
			negate(n.Cond)
		case *ast.ForStmt:
			if n.Cond != nil {
				negate(n.Cond)
			}
		case *ast.CaseClause:
			if sw, ok := stack[len(stack)-2].(*ast.SwitchStmt); ok && sw.Tag == nil {
				for _, cond := range n.List {
					negate(cond)
				}
			}
		case *ast.BinaryExpr:
			if name := switches[n.Op]; name != "" {
				operator, between, after := "boundary", ", ", ")"
				if n.Op == token.LAND || n.Op == token.LOR {
					operator, between, after = "logic", ", func() bool { return ", " })"
				}
				add(operator, n, append(s.around(n, name+"(@, ", after), edit{from: s.offset(n.X.End()), to: s.offset(n.Y.Pos()), text: between})...)
			}
		case ast.Stmt:
			if len(stack) > 0 && deletable(n, stack[len(stack)-1]) {
				add("delete", n, s.around(n, "if !mutantOn(@) { ", " }")...)
			}
		}
		return true
	})
}

// deletable tells whether a statement is an assignment or call without which the code compiles.
func deletable(n ast.Stmt, parent ast.Node) bool {
	switch parent.(type) {
	case *ast.BlockStmt, *ast.CaseClause:
	default:
		return false
	}
	switch n := n.(type) {
	case *ast.AssignStmt:
		return n.Tok != token.DEFINE
	case *ast.IncDecStmt:
		return true
	case *ast.ExprStmt:
		call, ok := n.X.(*ast.CallExpr)
		return ok && types.ExprString(call.Fun) != "panic"
	}
	return false
}

// typeName returns the type of an expression as the file writes it, if its imports allow that.
func (s source) typeName(e ast.Expr) (name string, ok bool) {
	ok = true
	name = types.TypeString(types.Default(s.info.TypeOf(e)), func(p *types.Package) string {
		if p == s.pkg {
			return ""
		}
		ok = slices.ContainsFunc(s.file.Imports, func(i *ast.ImportSpec) bool { return i.Path.Value == strconv.Quote(p.Path()) })
		return p.Name()
	})
	return name, ok
}

func (s source) offset(p token.Pos) int { return s.fset.Position(p).Offset }

// code returns the text of a node on one line.
func (s source) code(n ast.Node) string {
	return strings.Join(strings.Fields(string(s.text[s.offset(n.Pos()):s.offset(n.End())])), " ")
}

func (s source) around(n ast.Node, before, after string) []edit {
	from, to := s.offset(n.Pos()), s.offset(n.End())
	return []edit{{from: from, to: from, text: before}, {from: to, to: to, text: after, closes: true}}
}

// sample draws n mutants uniformly and keeps their order. It takes those whose ids have the
// lowest hashes, so an edit of the source changes little of the sample.
func sample(all []mutant, seed, n int) []mutant {
	hash := func(m mutant) string { return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, seed, " ", m.id))) }
	var hashes []string
	for _, m := range all {
		hashes = append(hashes, hash(m))
	}
	slices.Sort(hashes)
	last := hashes[min(n, len(all))-1]
	return slices.DeleteFunc(slices.Clone(all), func(m mutant) bool { return hash(m) > last })
}

// rewrite returns the text of a file with the mutants that are in it. The number of a mutant is its index.
func rewrite(path string, text []byte, mutants []mutant) []byte {
	var edits []edit
	for i, m := range mutants {
		if m.at.Filename != path {
			continue
		}
		for _, e := range m.edits {
			e.text = strings.ReplaceAll(e.text, "@", fmt.Sprint(i))
			if e.closes { // at one place, the inner ones close first
				edits = slices.Insert(edits, 0, e)
			} else {
				edits = append(edits, e)
			}
		}
	}
	slices.SortStableFunc(edits, func(a, b edit) int { return cmp.Compare(a.from, b.from) })
	var out bytes.Buffer
	done := 0
	for _, e := range edits {
		out.Write(text[done:e.from])
		out.WriteString(e.text)
		done = e.to
	}
	out.Write(text[done:])
	return out.Bytes()
}
