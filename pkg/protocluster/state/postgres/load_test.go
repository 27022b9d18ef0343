package postgres_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/format"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/index"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/prefetch"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
)

func recordsReadAhead(t *testing.T, server *postgrestest.Server) {
	s, trips := openCounting(t, server)
	account := func(name string) cluster.Identity { return cluster.Identity{Kind: ada.Kind, Identity: name} }
	stateOf := func(json string) driver.Value { return driver.Value{Type: 1, JSON: []byte(json)} }
	cases := []struct {
		change    driver.Change
		readAhead bool
	}{
		{driver.Change{ID: account("events"), Keep: true, Events: []driver.Value{stateOf(`1`)}}, true},
		{driver.Change{ID: account("large"), State: stateOf(`"` + strings.Repeat("a", 9000) + `"`)}, false},
		{driver.Change{ID: account("map"), State: stateOf(`{"Items":` + storetest.MapMarker + `}`), ClearedMaps: []string{"Items"},
			MapEntries: []driver.MapEntry{{Field: "Items", Key: "a", JSON: []byte(`1`)}}}, false},
		{driver.Change{ID: account("small"), State: stateOf(`2`)}, true},
	}
	for _, c := range cases {
		c.change.Version = 1
		require.NoError(t, s.Save(t.Context(), &c.change))
	}
	list := func() context.Context {
		ctx := prefetch.WithRecords(t.Context())
		identities, err := s.Identities(ctx, ada.Kind, "", "", 10)
		require.NoError(t, err)
		require.Equal(t, []string{"events", "large", "map", "small"}, identities)
		return ctx
	}
	load := func(ctx context.Context, id cluster.Identity, token actor.Token) (r driver.Record, readAhead bool) {
		trips.Store(0)
		r, err := s.Load(ctx, id, token)
		require.NoError(t, err)
		return r, trips.Load() == 0
	}

	hinted := list()
	for _, c := range cases {
		id := c.change.ID
		want, _ := load(t.Context(), id, actor.Token{})
		got, readAhead := load(hinted, id, actor.Token{})
		assert.Equal(t, want, got, id)
		assert.Equal(t, c.readAhead, readAhead, id)

		_, readAhead = load(hinted, id, actor.Token{})
		assert.False(t, readAhead, "the second load of %s", id)
	}

	_, readAhead := load(list(), account("small"), actor.Token{Epoch: 1, Counter: 1})
	assert.False(t, readAhead, "a load with a token")

	other, err := open(t, server.URL()).Load(list(), account("small"), actor.Token{})
	require.NoError(t, err)
	assert.Zero(t, other, "the record in another store")
}

// A loadCounter is a wrapper that counts its calls of Load.
type loadCounter struct {
	driver.Store

	loads atomic.Int64
}

func (s *loadCounter) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	s.loads.Add(1)
	return s.Store.Load(ctx, id, token)
}

type balance struct{ Cents int }

// saveBalances stores n identities of a kind that is named after n, and returns that name.
func saveBalances(t *testing.T, s driver.Store, n int) (kind string) {
	t.Helper()
	kind = fmt.Sprint("balance", n)
	for i := range n {
		c := change(0, fmt.Sprintf(`{"Cents":%d}`, i+1))
		c.ID = cluster.Identity{Kind: kind, Identity: fmt.Sprintf("%03d", i)}
		require.NoError(t, s.Save(t.Context(), c))
	}
	return kind
}

// buildIndex builds an index in which every balance has the same key. The kind must fit in one batch.
func buildIndex(t *testing.T, s driver.Store, kind string) driver.IndexID {
	t.Helper()
	c, err := codec.New[balance](1, nil, nil, nil)
	require.NoError(t, err)
	id := driver.IndexID{Kind: kind, Name: "all"}
	const unique = false
	ix := index.New(id, format.New(c, nil), unique, func(any) []string { return []string{"key"} })
	require.NoError(t, index.Set{ix}.Prepare(t.Context(), s, slog.New(slog.DiscardHandler)))
	return id
}

func listInOneRoundTrip(t *testing.T, server *postgrestest.Server) {
	s, trips := openCounting(t, server)
	for _, n := range []int{10, 100} {
		kind := saveBalances(t, s, n)
		wrapper := &loadCounter{Store: s}
		trips.Store(0)

		page, err := state.List(t.Context(), wrapper, kind, state.Type[balance]{}, state.Paging{})
		require.NoError(t, err)
		require.Len(t, page.Items, n)
		assert.Equal(t, &balance{n}, page.Items[n-1].State)
		assert.EqualValues(t, 1, trips.Load(), "round trips for %d identities", n)
		assert.EqualValues(t, n, wrapper.loads.Load(), "loads that the wrapper has seen")
	}
}

func buildReadsInBatches(t *testing.T, server *postgrestest.Server) {
	s, trips := openCounting(t, server)
	tripsFor := func(n int) int64 {
		kind := saveBalances(t, s, n)
		trips.Store(0)
		id := buildIndex(t, s, kind)
		count := trips.Load()

		entries, err := s.Entries(t.Context(), driver.IndexQuery{IndexID: id, End: "\xff", Limit: 1000})
		require.NoError(t, err)
		require.Len(t, entries, n)
		return count
	}
	assert.Equal(t, tripsFor(1), tripsFor(150), "round trips")
}
