// Package docs checks the repository's Markdown files. Every go code block must compile,
// every command in an sh block must run in CI, every relative link must resolve, and
// every file, function and log message that a document names must exist. A code block in
// an unknown language is an error.
//
// The go blocks of a document form one program. Declarations are visible throughout the
// document. A statement can use the variables of earlier statements, as well as ctx (a
// context.Context) and t (a *testing.T), and may return an error. A block with a package
// clause is compiled separately. Imports may be omitted. Code that the reader does not
// need to see goes in an HTML comment that starts with "<!-- go". Code may import the
// modules that the library requires, and those in testdata/extra.mod.
//
// If a file name follows the language, the block is compared with that file instead of being compiled.
//
// TestShop also runs the service that the guides of the manual's path build.
//
// The package is used only by its own test.
package docs

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// A Fault is an error in a document.
type Fault struct {
	File string // slash-separated path relative to the root
	Line int
	Text string
}

func (f Fault) String() string { return fmt.Sprintf("%s:%d: %s", f.File, f.Line, f.Text) }

// Check returns the faults in all Markdown files below root, the directory of the main
// module. It runs go list to compile the packages that their code imports.
func Check(ctx context.Context, root string) ([]Fault, error) {
	documents, err := documents(root)
	if err != nil {
		return nil, err
	}
	runs, err := readCommands(root)
	if err != nil {
		return nil, err
	}
	library, err := source(os.DirFS(root))
	if err != nil {
		return nil, err
	}
	var faults []Fault
	for _, d := range documents {
		faults = append(faults, d.faults...)
		faults = append(faults, languageFaults(d)...)
		faults = append(faults, runs.faults(d)...)
		faults = append(faults, linkFaults(os.DirFS(root), d)...)
		faults = append(faults, excerptFaults(os.DirFS(root), d)...)
		faults = append(faults, nameFaults(os.DirFS(root), d)...)
		faults = append(faults, logFaults(library, d)...)
	}
	inGo, err := goFaults(ctx, root, documents)
	return append(faults, inGo...), err
}

func documents(root string) ([]document, error) {
	var all []document
	err := filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != root && (strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata"):
			return filepath.SkipDir
		case d.IsDir() || path.Ext(name) != ".md":
			return nil
		}
		text, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		relative, err := filepath.Rel(root, name)
		all = append(all, parse(filepath.ToSlash(relative), string(text)))
		return err
	})
	return all, err
}
