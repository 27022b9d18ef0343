package main

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/internal/textfile"
)

// A module is the Go module that the generated code belongs to. Outside a module, it is empty.
type module struct {
	dir, path string
	packages  []*goPackage // its own packages and their dependencies
}

// A goPackage is a package as "go list" describes it.
type goPackage struct {
	Dir, ImportPath, Name              string
	Module                             struct{ Path string }
	GoFiles, TestGoFiles, XTestGoFiles []string
	IgnoredGoFiles                     []string
	Deps, TestImports, XTestImports    []string

	dependency    bool // it belongs to another module
	registrations []registration
}

var moduleDirective = regexp.MustCompile(`(?m)^\s*module[\s(]+"?([^\s"]+)`)

// findModule returns the module that contains dir.
func findModule(dir string) (*module, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	for {
		if text, err := textfile.Read(filepath.Join(dir, "go.mod")); err == nil {
			if match := moduleDirective.FindSubmatch(text); match != nil {
				return &module{dir: dir, path: string(match[1])}, nil
			}
		}
		if dir == filepath.Dir(dir) {
			return &module{}, nil
		}
		dir = filepath.Dir(dir)
	}
}

// load lists the packages and reads what they register. It skips those that it cannot read,
// because a module often does not build until its code has been generated.
func (m *module) load(ctx context.Context, download bool) {
	if m.dir == "" {
		return
	}
	cmd := exec.CommandContext(ctx, "go", "list", "-e", "-deps",
		"-json=Dir,ImportPath,Name,Module,GoFiles,TestGoFiles,XTestGoFiles,IgnoredGoFiles,Deps,TestImports,XTestImports", "./...")
	cmd.Dir = m.dir
	if !download {
		cmd.Env = append(cmd.Environ(), "GOPROXY=off")
	}
	out, _ := cmd.Output()
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		p := new(goPackage)
		if decoder.Decode(p) != nil {
			return
		}
		p.dependency = p.Module.Path != m.path
		for _, name := range p.GoFiles {
			if strings.HasSuffix(name, ".pb.go") {
				file := filepath.Join(p.Dir, name)
				code, _ := os.ReadFile(file)
				p.registrations = append(p.registrations, registrations(file, string(code))...)
			}
		}
		m.packages = append(m.packages, p)
	}
}

// foreign reports whether an import path belongs to another published module.
func (m *module) foreign(importPath string) bool {
	host, _, _ := strings.Cut(importPath, "/")
	return strings.Index(host, ".") > 0 && !strings.HasPrefix(importPath+"/", m.path+"/")
}

// taken reports whether a dependency registers a file with this name.
func (m *module) taken(name string) bool {
	return slices.ContainsFunc(m.packages, func(p *goPackage) bool {
		return p.dependency && slices.ContainsFunc(p.registrations, func(r registration) bool { return r.descriptor.GetName() == name })
	})
}

// mentions reports whether an identifier appears in the module's handwritten code.
func (m *module) mentions(identifier string) bool {
	for _, p := range m.packages {
		if p.dependency {
			continue
		}
		for _, name := range slices.Concat(p.GoFiles, p.TestGoFiles, p.XTestGoFiles, p.IgnoredGoFiles) {
			code, _ := os.ReadFile(filepath.Join(p.Dir, name))
			if !strings.HasSuffix(name, ".pb.go") && bytes.Contains(code, []byte(identifier)) {
				return true
			}
		}
	}
	return false
}

// links reports whether a program that contains p also contains other.
func (p *goPackage) links(other *goPackage) bool {
	return p == other || slices.Contains(p.Deps, other.ImportPath)
}

// linked reports whether one of the module's packages brings a and b into the same program.
func (m *module) linked(a, b *goPackage) bool {
	return a == b || slices.ContainsFunc(m.packages, func(p *goPackage) bool { return !p.dependency && p.links(a) && p.links(b) })
}

// unused reports whether no package or test imports p.
func (m *module) unused(p *goPackage) bool {
	return p.Name != "main" && !slices.ContainsFunc(m.packages, func(user *goPackage) bool {
		return !user.dependency && slices.Contains(slices.Concat(user.Deps, user.TestImports, user.XTestImports), p.ImportPath)
	})
}

// inCommand reports whether one of the module's commands contains p.
func (m *module) inCommand(p *goPackage) bool {
	return slices.ContainsFunc(m.packages, func(command *goPackage) bool { return command.Name == "main" && command.links(p) })
}

// packageIn returns the package in dir, and adds it if it has no Go files yet.
func (m *module) packageIn(dir string) *goPackage {
	rel, _ := relative(m.dir, dir)
	importPath := strings.TrimSuffix(m.path+"/"+rel, "/.")
	for _, p := range m.packages {
		if p.ImportPath == importPath {
			p.dependency = false // go list reports no module for a package that has no files yet
			return p
		}
	}
	m.packages = append(m.packages, &goPackage{Dir: dir, ImportPath: importPath})
	return m.packages[len(m.packages)-1]
}
