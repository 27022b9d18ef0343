package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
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
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

var tag = driver.IndexID{Kind: "account", Name: "tag"}

func indexUnderLoad(t *testing.T, server *postgrestest.Server) {
	for _, level := range []string{"read committed", "repeatable read"} {
		storetest.TestIndexUnderLoad(t, open(t, server.URL()+" default_transaction_isolation='"+level+"'"))
	}
}

func indexUnreadableRow(t *testing.T, server *postgrestest.Server) {
	storetest.TestIndexWithUnreadableRow(t, open(t, server.URL()))
}

func indexAfterEdits(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	storetest.TestIndexAfterEdits(t, open(t, url), func(statements string) { server.Exec(url, statements) }, "TRUNCATE grain_state")
	url = server.URL()
	storetest.TestIndexRebuild(t, open(t, url), func(statements string) { server.Exec(url, statements) })
}

// A transaction that began before an index was created must not commit without marking its identity.
func indexAndEarlierTransaction(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	store := open(t, url)
	require.NoError(t, store.Save(t.Context(), change(0, `1`)))
	run := session(t, url)
	openIndex := func(name string) error {
		_, err := store.OpenIndex(t.Context(), driver.IndexID{Kind: "account", Name: name})
		return err
	}
	const update = "UPDATE grain_state SET version = version + 1"
	for _, name := range []string{"first", "second"} {
		require.NoError(t, errors.Join(run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1"), openIndex(name)))
		require.ErrorContains(t, run(update), "40001", name)
		require.NoError(t, run("ROLLBACK"))
	}
	require.NoError(t, run("BEGIN; "+update))
	require.ErrorContains(t, openIndex("third"), "another session holds a lock")
	require.NoError(t, errors.Join(run("COMMIT"), openIndex("third")))
}

func roleWithoutIndex(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	store := open(t, url)
	require.NoError(t, store.Save(t.Context(), change(0, `1`)))
	_, err := store.OpenIndex(t.Context(), tag)
	require.NoError(t, err)

	// A role that edits states, or runs the previous release, may have no privileges on the tables of indexes.
	_, schema, _ := strings.Cut(url, "search_path=")
	server.Exec(url, "CREATE ROLE unindexed LOGIN; GRANT USAGE ON SCHEMA "+schema+" TO unindexed;"+
		"GRANT SELECT, INSERT, UPDATE, DELETE ON grain_schema, grain_state, grain_event, grain_reminder, grain_outbox, grain_reply TO unindexed")
	require.NoError(t, open(t, url+" user=unindexed").Save(t.Context(), change(1, `2`)))
	stale, err := store.Stale(t.Context(), tag, "", 10)
	require.NoError(t, err)
	assert.Equal(t, []string{"ada"}, stale)
}

// Only the kind's saves that don't maintain an index may pay for a call of its trigger.
func indexTriggers(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	store, odd := open(t, url), driver.IndexID{Kind: `it's {"a,b"} \ 100%s é`, Name: "tag"}
	conn, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	defer conn.Close(t.Context())
	triggers := func() (n int) {
		require.NoError(t, conn.QueryRow(t.Context(), "SELECT count(*) FROM pg_trigger WHERE tgrelid = 'grain_state'::regclass").Scan(&n))
		return n
	}
	_, err = store.OpenIndex(t.Context(), tag)
	require.NoError(t, err)
	before := triggers()
	_, err = store.OpenIndex(t.Context(), odd)
	require.NoError(t, err)
	save := func(kind, identity string, indexes ...driver.IndexKeys) error {
		for version := range uint64(2) {
			c := change(version, `1`)
			c.ID.Kind, c.ID.Identity, c.Indexes = kind, identity, indexes
			if err := store.Save(t.Context(), c); err != nil {
				return err
			}
		}
		return nil
	}
	require.NoError(t, save(odd.Kind, "ada"))
	stale, err := store.Stale(t.Context(), odd, "", 10)
	require.NoError(t, err)
	assert.Equal(t, []string{"ada"}, stale)

	server.Exec(url, `CREATE OR REPLACE FUNCTION grain_index_watch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'called'; END $$`)
	require.NoError(t, save("other", "bob"))
	require.NoError(t, save(odd.Kind, "bob", driver.IndexKeys{Name: odd.Name, Keys: []string{"k"}}))
	require.ErrorContains(t, save(odd.Kind, "eve"), "called")

	server.Exec(url, "DELETE FROM grain_index WHERE kind LIKE 'it%'")
	assert.Equal(t, before, triggers())
	assert.NoError(t, save(odd.Kind, "eve"))
}

// session returns a function that runs statements on one connection.
func session(t *testing.T, url string) func(statements string) error {
	conn, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close(context.Background()) })
	return func(statements string) error {
		_, err := conn.Exec(t.Context(), statements)
		return err
	}
}

func buildTag(t *testing.T, store *postgres.Store) {
	ada := []driver.Reindexed{{Identity: "ada", Version: 1, Keys: []string{"k"}}}
	require.NoError(t, store.Reindex(t.Context(), tag, ada, driver.IndexProgress{Scanned: "ada", Built: true}))
}

// openTag returns a store with one identity, and an index that has yet to be built.
func openTag(t *testing.T, url string) *postgres.Store {
	store := open(t, url)
	require.NoError(t, store.Save(t.Context(), change(0, `1`)))
	_, err := store.OpenIndex(t.Context(), tag)
	require.NoError(t, err)
	return store
}

func indexWithoutTriggers(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	store := openTag(t, url)
	buildTag(t, store)
	const drop = `DO $$ DECLARE n name; BEGIN
		FOR n IN SELECT tgname FROM pg_trigger WHERE tgrelid = 'grain_state'::regclass AND tgqual IS NOT NULL LOOP
			EXECUTE format('DROP TRIGGER %I ON grain_state', n);
		END LOOP; END $$`
	server.Exec(url, drop)
	for range 2 {
		progress, err := store.OpenIndex(t.Context(), tag)
		require.NoError(t, err)
		assert.Zero(t, progress, "it may have missed changes")
	}
	buildTag(t, store)

	server.Exec(url, "SET session_replication_role = replica; DELETE FROM grain_state")
	entries, err := store.Entries(t.Context(), driver.IndexQuery{IndexID: tag, End: "z", Limit: 9})
	require.NoError(t, err)
	assert.Len(t, entries, 1, "an entry without a row must not shorten the page")

	server.Exec(url, "DROP FUNCTION grain_index_watch, grain_index_attach, grain_index_wait CASCADE")
	_, err = store.OpenIndex(t.Context(), tag)
	require.ErrorIs(t, err, state.ErrRefused)
	require.ErrorContains(t, err, "partial restore")
	server.Exec(url, "DROP TABLE grain_index, grain_index_entry, grain_index_stale")
	server.Exec(url, storetest.SchemaFile(t, "state_indexes.sql"))
	_, err = store.OpenIndex(t.Context(), tag)
	require.NoError(t, err)
	server.Exec(url, "TRUNCATE grain_state, grain_index_entry")
}

// A transaction can't delete the entries that were added after its snapshot.
func indexAndSnapshot(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	store, run := openTag(t, url), session(t, url)
	server.Exec(url, "DELETE FROM grain_index WHERE kind = ''") // as after a dump of only the schema
	require.NoError(t, run("BEGIN ISOLATION LEVEL REPEATABLE READ; SAVEPOINT s; SELECT 1"))
	require.ErrorContains(t, run("DELETE FROM grain_state"), "READ COMMITTED")
	require.NoError(t, run("ROLLBACK TO s"))
	ada := []driver.Reindexed{{Identity: "ada", Version: 1, Keys: []string{"k"}}}
	require.NoError(t, store.Reindex(t.Context(), tag, ada, driver.IndexProgress{}))
	require.NoError(t, run("UPDATE grain_state SET state = NULL, version = 2, taken = 2; COMMIT"))
	stale, err := store.Stale(t.Context(), tag, "", 10)
	require.NoError(t, err)
	assert.Equal(t, []string{"ada"}, stale)
}

// Saves queue behind a request for a lock, so an index must not make one while a long transaction is open.
func indexBehindTransaction(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	store, edit, writer := open(t, url), session(t, url), session(t, url)
	for _, name := range []string{"first", "second"} {
		require.NoError(t, edit("BEGIN; UPDATE grain_state SET version = version + 1"))
		failed := make(chan error, 1)
		go func() {
			_, err := store.OpenIndex(t.Context(), driver.IndexID{Kind: "account", Name: name})
			failed <- err
		}()
		for len(failed) == 0 {
			require.NoError(t, writer("BEGIN; LOCK grain_state IN ROW EXCLUSIVE MODE NOWAIT; SELECT pg_sleep(0.01); COMMIT"), name)
		}
		require.ErrorContains(t, <-failed, "an open transaction is using grain_state")
		require.NoError(t, edit("COMMIT"))
		_, err := store.OpenIndex(t.Context(), driver.IndexID{Kind: "account", Name: name})
		require.NoError(t, err)
	}
}

// An abortCounter counts the transactions that fail, and those of them that include the kind "other".
type abortCounter struct{ all, shared atomic.Int64 }

type sharedKey struct{}

func (*abortCounter) TraceQueryStart(ctx context.Context, _ *pgx.Conn, _ pgx.TraceQueryStartData) context.Context {
	return ctx
}

func (*abortCounter) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}

func (*abortCounter) TraceBatchStart(ctx context.Context, _ *pgx.Conn, data pgx.TraceBatchStartData) context.Context {
	return context.WithValue(ctx, sharedKey{}, slices.ContainsFunc(data.Batch.QueuedQueries, func(q *pgx.QueuedQuery) bool {
		return strings.Contains(fmt.Sprint(q.Arguments), "other")
	}))
}

func (*abortCounter) TraceBatchQuery(context.Context, *pgx.Conn, pgx.TraceBatchQueryData) {}

func (c *abortCounter) TraceBatchEnd(ctx context.Context, _ *pgx.Conn, data pgx.TraceBatchEndData) {
	if data.Err != nil {
		if c.all.Add(1); ctx.Value(sharedKey{}).(bool) {
			c.shared.Add(1)
		}
	}
}

func raceForKey(t *testing.T, server *postgrestest.Server) {
	config, err := pgxpool.ParseConfig(server.URL())
	require.NoError(t, err)
	var aborts abortCounter
	config.ConnConfig.Tracer = &aborts
	store := openPool(t, config)
	_, err = store.OpenIndex(t.Context(), tag)
	require.NoError(t, err)

	const keys, rivals = 10, 400
	var lost atomic.Int64
	var all sync.WaitGroup
	start := make(chan struct{})
	for i := range 2 * rivals {
		c := change(0, `1`)
		if c.ID.Identity = fmt.Sprint(i); i%2 == 0 {
			key := []string{fmt.Sprint(i / 2 % keys)}
			c.Indexes = []driver.IndexKeys{{Name: tag.Name, Keys: key, Claimed: key}}
		} else {
			c.ID.Kind = "other"
		}
		all.Go(func() {
			<-start
			if err := store.Save(t.Context(), c); errors.Is(err, state.ErrDuplicate) && c.Indexes != nil {
				lost.Add(1)
			} else {
				assert.NoError(t, err)
			}
		})
	}
	close(start)
	all.Wait()
	assert.EqualValues(t, rivals-keys, lost.Load())
	assert.Zero(t, aborts.shared.Load(), "a lost claim must not abort the saves of another kind")
	assert.Less(t, aborts.all.Load(), int64(rivals/2), "the losers must be found together")
}
