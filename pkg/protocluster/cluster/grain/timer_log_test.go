package grain_test

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A crackedBell fails at every tick.
type crackedBell struct{ countingBell }

func (*crackedBell) OnStart(ctx grain.Context) error {
	_, err := grain.Every(ctx, time.Second, func(grain.Context) error { return errors.New("the bell is cracked") })
	return err
}

func TestEvery_LogsFailedTicksOncePerKindAndInterval(t *testing.T) {
	var log strings.Builder
	bells := shoppb.NewBellKind(func() shoppb.BellGrain { return new(crackedBell) })
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for i := range 20 {
			require.NoError(t, shoppb.NewBellGrainClient(c.Node(0).Cluster, fmt.Sprint(i)).SendRing(t.Context(), nil))
		}
		testkit.Advance(25 * time.Second)
	}, testkit.WithKinds(bells), testkit.WithClusterLogger(slog.New(slog.NewTextHandler(&log, nil))))

	assert.Equal(t, 3, strings.Count(log.String(), "the bell is cracked"))
}
