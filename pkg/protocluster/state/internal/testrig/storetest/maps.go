package storetest

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/indexkey"
)

// MapMarker is what the row of a state has in place of the entries of a state.Map.
const MapMarker = `"in the table grain_map"`

// TestMaps checks that the entries of a state.Map are saved with their state, and read as part of it. The store must be empty.
func TestMaps(t testing.TB, s driver.Store) {
	t.Helper()
	const (
		both   = `{"A":` + MapMarker + `,"note":` + MapMarker + `,"B":` + MapMarker + `}` // no rows belong to the note
		oddKey = "é \"\\\x1e;\x1e.'%s<\x1e"
	)
	id := cluster.Identity{Kind: "stock", Identity: "north"}
	index := driver.IndexID{Kind: id.Kind, Name: "all"}
	change := func(from uint64, cleared []string, entries ...driver.MapEntry) *driver.Change {
		return &driver.Change{ID: id, Writer: from + 1, From: from, Version: from + 1, State: driver.Value{Type: 1, JSON: []byte(both)},
			ClearedMaps: cleared, MapEntries: entries, Indexes: []driver.IndexKeys{{Name: index.Name, Keys: []string{"key"}}}}
	}
	want := func(a, b string, maps ...string) {
		t.Helper()
		wantWholeState(t, s, index, id, `{"A":`+a+`,"note":`+MapMarker+`,"B":`+b+`}`, maps)
	}
	must(t, errorOf(s.OpenIndex(t.Context(), index)))
	must(t, s.Reindex(t.Context(), index, nil, driver.IndexProgress{Built: true}))

	namesake := change(0, nil, mapEntry("A", "other", `0`))
	namesake.ID.Kind, namesake.Indexes = "shop", nil
	must(t, s.Save(t.Context(), namesake))
	first := change(0, []string{"A", "B"}, mapEntry("A", "x", `{"n":"\u0000"}`), mapEntry("A", oddKey, `null`), mapEntry("B", "", `"b"`))
	must(t, s.Save(t.Context(), first))
	want(`{"x":{"n":"\u0000"},"é \"\\\u001e;\u001e.'%s<\u001e":null}`, `{"":"b"}`, "A", "B")

	must(t, s.Save(t.Context(), change(1, nil, mapEntry("A", "x", `2`))))
	must(t, s.Save(t.Context(), change(2, nil, driver.MapEntry{Field: "A", Key: oddKey})))
	want(`{"x":2}`, `{"":"b"}`, "A", "B")

	replace := change(3, []string{"A"}, mapEntry("A", "x", `3`), mapEntry("A", "y", `4`))
	for range 2 { // a repeat must not clear what the change has written
		must(t, s.Save(t.Context(), replace))
		want(`{"x":3,"y":4}`, `{"":"b"}`, "A", "B")
	}

	wantStale(t, s, first, change(4, []string{"B"}, mapEntry("A", "x", `5`), driver.MapEntry{Field: "A", Key: "y"}))
	want(`{"x":3,"y":4}`, `{"":"b"}`, "A", "B")

	large := `"` + strings.Repeat("é", 200_000) + `"` // PostgreSQL reads it as a stream
	must(t, s.Save(t.Context(), change(4, nil, mapEntry("B", "", large))))
	want(`{"x":3,"y":4}`, `{"":`+large+`}`, "A", "B")

	many, manyJSON := manyEntries("B")
	rewrite := change(5, []string{"B"}, many...)
	rewrite.ExtraTime = time.Second
	must(t, s.Save(t.Context(), rewrite))
	want(`{"x":3,"y":4}`, manyJSON, "A", "B")

	erase := change(6, nil, mapEntry("B", "new", `6`))
	for range 2 {
		must(t, s.Erase(t.Context(), erase))
		want(MapMarker, `{"new":6}`, "B")
	}
	if r, err := s.Load(t.Context(), namesake.ID, actor.Token{}); err != nil || !slices.Equal(r.Maps, []string{"A"}) {
		t.Errorf("another kind's identity has the maps %q (error: %v), want A", r.Maps, err)
	}
}

// wantStale checks that s rejects outdated, which builds on an old version, and fenced, to which it gives an old token.
func wantStale(t testing.TB, s driver.Store, outdated, fenced *driver.Change) {
	t.Helper()
	must(t, errorOf(s.Load(t.Context(), fenced.ID, actor.Token{Epoch: 2})))
	fenced.Token = actor.Token{Epoch: 1}
	for _, stale := range []*driver.Change{outdated, fenced} {
		if err := s.Save(t.Context(), stale); !errors.Is(err, driver.ErrStale) {
			t.Errorf("Save of an outdated change = %v, want ErrStale", err)
		}
	}
}

func mapEntry(field, key, value string) driver.MapEntry {
	return driver.MapEntry{Field: field, Key: key, JSON: []byte(value)}
}

// manyEntries returns more entries than PostgreSQL reads in a batch, and their JSON object.
func manyEntries(field string) (entries []driver.MapEntry, object string) {
	members := make([]string, 600)
	for i := range members {
		entries = append(entries, mapEntry(field, fmt.Sprintf(`"%d`, i), strconv.Itoa(i)))
		members[i] = fmt.Sprintf(`"\"%d":%[1]d`, i)
	}
	return entries, "{" + strings.Join(members, ",") + "}"
}

// wantWholeState checks the state and the maps of id, as each kind of read returns them. It is the only identity in index.
func wantWholeState(t testing.TB, s driver.Store, index driver.IndexID, id cluster.Identity, state string, maps []string) {
	t.Helper()
	loaded, loadErr := s.Load(t.Context(), id, actor.Token{})
	page, pageErr := s.Entries(t.Context(), driver.IndexQuery{IndexID: index, End: "\xff", Limit: 10})
	found, findErr := s.Entries(t.Context(), driver.IndexQuery{IndexID: index, Key: "key", End: "key\x00", Limit: indexkey.LookupLimit})
	if err := errors.Join(loadErr, pageErr, findErr); err != nil || len(page) != 1 || len(found) != 1 {
		t.Fatalf("found %d and %d entries (error: %v), want 1", len(page), len(found), err)
	}

	for _, limit := range []int{10, indexkey.LookupLimit} {
		q := driver.IndexQuery{IndexID: index, Key: "key", End: "key\x00", Limit: limit, WithoutStates: true}
		keys, err := s.Entries(t.Context(), q)
		if err != nil || len(keys) != 1 || keys[0].Record.Version != loaded.Version || keys[0].Record.State.JSON != nil {
			t.Errorf("Entries without states = %.200v (error: %v), want one with a version and no state", keys, err)
		}
	}

	for _, r := range []driver.Record{loaded, page[0].Record, found[0].Record} {
		var got, want any
		err := errors.Join(json.Unmarshal(r.State.JSON, &got), json.Unmarshal([]byte(state), &want))
		if err != nil || !reflect.DeepEqual(got, want) || !slices.Equal(r.Maps, maps) {
			t.Errorf("read %.200s with the maps %q (error: %v), want %.200s with %q", r.State.JSON, r.Maps, err, state, maps)
		}
	}
}
