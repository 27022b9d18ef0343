package docs

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
)

// extendModule copies the go.mod and go.sum of root to dir, and adds the modules that only documents import. It returns the
// flags that make the go command use the copies.
func extendModule(root, dir string) ([]string, error) {
	for _, ext := range []string{".mod", ".sum"} {
		own, ownErr := os.ReadFile(filepath.Join(root, "go"+ext))
		extra, extraErr := os.ReadFile(filepath.Join(root, "tools/docs/testdata/extra"+ext))
		if err := errors.Join(ownErr, extraErr); err != nil {
			return nil, err
		}
		if err := os.WriteFile(filepath.Join(dir, "go"+ext), slices.Concat(own, extra), 0o600); err != nil {
			return nil, err
		}
	}
	return []string{"-modfile=" + filepath.Join(dir, "go.mod")}, nil
}
