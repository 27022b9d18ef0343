package room_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/room"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

var (
	atOne = room.Where{Exercise: "9.1", State: room.Working}
	atTwo = room.Where{Exercise: "9.2", State: room.Working}
)

// inRoom runs test in a bubble, with a learner who has already joined a room.
func inRoom(t *testing.T, test func(t *testing.T, r *room.Room, n *network, root string)) {
	t.Helper()
	c, root := workshop(t), t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		r, n := open(t, c), newNetwork()
		defer serve(t, r, n)()
		_, err := n.client().Join(t.Context(), root, word(r), at, "seat 7", atOne)
		require.NoError(t, err)
		test(t, r, n, root)
	})
}

func TestReporter_SendsNothingBeforeJoin(t *testing.T) {
	n := newNetwork()
	reporter := room.NewReporter(t.TempDir(), n.client())
	assert.False(t, reporter.Begin(t.Context()))
	reporter.Report(t.Context(), atOne)
	require.NoError(t, reporter.Close())
	assert.Zero(t, n.dials.Load())
}

func TestReporter_FlushesOnClose(t *testing.T) {
	inRoom(t, func(t *testing.T, r *room.Room, n *network, root string) {
		reporter := room.NewReporter(root, n.client())
		reporter.Report(t.Context(), atOne)
		reporter.Report(t.Context(), atTwo)
		require.NoError(t, reporter.Close())
		assert.Contains(t, page(t, r), "Two 1 working")
	})
}

// A command that has already run longer than the grace period does not wait for an
// unreachable room.
func TestReporter_DoesNotWaitForUnreachableRoom(t *testing.T) {
	inRoom(t, func(t *testing.T, _ *room.Room, n *network, root string) {
		n.goAway()
		for _, tests := range []time.Duration{0, time.Second, 10 * time.Second} {
			reporter := room.NewReporter(root, n.client())
			assert.True(t, reporter.Begin(t.Context()))
			testkit.Advance(tests)
			began := time.Now()
			reporter.Report(t.Context(), atOne)
			assert.Zero(t, time.Since(began))
			require.ErrorIs(t, reporter.Close(), room.ErrNoResponse)
			assert.LessOrEqual(t, time.Since(began), max(0, 300*time.Millisecond-tests))
		}
	})
}

// This simulates a laptop that was asleep or on another network.
func TestReporter_RetriesFailedUpdate(t *testing.T) {
	inRoom(t, func(t *testing.T, r *room.Room, n *network, root string) {
		reporter := room.NewReporter(root, n.client())
		reporter.Report(t.Context(), atOne)
		testkit.Advance(time.Second)
		n.goAway()
		reporter.Report(t.Context(), atTwo)
		testkit.Advance(time.Hour)
		assert.Contains(t, page(t, r), "One 1 working")
		n.away.Store(false)
		testkit.Advance(15 * time.Second)
		assert.Contains(t, page(t, r), "Two 1 working")
		require.NoError(t, reporter.Close())
	})
}

func TestReporter_StopsAfterLeave(t *testing.T) {
	inRoom(t, func(t *testing.T, r *room.Room, n *network, root string) {
		reporter := room.NewReporter(root, n.client())
		reporter.Report(t.Context(), atOne)
		testkit.Advance(time.Second)
		j, err := n.client().Leave(t.Context(), root) // as if from another terminal
		require.NoError(t, err)
		assert.Equal(t, "seat 7", j.Sign)
		reporter.Report(t.Context(), atTwo)
		require.NoError(t, reporter.Close())
		assert.Contains(t, page(t, r), "To join, run")
	})
}

// Leave must not report success while records would still be sent.
func TestLeave_ReportsFailure(t *testing.T) {
	inRoom(t, func(t *testing.T, r *room.Room, n *network, root string) {
		dir := filepath.Join(root, ".workshop")
		require.NoError(t, os.Chmod(dir, 0o500))
		defer func() { _ = os.Chmod(dir, 0o700) }()
		if os.WriteFile(filepath.Join(dir, "probe"), nil, 0o600) == nil {
			t.Skip("this user can write to read-only directories")
		}
		j, err := n.client().Leave(t.Context(), root)
		require.ErrorContains(t, err, "still in the room")
		assert.Nil(t, j)
		assert.Contains(t, page(t, r), "1 in the room")
	})
}

func TestReporter_StopsAfterADay(t *testing.T) {
	inRoom(t, func(t *testing.T, _ *room.Room, n *network, root string) {
		testkit.Advance(room.Day)
		dials := n.dials.Load()
		assert.False(t, room.NewReporter(root, n.client()).Begin(t.Context()))
		assert.Equal(t, dials, n.dials.Load())
	})
}

func TestJoin_LeavesPreviousRoom(t *testing.T) {
	c := workshop(t)
	inRoom(t, func(t *testing.T, r *room.Room, n *network, root string) {
		_, err := n.client().Join(t.Context(), root, "cedar", at, "", atOne)
		require.ErrorIs(t, err, room.ErrWrongCode)
		assert.Contains(t, page(t, r), "1 in the room") // a typo does not remove the learner from the current room

		require.NoError(t, room.Forget(c.Root))
		other, its := open(t, c), newNetwork()
		defer serve(t, other, its)()
		n.others = map[string]*network{"192.0.2.2:7777": its}
		_, err = n.client().Join(t.Context(), root, word(other), "192.0.2.2:7777", "", atOne)
		require.NoError(t, err)
		assert.Contains(t, page(t, other), "1 in the room")
		assert.Contains(t, page(t, r), "To join, run")
	})
}

func TestJoin_RejoinKeepsIdentity(t *testing.T) {
	inRoom(t, func(t *testing.T, r *room.Room, n *network, root string) {
		j, err := room.Load(root)
		require.NoError(t, err)
		_, err = n.client().Hand(t.Context(), root, j, true)
		require.NoError(t, err)
		again, err := n.client().Join(t.Context(), root, word(r), at, "", atTwo)
		require.NoError(t, err)
		assert.Equal(t, "seat 7", again.Sign)
		assert.Contains(t, page(t, r), "1 in the room")
		assert.Contains(t, page(t, r), "Raised hands seat 7 Helped on Two")
	})
}

func TestLoad_CorruptFile(t *testing.T) {
	root := t.TempDir()
	file := filepath.Join(root, ".workshop", "joined.json")
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
	for _, text := range []string{"{", `{"version": 2}`} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		_, err := room.Load(root)
		assert.ErrorContains(t, err, "join the room again")
		assert.False(t, room.NewReporter(root, newNetwork().client()).Begin(t.Context()))
	}
}

func TestRehearse_ThirtyLearners(t *testing.T) {
	inRoom(t, func(t *testing.T, r *room.Room, n *network, _ string) {
		ended := make(chan error)
		ctx, cancel := context.WithCancel(t.Context())
		go func() { ended <- r.Rehearse(ctx, n.client(), at, 30) }()
		testkit.Advance(15 * time.Second)
		assert.Contains(t, page(t, r), "31 in the room")
		assert.Contains(t, page(t, r), "Most common mistake")
		testkit.Advance(5 * time.Minute)
		assert.Contains(t, page(t, r), "Most learners are on Two. Finished: 30 of 31.")
		cancel()
		require.NoError(t, <-ended)
	})
}

func TestReporter_KeepsTheLatestUpdateOfEachExercise(t *testing.T) {
	inRoom(t, func(t *testing.T, r *room.Room, n *network, root string) {
		reporter := room.NewReporter(root, n.client())
		n.goAway()
		reporter.Report(t.Context(), atTwo)
		testkit.Advance(time.Second)
		reporter.Report(t.Context(), room.Where{Exercise: "9.1", State: room.Solved})
		reporter.Report(t.Context(), atTwo)
		testkit.Advance(time.Minute)
		n.away.Store(false)
		testkit.Advance(time.Minute)
		require.NoError(t, reporter.Close())
		assert.Contains(t, page(t, r), "Two 1 working")

		for number := range 2 { // the page counts the passes of the exercise that most learners are on
			send(t, r, 1+number, nil)
		}
		assert.Contains(t, page(t, r), "Most learners are on One. Finished: 1 of 3.")
	})
}
