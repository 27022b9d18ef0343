package released_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// This file covers the running schedules of a kind with state.Keep. Release v0.16.0 stored only their reminders, without a
// record of the last call, and retried a failed call through the reminder instead of the outbox.

const meterInterval = 72 * time.Hour

// meters are the grains with such a schedule. In the dumps, the first call of "read" has succeeded, and that of "unread" has failed.
var meters = []string{"read", "unread"}

func startMeters(t *testing.T, store state.Store, failingMeter string) *jobs {
	t.Helper()
	j := &jobs{t: t, store: store, kind: "meter", work: failing(failingMeter, time.Hour), keeps: true}
	return j.start(1)
}

func scheduleMeters(j *jobs) {
	for _, name := range meters {
		j.do(name, func(ctx grain.Context) error {
			self := grain.NewClient(ctx.Cluster(), j.kind, name)
			return grain.Schedule(ctx, self, grain.Method{Name: "Other"}, wrapperspb.String(name), march(22, 12), meterInterval)
		})
	}
}

func writeIntervals(t *testing.T, store state.Store) {
	t.Helper()
	testkit.Advance(time.Until(march(22, 12)) - 10*time.Second)
	j := startMeters(t, store, "unread")
	defer j.nodes.Close()
	scheduleMeters(j)
	testkit.Advance(20 * time.Second)
	require.Subset(t, j.begun(), meters)
}

// checkIntervals verifies that the failed call is made up for, and that setting the schedules again repeats no call.
func checkIntervals(t *testing.T, open opener) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		store := open(t)
		testkit.Advance(time.Until(march(24, 15)))
		j := startMeters(t, store, "")
		defer j.nodes.Close()
		scheduleMeters(j)
		testkit.Advance(10 * time.Second)
		assert.Equal(t, []string{"unread"}, j.begun())

		j.nodes.Skip(time.Until(march(25, 12)) - 10*time.Second)
		testkit.Advance(20 * time.Second)
		assert.ElementsMatch(t, []string{"unread", "read", "unread"}, j.begun())
		for _, name := range meters {
			assert.Len(t, j.done(name), 2, "calls of %q, with those in the dump", name)
		}
	})
}
