package persistence_test

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// runBatch queues steps while the actor is saving one cent, so that they form one batch. It
// passes their errors to check.
func runBatch(t *testing.T, steps []statefixture.Step, check func(s statefixture.Script, store *memory.Store, errs []error), opts ...cluster.KindOption) {
	t.Helper()
	store := memory.New()
	opts = append(opts, state.Keep(store, state.Type[statefixture.Account]{}), state.BatchCommits())
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(actor.Context) {})
		store.Slow(time.Second)
		var all sync.WaitGroup
		errs := make([]error, 1+len(steps))
		for i, f := range append([]statefixture.Step{statefixture.AddCent}, steps...) {
			all.Go(func() { errs[i] = s.Try(f) })
			testkit.Advance(time.Millisecond)
		}
		all.Wait()
		store.Slow(0)
		require.NoError(s, errs[0])
		check(s, store, errs[1:])
	}, statefixture.Scripted(nil, opts...))
}

func TestBatchCommits_SavesWaitingMessagesTogether(t *testing.T) {
	began := time.Time{}
	first := func(ctx actor.Context) { began = time.Now(); statefixture.AddCent(ctx) }
	runBatch(t, []statefixture.Step{first, statefixture.AddCent, statefixture.AddCent}, func(s statefixture.Script, store *memory.Store, errs []error) {
		require.NoError(s, errors.Join(errs...))
		assert.Equal(s, time.Second, time.Since(began), "the replies must wait for exactly one save")
		r := statefixture.Record(s.T, store, statefixture.Ada())
		assert.EqualValues(s, 2, r.Version)
		assert.JSONEq(s, `{"Cents":4}`, string(r.State.JSON))
	})
}

func TestBatchCommits_PanicFailsAlone(t *testing.T) {
	panics := func(ctx actor.Context) { statefixture.AddCent(ctx); panic("handler bug") }
	runBatch(t, []statefixture.Step{statefixture.AddCent, func(ctx actor.Context) { state.ReadOnly(ctx) }, panics, statefixture.AddCent}, func(s statefixture.Script, store *memory.Store, errs []error) {
		require.NoError(s, errors.Join(errs[0], errs[1], errs[3]))
		require.ErrorContains(s, errs[2], "handler bug")
		assert.JSONEq(s, `{"Cents":3}`, string(statefixture.Record(s.T, store, statefixture.Ada()).State.JSON))
	})
}

func TestBatchCommits_UnstorableStateFailsAlone(t *testing.T) {
	unstorable := func(ctx actor.Context) { state.Of[statefixture.Account](ctx).Owner = "\xff" }
	runBatch(t, []statefixture.Step{statefixture.AddCent, unstorable, statefixture.AddCent}, func(s statefixture.Script, store *memory.Store, errs []error) {
		require.NoError(s, errors.Join(errs[0], errs[2]))
		require.ErrorIs(s, errs[1], state.ErrRefused)
		assert.JSONEq(s, `{"Cents":3}`, string(statefixture.Record(s.T, store, statefixture.Ada()).State.JSON))
	})
}

func TestBatchCommits_InvalidRequestFailsAlone(t *testing.T) {
	invalid := func(ctx actor.Context) { state.Remind(ctx, state.Reminder{Every: -1}) }
	runBatch(t, []statefixture.Step{statefixture.AddCent, invalid}, func(s statefixture.Script, store *memory.Store, errs []error) {
		require.NoError(s, errs[0])
		require.ErrorIs(s, errs[1], state.ErrRefused)
		assert.JSONEq(s, `{"Cents":2}`, string(statefixture.Record(s.T, store, statefixture.Ada()).State.JSON))
	})
}

func TestBatchCommits_StopSavesTheBatch(t *testing.T) {
	runBatch(t, []statefixture.Step{statefixture.AddCent, func(ctx actor.Context) { ctx.Stop(ctx.Self()) }}, func(s statefixture.Script, store *memory.Store, errs []error) {
		require.NoError(s, errors.Join(errs...))
		assert.JSONEq(s, `{"Cents":2}`, string(statefixture.Record(s.T, store, statefixture.Ada()).State.JSON))
	})
}
