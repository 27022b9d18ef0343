package postgres_test

import (
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A trigger's exception refuses its own change, and no other in the batch, unless its code describes the server.
func raisingTrigger(t *testing.T, server *postgrestest.Server) {
	url := server.URL()
	s := open(t, url)
	server.Exec(url, `CREATE FUNCTION veto() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			CASE NEW.identity
			WHEN 'plain' THEN RAISE 'no';
			WHEN 'own code' THEN RAISE 'no' USING ERRCODE = 'U0001';
			WHEN 'assertion' THEN ASSERT false;
			WHEN 'maintenance' THEN RAISE read_only_sql_transaction;
			ELSE NULL;
			END CASE;
			RETURN NEW;
		END $$;
		CREATE TRIGGER veto BEFORE UPDATE ON grain_state FOR EACH ROW EXECUTE FUNCTION veto()`)

	var saves sync.WaitGroup
	for name, want := range map[string]error{
		"plain": state.ErrRefused, "own code": state.ErrRefused, "assertion": state.ErrRefused, "ada": nil,
	} {
		saves.Go(func() { assert.ErrorIs(t, s.Save(t.Context(), withEvent(name, 0, `1`)), want, name) })
	}
	saves.Wait()
	requireOutage(t, s.Save(t.Context(), withEvent("maintenance", 0, `1`)))
	require.NoError(t, s.Save(t.Context(), withEvent("ada", 1, `2`)))
}

func TestSlowTrigger_StallsNoOtherGrain(t *testing.T) {
	if !soak.Long() {
		t.Skip("it waits for timeouts")
	}
	const slow, others, messages = 2, 22, 30
	server := postgrestest.Start(t, "fsync = off")
	url := server.URL()
	s := open(t, url)
	server.Exec(url, `CREATE FUNCTION delay() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(5); RETURN NEW; END $$;
		CREATE TRIGGER delay BEFORE UPDATE OF version ON grain_state FOR EACH ROW WHEN (NEW.identity IN ('0', '1')) EXECUTE FUNCTION delay()`)
	count := actor.PropsFromFunc(func(ctx actor.Context) {
		if n, ok := ctx.Message().(int); ok {
			*state.Of[int](ctx) += n
		}
	})
	c := testkit.NewCluster(t, 1, testkit.WithClusterLogger(slog.New(slog.DiscardHandler)),
		testkit.WithKinds(cluster.NewKind("counter", count, state.Keep(s, state.Type[int]{}))))
	defer c.Close()
	defer server.Exec(url, `CREATE OR REPLACE FUNCTION delay() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$`)

	for range messages {
		for i := range slow + others {
			require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, cluster.Identity{Kind: "counter", Identity: fmt.Sprint(i)}, 1))
		}
	}
	reader, began := connect(t, url), time.Now()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		var done int
		require.NoError(c, reader.QueryRow(t.Context(), "SELECT count(*) FROM grain_state WHERE state::text = $1", fmt.Sprint(messages)).Scan(&done))
		assert.Equal(c, others, done)
	}, 30*time.Second, 100*time.Millisecond)
	t.Logf("the others were done after %v", time.Since(began))
}
