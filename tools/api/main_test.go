package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// module writes files to a new module in a temporary directory.
func module(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	files["go.mod"] = "module example.com/m\n\ngo 1.26\n"
	for name, text := range files {
		file := filepath.Join(dir, filepath.FromSlash(name))
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	return dir
}

func TestCompare(t *testing.T) {
	before := module(t, map[string]string{
		"a/a.go":          "package a\n\ntype T struct{ N int }\n\nfunc F(n int) {}\n\nfunc G() {}\n",
		"b/b.go":          "package b\n",
		"a/internal/i.go": "package internal\n\nfunc Gone() {}\n",
		"cmd/x/main.go":   "package main\n\nfunc main() {}\n",
	})
	same := module(t, map[string]string{
		"a/a.go":        "package a\n\ntype U struct{ N, M int }\n\ntype T = U\n\nfunc F(n int) {}\n\nfunc G() {}\n\nfunc More() {}\n",
		"b/b.go":        "package b\n",
		"cmd/x/main.go": "package main\n\nfunc main() {}\n",
	})
	breaks, compared, err := compare(before, same, "./...")
	require.NoError(t, err)
	require.Empty(t, breaks, "additions and aliased renames are compatible")
	require.Equal(t, 2, compared)

	broken := module(t, map[string]string{"a/a.go": "package a\n\ntype T struct{ N string }\n\nfunc F(n int, more ...int) {}\n"})
	breaks, _, err = compare(before, broken, "./...")
	require.NoError(t, err)
	require.Equal(t, []string{
		"example.com/m/a: F: changed from func(int) to func(int, ...int)",
		"example.com/m/a: G: removed",
		"example.com/m/a: T.N: changed from int to string",
		"example.com/m/b: package removed",
	}, breaks)

	_, _, err = compare(before, module(t, map[string]string{"a/a.go": "package a\n\nfunc F( {}\n"}), "./...")
	require.Error(t, err, "a module that does not compile cannot be compared")
	_, _, err = compare(before, same, "./cmd/...")
	require.ErrorContains(t, err, "no packages that match")
}

// An aliased internal type may move, but must keep its fields and methods.
func TestCompare_AliasesOfInternalTypes(t *testing.T) {
	const record = "\n\ntype R struct{ Data []byte }\n\nfunc (R) Size() int { return 0 }\n"
	before := module(t, map[string]string{
		"a/a.go":                "package a\n\nimport \"example.com/m/internal/seat\"\n\ntype R = seat.R\n\ntype S interface{ Read() (R, error) }\n",
		"internal/seat/seat.go": "package seat" + record,
	})
	for name, files := range map[string]map[string]string{
		"to another package": {
			"a/a.go":            "package a\n\nimport \"example.com/m/internal/b/c\"\n\ntype R = c.R\n\ntype S interface{ Read() (R, error) }\n",
			"internal/b/c/c.go": "package c" + record,
		},
		"out of internal": {"a/a.go": "package a" + record + "\ntype S interface{ Read() (R, error) }\n"},
	} {
		breaks, _, err := compare(before, module(t, files), "./...")
		require.NoError(t, err)
		require.Empty(t, breaks, name)
	}
	breaks, _, err := compare(before, module(t, map[string]string{
		"a/a.go":                "package a\n\nimport \"example.com/m/internal/seat\"\n\ntype R = seat.R\n\ntype S interface{ Read() (R, error) }\n",
		"internal/seat/seat.go": "package seat\n\ntype R struct{ Data string }\n",
	}), "./...")
	require.NoError(t, err)
	require.Equal(t, []string{
		"example.com/m/a: R.Data: changed from []byte to string",
		"example.com/m/a: R.Size: removed",
	}, breaks)
}
