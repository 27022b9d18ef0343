package hang

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/printer"
	"go/token"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// source is one of the learner's files. A stack doesn't show which mutexes a call holds, but the
// statements before its current line do.
type source struct {
	lines *token.File
	file  *ast.File
}

// readSource parses the file of f. It returns nil if that is not the file that was compiled, as when
// an overlay has replaced it.
func readSource(f frame) *source {
	name := f.file
	if _, rest, ok := strings.Cut(name, "/chapters/"); ok && !filepath.IsAbs(name) { // built with -trimpath
		name = filepath.Join("..", "..", "..", "chapters", rest)
	}
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil
	}
	s := &source{files.File(file.Pos()), file}
	if !slices.ContainsFunc(file.Decls, func(d ast.Decl) bool {
		fn, ok := d.(*ast.FuncDecl)
		return ok && s.spans(fn, f.line) && slices.Contains(strings.Split(f.function, "."), fn.Name.Name)
	}) {
		return nil
	}
	return s
}

func (s *source) spans(n ast.Node, line int) bool {
	return s.lines.Line(n.Pos()) <= line && line <= s.lines.Line(n.End())
}

// locks reports whether line has a call that locks a mutex.
func (s *source) locks(line int) bool {
	for n := range ast.Preorder(s.file) {
		if _, locks, ok := mutexCall(n); ok && locks && s.spans(n, line) {
			return true
		}
	}
	return false
}

// held returns the mutexes that the function around line has locked and not unlocked when it reaches
// line. The value for a mutex is true if a deferred call will unlock it.
func (s *source) held(line int) map[string]bool {
	held := map[string]bool{}
	ast.Inspect(s.file, func(n ast.Node) bool {
		if n == nil || !s.spans(n, line) {
			return false
		}
		var list []ast.Stmt
		switch n := n.(type) {
		case *ast.FuncLit:
			if s.lines.Line(n.Pos()) < line { // otherwise line may belong to the enclosing function
				clear(held)
			}
		case *ast.BlockStmt:
			list = n.List
		case *ast.CaseClause:
			list = n.Body
		case *ast.CommClause:
			list = n.Body
		}
		for _, statement := range list {
			if s.lines.Line(statement.End()) < line {
				apply(held, statement)
			}
		}
		return true
	})
	return held
}

// apply updates held for a statement that has run. It assumes that a branch that only locks was
// taken, and that one that only unlocks was not.
func apply(held map[string]bool, statement ast.Stmt) {
	_, deferred := statement.(*ast.DeferStmt)
	_, plain := statement.(*ast.ExprStmt)
	before := maps.Clone(held)
	ast.Inspect(statement, func(n ast.Node) bool {
		mutex, locks, ok := mutexCall(n)
		_, wasHeld := before[mutex]
		switch {
		case !ok:
		case locks:
			held[mutex] = before[mutex]
		case deferred && wasHeld:
			held[mutex] = true
		case plain || !wasHeld:
			delete(held, mutex)
		}
		_, literal := n.(*ast.FuncLit)
		return !literal || deferred
	})
}

// mutexCall reports whether n locks or unlocks a mutex, and which one.
func mutexCall(n ast.Node) (mutex string, locks, ok bool) {
	if c, ok := n.(*ast.CallExpr); ok {
		if method, ok := c.Fun.(*ast.SelectorExpr); ok {
			name := method.Sel.Name
			locks = slices.Contains([]string{"Lock", "RLock", "TryLock", "TryRLock"}, name)
			var receiver strings.Builder
			_ = printer.Fprint(&receiver, token.NewFileSet(), method.X) // never fails for an expression
			return receiver.String(), locks, locks || name == "Unlock" || name == "RUnlock"
		}
	}
	return "", false, false
}

// leaks returns a sentence about the first place at which a function can return with a mutex locked,
// or "" if there is none.
func (s *source) leaks() string {
	for _, d := range s.file.Decls {
		fn, ok := d.(*ast.FuncDecl)
		if !ok || fn.Body == nil {
			continue
		}
		for _, line := range s.exits(fn) {
			held := s.held(line)
			for _, mutex := range slices.Sorted(maps.Keys(held)) {
				if !held[mutex] {
					file := path.Base(filepath.ToSlash(s.lines.Name()))
					return fmt.Sprintf("Check %s, which can return at %s:%d with %s locked.", fn.Name.Name, file, line, mutex)
				}
			}
		}
	}
	return ""
}

// exits returns the lines at which fn, or a function literal in it, can return.
func (s *source) exits(fn *ast.FuncDecl) (lines []int) {
	end := func(t *ast.FuncType, body *ast.BlockStmt) {
		if t.Results == nil {
			lines = append(lines, s.lines.Line(body.Rbrace))
		}
	}
	for n := range ast.Preorder(fn.Body) {
		switch n := n.(type) {
		case *ast.ReturnStmt:
			lines = append(lines, s.lines.Line(n.Pos()))
		case *ast.FuncLit:
			end(n.Type, n.Body)
		}
	}
	end(fn.Type, fn.Body)
	return lines
}
