//go:build integration

package postgres_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
)

// A trigger that ignores cancellation stands in for the disk, and another database for the server's successor.
func TestStalledDisk(t *testing.T) {
	t.Parallel()
	const poolSize = 4
	server := postgrestest.Start(t, "fsync = off")
	url, _, _ := strings.Cut(server.URL(), " search_path=")
	server.Exec(url, "CREATE DATABASE successor")
	require.NoError(t, open(t, url+" dbname=successor").Close())
	config := poolConfig(t, fmt.Sprint(url, " application_name=member pool_max_conns=", poolSize))
	var failedOver atomic.Bool
	config.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error {
		if failedOver.Load() {
			c.Database = "successor"
		}
		return nil
	}
	s := openPool(t, config)
	view := storetest.OpenView(t, s)
	server.Exec(url, `CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			FOR i IN 1..90 LOOP BEGIN PERFORM pg_sleep(1); EXCEPTION WHEN query_canceled THEN END; END LOOP; RETURN NULL; END $$;
		CREATE CONSTRAINT TRIGGER stall AFTER INSERT ON grain_state INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION stall();
		CREATE CONSTRAINT TRIGGER stall AFTER INSERT ON grain_join INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION stall()`)

	stalled, cancel := context.WithTimeout(t.Context(), 27*time.Second)
	defer cancel()
	var callers sync.WaitGroup
	keepCalling := func(name string, call func(ctx context.Context, identity string) error) {
		callers.Go(func() {
			for i := 0; background.Sleep(stalled, 100*time.Millisecond); i++ {
				ctx, cancel := context.WithTimeout(stalled, 2*time.Second)
				assert.Error(t, call(ctx, fmt.Sprint(name, i)))
				cancel()
			}
		})
	}
	for _, name := range []string{"a", "b", "c"} {
		keepCalling(name, func(ctx context.Context, identity string) error { return s.Save(ctx, withEvent(identity, 0, `1`)) })
	}
	keepCalling("node", func(ctx context.Context, id string) error { return view.Announce(ctx, id, nil) })
	callers.Wait()

	admin, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	defer admin.Close(t.Context())
	var sessions int
	require.NoError(t, admin.QueryRow(t.Context(), "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'member'").Scan(&sessions))
	assert.LessOrEqual(t, sessions, 2*(poolSize+1))
	require.ErrorContains(t, s.Save(t.Context(), change(0, `1`)), "check its disk")
	require.NoError(t, errOf(s.Identities(t.Context(), ada.Kind, "", "", 1)), "queries don't need the disk")
	require.NoError(t, errOf(view.Read(t.Context())), "neither does the view")

	failedOver.Store(true)
	began := time.Now()
	eventually(t, func() error { return s.Save(t.Context(), change(0, `1`)) })
	assert.Less(t, time.Since(began), 10*time.Second)
}

// A member that is killed while its commit waits for a standby leaves its session behind.
func TestOrphansAreNoStall(t *testing.T) {
	t.Parallel()
	server := postgrestest.Start(t, "fsync = off")
	url := server.URL()
	s := open(t, url+" synchronous_commit=local pool_max_conns=1 application_name=member")
	server.Set("synchronous_standby_names", "missing")
	var orphans sync.WaitGroup
	defer orphans.Wait()
	defer server.Set("synchronous_standby_names", "")
	for range 4 {
		exec := session(t, url)
		orphans.Go(func() { assert.NoError(t, exec("/* protocluster */ SELECT pg_logical_emit_message(true, '', '')")) })
	}
	server.Exec(url, "SELECT pg_sleep(4.5)")
	server.Exec(url, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'member'")
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	require.Error(t, errOf(s.Feed(canceled, ada.Kind, 0, 1))) // makes the store check the server
	eventually(t, func() error { return s.Save(t.Context(), change(0, `1`)) })
}
