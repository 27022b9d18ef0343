package service

import (
	"io"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
)

func TestDatabaseProvider(t *testing.T) {
	t.Chdir(t.TempDir())
	c, err := parseWith(nil, nil, nil, io.Discard)
	require.NoError(t, err)
	closeStore, err := c.openStore(t.Context(), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer closeStore()
	config, err := c.clusterConfig(t.Context())
	require.NoError(t, err)
	assert.IsType(t, c.provider.database, config.Provider)
	assert.IsType(t, partition.New(), config.Lookup)

	c, err = parseWith(nil, []string{"-provider", "consul"}, nil, io.Discard)
	require.NoError(t, err)
	config, err = c.clusterConfig(t.Context())
	require.NoError(t, err)
	assert.IsType(t, consul.New(), config.Provider)

	c, err = parseWith(nil, []string{"-provider=database", "-store=:memory:", "-seeds=127.0.0.1:1"}, nil, io.Discard)
	require.NoError(t, err)
	_, err = c.clusterConfig(t.Context())
	require.ErrorContains(t, err, "-provider database requires -store")
	require.ErrorContains(t, err, "-seeds does not apply to -provider database")
}
