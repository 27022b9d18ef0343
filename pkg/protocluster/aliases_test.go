package protocluster_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// For an alias, go doc shows only the alias's comment. If the aliased type is in an
// internal package, that comment must therefore list the type's fields and methods.
func TestAliases_DocumentTheirMembers(t *testing.T) {
	aliases := 0
	for _, file := range goFiles(t, ".") {
		if strings.HasSuffix(file, "_test.go") || strings.Contains(file, "internal/") {
			continue
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for name, alias := range internalAliases(parsed) {
			aliases++
			for _, part := range exportedParts(t, alias.dir, alias.name) {
				if !regexp.MustCompile(`\b` + part + `\b`).MatchString(alias.comment) {
					t.Errorf("%s: the comment on %s does not mention %s, which go doc does not show", file, name, part)
				}
			}
		}
	}
	if aliases == 0 {
		t.Error("found no aliases of internal types; the test may be out of date")
	}
}

type alias struct{ dir, name, comment string }

// internalAliases returns the file's exported aliases of types in internal packages.
func internalAliases(file *ast.File) map[string]alias {
	dirs := map[string]string{} // directories of internal packages, by package name
	for _, spec := range file.Imports {
		where, _ := strconv.Unquote(spec.Path.Value)
		if dir, ours := strings.CutPrefix(where, library); ours && strings.Contains(dir, "internal/") {
			dirs[path.Base(dir)] = dir
		}
	}
	found := map[string]alias{}
	for _, decl := range file.Decls {
		types, ok := decl.(*ast.GenDecl)
		if !ok || types.Tok != token.TYPE {
			continue
		}
		for _, spec := range types.Specs {
			s := spec.(*ast.TypeSpec)
			of, ok := s.Type.(*ast.SelectorExpr)
			if !ok || !s.Assign.IsValid() || !s.Name.IsExported() {
				continue
			}
			if dir := dirs[of.X.(*ast.Ident).Name]; dir != "" {
				found[s.Name.Name] = alias{dir, of.Sel.Name, types.Doc.Text() + s.Doc.Text()}
			}
		}
	}
	return found
}

// exportedParts returns the exported fields and methods of a type, except the standard
// error methods Error, Is, As and Unwrap.
func exportedParts(t testing.TB, dir, name string) (parts []string) {
	t.Helper()
	add := func(id *ast.Ident) {
		if id.IsExported() && !regexp.MustCompile(`^(Error|Is|As|Unwrap)$`).MatchString(id.Name) {
			parts = append(parts, id.Name)
		}
	}
	for _, file := range goFiles(t, dir) {
		if path.Dir(file) != dir || strings.HasSuffix(file, "_test.go") {
			continue
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(parsed, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Recv != nil && receiver(n) == name {
					add(n.Name)
				}
				return false
			case *ast.TypeSpec:
				if s, ok := n.Type.(*ast.StructType); ok && n.Name.Name == name {
					for _, field := range s.Fields.List {
						for _, id := range field.Names {
							add(id)
						}
					}
				}
				return false
			}
			return true
		})
	}
	return parts
}

func receiver(f *ast.FuncDecl) string {
	of := f.Recv.List[0].Type
	if star, ok := of.(*ast.StarExpr); ok {
		of = star.X
	}
	id, _ := of.(*ast.Ident)
	if id == nil {
		return ""
	}
	return id.Name
}
