package book

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
)

// inventory lists the files of an export, which are the only ones that the next export may replace or remove.
const inventory = ".book-files"

// Export writes the book for the last commit of a clone to dir, as a static site. The exercises
// appear as their stubs, even if solutions have been committed. Export replaces an earlier export in
// dir, and writes nothing if any other file is in the way or a link has no target.
func Export(ctx context.Context, clone *os.Root, dir string) error {
	commit, err := lastCommit(ctx, clone)
	if err != nil {
		return err
	}
	pages, err := renderAll(commit)
	if err != nil {
		return err
	}
	if err := write(dir, pages); err != nil {
		return fmt.Errorf("book: export to %s: %w", dir, err)
	}
	return nil
}

func lastCommit(ctx context.Context, clone *os.Root) (fs.FS, error) {
	var stderr strings.Builder
	git := exec.CommandContext(ctx, "git", "archive", "--format=zip", "-0", "HEAD")
	git.Dir = clone.Name()
	git.Stderr = &stderr
	archive, err := git.Output()
	if err != nil {
		return nil, fmt.Errorf("book: an export is made from the last commit, so it needs Git and a clone: %w\n%s", err, &stderr)
	}
	return zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
}

// renderAll returns the files of the static site, keyed by address.
func renderAll(fsys fs.FS) (map[string][]byte, error) {
	s, err := newSite(tree{fsys: fsys, stubs: map[string]string{}}, false)
	if err != nil {
		return nil, err
	}
	for _, l := range s.lessons {
		if l.code != "" {
			s.files.stubs[path.Join("chapters", l.code)] = path.Join("exercises_test/testdata/stubs", l.code)
		}
	}
	s.linked = map[string]bool{Address(welcome): true, stylesheet: true, script: true, searchIndex: true}
	pages := map[string][]byte{".nojekyll": nil} // Without it, GitHub Pages omits _book.
	var faults []error
	err = s.crawl(func(address string) (err error) {
		pages[address], err = s.render(address)
		if errors.Is(err, fs.ErrNotExist) {
			faults = append(faults, fmt.Errorf("book: %w; commit the file, or remove the link to it", err))
			return nil
		}
		return err
	})
	return pages, errors.Join(append(faults, err)...)
}

// write replaces the earlier export in dir, if any, with pages.
func write(dir string, pages map[string][]byte) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	out, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer out.Close()
	list, _ := out.ReadFile(inventory) // Without one, no file may be replaced.
	earlier := strings.FieldsFunc(string(list), func(r rune) bool { return r == '\n' || r == '\r' })
	names := slices.Sorted(maps.Keys(pages))
	for _, name := range names {
		if _, err := out.Lstat(name); !errors.Is(err, fs.ErrNotExist) && !slices.Contains(earlier, name) && name != ".nojekyll" {
			return fmt.Errorf("%s would replace a file that is not from an earlier export; choose an empty directory", name)
		}
	}
	for _, name := range earlier {
		if err := out.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	// The inventory comes first, so that an interrupted export can be repeated.
	if err := out.WriteFile(inventory, []byte(strings.Join(names, "\n")+"\n"), 0o644); err != nil {
		return err
	}
	for _, name := range names {
		if err := errors.Join(out.MkdirAll(path.Dir(name), 0o755), out.WriteFile(name, pages[name], 0o644)); err != nil {
			return err
		}
	}
	return nil
}
