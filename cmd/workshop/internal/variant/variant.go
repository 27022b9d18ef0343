// Package variant runs the tests against code other than the learner's: the reference
// solution, the stub, or an alternative or incorrect solution.
//
// The tests always import the learner's packages. A [Plan] produces a file for go test
// -overlay that substitutes other files and hides the rest of the learner's directory,
// without modifying it. Overlays and patched files are written to a cache directory
// under stable names, so that go test can cache its results.
//
// A Plan is not safe for concurrent use, but several processes may call [Plan.Write] at
// once.
package variant

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// Cache is the directory for overlays and the files they refer to, relative to the
// repository root.
const Cache = ".workshop/cache"

// Plan selects the code to test for each exercise. The zero Plan tests the learner's own
// code.
type Plan struct {
	replace map[string]string // absolute paths; an empty value hides the file
}

// Read returns the plan in a file that [Plan.Write] has written, or the zero Plan if file is "".
func Read(file string) (*Plan, error) {
	if file == "" {
		return new(Plan), nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var overlay struct{ Replace map[string]string }
	err = json.Unmarshal(text, &overlay)
	return &Plan{overlay.Replace}, err
}

// Solution selects the reference solution for e.
func (p *Plan) Solution(e *course.Exercise) error { return p.Use(e, e.SolutionDir()) }

// Right selects the named alternative solution for e.
func (p *Plan) Right(e *course.Exercise, name string) error { return p.Use(e, e.AlternativeDir(name)) }

// stubExt is appended to the names of the stubs' copies, so that tools do not treat them as
// source code.
const stubExt = ".txt"

// Stub selects the unmodified stub for e.
func (p *Plan) Stub(e *course.Exercise) error {
	stubs, err := Stubs(e)
	if err != nil {
		return err
	}
	files := map[string]string{}
	for name := range stubs {
		files[name] = e.Path(e.StubDir(), name+stubExt)
	}
	return p.put(e, files)
}

// Stubs returns the unmodified stubs of e, keyed by file name.
func Stubs(e *course.Exercise) (map[string][]byte, error) {
	names, err := fs.Glob(os.DirFS(e.Path(e.StubDir())), "*"+stubExt)
	if len(names) == 0 || err != nil {
		return nil, fmt.Errorf("%s has no stubs; restore it with \"git checkout %[1]s\" or, if you are writing the exercise, "+
			"run \"go tool workshop author stubs %s\"", e.StubDir(), e.ID)
	}
	stubs := map[string][]byte{}
	for _, name := range names {
		if stubs[strings.TrimSuffix(name, stubExt)], err = os.ReadFile(e.Path(e.StubDir(), name)); err != nil {
			return nil, err
		}
	}
	return stubs, nil
}

// SaveStubs records the files in the learner's directory as the unmodified stubs of e.
func SaveStubs(e *course.Exercise) error {
	files, err := e.Read(e.LearnerDir())
	if err != nil {
		return err
	}
	if err := os.RemoveAll(e.Path(e.StubDir())); err != nil {
		return err
	}
	for name, text := range files {
		if err := atomicfile.Write(e.Path(e.StubDir(), name+stubExt), text); err != nil {
			return err
		}
	}
	return nil
}

// File replaces one of e's files, leaving the rest of the plan unchanged.
func (p *Plan) File(e *course.Exercise, name, replacement string) {
	p.set(e.Path(e.LearnerDir(), name), replacement)
}

// Use selects the code in dir for e. A separate stage also gets the reference solution of the project that it builds on.
func (p *Plan) Use(e *course.Exercise, dir string) error {
	if earlier, _ := e.Stages(); e.Separate && len(earlier) > 0 {
		if err := p.Solution(earlier[0]); err != nil {
			return err
		}
	}
	names, err := e.GoFiles(dir)
	if err != nil {
		return err
	}
	if len(names) == 0 {
		return fmt.Errorf("%s has no Go files", dir)
	}
	solution, err := e.GoFiles(e.SolutionDir())
	if err != nil {
		return err
	}
	files, generates := map[string]string{}, slices.ContainsFunc(names, course.Generated)
	for _, name := range solution { // fall back to the reference solution's generated and provided code
		if course.Generated(name) && !generates || provided(e, name) {
			files[name] = e.Path(e.SolutionDir(), name)
		}
	}
	for _, name := range names {
		files[name] = e.Path(dir, name)
	}
	return p.put(e, files)
}

// provided reports whether a file is the same in the stub and in the reference solution.
func provided(e *course.Exercise, name string) bool {
	stub, stubErr := os.ReadFile(e.Path(e.StubDir(), name+stubExt))
	solution, err := os.ReadFile(e.Path(e.SolutionDir(), name))
	return stubErr == nil && err == nil && string(stub) == string(solution)
}

func (p *Plan) put(e *course.Exercise, files map[string]string) error {
	own, err := e.GoFiles(e.LearnerDir())
	if err != nil {
		return err
	}
	for _, name := range own {
		p.set(e.Path(e.LearnerDir(), name), "")
	}
	for name, file := range files {
		p.set(e.Path(e.LearnerDir(), name), file)
	}
	return nil
}

func (p *Plan) set(file, replacement string) {
	if p.replace == nil {
		p.replace = make(map[string]string)
	}
	p.replace[file] = replacement
}

// Write writes the file for go test -overlay and returns its path, or "" if the plan
// replaces nothing.
func (p *Plan) Write(root string) (string, error) {
	if len(p.replace) == 0 {
		return "", nil
	}
	text, err := json.MarshalIndent(struct{ Replace map[string]string }{p.replace}, "", "\t")
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(text)
	file := filepath.Join(root, filepath.FromSlash(Cache), "overlay-"+hex.EncodeToString(sum[:8])+".json")
	return file, keep(file, text)
}

// keep writes text to file, unless the file already has that content.
func keep(file string, text []byte) error {
	if old, err := os.ReadFile(file); err == nil && string(old) == string(text) {
		return nil
	}
	return atomicfile.Write(file, text)
}
