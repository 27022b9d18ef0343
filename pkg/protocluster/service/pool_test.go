package service

import (
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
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

func TestPool_KeepsHalfForTheAPI(t *testing.T) {
	p := newPool(gateway.Limits{}, 2, 8) // six places
	var taken []bool
	for _, grpc := range []bool{true, true, true, true, false, false, false, false} {
		taken = append(taken, p.take(grpc))
	}
	assert.Equal(t, []bool{true, true, true, false, true, true, true, false}, taken)
}
