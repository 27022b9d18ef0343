package main

import (
	"bytes"
	"cmp"
	"path"
	"strings"
	"unicode"

	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"

	"github.com/protocluster/workshop/internal/textfile"
)

// A source is a parsed .proto file.
type source struct {
	file  string // the absolute path
	short string // the path from its root, or the path by which it was first imported
	name  string // the name that it is registered under
	tree  *ast.FileNode
}

// parse parses a .proto file in any encoding that an editor is likely to use.
func parse(file, short, name string) (*source, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return nil, err
	}
	tree, err := parser.Parse(name, bytes.NewReader(text), reporter.NewHandler(nil))
	return &source{file: file, short: short, name: name, tree: tree}, err
}

// imports returns pointers to the paths in the file's import statements.
func (s *source) imports() []*string {
	var paths []*string
	for _, decl := range s.tree.Decls {
		if statement, ok := decl.(*ast.ImportNode); ok {
			switch literal := statement.Name.(type) {
			case *ast.StringLiteralNode:
				paths = append(paths, &literal.Val)
			case *ast.CompoundStringLiteralNode:
				paths = append(paths, &literal.Val)
			}
		}
	}
	return paths
}

// goPackage returns the import path in the file's go_package option, or "" if it has none.
func (s *source) goPackage() string {
	importPath, _, _ := strings.Cut(s.goPackageOption(), ";")
	return importPath
}

// goPackageName returns the package name in the file's go_package option. Plugins replace the
// characters that are not valid in a name.
func (s *source) goPackageName() string {
	importPath, name, _ := strings.Cut(s.goPackageOption(), ";")
	return cmp.Or(name, path.Base(importPath))
}

func (s *source) goPackageOption() string {
	for _, decl := range s.tree.Decls {
		if option, ok := decl.(*ast.OptionNode); ok && option.Name.Parts[0].Value() == "go_package" {
			value, _ := option.Val.Value().(string)
			return value
		}
	}
	return ""
}

// descriptorVariable returns the variable in which protoc-gen-go stores the named file's descriptor.
func descriptorVariable(name string) string {
	if name != "" && !unicode.IsLetter([]rune(name)[0]) {
		name = "_" + name
	}
	return "File_" + strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return '_'
	}, name)
}
