package service

import (
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestStreamLimit_FollowsTheFlagsAndTheOpenFiles(t *testing.T) {
	for _, row := range []struct {
		args  []string
		files int64
		want  uint32
	}{
		{nil, 1 << 20, 12_000},
		{nil, 16_384, 10_240},
		{nil, 1024, 576},
		{[]string{"-gateway-max-calls=0"}, 1 << 20, 0},
		{[]string{"-gateway-max-calls=2048"}, 1 << 20, 0},
		{[]string{"-gateway-max-calls=10", "-gateway-max-streams=20"}, 1 << 20, 20},
	} {
		c, err := parse(row.args, environment(nil), io.Discard)
		require.NoError(t, err)
		c.completeLimits(row.files)
		assert.Equal(t, row.want, c.gateway.pool.fit(c.gateway.limits()).MaxStreams, "%+v", row)
	}
}
