package postgres_test

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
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
