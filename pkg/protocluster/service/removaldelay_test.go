package service

import (
	"flag"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRemovalDelay_ReachesTheCluster(t *testing.T) {
	for want, args := range map[time.Duration][]string{0: nil, 2 * time.Second: {"-removal-delay=2s"}} {
		c, err := parse(args, environment(nil), io.Discard)
		require.NoError(t, err)
		config, err := c.clusterConfig(t.Context())
		require.NoError(t, err)
		assert.Equal(t, want, config.RemovalDelay)
	}
}

func TestRemovalDelay_ProgramKeepsItsOwnFlag(t *testing.T) {
	var own time.Duration
	p := testProgram([]string{"-removal-delay=24h"}, environment(nil), io.Discard)
	p.Flags = append(p.Flags, func(f *flag.FlagSet) { f.DurationVar(&own, "removal-delay", 0, "") })

	c, err := parseConfig(p)
	require.NoError(t, err)
	assert.Equal(t, 24*time.Hour, own)
	assert.Zero(t, c.removalDelay)
}
