package state_test

import (
	"context"
	"encoding/json"
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// These are the forms of one state in several releases.
type (
	withoutScores struct{ Name string }
	plainScores   struct {
		Name   string
		Scores map[int]*int
	}
	scores struct {
		Name   string
		Scores state.Map[int, int]
	}
)

// release runs one call in a new cluster, whose kind stores its state as format.
func release[T any](t *testing.T, store state.Store, format state.Type[T], f func(*T)) (err error) {
	t.Helper()
	statefixture.RunScript(t, func(s statefixture.Script) {
		err = s.Try(func(ctx actor.Context) { f(state.Of[T](ctx)) })
	}, statefixture.Scripted(nil, state.Keep(store, format)))
	return err
}

// wantStored checks the stored state, and which of its fields are in rows.
func wantStored(t *testing.T, store state.Store, want string, inRows ...string) {
	t.Helper()
	r := statefixture.Record(t, store, statefixture.Ada())
	assert.JSONEq(t, want, string(r.State.JSON))
	assert.Equal(t, inRows, r.Maps)
}

// overwrite stores a state as given, and leaves the rows of its maps.
func overwrite(t *testing.T, store state.Store, state string, entries ...driver.MapEntry) {
	t.Helper()
	from := statefixture.Record(t, store, statefixture.Ada()).Version
	require.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), From: from, Version: from + 1,
		State: driver.Value{Type: 1, JSON: []byte(state)}, MapEntries: entries}))
}

const scoresInRows = `{"Name":"","Scores":` + storetest.MapMarker + `}`

func TestMap_ReplacesAnOrdinaryMap(t *testing.T) {
	store := memory.New()
	require.NoError(t, release(t, store, state.Type[plainScores]{}, func(s *plainScores) { s.Scores = map[int]*int{1: new(10), 2: new(20)} }))

	require.NoError(t, release(t, store, state.Type[scores]{}, func(s *scores) { assert.Equal(t, 10, *s.Scores.Get(1)) }))
	wantStored(t, store, `{"Name":"","Scores":{"1":10,"2":20}}`)
	require.NoError(t, release(t, store, state.Type[scores]{}, func(s *scores) { s.Name = "ada" }))
	wantStored(t, store, `{"Name":"ada","Scores":{"1":10,"2":20}}`, "Scores")

	err := release(t, store, state.Type[plainScores]{}, func(*plainScores) { t.Error("an ordinary map has loaded") })
	require.ErrorContains(t, err, "plainScores.Scores is stored as a state.Map")
	_, err = state.List(t.Context(), store, "account", state.Type[plainScores]{}, state.Paging{})
	require.ErrorContains(t, err, "is stored as a state.Map")
	require.Error(t, json.Unmarshal([]byte(scoresInRows), new(plainScores)), "a release that knows no rows must refuse it too")
}

func TestMap_RollsBackWithLower(t *testing.T) {
	second := state.Type[scores]{Version: 2, Lift: func(_ int, data []byte, s *scores) error { return json.Unmarshal(data, s) }}
	first := second
	first.Lower = func(s *scores) any { return plainScores{s.Name, maps.Collect(s.Scores.All())} }

	store := memory.New()
	require.NoError(t, release(t, store, second, func(s *scores) { s.Scores.Set(1, new(10)); s.Scores.Set(2, new(20)) }))
	require.NoError(t, release(t, store, first, func(s *scores) { s.Scores.Delete(2) }))
	wantStored(t, store, `{"Name":"","Scores":{"1":10}}`)
	wantNoRows(t, store)

	overwrite(t, store, `{"Name":"","Scores":{"1":10}}`)
	require.NoError(t, release(t, store, state.Type[plainScores]{}, func(s *plainScores) { *s.Scores[1]++ }))
	require.NoError(t, release(t, store, second, func(s *scores) { s.Scores.Set(3, new(30)) }))
	wantStored(t, store, `{"Name":"","Scores":{"1":11,"3":30}}`, "Scores")
}

// wantNoRows checks that Scores has no rows, by giving the state a marker.
func wantNoRows(t *testing.T, store state.Store) {
	t.Helper()
	overwrite(t, store, scoresInRows)
	wantStored(t, store, scoresInRows)
}

func TestMap_SurvivesAReleaseWithoutTheField(t *testing.T) {
	store := memory.New()
	require.NoError(t, release(t, store, state.Type[scores]{}, func(s *scores) { s.Scores.Set(1, new(10)) }))
	require.NoError(t, release(t, store, state.Type[withoutScores]{}, func(s *withoutScores) { s.Name = "ada" }))
	wantStored(t, store, `{"Name":"ada","Scores":{"1":10}}`)
	wantNoRows(t, store)
}

func TestMap_LiftCanChangeItsEntries(t *testing.T) {
	store := memory.New()
	require.NoError(t, release(t, store, state.Type[scores]{}, func(s *scores) { s.Scores.Set(1, new(10)); s.Scores.Set(2, new(20)) }))
	lifted := state.Type[scores]{Version: 2, Lift: func(_ int, data []byte, s *scores) error {
		err := json.Unmarshal(data, s)
		*s.Scores.Get(1) *= 100
		s.Scores.Delete(2)
		return err
	}}
	require.NoError(t, release(t, store, lifted, func(s *scores) { s.Name = "ada" }))
	wantStored(t, store, `{"Name":"ada","Scores":{"1":1000}}`, "Scores")
}

func TestMap_LiftCanGiveEntriesOneValue(t *testing.T) {
	store := memory.New()
	overwrite(t, store, `{"Name":"ada"}`)
	lifted := state.Type[scores]{Version: 2, Lift: func(_ int, _ []byte, s *scores) error {
		s.Scores.Set(1, new(10))
		s.Scores.Set(2, s.Scores.Get(1))
		return nil
	}}
	require.NoError(t, release(t, store, lifted, func(s *scores) { *s.Scores.Get(1)++ }))
	wantStored(t, store, `{"Name":"","Scores":{"1":11,"2":10}}`, "Scores")
}

func TestMap_RefusesALiftedValueThatWouldLoadDifferently(t *testing.T) {
	type attributes struct{ ByName state.Map[string, any] }
	store := memory.New()
	require.NoError(t, release(t, store, state.Type[attributes]{}, func(a *attributes) { a.ByName.Set("id", new(any("1"))) }))

	second := state.Type[attributes]{Version: 2, Lift: func(_ int, _ []byte, a *attributes) error {
		a.ByName.Set("id", new(any(int64(1<<60+1))))
		return nil
	}}
	err := release(t, store, second, func(a *attributes) { a.ByName.Set("name", new(any("ada"))) })
	require.ErrorContains(t, err, "attributes.ByName[id] would load as a different value")
	wantStored(t, store, `{"ByName":{"id":"1"}}`, "ByName")
}

func TestMap_RowsThatWereEditedByHand(t *testing.T) {
	row := func(key, value string) driver.MapEntry {
		return driver.MapEntry{Field: "Scores", Key: key, JSON: []byte(value)}
	}
	t.Run("missing rows are refused", func(t *testing.T) {
		store := memory.New()
		overwrite(t, store, scoresInRows)
		require.ErrorContains(t, release(t, store, state.Type[scores]{}, func(*scores) {}), "the entries of a state.Map are missing")
	})
	t.Run("rows without a state don't come back", func(t *testing.T) {
		store := memory.New()
		overwrite(t, store, `{"Name":"","Scores":{}}`, row("1", "10"))
		require.NoError(t, release(t, store, state.Type[scores]{}, func(s *scores) { s.Scores.Set(2, new(20)) }))
		wantStored(t, store, `{"Name":"","Scores":{"2":20}}`, "Scores")
	})
	t.Run("a key in another spelling can be deleted", func(t *testing.T) {
		store := memory.New()
		overwrite(t, store, scoresInRows, row("007", "10"), row("2", "20"))
		require.NoError(t, release(t, store, state.Type[scores]{}, func(s *scores) { s.Scores.Delete(7) }))
		wantStored(t, store, `{"Name":"","Scores":{"2":20}}`, "Scores")
	})
}

// A saveRecorder keeps the last change that it has saved.
type saveRecorder struct {
	state.Store

	last driver.Change
}

func (r *saveRecorder) Save(ctx context.Context, c *driver.Change) error {
	r.last = *c
	return r.Store.Save(ctx, c)
}

func TestMap_NewVersionWritesOnlyTheEntriesThatDiffer(t *testing.T) {
	store := &saveRecorder{Store: memory.New()}
	require.NoError(t, release(t, store, state.Type[scores]{}, func(s *scores) {
		for key := range 5 {
			s.Scores.Set(key, new(key))
		}
	}))

	lifted := state.Type[scores]{Version: 2, Lift: func(_ int, data []byte, s *scores) error {
		err := json.Unmarshal(data, s)
		*s.Scores.Get(1) = 10
		s.Scores.Delete(2)
		return err
	}}
	require.NoError(t, release(t, store, lifted, func(s *scores) { *s.Scores.Get(3) = 30 }))
	wantStored(t, store, `{"Name":"","Scores":{"0":0,"1":10,"3":30,"4":4}}`, "Scores")
	assert.Empty(t, store.last.ClearedMaps)
	assert.Len(t, store.last.MapEntries, 3)
}

// A slowStore takes 100µs for each entry that it saves.
type slowStore struct{ state.Store }

func (s slowStore) Save(ctx context.Context, c *driver.Change) error {
	if err := statefixture.Work(ctx, time.Duration(len(c.MapEntries))*100*time.Microsecond); err != nil {
		return err
	}
	return s.Store.Save(ctx, c)
}

func TestMap_SaveOfManyEntriesMayOutlastTheTimeout(t *testing.T) {
	const entries = 45_000 // for 4.5 seconds
	store := memory.New()
	inline := plainScores{Scores: make(map[int]*int)}
	for key := range entries {
		inline.Scores[key] = new(int)
	}
	data, err := json.Marshal(inline)
	require.NoError(t, err)
	overwrite(t, store, string(data))

	require.NoError(t, release(t, slowStore{store}, state.Type[scores]{}, func(s *scores) { s.Name = "ada" }))
	assert.Equal(t, []string{"Scores"}, statefixture.Record(t, store, statefixture.Ada()).Maps)
}
