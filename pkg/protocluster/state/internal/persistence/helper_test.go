package persistence_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// scaled returns the size of a test's workload, which is larger in the soak.
func scaled(short, long int) int {
	if !soak.Long() {
		return short
	}
	return long
}

func wantEmptyOutbox(t *testing.T, store *memory.Store) {
	t.Helper()
	backlog, err := store.Backlog(t.Context(), time.Now().AddDate(1, 0, 0), cluster.Identity{}, 10)
	require.NoError(t, err)
	parked, err := store.Parked(t.Context(), 10)
	require.NoError(t, err)
	require.Empty(t, append(backlog, parked...))
}
