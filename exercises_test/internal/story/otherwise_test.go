package story

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"testing"
)

func TestFailure_GuardedLessonsHaveOtherwise(t *testing.T) {
	files, err := filepath.Glob("../../chapter*/*/*_test.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d test files, error %v", len(files), err)
	}
	isOtherwise := func(e ast.Expr) bool {
		field, ok := e.(*ast.KeyValueExpr)
		return ok && field.Key.(*ast.Ident).Name == "Otherwise"
	}
	positions := token.NewFileSet()
	for _, name := range files {
		file, err := parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			if call, ok := node.(*ast.SelectorExpr); ok && call.Sel.Name == "If" {
				if f, ok := call.X.(*ast.CompositeLit); ok && !slices.ContainsFunc(f.Elts, isOtherwise) {
					t.Errorf("%s: a failure with If needs an Otherwise that states the broken rule", positions.Position(f.Pos()))
				}
			}
		}
	}
}
