package sqlite

import (
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// A trigger's exception refuses its own change, and no other in the batch.
func TestStore_RaisingTrigger(t *testing.T) {
	s, err := Open(t.Context(), filepath.Join(t.TempDir(), "shop.db"))
	require.NoError(t, err)
	defer s.Close()
	_, err = s.writer.db.ExecContext(t.Context(), `CREATE TRIGGER veto AFTER INSERT ON grain_state BEGIN SELECT CASE NEW.identity
		WHEN 'abort' THEN RAISE(ABORT, 'no') WHEN 'fail' THEN RAISE(FAIL, 'no') WHEN 'rollback' THEN RAISE(ROLLBACK, 'no') END; END`)
	require.NoError(t, err)

	var saves sync.WaitGroup
	for name, want := range map[string]error{
		"abort": driver.ErrRefused, "fail": driver.ErrRefused, "rollback": driver.ErrRefused, "ada": nil, "bob": nil,
	} {
		saves.Go(func() {
			id := cluster.Identity{Kind: "account", Identity: name}
			err := s.Save(t.Context(), &driver.Change{ID: id, Writer: 1, Version: 1, State: driver.Value{Type: 1, JSON: []byte(`1`)}})
			assert.ErrorIs(t, err, want, name)

			r, err := s.Load(t.Context(), id, actor.Token{})
			assert.NoError(t, err)
			assert.Equal(t, want == nil, r.Version == 1, "%s is stored", name)
		})
	}
	saves.Wait()
}
