// Package scaffold creates the initial files of an exercise. The files compile, fail
// their tests, and contain placeholders that explain what to write. Existing files are
// never overwritten.
package scaffold

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"os"
	"path"
	"text/template"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

//go:embed files/*.tmpl
var files embed.FS

// Write creates the missing files of e and returns their names.
func Write(e *course.Exercise) ([]string, error) {
	templates, err := template.ParseFS(files, "files/*.tmpl")
	if err != nil {
		return nil, err
	}
	const example = "example-misconception"
	targets := []struct{ template, file string }{
		{"readme.tmpl", path.Join(e.TextDir(), "README.md")},
		{"hints.tmpl", path.Join(e.TextDir(), "HINTS.md")},
		{"stub.tmpl", path.Join(e.LearnerDir(), e.Package()+".go")},
		{"solution.tmpl", path.Join(e.SolutionDir(), e.Package()+".go")},
		{"test.tmpl", path.Join(e.TestDir(), e.Package()+"_test.go")},
		{"wrong.tmpl", path.Join(e.IncorrectDir(example), e.Package()+".go")},
		{"misconceptions.tmpl", e.MisconceptionsPage()},
	}
	data := map[string]any{
		"ID": e.ID, "Title": e.Title, "Name": e.Name(),
		"Objective": e.Objective, "Minutes": e.Minutes, "Package": e.Package(),
		"Text": e.TextDir(), "Learner": e.LearnerDir(), "Solution": e.SolutionDir(), "Tests": e.TestDir(), "Example": example,
	}
	var written []string
	for _, target := range targets {
		if _, err := os.Stat(e.Path(target.file)); !errors.Is(err, os.ErrNotExist) {
			continue
		}
		var text bytes.Buffer
		if err := templates.ExecuteTemplate(&text, target.template, data); err != nil {
			return written, err
		}
		if err := atomicfile.Write(e.Path(target.file), text.Bytes()); err != nil {
			return written, err
		}
		written = append(written, target.file)
	}
	if len(written) == 0 {
		return nil, fmt.Errorf("all files of %s already exist", e.ID)
	}
	return written, nil
}
