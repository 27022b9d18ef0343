package wallet_test

import (
	"encoding"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/printer"
	"go/token"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
)

// omittedField returns a sentence about a field of State that JSON omits, or "".
func omittedField() string { return omitted(reflect.TypeFor[wallet.State](), "State", nil) }

func omitted(t reflect.Type, path string, outer []reflect.Type) string {
	p := reflect.PointerTo(t)
	if slices.Contains(outer, t) || p.Implements(reflect.TypeFor[json.Marshaler]()) || p.Implements(reflect.TypeFor[encoding.TextMarshaler]()) {
		return ""
	}
	if slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map}, t.Kind()) {
		return omitted(t.Elem(), path, append(outer, t))
	}
	if t.Kind() != reflect.Struct {
		return ""
	}
	for field := range t.Fields() {
		name := path + "." + field.Name
		if !field.IsExported() && !field.Anonymous {
			return fmt.Sprintf("The store doesn't keep %s, because it is not exported.", name)
		}
		if field.Tag.Get("json") == "-" {
			return fmt.Sprintf("The store doesn't keep %s, because of its JSON tag.", name)
		}
		if found := omitted(field.Type, name, append(outer, t)); found != "" {
			return found
		}
	}
	return ""
}

// checkVariables returns advice about the learner's package variables, or "" if there are none.
func checkVariables() string {
	if names := packageVariables(); names != "" {
		return fmt.Sprintf("Check your package-level state: %s. %s", names, notShared)
	}
	return ""
}

// packageVariables lists the package variables in the learner's source, except for those that serve as constants.
func packageVariables() string {
	var found []string
	files := token.NewFileSet()
	names, _ := filepath.Glob("../../../chapters/chapter4/16_wallet/[^._]*.go") // the pattern is valid
	for _, name := range names {
		file, err := parser.ParseFile(files, name, nil, parser.SkipObjectResolution)
		if err != nil {
			continue
		}
		for _, id := range variables(file) {
			found = append(found, fmt.Sprintf("%s (%s:%d)", id.Name, filepath.Base(name), files.Position(id.Pos()).Line))
		}
	}
	return strings.Join(found, ", ")
}

func variables(file *ast.File) (all []*ast.Ident) {
	for _, d := range file.Decls {
		decl, ok := d.(*ast.GenDecl)
		if !ok || decl.Tok != token.VAR {
			continue
		}
		for _, s := range decl.Specs {
			if spec, ok := s.(*ast.ValueSpec); ok {
				all = append(all, slices.DeleteFunc(slices.Clone(spec.Names), func(id *ast.Ident) bool { return !isUsedAsState(file, id.Name) })...)
			}
		}
	}
	return all
}

// isUsedAsState reports whether file assigns to the variable or a part of it, takes its address, or calls one of its methods.
func isUsedAsState(file *ast.File, name string) bool {
	is := func(e ast.Expr) bool {
		var text strings.Builder
		_ = printer.Fprint(&text, token.NewFileSet(), e) // never fails for an expression
		rest, ok := strings.CutPrefix(text.String(), name)
		return ok && name != "_" && (rest == "" || rest[0] == '.' || rest[0] == '[')
	}
	for n := range ast.Preorder(file) {
		used := false
		switch n := n.(type) {
		case *ast.AssignStmt:
			used = n.Tok != token.DEFINE && slices.ContainsFunc(n.Lhs, is)
		case *ast.IncDecStmt:
			used = is(n.X)
		case *ast.SendStmt:
			used = is(n.Chan)
		case *ast.UnaryExpr:
			used = n.Op == token.AND && is(n.X)
		case *ast.CallExpr:
			used = is(n.Fun)
		}
		if used {
			return true
		}
	}
	return false
}
