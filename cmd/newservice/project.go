package main

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"fmt"
	"go/format"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"text/template"
)

const library = "github.com/protocluster/workshop"

// templates holds the project's files. Their names end in .tmpl, so that tools don't treat
// them as part of this module.
//
//go:embed all:template
var templates embed.FS

// A project is a module to create. Its exported fields are used by the templates.
type project struct {
	Module  string // such as example.com/box-office
	Name    string // the name of the program and its cluster, such as box-office
	Package string // the protobuf package, such as boxoffice

	dir string
}

var (
	modulePath   = regexp.MustCompile(`^\w[\w.~-]*(/\w[\w.~-]*)*$`)
	majorVersion = regexp.MustCompile(`/v\d+$`)
	serviceName  = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,39}$`)
)

// newProject returns the project for a module path, or explains why the path is unsuitable.
func newProject(ctx context.Context, module string) (*project, error) {
	name := strings.ToLower(path.Base(majorVersion.ReplaceAllString(module, "")))
	switch {
	case !modulePath.MatchString(module):
		return nil, fmt.Errorf("%q is not a module path; use ASCII letters, digits and slashes, as in example.com/shop or shop", module)
	case !serviceName.MatchString(name):
		return nil, fmt.Errorf("%q cannot name a service; end the module path with a letter followed by up to 39 letters, "+
			"digits, hyphens and underscores, as in example.com/shop", name)
	case module == library:
		return nil, fmt.Errorf("%s is the library's module path; use your own, such as example.com/shop", module)
	}
	standard, err := new(project).goCommand(ctx, "list", "-find", "std")
	if err != nil {
		return nil, err
	}
	if slices.Contains(strings.Fields(standard+" all cmd go main std tool toolchain vendor work C"), module) {
		return nil, fmt.Errorf("the go command reserves the path %q; add a prefix, as in example.com/%s", module, module)
	}
	return &project{Module: module, Name: name, Package: strings.NewReplacer("-", "", "_", "").Replace(name)}, nil
}

// render returns the contents of the project's files by name.
func (p *project) render() (map[string][]byte, error) {
	files := map[string][]byte{}
	return files, fs.WalkDir(templates, "template", func(source string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		var text bytes.Buffer
		if err := template.Must(template.ParseFS(templates, source)).Execute(&text, p); err != nil {
			return err
		}
		name := strings.NewReplacer("template/pb/", p.Package+"pb/", "template/", "", ".tmpl", "").Replace(source)
		if files[name] = text.Bytes(); path.Ext(name) == ".go" {
			files[name], err = format.Source(text.Bytes())
		}
		return err
	})
}

// write creates go.mod and the files. If any of them exists, it creates none.
func (p *project) write(ctx context.Context, files map[string][]byte) error {
	names := slices.Sorted(maps.Keys(files))
	existing := slices.DeleteFunc(append([]string{"go.mod", "go.sum", p.Package + "pb"}, names...), func(name string) bool {
		_, err := os.Lstat(filepath.Join(p.dir, name))
		return err != nil
	})
	if len(existing) > 0 {
		return fmt.Errorf("refusing to overwrite %s; move the existing files, or name another directory", strings.Join(existing, ", "))
	}
	if err := os.MkdirAll(p.dir, 0o755); err != nil {
		return err
	}
	if _, err := p.goCommand(ctx, "mod", "init", p.Module); err != nil {
		return err
	}
	for _, name := range names {
		file := filepath.Join(p.dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, files[name], 0o644)); err != nil {
			return err
		}
	}
	return nil
}

// require adds the code generators to go.mod, and the version of the library that this
// program was built from. If that is a checkout, the project uses the checkout.
func (p *project) require(ctx context.Context, out io.Writer) error {
	args := []string{"mod", "edit", "-go=1.27.0", "-tool=" + library + "/tools/protogen",
		"-tool=" + library + "/cmd/protoc-gen-go-grain", "-tool=google.golang.org/protobuf/cmd/protoc-gen-go"}
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Sum != "" {
		args = append(args, "-require="+library+"@"+info.Main.Version)
	} else if dir, err := new(project).goCommand(ctx, "list", "-m", "-f={{.Dir}}", library); err == nil && dir != "" {
		args = append(args, "-require="+library+"@v0.0.0", "-replace="+library+"="+dir)
		fmt.Fprintf(out, "Using the library in %s. Remove the replace directive from go.mod before you build an image.\n", dir)
	}
	_, err := p.goCommand(ctx, args...)
	return err
}

// generate downloads the dependencies and generates the protobuf code. That code imports
// protobuf's runtime, so go.mod is tidied again afterward.
func (p *project) generate(ctx context.Context) error {
	for _, args := range [][]string{{"mod", "tidy"}, {"generate"}, {"mod", "tidy"}} {
		if _, err := p.goCommand(ctx, args...); err != nil {
			return err
		}
	}
	return nil
}

// goCommand runs the go command in the project's directory, and returns its output.
func (p *project) goCommand(ctx context.Context, args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir, cmd.Stderr = p.dir, &stderr
	cmd.Env = append(cmd.Environ(), "GOWORK=off") // an enclosing workspace doesn't list the new module
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w\n%s", strings.Join(args, " "), err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(bytes.TrimSpace(out)), nil
}
