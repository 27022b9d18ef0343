package docs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/scanner"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
)

// goFaults type-checks the go blocks of all documents.
func goFaults(ctx context.Context, root string, documents []document) ([]Fault, error) {
	var faults []Fault
	c := &checker{root: root, fset: token.NewFileSet()}
	var programs []program
	for _, d := range documents {
		made, bad := c.programs(d)
		programs, faults = append(programs, made...), append(faults, bad...)
	}
	if len(programs) == 0 {
		return faults, nil
	}
	temp, err := os.MkdirTemp("", "docs")
	if err != nil {
		return faults, err
	}
	defer os.RemoveAll(temp)
	if c.moduleFlags, err = extendModule(root, temp); err != nil {
		return faults, err
	}
	if err := c.load(ctx, programs); err != nil {
		return faults, err
	}
	for _, p := range programs {
		faults = append(faults, c.faults(p)...)
	}
	return faults, nil
}

// A program is a package built from the code blocks of one document.
type program struct {
	file  string
	files []*ast.File
}

type checker struct {
	root        string
	moduleFlags []string // from extendModule
	fset        *token.FileSet
	packages    map[string]string // import paths by package name
	importer    types.Importer
}

// Package shoppb stands in for the code that the reader generates in readersPackage.
const (
	readersPackage = "example.com/shop/shoppb"
	shoppb         = "github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
)

// fileName matches a block that starts with a comment such as "// main.go". All such
// blocks of a document are the files of one package.
var fileName = regexp.MustCompile(`^// \w+\.go\n`)

// statementsHead and statementsTail wrap a document's statements in a function.
const (
	statementsHead = "func _(ctx context.Context, t *testing.T) error {"
	statementsTail = "return nil\n}\n"
)

// programs returns one program for each block of d that has a package clause, and one for
// all remaining blocks.
func (c *checker) programs(d document) ([]program, []Fault) {
	var alone []program
	var faults []Fault
	shared, project := program{file: d.file}, program{file: d.file}
	var statements strings.Builder
	depth := 0
	for _, f := range d.fences {
		if f.language != "go" || f.source != "" {
			continue
		}
		at := fmt.Sprintf("//line %s:%d\n", d.file, f.line)
		if parsed, err := c.parse(at + strings.ReplaceAll(f.text, readersPackage, shoppb)); err == nil {
			if fileName.MatchString(f.text) {
				project.files = append(project.files, parsed)
			} else {
				alone = append(alone, program{file: d.file, files: []*ast.File{parsed}})
			}
			continue
		}
		declarations, err := c.parse("package docs\n" + at + f.text)
		if err == nil {
			shared.files = append(shared.files, declarations)
			continue
		}
		if _, err := c.parse("package docs\n" + statementsHead + "\n" + at + f.text + statementsTail); err != nil {
			faults = append(faults, syntaxFault(d, err))
			continue
		}
		// Nest each block in the previous one, so that it can use or shadow that block's
		// variables.
		statements.WriteString("{\n" + at + f.text)
		depth++
	}
	if depth > 0 {
		source := "package docs\n" + statementsHead + "\n" + statements.String() + strings.Repeat("}", depth) + "\n" + statementsTail
		parsed, err := c.parse(source)
		if err != nil {
			return alone, append(faults, syntaxFault(d, err))
		}
		shared.files = append(shared.files, parsed)
	}
	for _, p := range []program{shared, project} {
		if p.files != nil {
			alone = append(alone, p)
		}
	}
	return alone, faults
}

func (c *checker) parse(source string) (*ast.File, error) {
	return parser.ParseFile(c.fset, "fence.go", source, parser.SkipObjectResolution)
}

func syntaxFault(d document, err error) Fault {
	if list, ok := errors.AsType[scanner.ErrorList](err); ok {
		return d.fault(list[0].Pos.Line, "%s", list[0].Msg)
	}
	return d.fault(1, "%v", err)
}

// load adds omitted imports and compiles all imported packages.
func (c *checker) load(ctx context.Context, programs []program) error {
	if err := c.listPackages(ctx); err != nil {
		return err
	}
	imported := map[string]bool{}
	for _, p := range programs {
		declared := declarations(p.files)
		for _, f := range p.files {
			c.addImports(f, declared)
			for _, spec := range f.Imports {
				if name, err := strconv.Unquote(spec.Path.Value); err == nil {
					imported[name] = true
				}
			}
		}
	}
	// With -e, a missing import is reported later by the type checker.
	args := append(append(buildFlags(), "-e", "-export", "-deps", "-f", "{{if .Export}}{{.ImportPath}} {{.Export}}{{end}}", "context"),
		slices.Sorted(maps.Keys(imported))...)
	exports, err := c.golist(ctx, args...)
	c.importer = importer.ForCompiler(c.fset, "gc", func(importPath string) (io.ReadCloser, error) {
		file, ok := exports[importPath]
		if !ok {
			return nil, fmt.Errorf("no package %s", importPath)
		}
		return os.Open(file)
	})
	return err
}

// buildFlags returns the build flags of this binary. Passing them to go list lets it reuse
// the build cache.
func buildFlags() (flags []string) {
	build, ok := debug.ReadBuildInfo()
	if !ok {
		return nil
	}
	for _, s := range build.Settings {
		if s.Key == "-race" || s.Key == "-gcflags" {
			flags = append(flags, s.Key+"="+s.Value)
		}
	}
	return flags
}

// listPackages maps package names to import paths. It prefers this module's packages to
// the standard library's, and shorter paths to longer ones.
func (c *checker) listPackages(ctx context.Context) error {
	c.packages = map[string]string{
		"rand":      "math/rand/v2",
		"shoppb":    shoppb,
		"bankpb":    "github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb",
		"billingpb": "github.com/protocluster/workshop/pkg/protocluster/internal/testrig/example/gen/billingpb",
		"emptypb":   "google.golang.org/protobuf/types/known/emptypb",
	}
	for _, pattern := range []string{"./pkg/...", "std"} {
		paths, err := c.golist(ctx, "-e", "-f", "{{.ImportPath}} {{.Name}}", pattern)
		if err != nil {
			return err
		}
		shortest := slices.SortedFunc(maps.Keys(paths), func(a, b string) int { return len(a) - len(b) })
		for _, importPath := range shortest {
			name := paths[importPath]
			if _, taken := c.packages[name]; !taken && !strings.Contains(importPath, "internal/") {
				c.packages[name] = importPath
			}
		}
	}
	return nil
}

// golist runs go list in the root and maps the first word of each output line to the
// rest.
func (c *checker) golist(ctx context.Context, args ...string) (map[string]string, error) {
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "go", slices.Concat([]string{"list"}, c.moduleFlags, args)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = c.root, &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("docs: go list: %w\n%s", err, stderr.Bytes())
	}
	lines := map[string]string{}
	for line := range strings.Lines(stdout.String()) {
		first, second, _ := strings.Cut(strings.TrimSpace(line), " ")
		lines[first] = second
	}
	return lines, nil
}

// addImports imports the packages that f uses but neither declares nor imports.
func (c *checker) addImports(f *ast.File, declared map[string]bool) {
	has := maps.Clone(declared)
	for _, spec := range f.Imports {
		name, _ := strconv.Unquote(spec.Path.Value)
		has[name[strings.LastIndex(name, "/")+1:]] = true
		if spec.Name != nil {
			has[spec.Name.Name] = true
		}
	}
	var missing []string
	ast.Inspect(f, func(n ast.Node) bool {
		selector, ok := n.(*ast.SelectorExpr)
		if !ok {
			return true
		}
		base, ok := selector.X.(*ast.Ident)
		if !ok || has[base.Name] || !selector.Sel.IsExported() {
			return true
		}
		if importPath, known := c.packages[base.Name]; known {
			has[base.Name] = true
			missing = append(missing, strconv.Quote(importPath))
		}
		return true
	})
	for _, quoted := range missing { // f must not be modified during Inspect
		addImport(f, quoted)
	}
}

func addImport(f *ast.File, quoted string) {
	if slices.ContainsFunc(f.Imports, func(s *ast.ImportSpec) bool { return s.Path.Value == quoted }) {
		return
	}
	spec := &ast.ImportSpec{Path: &ast.BasicLit{Kind: token.STRING, Value: quoted}}
	f.Imports = append(f.Imports, spec)
	f.Decls = slices.Insert(f.Decls, 0, ast.Decl(&ast.GenDecl{Tok: token.IMPORT, Specs: []ast.Spec{spec}}))
}

// declarations returns the top-level function, variable and constant names in files.
func declarations(files []*ast.File) map[string]bool {
	names := map[string]bool{}
	for _, f := range files {
		for _, decl := range f.Decls {
			switch decl := decl.(type) {
			case *ast.FuncDecl:
				names[decl.Name.Name] = true
			case *ast.GenDecl:
				for _, spec := range decl.Specs {
					if value, ok := spec.(*ast.ValueSpec); ok {
						for _, name := range value.Names {
							names[name.Name] = true
						}
					}
				}
			}
		}
	}
	return names
}

// faults returns the type errors in p. Unused variables and imports are allowed.
func (c *checker) faults(p program) []Fault {
	var faults []Fault
	config := types.Config{
		Importer: c.importer,
		Error: func(err error) {
			if e, ok := errors.AsType[types.Error](err); ok && !e.Soft {
				faults = append(faults, Fault{File: p.file, Line: e.Fset.Position(e.Pos).Line, Text: e.Msg})
			}
		},
	}
	// config.Error has already received the returned error.
	_, _ = config.Check("docs", c.fset, p.files, nil)
	return faults
}
