package docs

import (
	"fmt"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

const optionsIntro = `# Options

<!-- Generated from the doc comments by make generate. Do not edit. -->

This page lists every option and configuration field of the library, by package. An option that you
omit, or a field that you leave at its zero value, uses the default. The package documentation has
the details. See also [limits](limits.md) and the [flags of ` + "`member`" + `](flags.md).
`

// optionsPage returns the Markdown reference of the options in the public packages of library.
func optionsPage(library fs.FS) (string, error) {
	fset := token.NewFileSet()
	files := map[string][]*ast.File{}
	err := fs.WalkDir(library, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == "internal" || d.Name() == "testdata"):
			return fs.SkipDir
		case path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		source, err := fs.ReadFile(library, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(fset, name, source, parser.ParseComments)
		files[path.Dir(name)] = append(files[path.Dir(name)], file)
		return err
	})
	if err != nil {
		return "", err
	}
	var page strings.Builder
	page.WriteString(optionsIntro)
	for _, dir := range slices.Sorted(maps.Keys(files)) {
		pkg, err := doc.NewFromFiles(fset, files[dir], dir)
		if err != nil {
			return "", err
		}
		if rows := optionRows(pkg); len(rows) > 0 {
			fmt.Fprintf(&page, "\n## %s\n\n| Name | Type | Effect and default |\n|---|---|---|\n%s", dir, strings.Join(rows, ""))
		}
	}
	return page.String(), nil
}

// optionRows returns a table row for each function of pkg that returns an option, and for
// each field of its configuration structs.
func optionRows(pkg *doc.Package) []string {
	var rows []string
	add := func(name string, of ast.Expr, comment string) {
		if !strings.Contains(comment, "Deprecated:") {
			rows = append(rows, fmt.Sprintf("| `%s` | `%s` | %s |\n", name, types.ExprString(of), summary(comment)))
		}
	}
	funcs := pkg.Funcs
	for _, t := range pkg.Types {
		funcs = append(funcs, t.Funcs...)
	}
	for _, f := range funcs {
		if r := f.Decl.Type.Results; r.NumFields() == 1 && strings.HasSuffix(types.ExprString(r.List[0].Type), "Option") {
			add(f.Name, r.List[0].Type, f.Doc)
		}
	}
	for _, t := range pkg.Types {
		s, ok := t.Decl.Specs[0].(*ast.TypeSpec).Type.(*ast.StructType)
		if !ok || !configType.MatchString(pkg.Name+"."+t.Name) {
			continue
		}
		previous := ""
		for _, field := range s.Fields.List {
			for _, name := range field.Names {
				comment := field.Doc.Text() + field.Comment.Text()
				if comment == "" && strings.Contains(previous, name.Name) {
					comment = previous // adjacent fields may share a comment
				}
				add(t.Name+"."+name.Name, field.Type, comment)
				previous = comment
			}
		}
	}
	return rows
}

var (
	configType = regexp.MustCompile(`(Config|Options|^actor\.Strategy|^cluster\.Kind|^state\.(Type|Journal|Reminder))$`)
	docLink    = regexp.MustCompile(`(^|[\s(])\[(\*?[\w./]+)\]`)
)

// summary returns the first paragraph of a doc comment, followed by any later sentences
// that mention a default, as the contents of a table cell.
func summary(comment string) string {
	first, rest, _ := strings.Cut(comment, "\n\n")
	parts := []string{first}
	for sentence := range strings.SplitAfterSeq(words(rest), ". ") {
		if strings.Contains(sentence, "default") {
			parts = append(parts, sentence)
		}
	}
	text := docLink.ReplaceAllString(words(strings.Join(parts, " ")), "$1`$2`")
	return strings.NewReplacer("|", `\|`, "<", "&lt;").Replace(text)
}
