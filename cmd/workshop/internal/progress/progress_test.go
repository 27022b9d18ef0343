package progress_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

func file(root string) string { return filepath.Join(root, progress.Dir, "progress.json") }

func TestUpdate_Persists(t *testing.T) {
	root := t.TempDir()
	if err := progress.Open(root).Update("4.1", func(r *progress.Record) { r.Passed = "abc"; r.Hints = 2 }); err != nil {
		t.Fatal(err)
	}
	if err := progress.Open(root).Update("4.2", func(r *progress.Record) { r.Runs++ }); err != nil {
		t.Fatal(err)
	}
	p, err := progress.Open(root).Load()
	if err != nil || p.Exercises["4.1"].Passed != "abc" || p.Exercises["4.1"].Hints != 2 || p.Exercises["4.2"].Runs != 1 {
		t.Errorf("progress = %+v, %v", p, err)
	}
	if r := p.Exercises["4.1"]; time.Since(r.Last) > time.Minute || r.Active != 0 {
		t.Errorf("last = %v, active = %v, want now and 0", r.Last, r.Active)
	}
}

func TestUpdate_Concurrent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // virtual time does not advance while a writer holds the lock
		root := t.TempDir()
		var writers sync.WaitGroup
		for range 20 {
			writers.Go(func() {
				if err := progress.Open(root).Update("4.1", func(r *progress.Record) { r.Runs++ }); err != nil {
					t.Error(err)
				}
			})
		}
		writers.Wait()
		if p, err := progress.Open(root).Load(); err != nil || p.Exercises["4.1"].Runs != 20 {
			t.Errorf("%d runs, %v, want 20", p.Exercises["4.1"].Runs, err)
		}
	})
}

func TestUpdate_BreaksStaleLock(t *testing.T) {
	root := t.TempDir()
	lock := filepath.Join(root, progress.Dir, "progress.lock")
	long := time.Now().Add(-time.Hour)
	if err := errors.Join(os.MkdirAll(filepath.Dir(lock), 0o755), os.WriteFile(lock, nil, 0o600), os.Chtimes(lock, long, long)); err != nil {
		t.Fatal(err)
	}
	if err := progress.Open(root).Update("4.1", func(r *progress.Record) { r.Runs++ }); err != nil {
		t.Errorf("Update with a stale lock: %v", err)
	}
}

func TestLoad_RenamesCorruptFile(t *testing.T) {
	root := t.TempDir()
	if err := errors.Join(os.MkdirAll(filepath.Dir(file(root)), 0o755), os.WriteFile(file(root), []byte(`{"exercises": {"4.1"`), 0o600)); err != nil {
		t.Fatal(err)
	}
	_, err := progress.Open(root).Load()
	corrupt, ok := errors.AsType[*progress.CorruptError](err)
	if !ok {
		t.Fatalf("Load = %v, want a CorruptError", err)
	}
	if text, err := os.ReadFile(corrupt.Backup); err != nil || string(text) != `{"exercises": {"4.1"` {
		t.Errorf("renamed file contains %q, %v", text, err)
	}
	if p, err := progress.Open(root).Load(); err != nil || len(p.Exercises) != 0 {
		t.Errorf("second Load = %v, %v, want empty progress", p, err)
	}
}

func TestUpdate_KeepsFileOnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // Update waits for the lock
		root := t.TempDir()
		if err := progress.Open(root).Update("4.1", func(r *progress.Record) { r.Passed = "abc" }); err != nil {
			t.Fatal(err)
		}
		before, _ := os.ReadFile(file(root))
		// makes the lock impossible to acquire
		if err := os.Mkdir(filepath.Join(root, progress.Dir, "progress.lock"), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := progress.Open(root).Update("4.1", func(r *progress.Record) { r.Passed = "new" }); err == nil {
			t.Error("Update succeeded without the lock")
		}
		if after, _ := os.ReadFile(file(root)); string(after) != string(before) {
			t.Errorf("file contains %s, want it unchanged", after)
		}
	})
}

func TestEditAgenda_KeepsThePlace(t *testing.T) {
	for tested, want := range map[string][2]string{"a": {"a", "a"}, "b": {"", "d"}, "d": {"d", "d"}, "x": {"x", ""}} {
		p := progress.Progress{Tested: tested, Agenda: agenda.Agenda{IDs: []string{"a", "b", "c", "d"}}}
		p.EditAgenda(agenda.Agenda{IDs: []string{"a", "d"}})
		if got := [2]string{p.Tested, p.Place}; got != want {
			t.Errorf("from %s: Tested and Place are %q, want %q", tested, got, want)
		}
	}
}

// agendasOf returns every order of every subset of ids.
func agendasOf(ids []string) [][]string {
	all := [][]string{nil}
	for i, id := range ids {
		for _, rest := range agendasOf(slices.Delete(slices.Clone(ids), i, i+1)) {
			all = append(all, append([]string{id}, rest...))
		}
	}
	return all
}

func TestEditAgenda_EveryEdit(t *testing.T) {
	old := []string{"a", "b", "c", "d"}
	for _, latest := range agendasOf(append([]string{"new"}, old...)) {
		for at, place := range old {
			p := progress.Progress{Tested: place, Agenda: agenda.Agenda{IDs: old}}
			p.EditAgenda(agenda.Agenda{IDs: latest})
			next := 0 // the index after the last exercise that the learner has left behind
			for _, id := range old[:at] {
				next = max(next, slices.Index(latest, id)+1)
			}
			want := place // if nothing is ahead, the route starts over from the first open exercise
			if !slices.Contains(latest, place) && next < len(latest) {
				want = latest[next]
			}
			if p.Place != want {
				t.Errorf("from %s to %v: Place is %q, want %q", place, latest, p.Place, want)
			}
		}
	}
}
