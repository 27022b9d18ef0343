package postgres_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// However many rows are locked, only the first one is waited for, and a batch without any takes one transaction.
func costOfLock(t *testing.T, server *postgrestest.Server) {
	const rows = 6
	url := server.URL()
	synctest.Test(t, func(t *testing.T) {
		s := openThrough(t, url, new(bottleneck))
		save := func(name string, from uint64) error { return s.Save(t.Context(), withEvent(name, from, `1`)) }
		claim := func(name string) error {
			_, err := s.Load(t.Context(), cluster.Identity{Kind: ada.Kind, Identity: name}, actor.Token{Epoch: 1})
			return err
		}
		transactions := func() int64 { return s.Pool().Stat().AcquireCount() }
		for i := range rows {
			require.NoError(t, save(fmt.Sprint("locked", i), 0))
		}

		lock(t, url, "grain_state")
		for i := range rows {
			locked := fmt.Sprint("locked", i)
			began := time.Now()
			if i%2 == 0 {
				require.ErrorIs(t, save(locked, 1), wire.ErrRowLocked)
			} else {
				require.ErrorIs(t, claim(locked), wire.ErrRowLocked)
			}
			assert.Equal(t, i == 0, time.Since(began) >= 500*time.Millisecond, "whether the call for %s has waited", locked)

			before := transactions()
			require.NoError(t, claim(fmt.Sprint("free", i)))
			require.NoError(t, save(fmt.Sprint("free", i), 0))
			assert.EqualValues(t, 2, transactions()-before, "a load and a save beside %d locked rows", i+1)

			if i > 0 { // the search for abandoned sessions is not due again
				before = transactions()
				require.ErrorIs(t, save(locked, 1), wire.ErrRowLocked)
				assert.EqualValues(t, 1, transactions()-before, "a retry only probes")
			}
		}
	})
}
