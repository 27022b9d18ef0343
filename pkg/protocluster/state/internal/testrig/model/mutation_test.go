package model_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A mutation plants a bug by replacing text within one line of a source file.
type mutation struct {
	name     string
	file     string // relative to package state
	old, new string
}

// TestMutations checks that each mutation still applies. With EXPLORE=all, it also checks that the
// short sample of histories catches the bug.
func TestMutations(t *testing.T) {
	runs := budget(false, false, true)
	if runs {
		if output, err := testShort(t); err != nil {
			t.Fatalf("the short histories fail without a mutation: %v\n%s", err, output)
		}
	}
	for _, m := range mutations {
		t.Run(m.name, func(t *testing.T) {
			path, err := filepath.Abs(filepath.Join("..", "..", "..", m.file))
			if err != nil {
				t.Fatal(err)
			}
			source, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if n := strings.Count(string(source), m.old); n != 1 {
				t.Fatalf("%s contains %q %d times, want once; update the mutation to match the code", m.file, m.old, n)
			}
			if !runs {
				return
			}
			t.Parallel()
			output, _ := testShort(t, "-overlay", overlay(t, path, strings.Replace(string(source), m.old, m.new, 1)))
			caught := regexp.MustCompile(`rerun: HISTORY='(.*?)'`).FindStringSubmatch(output)
			if caught == nil {
				t.Fatalf("no history disagrees with the model; add one that does to notable. The test printed:\n%.3000s", output)
			}
			t.Log("caught by", caught[1])
		})
	}
}

// testShort runs the short sample of histories in another process.
func testShort(t *testing.T, flags ...string) (string, error) {
	t.Helper()
	args := append([]string{"test", "-vet=off", "-ldflags=-s", "-failfast", "-timeout=5m", "-run=^TestHistories$"}, flags...)
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Env = append(cmd.Environ(), "LONG=", "EXPLORE=")
	output, err := cmd.CombinedOutput()
	return string(output), err
}

// overlay writes a file for the flag -overlay, which puts source in place of the file at path.
func overlay(t *testing.T, path, source string) string {
	t.Helper()
	dir := t.TempDir()
	mutant, config := filepath.Join(dir, "mutant.go"), filepath.Join(dir, "overlay.json")
	replacements, err := json.Marshal(map[string]any{"Replace": map[string]string{path: mutant}})
	if err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{mutant: []byte(source), config: replacements} {
		if err := os.WriteFile(name, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return config
}
