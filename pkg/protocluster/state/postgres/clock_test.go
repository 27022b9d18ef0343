package postgres_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

func TestServerTime_ReachesTheLibraryThroughAWrapper(t *testing.T) {
	store, err := postgres.Open(t.Context(), postgrestest.Start(t, "fsync = off").URL())
	require.NoError(t, err)
	defer store.Close()

	before := time.Now()
	shown, err := storeclient.NewBackend(struct{ driver.Store }{store}).Time(t.Context())
	require.NoError(t, err)
	assert.WithinRange(t, shown, before.Add(-time.Second), time.Now().Add(time.Second))
}
