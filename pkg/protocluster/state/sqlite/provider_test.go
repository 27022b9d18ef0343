package sqlite_test

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/sqlite"
)

// Package viewstore runs the conformance suite and tests whole clusters.

func TestProvider_WithoutMigration(t *testing.T) {
	path := filepath.Join(t.TempDir(), "shop.db")
	open(t, path) // creates only the tables for state
	s, err := sqlite.Open(t.Context(), path, sqlite.WithoutMigration())
	require.NoError(t, err)
	defer s.Close()
	_, err = s.Provider(t.Context())
	require.ErrorContains(t, err, "apply membership.sql")
	file, err := os.ReadFile("schema/membership.sql")
	require.NoError(t, err)
	exec(t, path, string(file))
	_, err = storetest.OpenView(t, s).Write(t.Context(), []byte("view"), 0)
	require.NoError(t, err)
}

func TestProvider_LockedFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "shop.db")
		view := storetest.OpenView(t, open(t, path))
		db, err := sql.Open("sqlite", "file:"+path+"?_txlock=immediate")
		require.NoError(t, err)
		defer db.Close()
		tx, err := db.BeginTx(t.Context(), nil)
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		_, err = view.Write(ctx, []byte("view"), 0)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		_, err = view.Read(t.Context())
		require.NoError(t, err, "reads need no lock")
		require.NoError(t, tx.Rollback())
		_, err = view.Write(t.Context(), []byte("view"), 0)
		require.NoError(t, err)
	})
}

// The view is written between two batches, although more saves are always waiting.
func TestProvider_OverloadedStore(t *testing.T) {
	s := open(t, filepath.Join(t.TempDir(), "shop.db"))
	view := storetest.OpenView(t, s)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	var saving sync.WaitGroup
	defer saving.Wait()
	defer cancel()
	for i := range 1000 {
		saving.Go(func() {
			for from := uint64(0); ctx.Err() == nil; from++ {
				c := change(from, "1")
				c.ID.Identity = fmt.Sprint(i)
				_ = s.Save(ctx, c) // a stale save takes the lock too
			}
		})
	}
	var version uint64
	for range 10 {
		var err error
		version, err = view.Write(ctx, []byte("view"), version)
		require.NoError(t, err)
	}
}

func TestProvider_ExpiredJoinRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "shop.db")
		view := storetest.OpenView(t, open(t, path))
		exec(t, path, "INSERT INTO grain_join VALUES ('shop', 'killed', 1, 'request', '2000-01-01 00:00:20.000')")
		record, err := view.Read(t.Context())
		require.NoError(t, err)
		assert.Len(t, record.Joiners, 1)
		begin := time.Now()
		require.NoError(t, view.Wait(t.Context(), record))
		assert.Equal(t, 20*time.Second, time.Since(begin))
		record, err = view.Read(t.Context())
		require.NoError(t, err)
		assert.Empty(t, record.Joiners)
		require.NoError(t, view.Announce(t.Context(), "next", nil))
		exec(t, path, "INSERT INTO grain_join VALUES ('shop', 'killed', 1, '', '')") // fails unless the row was deleted
	})
}
