package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Emacs creates a dangling symlink next to a file with unsaved changes.
func TestProtos_IgnoresEditorFiles(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"show.proto", "_old.proto"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("ada@laptop.4711", filepath.Join(dir, ".#show.proto")); err != nil {
		t.Skip("symlinks are not supported:", err)
	}
	got, err := protos([]string{dir})
	if want := []string{"show.proto"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("protos = %q, %v, want %q", got, err, want)
	}
}

// Windows PowerShell writes files in UTF-16.
func TestRun_ReadsUTF16(t *testing.T) {
	t.Chdir(t.TempDir())
	letters := strings.Split(schema("pb", "pb", ""), "")
	write(t, files{"pb/a.proto": "\xff\xfe" + strings.Join(letters, "\x00") + "\x00"})
	if err := (&generator{roots: []string{"pb"}}).run(t.Context()); err != nil {
		t.Fatal(err)
	}
}
