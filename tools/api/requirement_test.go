package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUncheckedRequirements(t *testing.T) {
	const checked = "# a.com/new v1\na.com/young v0.7 # a reason\na.com/stable v1\na.com/careful v0\n"
	for requirement, want := range map[string][]string{
		"a.com/young v0.7.9":               nil,
		"a.com/stable v1.9.0":              nil,
		"a.com/careful v0.9.0":             nil,
		"a.com/young v0.8.0":               {"a.com/young v0.8"},
		"a.com/young v1.0.2":               {"a.com/young v1"},
		"a.com/stable v2.0.0+incompatible": {"a.com/stable v2"},
		"a.com/new v1.0.0 // indirect":     {"a.com/new v1"},
	} {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module m\nrequire "+requirement+"\n"), 0o600))
		got, err := uncheckedRequirements(dir, checked)
		require.NoError(t, err)
		require.Equal(t, want, got, requirement)
	}
}
