package book

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
)

// anchor translates the fragment of a link to the named file. If it names a declaration of a Go file, as Name or
// Type.Method, the result is the ID of that line. Any other fragment is returned unchanged.
func (s *site) anchor(name, fragment string) string {
	if path.Ext(name) != ".go" || fragment == "" {
		return fragment
	}
	code, _ := s.files.text(name) // A missing file declares nothing.
	positions := token.NewFileSet()
	file, _ := parser.ParseFile(positions, name, code, parser.SkipObjectResolution) // A learner's file may parse only in part.
	if at, ok := declarations(file)[fragment]; ok {
		return fmt.Sprint("L", positions.PositionFor(at, false).Line)
	}
	return fragment
}

// declarations returns the positions of a file's top-level names and methods.
func declarations(file *ast.File) map[string]token.Pos {
	all := map[string]token.Pos{}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.File, *ast.GenDecl:
			return true
		case *ast.FuncDecl:
			all[qualifier(n)+n.Name.Name] = n.Pos()
		case *ast.TypeSpec:
			all[n.Name.Name] = n.Pos()
		case *ast.ValueSpec:
			for _, name := range n.Names {
				all[name.Name] = name.Pos()
			}
		}
		return false
	})
	return all
}

// qualifier returns the name of a method's type and a dot, or "" for a function.
func qualifier(f *ast.FuncDecl) string {
	if f.Recv.NumFields() == 0 {
		return ""
	}
	for n := range ast.Preorder(f.Recv.List[0].Type) {
		if name, ok := n.(*ast.Ident); ok {
			return name.Name + "."
		}
	}
	return ""
}
