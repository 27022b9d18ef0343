package released_test

import (
	"database/sql"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// This file covers a service's own tables, which releases have stored since v0.7.0.

var placed = time.Date(2000, 3, 4, 5, 6, 7, 8000, time.FixedZone("", 3600))

func writeTables(t *testing.T, store state.Store) {
	t.Helper()
	db := service.DB(store)
	_, err := db.ExecContext(t.Context(), "CREATE TABLE orders (buyer text PRIMARY KEY, placed timestamptz, shipped timestamptz)")
	require.NoError(t, err)
	_, err = db.ExecContext(t.Context(), "INSERT INTO orders VALUES ($1, $2, NULL)", identity, placed)
	require.NoError(t, err)
}

func checkTables(t *testing.T, store state.Store) {
	t.Helper()
	var buyer string
	var at time.Time
	var shipped sql.NullTime
	row := service.DB(store).QueryRowContext(t.Context(), "DELETE FROM orders WHERE placed = $1 RETURNING *", placed)
	require.NoError(t, row.Scan(&buyer, &at, &shipped))
	assert.Equal(t, identity, buyer)
	assert.Equal(t, placed.UTC(), at.UTC())
	assert.False(t, shipped.Valid)
}
