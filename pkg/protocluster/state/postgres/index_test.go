package postgres_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

var tag = state.IndexID{Kind: "account", Name: "tag"}

func indexUnderLoad(t *testing.T, server *postgrestest.Server) {
	for _, level := range []string{"read committed", "repeatable read"} {
		storetest.TestIndexUnderLoad(t, open(t, server.URL()+" default_transaction_isolation='"+level+"'"))
	}
}

func indexAfterEdits(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	storetest.TestIndexAfterEdits(t, open(t, url), func(statements string) { server.Exec(url, statements) }, "TRUNCATE grain_state")
}

// A transaction that began before an index was created must not commit without marking its identity.
func indexAndEarlierTransaction(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	store := open(t, url)
	require.NoError(t, store.Save(t.Context(), change(0, `1`)))
	conn, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	defer conn.Close(t.Context())
	run := func(statements string) error {
		_, err := conn.Exec(t.Context(), statements)
		return err
	}
	openIndex := func(name string) error {
		_, err := store.OpenIndex(t.Context(), state.IndexID{Kind: "account", Name: name})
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

func indexWithoutMigration(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	require.NoError(t, open(t, url).Save(t.Context(), change(0, `1`)))
	store, err := postgres.Open(t.Context(), url, postgres.WithoutMigration())
	require.NoError(t, err)
	defer store.Close()
	_, err = store.OpenIndex(t.Context(), tag)
	require.ErrorIs(t, err, state.ErrRefused)
	require.ErrorContains(t, err, "apply state_indexes.sql")

	file, err := os.ReadFile("schema/state_indexes.sql")
	require.NoError(t, err)
	server.Exec(url, string(file))
	_, err = store.OpenIndex(t.Context(), tag)
	require.NoError(t, err)

	// A role from before the index has no privileges on its tables.
	_, schema, _ := strings.Cut(url, "search_path=")
	server.Exec(url, "CREATE ROLE unindexed LOGIN; GRANT USAGE ON SCHEMA "+schema+" TO unindexed;"+
		"GRANT SELECT, INSERT, UPDATE, DELETE ON grain_schema, grain_state, grain_event, grain_reminder, grain_outbox, grain_reply TO unindexed")
	require.NoError(t, open(t, url+" user=unindexed").Save(t.Context(), change(1, `2`)))
	stale, err := store.Stale(t.Context(), tag, "", 10)
	require.NoError(t, err)
	assert.Equal(t, []string{"ada"}, stale)
}
