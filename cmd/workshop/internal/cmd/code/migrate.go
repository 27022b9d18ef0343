package code

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

const (
	learnersRoot = "chapters" // the directory whose edited files an update keeps
	statePackage = "github.com/protocluster/workshop/pkg/protocluster/state"
	edition      = "Edition2026"
)

// MigrateCode renames state.Edition2026.Durable, which the lessons of v0.6.0 to v0.16.0 taught, to state.Durable
// in the learner's files. It backs those files up first, and returns the lines to show the learner, if any.
//
// The update command can't do this, because it runs the release that it replaces. No record says that the work is done,
// so a later call also finds a file that didn't parse before, or that was restored from a backup.
func MigrateCode(a *cli.App) (notice []string, err error) {
	root := filepath.Join(a.Course.Root, learnersRoot)
	files := migratedFiles(os.DirFS(root))
	if len(files) == 0 {
		return nil, nil
	}

	names := slices.Sorted(maps.Keys(files))
	const failed = "your code calls state.Edition2026.Durable, which could not be renamed to state.Durable; " +
		"rename it in %s, or fix this error: %w"
	backup, err := backUp(a.Course.Root, "update", learnersRoot, names)
	if err != nil {
		return nil, fmt.Errorf(failed, path.Join(learnersRoot, names[0]), err)
	}
	for _, name := range names {
		if err := atomicfile.Write(filepath.Join(root, name), files[name]); err != nil {
			return nil, fmt.Errorf(failed, path.Join(learnersRoot, name), err)
		}
		a.Tracker.RequestRecheck(path.Join(learnersRoot, name))
	}
	return []string{
		"Renamed state.Edition2026.Durable to state.Durable in your code.",
		"The original files are in " + backup + ".",
	}, nil
}

// migratedFiles returns the new text of each handwritten Go file in dir that needs one. It skips what it can't read,
// what the go command ignores, and other modules, which choose their own version of the library.
func migratedFiles(dir fs.FS) map[string][]byte {
	files := map[string][]byte{}
	_ = fs.WalkDir(dir, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
		case d.IsDir():
			if _, err := fs.Stat(dir, path.Join(name, "go.mod")); err == nil || course.Ignored(d.Name()) || d.Name() == "testdata" {
				return fs.SkipDir
			}
		case d.Type().IsRegular() && path.Ext(name) == ".go" && course.Source(d.Name()):
			text, _ := fs.ReadFile(dir, name)
			if migrated := withoutEdition(text); !bytes.Equal(migrated, text) {
				files[name] = migrated
			}
		}
		return nil //nolint:nilerr // the go command reports what can't be read
	})
	return files
}

// withoutEdition cuts the edition out of each state.Edition2026.Durable in a Go file, and keeps every other byte.
// It returns text itself if that doesn't parse.
func withoutEdition(text []byte) []byte {
	if !bytes.Contains(text, []byte(edition)) {
		return text
	}
	file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	if err != nil {
		return text
	}

	var kept []byte
	rest := 0 // the offset of the text after the last cut
	for node := range ast.Preorder(file) {
		method, ok := node.(*ast.SelectorExpr)
		if !ok || method.Sel.Name != "Durable" || !isEdition(file, method.X) {
			continue
		}
		end := int(method.X.End() - file.FileStart)
		kept = append(kept, text[rest:end-len(edition)]...)
		rest = end + len(".")
		if text[end] != '.' {
			rest = int(method.Sel.Pos() - file.FileStart)
		}
	}
	return append(kept, text[rest:]...)
}

// isEdition reports whether x is state.Edition2026, under any name by which file imports that package.
func isEdition(file *ast.File, x ast.Expr) bool {
	return slices.ContainsFunc(file.Imports, func(spec *ast.ImportSpec) bool {
		if strings.Trim(spec.Path.Value, "\"`") != statePackage {
			return false
		}
		name := "state"
		if spec.Name != nil {
			name = spec.Name.Name
		}
		if qualified, ok := x.(*ast.SelectorExpr); ok {
			return isName(qualified.X, name) && isName(qualified.Sel, edition)
		}
		return name == "." && isName(x, edition)
	})
}

func isName(x ast.Expr, name string) bool {
	id, ok := x.(*ast.Ident)
	return ok && id.Name == name
}
