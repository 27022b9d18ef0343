package atomicfile_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
)

func TestWrite_IsAtomic(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a", "b.json")
	var writers sync.WaitGroup
	for i := range 20 {
		writers.Go(func() {
			if err := atomicfile.Write(file, []byte(strings.Repeat(string(rune('a'+i)), 10_000))); err != nil {
				t.Error(err)
			}
			if text, err := atomicfile.Read(file); err != nil || len(text) != 10_000 {
				t.Errorf("read %d bytes, %v, want 10000 during concurrent writes", len(text), err)
			}
		})
	}
	writers.Wait()
	text, err := os.ReadFile(file)
	if err != nil || len(text) != 10_000 || strings.Count(string(text), string(text[:1])) != 10_000 {
		t.Errorf("read %d bytes, %v, want 10000 identical bytes", len(text), err)
	}
	if left, err := os.ReadDir(filepath.Dir(file)); err != nil || len(left) != 1 {
		t.Errorf("%d files remain, %v, want one", len(left), err)
	}
}

func TestWrite_KeepsOldFileOnError(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "progress.json")
	if err := atomicfile.Write(file, []byte("old")); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(dir, "full"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := atomicfile.Write(filepath.Join(dir, "full"), []byte("new")); err == nil {
		t.Error("Write replaced a directory")
	}
	if err := atomicfile.Write(filepath.Join(file, "below"), []byte("new")); err == nil {
		t.Error("Write replaced a file with a directory")
	}
	if text, _ := os.ReadFile(file); string(text) != "old" {
		t.Errorf("file contains %q, want old", text)
	}
}

func TestFullError_SuggestsFix(t *testing.T) {
	err := &atomicfile.FullError{File: "progress.json", Err: syscall.ENOSPC}
	if !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), "progress.json") || !strings.Contains(err.Error(), "free up some space") {
		t.Errorf("error = %v", err)
	}
}

func TestCheckSpace_LeavesNoFile(t *testing.T) {
	dir := t.TempDir()
	if err := atomicfile.CheckSpace(dir, 1<<20); err != nil {
		t.Errorf("CheckSpace = %v, want nil", err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 0 {
		t.Errorf("%d files remain, %v, want none", len(left), err)
	}
	if err := atomicfile.CheckSpace(filepath.Join(dir, "missing"), 1); err == nil {
		t.Error("CheckSpace succeeded for a missing directory")
	} else if _, full := errors.AsType[*atomicfile.FullError](err); full {
		t.Errorf("CheckSpace reported a missing directory as full: %v", err)
	}
}
