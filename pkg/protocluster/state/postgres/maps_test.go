package postgres_test

import (
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/indexkey"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
)

// States with small maps share their round trips, as other states do.
func batchedMaps(t *testing.T, server *postgrestest.Server) {
	const grains = 400
	config, trips := poolConfig(t, server.URL()+" connect_timeout=30 pool_ping_timeout=30s"), new(roundTrips)
	config.ConnConfig.Tracer = trips
	store, index := openPool(t, config), driver.IndexID{Kind: "stock", Name: "name"}
	require.NoError(t, errOf(store.OpenIndex(t.Context(), index)))
	require.NoError(t, store.Reindex(t.Context(), index, nil, driver.IndexProgress{Built: true}))

	forEach := func(what string, f func(id cluster.Identity)) {
		trips.Store(0)
		var all sync.WaitGroup
		for i := range grains {
			all.Go(func() { f(cluster.Identity{Kind: index.Kind, Identity: strconv.Itoa(i)}) })
		}
		all.Wait()
		assert.Less(t, trips.Load(), int64(grains), "round trips of the %s", what)
	}
	wantEntries := func(id cluster.Identity, r driver.Record) {
		assert.JSONEq(t, `{"Items":{"own":`+id.Identity+`}}`, string(r.State.JSON))
	}

	forEach("saves", func(id cluster.Identity) {
		assert.NoError(t, store.Save(t.Context(), &driver.Change{ID: id, Version: 1, ClearedMaps: []string{"Items"},
			State:      driver.Value{Type: 1, JSON: []byte(`{"Items":` + storetest.MapMarker + `}`)},
			MapEntries: []driver.MapEntry{{Field: "Items", Key: "own", JSON: []byte(id.Identity)}},
			Indexes:    []driver.IndexKeys{{Name: index.Name, Keys: []string{id.Identity}}}}))
	})
	forEach("loads", func(id cluster.Identity) {
		r, err := store.Load(t.Context(), id, actor.Token{Epoch: 1})
		assert.NoError(t, err)
		wantEntries(id, r)
	})
	forEach("lookups", func(id cluster.Identity) {
		q := driver.IndexQuery{IndexID: index, Key: id.Identity, End: id.Identity + "\x00", Limit: indexkey.LookupLimit}
		if found, err := store.Entries(t.Context(), q); assert.NoError(t, err) && assert.Len(t, found, 1) {
			wantEntries(id, found[0].Record)
		}
	})
}

// A save's extra time applies to its own transaction only.
func extraTime(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	store := open(t, url+" pool_max_conns=1")
	server.Exec(url, `CREATE FUNCTION note_timeout() RETURNS trigger LANGUAGE plpgsql AS
			'BEGIN NEW.value = to_json(current_setting(''statement_timeout'')); RETURN NEW; END';
		CREATE TRIGGER note_timeout BEFORE INSERT ON grain_map FOR EACH ROW EXECUTE FUNCTION note_timeout()`)

	for i, extra := range []time.Duration{time.Minute, 0} {
		c := change(uint64(i), `{"Items":`+storetest.MapMarker+`}`)
		c.MapEntries, c.ExtraTime = []driver.MapEntry{{Field: "Items", Key: strconv.Itoa(i), JSON: []byte(`0`)}}, extra
		require.NoError(t, store.Save(t.Context(), c))
	}
	r, err := store.Load(t.Context(), ada, actor.Token{})
	require.NoError(t, err)
	assert.JSONEq(t, `{"Items":{"0":"65s","1":"5s"}}`, string(r.State.JSON))
}
