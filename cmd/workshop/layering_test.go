package main

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const internal = "github.com/protocluster/workshop/cmd/workshop/internal/"

// layers lists the tool's shared packages and its commands, by their directory in internal, each with those of the list that it
// may import. Any package may import those that are not listed, which in turn may import none that is. Tests may import anything.
var layers = map[string]string{
	"terminal": "",
	"clone":    "",
	"learner":  "",
	"report":   "terminal learner",
	"runner":   "terminal learner report",
	"cli":      "terminal learner report runner",

	"cmd/guide":   "terminal cli learner report",
	"cmd/class":   "terminal cli cmd/guide",
	"cmd/testcmd": "terminal cli learner report runner cmd/guide",
	"cmd/code":    "terminal cli clone learner runner",
	"cmd/labs":    "terminal cli learner report runner cmd/guide",
	"cmd/watch":   "terminal cli learner report runner cmd/guide cmd/class cmd/code",
	"cmd/start":   "terminal cli runner cmd/guide cmd/labs cmd/watch",
	"cmd/author":  "terminal cli",

	// These are only for tests.
	"tooltest":    "",
	"cli/clitest": "terminal report cli tooltest",
}

func TestLayering(t *testing.T) {
	for pkg := range layers {
		assert.DirExists(t, "internal/"+pkg, "remove its row from layers")
	}

	err := fs.WalkDir(os.DirFS("."), ".", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") {
			return err
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, spec := range parsed.Imports {
			if fault := importFault(path.Dir(file), strings.Trim(spec.Path.Value, `"`)); fault != "" {
				t.Errorf("%s: %s", file, fault)
			}
		}
		return nil
	})
	require.NoError(t, err)
}

func TestLayering_FindsFaults(t *testing.T) {
	for _, row := range []struct{ name, dir, imports, want string }{
		{"a lower layer", "internal/runner", "report", ""},
		{"an unlisted package", "internal/terminal", "tty", ""},
		{"a command in main", ".", "cmd/watch", ""},
		{"the authors' commands in main", ".", "cmd/author", "main may not import cmd/author"},
		{"a higher layer", "internal/report", "runner", "report may not import runner"},
		{"another command", "internal/cmd/code", "cmd/labs", "cmd/code may not import cmd/labs"},
		{"a layer in an unlisted package", "internal/suite", "terminal", "suite may not import terminal"},
		{"a command without a row", "internal/cmd/other", "course", "cmd/other has no layer"},
	} {
		got := importFault(row.dir, internal+row.imports)
		if (got == "") != (row.want == "") || !strings.HasPrefix(got, row.want) {
			t.Errorf("%s: importFault(%s, %s) = %q, want %q", row.name, row.dir, row.imports, got, row.want)
		}
	}
}

// importFault explains why the package in dir may not import importPath, or returns "" if it may.
func importFault(dir, importPath string) string {
	pkg, imported := strings.TrimPrefix(dir, "internal/"), strings.TrimPrefix(importPath, internal)
	allowed, hasLayer := layers[pkg]
	_, isRestricted := layers[imported]
	isMain := dir == "." || dir == "author"
	switch {
	case dir == "." && imported == "cmd/author":
		return "main may not import cmd/author, because a learner's first command would compile it; see cmd/start/author.go"
	case !hasLayer && strings.HasPrefix(pkg, "cmd/"):
		return pkg + " has no layer; decide what it may import, and add it to layers in layering_test.go"
	case isRestricted && !isMain && !slices.Contains(strings.Fields(allowed), imported):
		return pkg + " may not import " + imported + "; see layers in layering_test.go"
	}
	return ""
}
