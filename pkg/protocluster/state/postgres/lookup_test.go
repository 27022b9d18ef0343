package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/indexkey"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// roundTrips is a tracer that counts transactions.
type roundTrips struct{ atomic.Int64 }

func (r *roundTrips) TraceBatchStart(ctx context.Context, _ *pgx.Conn, _ pgx.TraceBatchStartData) context.Context {
	r.Add(1)
	return ctx
}

func (*roundTrips) TraceBatchQuery(context.Context, *pgx.Conn, pgx.TraceBatchQueryData) {}
func (*roundTrips) TraceBatchEnd(context.Context, *pgx.Conn, pgx.TraceBatchEndData)     {}
func (*roundTrips) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData)     {}

func (*roundTrips) TraceQueryStart(ctx context.Context, _ *pgx.Conn, _ pgx.TraceQueryStartData) context.Context {
	return ctx
}

// tokens is a unique index of states that are their own keys.
type tokens struct {
	state.Index[string, string]

	store *postgres.Store
}

func newTokens(t *testing.T, store *postgres.Store, name string, built bool) tokens {
	t.Helper()
	id := driver.IndexID{Kind: name, Name: "token"}
	_, err := store.OpenIndex(t.Context(), id)
	require.NoError(t, err)
	require.NoError(t, store.Reindex(t.Context(), id, nil, driver.IndexProgress{Built: built}))
	keys := func(token *string) []string { return []string{*token} }
	return tokens{state.Index[string, string]{Kind: id.Kind, Name: id.Name, Unique: true, Keys: keys}, store}
}

// give saves a token without claiming it, as the build of an index does.
func (x tokens) give(ctx context.Context, user string, from uint64, token string) error {
	c := change(from, strconv.Quote(token))
	c.ID.Kind, c.ID.Identity = x.Kind, user
	c.Indexes = []driver.IndexKeys{{Name: x.Name, Keys: []string{indexkey.Encode(token)}}}
	return x.store.Save(ctx, c)
}

func (x tokens) owners(ctx context.Context, token string) (users []string, err error) {
	page, err := x.Find(ctx, x.store, token, state.Paging{})
	for _, item := range page.Items {
		users = append(users, item.ID.String())
	}
	return users, err
}

func batchedLookups(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	config, err := pgxpool.ParseConfig(url + " connect_timeout=30 pool_ping_timeout=30s")
	require.NoError(t, err)
	trips := new(roundTrips)
	config.ConnConfig.Tracer = trips
	store := openPool(t, config)
	users, bots, unbuilt := newTokens(t, store, "user", true), newTokens(t, store, "bot", true), newTokens(t, store, "new", false)
	require.NoError(t, bots.give(t.Context(), "damaged", 0, "damaged"))
	server.Exec(url, "UPDATE grain_state SET changed = 'infinity'")
	for _, name := range []string{"a", "b", "c"} {
		require.NoError(t, users.give(t.Context(), name, 0, "shared"))
		require.NoError(t, bots.give(t.Context(), name, 0, name))
	}
	cases := []struct {
		index tokens
		token string
		want  []string
		err   error
	}{
		{bots, "a", []string{"bot/a"}, nil}, {bots, "b", []string{"bot/b"}, nil}, {users, "a", nil, nil}, {bots, "shared", nil, nil},
	}
	const repeats = 100
	lookUp := func() {
		var all sync.WaitGroup
		for i := range repeats * len(cases) {
			all.Go(func() {
				c := cases[i%len(cases)]
				got, err := c.index.owners(t.Context(), c.token)
				assert.ErrorIs(t, err, c.err)
				assert.Equal(t, c.want, got, "%s in %s", c.token, c.index.Kind)
			})
		}
		all.Wait()
	}
	trips.Store(0)
	lookUp()
	assert.Less(t, trips.Load(), int64(repeats*len(cases)/2), "round trips")

	cases[0].index, cases[0].want, cases[0].err = unbuilt, nil, state.ErrIndexNotReady
	cases[3].index, cases[3].want = users, []string{"user/a", "user/b", "user/c"}
	var damaged sync.WaitGroup
	for range repeats {
		damaged.Go(func() {
			_, err := bots.owners(t.Context(), "damaged")
			assert.Error(t, err)
		})
	}
	lookUp()
	damaged.Wait()
}

// A lookup sees every change that was acknowledged before it began, even while others ask for the same key.
func lookupsAfterChanges(t *testing.T, server *postgrestest.Server) {
	users := newTokens(t, open(t, server.URL()), "user", true)
	var revoked atomic.Int64 // the tokens below this one
	var done atomic.Bool
	var all sync.WaitGroup
	defer all.Wait()
	defer done.Store(true)
	for range 8 {
		all.Go(func() {
			for !done.Load() {
				_, _ = users.owners(t.Context(), fmt.Sprint(revoked.Load()))
			}
		})
	}
	for n := range uint64(100) {
		require.NoError(t, users.give(t.Context(), "ada", n, fmt.Sprint(n+1)))
		for token, want := range map[uint64][]string{n: nil, n + 1: {"user/ada"}} {
			got, err := users.owners(t.Context(), fmt.Sprint(token))
			require.NoError(t, err)
			require.Equal(t, want, got, "token %d after change %d", token, n)
		}
		revoked.Add(1)
	}
}

func lookupWithCause(t *testing.T, server *postgrestest.Server) {
	users := newTokens(t, open(t, server.URL()), "user", true)
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("the caller has left"))
	_, err := users.owners(ctx, "a")
	require.ErrorIs(t, err, context.Canceled)
}

// An application's pool may use any of these modes, some of which don't ask the server for the types of parameters.
func execModes(t *testing.T, server *postgrestest.Server) {
	for _, mode := range []string{"cache_describe", "describe_exec", "exec", "simple_protocol"} {
		store := open(t, server.URL()+" default_query_exec_mode="+mode)
		storetest.TestInboxCheck(t, store)
		users := newTokens(t, store, "user", true)
		require.NoError(t, users.give(t.Context(), "ada", 0, "a"), mode)
		got, err := users.owners(t.Context(), "a")
		require.NoError(t, err, mode)
		assert.Equal(t, []string{"user/ada"}, got, mode)
	}
}
