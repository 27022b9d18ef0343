package storetest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/indexkey"
)

// This file checks that a store keeps an index right under concurrent saves and manual edits, and has the index calls of TestCost. An
// identity is stale if it was saved without the index's keys, and the index is not ready until it has been indexed again.

// tagIndex is the index of these checks. The only key of an identity is its state.
func tagIndex() driver.IndexID { return driver.IndexID{Kind: "account", Name: "tag"} }

// updateIndex builds the index and brings its stale identities up to date, as a member would.
func updateIndex(ctx context.Context, s driver.Store) error {
	progress, err := s.OpenIndex(ctx, tagIndex())
	var names []string
	if err == nil && progress.Built {
		names, err = s.Stale(ctx, tagIndex(), "", 1000)
	} else if err == nil {
		names, err = s.Identities(ctx, "account", "", "", 1000)
	}

	var batch []driver.Reindexed
	for _, name := range names {
		id := account(0)
		id.Identity = name
		r, loadErr := s.Load(ctx, id, actor.Token{})
		err = errors.Join(err, loadErr)
		batch = append(batch, driver.Reindexed{Identity: name, Version: r.Version, Keys: strings.Fields(string(r.State.JSON))})
	}

	if err != nil {
		return err
	}
	return s.Reindex(ctx, tagIndex(), batch, driver.IndexProgress{Built: true})
}

// checkEntries returns an error unless the index has exactly one entry for each of n identities, under its state.
func checkEntries(ctx context.Context, s driver.Store, n int) error {
	entries, err := s.Entries(ctx, driver.IndexQuery{IndexID: tagIndex(), End: "\xff", Limit: 1000})
	hasWrongKey := func(e driver.IndexEntry) bool { return e.Key != string(e.Record.State.JSON) }
	if err == nil && (len(entries) != n || slices.ContainsFunc(entries, hasWrongKey)) {
		return fmt.Errorf("the index claims to be ready, but its entries are wrong: %v", entries)
	}
	return err
}

// isContention reports whether a lock timed out, or a transaction could not be serialized.
func isContention(err error) bool {
	return errors.Is(err, actor.ErrNotDelivered) && !errors.Is(err, driver.ErrRefused) && !errors.Is(err, driver.ErrStale)
}

// saveKey makes key the state of the ith identity.
func saveKey(t testing.TB, s driver.Store, i, from int, key string, indexes ...driver.IndexKeys) {
	t.Helper()
	c := &driver.Change{ID: account(i), Writer: 1, From: uint64(from), Version: uint64(from + 1), Indexes: indexes,
		State: driver.Value{Type: 1, JSON: []byte(key)}}
	err := s.Save(t.Context(), c)
	for isContention(err) {
		err = s.Save(t.Context(), c)
	}
	if err != nil {
		t.Error(err)
	}
}

// TestIndexUnderLoad creates and repairs an index while identities are saved with and without it. Whenever the index
// is ready, it must be right. The store must be empty.
func TestIndexUnderLoad(t testing.TB, s driver.Store) {
	t.Helper()
	const writers, saves = 8, 60
	ctx := t.Context()
	for i := range writers {
		saveKey(t, s, i, 0, "0")
	}

	// The writers save without the index until it is open, and afterward one time in ten, like members of an old release.
	opened := make(chan struct{})
	written := make(chan struct{})
	seed := 1 + soak.Turn(t)
	var writing, indexing sync.WaitGroup
	for i := range writers {
		writing.Go(func() {
			random, lastKey := rand.New(rand.NewPCG(seed, uint64(i))), "" //nolint:gosec // a reproducible workload
			for from := 1; from < saves; from++ {                         // the version that the save builds on
				key := fmt.Sprint(random.IntN(3))
				if from == saves/3 {
					<-opened
				}
				if withoutIndex := from < saves/3 || random.IntN(10) == 0; withoutIndex {
					saveKey(t, s, i, from, key)
					lastKey = ""
					continue
				}
				saveKey(t, s, i, from, key, driver.IndexKeys{Name: "tag", Keys: []string{key}, Unchanged: key == lastKey})
				lastKey = key
			}
		})
	}

	// Two indexers compete, and check the index after each round. Their last round follows the last save.
	markOpened := sync.OnceFunc(func() { close(opened) })
	for range 2 {
		indexing.Go(func() {
			for done := false; !done; markOpened() { // the first round has opened the index
				select {
				case <-written:
					done = true
				default:
				}
				err := updateIndex(ctx, s)
				if err == nil {
					err = checkEntries(ctx, s, writers)
				}
				if err != nil && !errors.Is(err, driver.ErrIndexNotReady) && !isContention(err) {
					t.Error(err)
					done = true
				}
			}
		})
	}

	writing.Wait()
	close(written)
	indexing.Wait()
	must(t, updateIndex(ctx, s))
	must(t, checkEntries(ctx, s, writers))
}

// TestIndexAfterEdits checks that an index follows changes that are made with SQL. The store must be empty.
func TestIndexAfterEdits(t testing.TB, s driver.Store, exec func(statements string), deleteAll string) {
	t.Helper()
	must(t, updateIndex(t.Context(), s))
	for _, edit := range []struct {
		sql   string
		ready bool // the index stays ready
		n     int  // the identities afterward
	}{
		{`INSERT INTO grain_state (kind, identity, version, epoch, counter, writer, type, state, taken, changed)
			VALUES ('account', 'a', 1, 0, 0, 0, 1, '1', 1, '2001-01-01'), ('account', 'b', 1, 0, 0, 0, 1, '1', 1, '2001-01-01')`, false, 2},
		{`UPDATE grain_state SET state = '2', version = version + 1 WHERE identity = 'a'`, false, 2},
		{`UPDATE grain_state SET epoch = 2`, true, 2},
		{`UPDATE grain_state SET identity = 'c' WHERE identity = 'a'`, false, 2},
		{`UPDATE grain_state SET state = '3' WHERE identity = 'b'; DELETE FROM grain_state WHERE identity = 'b'`, true, 1},
		{deleteAll, true, 0},
	} {
		exec(edit.sql)
		err := checkEntries(t.Context(), s, edit.n)
		want := driver.ErrIndexNotReady
		if edit.ready {
			want = nil
		}
		if !errors.Is(err, want) {
			t.Fatalf("after %s: %v, want ready = %t", edit.sql, err, edit.ready)
		}
		must(t, updateIndex(t.Context(), s))
		must(t, checkEntries(t.Context(), s, edit.n))
	}
	if taken, err := s.Taken(t.Context(), account(0), "tag", []string{"1", "2", "3"}); err != nil || taken {
		t.Errorf("Taken = %t, %v, want no key to be left", taken, err)
	}
}

// addEntries adds identities that all have the same key.
func addEntries(db Database, series string) {
	db.Exec(strings.NewReplacer("SERIES", series, "KEY", db.Key).Replace(`
		INSERT INTO grain_state (kind, identity, version, epoch, counter, writer, type, state, taken, changed)
			SELECT 'account', n, 0, 0, 0, 0, 1, NULL, 0, '2001-01-01' FROM SERIES;
		INSERT INTO grain_index_entry SELECT 'account', 'tag', KEY, n, false FROM SERIES;`))
}

func indexCalls(db Database, round int) []measuredCall {
	s := db.Store
	id := account(-1 - round)
	save := func(from uint64, key string) func(ctx context.Context) error {
		return func(ctx context.Context) error {
			return s.Save(ctx, &driver.Change{ID: id, Writer: 1, From: from, Version: from + 1,
				State:   driver.Value{Type: 1, JSON: []byte(`1`)},
				Indexes: []driver.IndexKeys{{Name: "tag", Keys: []string{key}, Claimed: []string{key}}}})
		}
	}

	page := func(q driver.IndexQuery) func(ctx context.Context) error {
		q.IndexID = tagIndex()
		q.Limit = 21
		return func(ctx context.Context) error { return errorOf(s.Entries(ctx, q)) }
	}

	return []measuredCall{
		{"building", func(ctx context.Context) error { return updateIndex(ctx, s) }},
		{"a first page", page(driver.IndexQuery{Key: "\x01", End: "\x01\x00"})},
		{"a lookup", func(ctx context.Context) error {
			query := driver.IndexQuery{IndexID: tagIndex(), Key: "\x01", End: "\x01\x00", Limit: indexkey.LookupLimit}
			return errorOf(s.Entries(ctx, query))
		}},
		{"a later page", page(driver.IndexQuery{Key: "\x01", Identity: "5", End: "\x01\x00"})},
		{"a descending page", page(driver.IndexQuery{Descending: true, Key: "\x01", Identity: "5", End: "\x01"})},
		{"an empty range", page(driver.IndexQuery{End: "\x01"})},
		{"an empty descending range", page(driver.IndexQuery{Descending: true, Key: "\x01"})},
		{"Taken", func(ctx context.Context) error { return errorOf(s.Taken(ctx, id, "tag", []string{"\x00", "\x01"})) }},
		{"a new key", save(0, "a"+id.Identity)},
		{"a changed key", save(1, "b"+id.Identity)},
		{"Reindex", func(ctx context.Context) error {
			return s.Reindex(ctx, tagIndex(), []driver.Reindexed{{Identity: id.Identity, Version: 2, Keys: []string{"c"}}},
				driver.IndexProgress{})
		}},
		{"Erase", func(ctx context.Context) error {
			return db.Erase(ctx, &driver.Change{ID: id, Writer: 1, From: 2, Version: 3})
		}},
	}
}

// TestIndexRebuild deletes an index and builds it again, while an identity saves without changing its keys. The store
// must be empty, and exec must run SQL in its database.
func TestIndexRebuild(t testing.TB, s driver.Store, exec func(statements string)) {
	t.Helper()
	ctx := t.Context()
	keys := []string{"7"}
	if err := updateIndex(ctx, s); err != nil {
		t.Fatal(err)
	}
	saveKey(t, s, 0, 0, "7", driver.IndexKeys{Name: "tag", Keys: keys})

	exec("DELETE FROM grain_index_entry; DELETE FROM grain_index")
	if _, err := s.OpenIndex(ctx, tagIndex()); err != nil {
		t.Fatal(err)
	}

	// The indexer has read version 1, so its Reindex will be skipped. The save must therefore write the entry, although it is Unchanged.
	read := []driver.Reindexed{{Identity: account(0).Identity, Version: 1, Keys: keys}}
	saveKey(t, s, 0, 1, "7", driver.IndexKeys{Name: "tag", Keys: keys, Unchanged: true})
	if err := errors.Join(s.Reindex(ctx, tagIndex(), read, driver.IndexProgress{Built: true}), checkEntries(ctx, s, 1)); err != nil {
		t.Error(err)
	}
}
