package released_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storetest"
)

// checkView verifies that a release's database can take the tables for membership.
func checkView(t *testing.T, store state.Store) {
	t.Helper()
	_, err := storetest.OpenView(t, store.(storetest.ViewHolder)).Write(t.Context(), []byte("view"), 0)
	require.NoError(t, err)
}
