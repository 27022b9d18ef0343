package variant

import (
	"errors"
	"fmt"
	"go/format"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/patch"
)

// patchExt is appended to the name of a Go file to form the name of its patch.
const patchExt = ".patch"

// Wrong selects the incorrect solution with the given misconception for e. That is the
// reference solution, with each file patched or replaced if the misconception's directory
// has a patch or a file for it. For e.Before, it is the solution to the previous stage.
func (p *Plan) Wrong(e *course.Exercise, misconception string) error {
	if earlier, _ := e.Stages(); misconception == e.Before && len(earlier) > 0 {
		return p.Use(e, earlier[len(earlier)-1].ReferenceDir())
	}
	dir := e.IncorrectDir(misconception)
	patched, err := Patched(e, misconception)
	if err != nil {
		return err
	}
	whole, err := e.GoFiles(dir)
	if err != nil {
		return err
	}
	if len(patched)+len(whole) == 0 {
		return fmt.Errorf("%s has no Go files or patches", dir)
	}
	if err := p.Solution(e); err != nil {
		return err
	}
	for _, name := range whole {
		p.File(e, name, e.Path(dir, name))
	}
	for name, text := range patched {
		file := e.Path(Cache, "wrong", e.Chapter().Dir, e.Dir, misconception, name)
		if err := keep(file, text); err != nil {
			return err
		}
		p.File(e, name, file)
	}
	return nil
}

// Reference returns the sources of e's reference solution, keyed by file name, without its tests.
// For a stage, that is the project as it stands before the next stage, which gives away nothing later.
func Reference(e *course.Exercise) (map[string][]byte, error) {
	files, err := e.Read(e.ReferenceDir())
	maps.DeleteFunc(files, func(name string, _ []byte) bool { return strings.HasSuffix(name, "_test.go") })
	return files, err
}

// Patched applies the patches of an incorrect solution and returns the results, keyed by
// file name. It skips a patch if the full file is next to it.
func Patched(e *course.Exercise, misconception string) (map[string][]byte, error) {
	dir := e.IncorrectDir(misconception)
	patches, err := fs.Glob(os.DirFS(e.Path(dir)), "*.go"+patchExt)
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{}
	for _, file := range patches {
		name := strings.TrimSuffix(file, patchExt)
		if _, err := os.Stat(e.Path(dir, name)); err == nil || course.Ignored(name) {
			continue
		}
		if files[name], err = apply(e, name, path.Join(dir, file)); err != nil {
			return nil, fmt.Errorf("%s does not apply to %s: %w; edit the patch to match the solution, or undo your change to "+
				"the solution, run \"go tool workshop author expand %s %s\" and make the change in both files",
				path.Join(dir, file), path.Join(e.SolutionDir(), name), err, e.ID, misconception)
		}
	}
	return files, nil
}

func apply(e *course.Exercise, name, patchFile string) ([]byte, error) {
	solution, err := formatted(e, e.SolutionDir(), name)
	if err != nil {
		return nil, err
	}
	diff, err := os.ReadFile(e.Path(patchFile))
	if err != nil {
		return nil, err
	}
	text, err := patch.Apply(solution, string(diff))
	if err != nil {
		return nil, err
	}
	source, err := format.Source([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("the result is not valid Go: %w", err)
	}
	return source, nil
}

// formatted returns a Go file as gofmt would print it.
func formatted(e *course.Exercise, dir, name string) (string, error) {
	text, err := os.ReadFile(e.Path(dir, name))
	if err != nil {
		return "", err
	}
	if text, err = format.Source(text); err != nil {
		return "", fmt.Errorf("%s:%w", path.Join(dir, name), err)
	}
	return string(text), nil
}

// Expand replaces the patches of an incorrect solution with full files, and returns the
// paths of those files.
func Expand(e *course.Exercise, misconception string) ([]string, error) {
	patched, err := Patched(e, misconception)
	if err != nil {
		return nil, err
	}
	var written []string
	for name, text := range patched {
		file := path.Join(e.IncorrectDir(misconception), name)
		if err := replace(e.Path(file+patchExt), e.Path(file), text); err != nil {
			return nil, err
		}
		written = append(written, file)
	}
	slices.Sort(written)
	return written, nil
}

// Compact replaces the full Go files of an incorrect solution with patches, and returns
// the paths of those patches. It keeps a file that is generated, has no counterpart in the
// reference solution, equals its counterpart, or is shorter than its patch would be.
func Compact(e *course.Exercise, misconception string) ([]string, error) {
	dir := e.IncorrectDir(misconception)
	names, err := e.GoFiles(dir)
	if err != nil {
		return nil, err
	}
	var written []string
	for _, name := range slices.DeleteFunc(names, course.Generated) {
		solution, err := formatted(e, e.SolutionDir(), name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, err
		}
		text, err := formatted(e, dir, name)
		if err != nil {
			return nil, err
		}
		diff, file := patch.Make(name, solution, text), path.Join(dir, name)
		if diff == "" || len(diff) > len(text) {
			continue
		}
		if err := replace(e.Path(file), e.Path(file+patchExt), []byte(diff)); err != nil {
			return nil, err
		}
		written = append(written, file+patchExt)
	}
	return written, nil
}

// replace writes text to file and then removes old.
func replace(old, file string, text []byte) error {
	if err := atomicfile.Write(file, text); err != nil {
		return err
	}
	return os.Remove(old)
}
