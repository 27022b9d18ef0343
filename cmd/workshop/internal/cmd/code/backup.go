package code

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
)

// replaceCode backs up the learner's code for e, replaces it with files, and prints how to undo that.
func replaceCode(a *cli.App, e *course.Exercise, files map[string][]byte) error {
	names, err := handwritten(e)
	if err != nil {
		return err
	}
	backup, err := backUp(e, names)
	if err != nil {
		return fmt.Errorf("the backup failed, so nothing was changed: %w", err)
	}
	err = overwrite(e, files, names)
	if backup == "" {
		return err
	}
	if err != nil {
		return fmt.Errorf("%w\nYour code was saved in %s", err, backup)
	}
	cp, rm := "cp", "rm"
	if windowsShell() {
		cp, rm = "copy", "del" // both cmd.exe and PowerShell have these
	}
	a.Term.Printf("Your code was saved in %s.\nTo restore it, run:\n", backup)
	for _, name := range names {
		a.Term.Printf("  %s %s %s\n", cp, shellPath(a, e.Path(backup, name+".txt")), shellPath(a, e.Path(e.LearnerDir(), name)))
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !slices.Contains(names, name) {
			a.Term.Printf("  %s %s\n", rm, shellPath(a, e.Path(e.LearnerDir(), name)))
		}
	}
	return nil
}

// handwritten returns the names of the learner's files for e, including those that the learner added.
// A file that is named like generated code counts unless it has a generator's header.
func handwritten(e *course.Exercise) ([]string, error) {
	names, err := e.Sources(e.LearnerDir())
	if err != nil {
		return nil, err
	}
	made, err := runner.GeneratedFiles(e)
	for _, name := range made {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.PackageClauseOnly|parser.ParseComments)
		if err != nil || !ast.IsGenerated(file) {
			names = append(names, filepath.Base(name))
		}
	}
	return names, err
}

// windowsShell reports whether the learner uses cmd.exe or PowerShell. Git Bash sets MSYSTEM.
func windowsShell() bool { return runtime.GOOS == "windows" && os.Getenv("MSYSTEM") == "" }

// shellPath returns file as an argument of a command that runs in the working directory.
func shellPath(a *cli.App, file string) string {
	if relative, err := filepath.Rel(a.Dir, file); err == nil {
		file = relative
	}
	if !windowsShell() {
		file = filepath.ToSlash(file)
	}
	if strings.ContainsAny(file, " ()&;'") {
		return `"` + file + `"`
	}
	return file
}

// backUp copies the named files of the learner's code for e to a new backup directory.
// It returns that directory, relative to the workshop's root, or "" if names is empty.
func backUp(e *course.Exercise, names []string) (string, error) {
	if len(names) == 0 {
		return "", nil
	}
	dir := path.Join(progress.Dir, "copies", e.ID+"-"+time.Now().Format("20060102-150405.000"))
	for _, name := range names {
		text, err := os.ReadFile(e.Path(e.LearnerDir(), name))
		if err != nil {
			return "", err
		}
		// Add an extension so that tools do not treat the copies as source code.
		if err := atomicfile.Write(e.Path(dir, name+".txt"), text); err != nil {
			return "", err
		}
	}
	return dir, nil
}

// overwrite writes files to the learner's directory, then removes generated files
// and any other files that were backed up. A file that cannot be written is left
// unchanged, as is a file created since the backup.
func overwrite(e *course.Exercise, files map[string][]byte, copied []string) error {
	for name, text := range files {
		if err := atomicfile.Write(e.Path(e.LearnerDir(), name), text); err != nil {
			return err
		}
	}
	rest, err := runner.GeneratedFiles(e)
	if err != nil {
		return err
	}
	for _, name := range copied {
		if _, is := files[name]; !is {
			rest = append(rest, e.Path(e.LearnerDir(), name))
		}
	}
	for _, file := range rest {
		if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
