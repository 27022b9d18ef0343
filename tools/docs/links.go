package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/internal/markdown"
)

var (
	link       = regexp.MustCompile(`\]\(<?([^)\s>]+)`)
	elsewhere  = regexp.MustCompile(`^[a-z]+:`)
	codeSpan   = regexp.MustCompile("`[^`]*`")
	toCode     = regexp.MustCompile("\\[`\\*?([\\w.]+)`\\]\\(<?([^)\\s>#]+\\.go)")
	toFile     = regexp.MustCompile("`([a-z.][\\w.-]*/[\\w./-]*\\.(?:go|md|json|proto|mod|yml|slide))`")
	notInSlugs = regexp.MustCompile(`[^\p{L}\p{N}\s_-]`)
)

// linkFaults reports links to files, headings or Go declarations that do not exist.
func linkFaults(root fs.FS, d document) []Fault {
	var faults []Fault
	for i, line := range d.prose {
		for _, match := range link.FindAllStringSubmatch(codeSpan.ReplaceAllString(line, ""), -1) {
			if elsewhere.MatchString(match[1]) {
				continue
			}
			name, heading, _ := strings.Cut(match[1], "#")
			target := path.Join(path.Dir(d.file), name)
			if name == "" {
				target = d.file
			}
			if _, err := fs.Stat(root, target); err != nil {
				faults = append(faults, d.fault(i+1, "the link %s points to %s, which does not exist", match[1], target))
			} else if heading != "" && path.Ext(target) == ".go" {
				if source, err := fs.ReadFile(root, target); err != nil || !declares(source, heading) {
					faults = append(faults, d.fault(i+1, "the link %s points to a declaration that %s does not have", match[1], target))
				}
			} else if heading != "" && !hasHeading(root, target, heading) {
				faults = append(faults, d.fault(i+1, "the link %s points to a heading that %s does not have", match[1], target))
			}
		}
	}
	return faults
}

// nameFaults reports links such as [`Type.Method`](file.go) whose file does not declare
// the name, and backquoted file paths that do not exist.
func nameFaults(root fs.FS, d document) []Fault {
	var faults []Fault
	for i, line := range d.prose {
		for _, match := range toCode.FindAllStringSubmatch(line, -1) {
			file := path.Join(path.Dir(d.file), match[2])
			if source, err := fs.ReadFile(root, file); err == nil && !declares(source, match[1]) {
				faults = append(faults, d.fault(i+1, "%s does not declare %s", file, match[1]))
			}
		}
		for _, match := range toFile.FindAllStringSubmatch(line, -1) {
			top, _, _ := strings.Cut(match[1], "/")
			if _, err := fs.Stat(root, top); err != nil {
				continue // not relative to the root
			}
			if _, err := fs.Stat(root, match[1]); err != nil {
				faults = append(faults, d.fault(i+1, "%s does not exist", match[1]))
			}
		}
	}
	return faults
}

// declares reports whether source declares name, which has the form Name, Type.Method,
// Type.Field or package.Name.
func declares(source []byte, name string) bool {
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.SkipObjectResolution)
	if err != nil {
		return false
	}
	name = strings.TrimPrefix(name, file.Name.Name+".")
	return slices.ContainsFunc(file.Decls, func(decl ast.Decl) bool { return slices.Contains(declared(decl), name) })
}

func declared(decl ast.Decl) []string {
	switch decl := decl.(type) {
	case *ast.FuncDecl:
		if decl.Recv == nil {
			return []string{decl.Name.Name}
		}
		of, _, _ := strings.Cut(types.ExprString(decl.Recv.List[0].Type), "[")
		return []string{strings.TrimPrefix(of, "*") + "." + decl.Name.Name}
	case *ast.GenDecl:
		var names []string
		for _, spec := range decl.Specs {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				names = append(names, spec.Name.Name)
				for _, part := range parts(spec.Type) {
					names = append(names, spec.Name.Name+"."+part.Name)
				}
			case *ast.ValueSpec:
				for _, name := range spec.Names {
					names = append(names, name.Name)
				}
			}
		}
		return names
	}
	return nil
}

// parts returns the fields of a struct or the methods of an interface.
func parts(t ast.Expr) []*ast.Ident {
	var list []*ast.Field
	switch t := t.(type) {
	case *ast.StructType:
		list = t.Fields.List
	case *ast.InterfaceType:
		list = t.Methods.List
	}
	var names []*ast.Ident
	for _, field := range list {
		names = append(names, field.Names...)
	}
	return names
}

// hasHeading reports whether file has a heading for which GitHub generates anchor.
func hasHeading(root fs.FS, file, anchor string) bool {
	text, err := fs.ReadFile(root, file)
	if err != nil {
		return false
	}
	for _, s := range markdown.Sections(strings.Join(parse(file, string(text)).prose, "\n")) {
		slug := notInSlugs.ReplaceAllString(strings.ToLower(s.Title), "")
		if strings.ReplaceAll(slug, " ", "-") == anchor {
			return true
		}
	}
	return false
}
