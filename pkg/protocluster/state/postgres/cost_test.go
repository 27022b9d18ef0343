package postgres_test

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
)

// The plans must be good whenever the tables were last analyzed.
func TestCost(t *testing.T) {
	if !soak.Long() {
		t.Skip("fills eight large databases")
	}
	server := postgrestest.Start(t, "fsync = off", "autovacuum = off", "shared_preload_libraries = 'pg_stat_statements'")
	const analyze = "ANALYZE grain_state, grain_event, grain_reminder, grain_schedule, grain_outbox, grain_reply, grain_hold"
	for _, analyzed := range []string{"never", "when empty", "when small", "when large"} {
		for form, open := range forms() {
			t.Run(analyzed+" with "+form, func(t *testing.T) {
				storetest.TestCost(t, func(t *testing.T) storetest.Database {
					url := server.URL()
					store := open(t, url+" pool_max_conns=1")
					conn, err := pgx.Connect(t.Context(), url)
					require.NoError(t, err)
					exec := func(statements string) {
						_, err := conn.PgConn().Exec(context.WithoutCancel(t.Context()), statements).ReadAll()
						require.NoError(t, err)
					}
					t.Cleanup(func() {
						exec("DROP TABLE IF EXISTS grain_index_entry, grain_state, grain_event, grain_reminder, grain_outbox, grain_reply")
						_ = conn.Close(context.Background())
					})
					if exec("CREATE EXTENSION IF NOT EXISTS pg_stat_statements SCHEMA public"); analyzed == "when empty" {
						exec("VACUUM " + analyze)
					}
					return storetest.Database{Store: store, Exec: exec, Series: "generate_series(%d, %d) n", Key: `'\x01'`,
						Grown: func(first bool) {
							if analyzed == "when small" && first || analyzed == "when large" {
								exec(analyze + "; DO $$ BEGIN ANALYZE grain_index_entry; EXCEPTION WHEN undefined_table THEN END $$")
							}
						},
						Pages: func() (n int) {
							require.NoError(t, conn.QueryRow(t.Context(), `SELECT coalesce(sum(shared_blks_hit + shared_blks_read), 0)::bigint
							FROM public.pg_stat_statements`).Scan(&n))
							exec("SELECT public.pg_stat_statements_reset()")
							return n
						},
					}
				})
			})
		}
	}
}
