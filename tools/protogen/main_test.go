package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"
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

// Without -module, a directory named gen belongs to some other generator. The .proto file is
// in UTF-16, as Windows PowerShell writes it.
func TestRun_RemovesOnlyItsOwnLeftovers(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", fstest.MapFS{"pb/a.proto": {Data: []byte("\xff\xfe/\x00/\x00")}, "pb/old.pb.go": {}, "gen/other.pb.go": {}}); err != nil {
		t.Fatal(err)
	}
	if err := (&generator{roots: []string{"pb"}}).run(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got, _ := filepath.Glob("*/*.pb.go"); !slices.Equal(got, []string{filepath.Join("gen", "other.pb.go")}) {
		t.Errorf("remaining files = %q, want only gen/other.pb.go", got)
	}
}
