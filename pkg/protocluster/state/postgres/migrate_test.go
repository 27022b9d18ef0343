package postgres_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

const dropTraces = "ALTER TABLE grain_outbox DROP COLUMN traceparent"

func TestMigration(t *testing.T) {
	server := postgrestest.Start(t, "fsync = off")
	for name, test := range map[string]func(*testing.T, *postgrestest.Server){
		"missing files": missingFiles, "an older database": olderDatabase, "a read-only server": readOnlyMigration,
		"a role that is not the owner": migrationWithoutOwnership, "behind a transaction": migrationBehindTransaction,
		"privileges on columns": migrationWithColumnGrants, "a large outbox": largeOutbox, "an invalid index": invalidIndex,
		"as another role": migrationAsAnotherRole, "while psql applies the file": migrationBehindAdministrator,
	} {
		t.Run(name, func(t *testing.T) { test(t, server) })
	}
}

func bare(t *testing.T, server *postgrestest.Server, url string) storetest.Bare {
	t.Helper()
	return storetest.Bare{
		Exec: func(statements string) {
			server.Exec(url, strings.ReplaceAll(statements, "INDEX CONCURRENTLY", "INDEX"))
		},
		Open: func(migrate bool) driver.Store {
			if migrate {
				return open(t, url)
			}
			s, err := postgres.Open(t.Context(), url, postgres.WithoutMigration())
			require.NoError(t, err)
			t.Cleanup(func() { _ = s.Close() })
			return s
		},
	}
}

func missingFiles(t *testing.T, server *postgrestest.Server) {
	storetest.TestMissingFiles(t, bare(t, server, server.URL()))
}

func olderDatabase(t *testing.T, server *postgrestest.Server) {
	for i, name := range storetest.RequiredFiles(t) {
		t.Run("after "+name, func(t *testing.T) { storetest.TestMigration(t, bare(t, server, server.URL()), i+1) })
	}
}

func readOnlyMigration(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	server.Exec(url, storetest.SchemaFile(t, "1.sql"))
	replica := open(t, url+" default_transaction_read_only=on")
	require.ErrorContains(t, replica.Check(), "could not apply effects.sql: ERROR: cannot execute CREATE TABLE in a read-only transaction")

	require.NoError(t, open(t, url).Save(t.Context(), change(0, `1`)))
	r, err := replica.Load(t.Context(), ada, actor.Token{})
	require.NoError(t, err)
	assert.Equal(t, "1", string(r.State.JSON))
	require.NoError(t, open(t, url+" default_transaction_read_only=on").Check())
}

func migrationWithoutOwnership(t *testing.T, server *postgrestest.Server) {
	owner, user := restricted(t, server, "TRUNCATE ON grain_outbox")
	server.Exec(owner, dropTraces)
	require.ErrorContains(t, open(t, user).Check(), "could not apply traces.sql: ERROR: permission denied to set role")
	server.Exec(owner, storetest.SchemaFile(t, "traces.sql"))
	s := open(t, user)
	require.NoError(t, s.Check())
	storetest.TestTraceParent(t, s)
}

// Saves would wait behind a migration that waits for a long transaction.
func migrationBehindTransaction(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	for _, name := range []string{"1.sql", "effects.sql", "work.sql"} {
		server.Exec(url, storetest.SchemaFile(t, name))
	}
	run := session(t, url)
	require.NoError(t, run("BEGIN; UPDATE grain_state SET version = version + 1"))
	require.ErrorContains(t, open(t, url).Check(), "could not apply state_indexes.sql: ERROR: an open transaction is using grain_state")
	require.NoError(t, run("COMMIT; BEGIN; SELECT FROM grain_state, grain_outbox")) // as pg_dump does
	require.ErrorContains(t, open(t, url).Check(), "could not apply traces.sql: ERROR: canceling statement due to lock timeout")
	require.NoError(t, run("COMMIT"))
	require.NoError(t, open(t, url).Check())
}

// The new column would keep the role's running members from reading inboxes.
func migrationWithColumnGrants(t *testing.T, server *postgrestest.Server) {
	owner, user := restricted(t, server, "SELECT ON grain_outbox")
	_, role, _ := strings.Cut(user, " user=Shop-")
	server.Exec(owner, dropTraces+`; GRANT SELECT (id, payload) ON grain_outbox TO "Shop-`+role+`"`)
	require.ErrorContains(t, open(t, owner).Check(), "could not apply traces.sql: a role has privileges on single columns")
	server.Exec(owner, storetest.SchemaFile(t, "traces.sql"))
	require.NoError(t, open(t, owner).Check())
	require.ErrorContains(t, open(t, user).Check(), "GRANT SELECT ON ")
}

func largeOutbox(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	server.Exec(url, storetest.SchemaFile(t, "1.sql")+storetest.SchemaFile(t, "effects.sql")+
		`ALTER TABLE grain_outbox ALTER payload SET STORAGE PLAIN;
		INSERT INTO grain_outbox (id, from_kind, from_identity, kind, identity, method, type, payload, due, delayed, attempts, error)
		SELECT n, '', '', '', '', '', '', repeat('x', 5000)::bytea, now(), false, 0, '' FROM generate_series(1, 5000) n`)
	require.ErrorContains(t, open(t, url).Check(), "apply indexes.sql, senders.sql, failing.sql from")
	for _, name := range []string{"indexes.sql", "senders.sql", "failing.sql"} {
		require.ErrorContains(t, open(t, url).Check(), "could not apply "+name+": the outbox is so large")
		for statement := range strings.Lines(storetest.SchemaFile(t, name)) {
			server.Exec(url, statement)
		}
	}
	require.NoError(t, open(t, url).Check())
}

func invalidIndex(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	require.NoError(t, open(t, url).Check())
	server.Exec(url, "UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'grain_outbox_timed'::regclass")
	require.ErrorContains(t, open(t, url).Check(), "could not apply indexes.sql: the index grain_outbox_timed is still being built")
	require.ErrorContains(t, bare(t, server, url).Open(false).Check(), "it must be dropped first")
	server.Exec(url, "DROP INDEX grain_outbox_timed")
	require.NoError(t, open(t, url).Check())
}

// If the first role to open the store owned the new tables, the members could not use them.
func migrationAsAnotherRole(t *testing.T, server *postgrestest.Server) {
	admin := server.URL()
	_, schema, _ := strings.Cut(admin, "search_path=")
	server.Exec(admin, strings.ReplaceAll(`CREATE ROLE "Owner-$s" LOGIN; CREATE ROLE "Other-$s" LOGIN;
		GRANT ALL ON SCHEMA $s TO "Owner-$s", "Other-$s"`, "$s", schema))
	owner, other := admin+" user=Owner-"+schema, admin+" user=Other-"+schema
	server.Exec(owner, storetest.SchemaFile(t, "1.sql")+"GRANT SELECT ON grain_schema TO PUBLIC")

	require.ErrorContains(t, open(t, other).Check(), "could not apply effects.sql")
	require.NoError(t, open(t, admin).Check())
	s := open(t, owner)
	require.NoError(t, s.Check())
	_, err := s.OpenIndex(t.Context(), tag)
	require.NoError(t, err)
}

func migrationBehindAdministrator(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	server.Exec(url, storetest.SchemaFile(t, "1.sql"))
	run := session(t, url)
	require.NoError(t, run("BEGIN;"+storetest.SchemaFile(t, "effects.sql")))
	committed := make(chan error, 1)
	go func() {
		committed <- run(`DO $$ BEGIN
			WHILE NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted) LOOP PERFORM pg_sleep(0.01); END LOOP; END $$; COMMIT`)
	}()
	require.NoError(t, open(t, url).Check())
	require.NoError(t, <-committed)
}

// Without ON_ERROR_STOP, psql reports success after an error. A transaction cannot build an index concurrently.
func TestSchema_CommandsStopAtAnError(t *testing.T) {
	for _, name := range append(storetest.RequiredFiles(t), "membership.sql", "positions.sql") {
		want := "psql -v ON_ERROR_STOP=1 -1 -f " + name
		if strings.Contains(storetest.SchemaFile(t, name), "CONCURRENTLY") {
			want = "psql -v ON_ERROR_STOP=1 -f " + name
		}
		assert.Equal(t, want, storetest.SchemaCommand(t, name))
	}
}
