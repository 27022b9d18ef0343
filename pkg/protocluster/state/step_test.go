package state_test

import (
	"encoding/json"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func addCent(ctx actor.Context) { state.Of[Account](ctx).Cents++ }

// runBatch queues steps while the actor is saving one cent, so that they form one batch. It
// passes their errors to check.
func runBatch(t *testing.T, steps []step, check func(s script, store *memory.Store, errs []error), opts ...cluster.KindOption) {
	t.Helper()
	store := memory.New()
	opts = append(opts, state.Keep(store, state.Type[Account]{}), state.BatchCommits())
	runScript(t, func(s script) {
		s.do(func(actor.Context) {})
		store.Slow(time.Second)
		var all sync.WaitGroup
		errs := make([]error, 1+len(steps))
		for i, f := range append([]step{addCent}, steps...) {
			all.Go(func() { errs[i] = s.try(f) })
			testkit.Advance(time.Millisecond)
		}
		all.Wait()
		store.Slow(0)
		require.NoError(s, errs[0])
		check(s, store, errs[1:])
	}, scripted(nil, opts...))
}

func TestBatchCommits_SavesWaitingMessagesTogether(t *testing.T) {
	began := time.Time{}
	first := func(ctx actor.Context) { began = time.Now(); addCent(ctx) }
	runBatch(t, []step{first, addCent, addCent}, func(s script, store *memory.Store, errs []error) {
		require.NoError(s, errors.Join(errs...))
		assert.Equal(s, time.Second, time.Since(began), "the replies must wait for exactly one save")
		r := stored(s.T, store, ada)
		assert.EqualValues(s, 2, r.Version)
		assert.JSONEq(s, `{"Cents":4}`, string(r.State.JSON))
	})
}

func TestBatchCommits_PanicFailsAlone(t *testing.T) {
	panics := func(ctx actor.Context) { addCent(ctx); panic("handler bug") }
	runBatch(t, []step{addCent, func(ctx actor.Context) { state.ReadOnly(ctx) }, panics, addCent}, func(s script, store *memory.Store, errs []error) {
		require.NoError(s, errors.Join(errs[0], errs[1], errs[3]))
		require.ErrorContains(s, errs[2], "handler bug")
		assert.JSONEq(s, `{"Cents":3}`, string(stored(s.T, store, ada).State.JSON))
	})
}

func TestBatchCommits_UnstorableStateFailsAlone(t *testing.T) {
	unstorable := func(ctx actor.Context) { state.Of[Account](ctx).Owner = "\xff" }
	runBatch(t, []step{addCent, unstorable, addCent}, func(s script, store *memory.Store, errs []error) {
		require.NoError(s, errors.Join(errs[0], errs[2]))
		require.ErrorIs(s, errs[1], state.ErrRefused)
		assert.JSONEq(s, `{"Cents":3}`, string(stored(s.T, store, ada).State.JSON))
	})
}

func TestBatchCommits_InvalidRequestFailsAlone(t *testing.T) {
	invalid := func(ctx actor.Context) { state.Remind(ctx, state.Reminder{Every: -1}) }
	runBatch(t, []step{addCent, invalid}, func(s script, store *memory.Store, errs []error) {
		require.NoError(s, errs[0])
		require.ErrorIs(s, errs[1], state.ErrRefused)
		assert.JSONEq(s, `{"Cents":2}`, string(stored(s.T, store, ada).State.JSON))
	})
}

func TestBatchCommits_StopSavesTheBatch(t *testing.T) {
	runBatch(t, []step{addCent, func(ctx actor.Context) { ctx.Stop(ctx.Self()) }}, func(s script, store *memory.Store, errs []error) {
		require.NoError(s, errors.Join(errs...))
		assert.JSONEq(s, `{"Cents":2}`, string(stored(s.T, store, ada).State.JSON))
	})
}

// countingState counts how often it is encoded.
type countingState struct {
	N       int
	encoded *atomic.Int32
}

func (c countingState) MarshalJSON() ([]byte, error) {
	if c.encoded != nil {
		c.encoded.Add(1)
	}
	return json.Marshal(struct{ N int }{c.N})
}

// withReadOnlyGet gives a kind a service whose method Get is marked NO_SIDE_EFFECTS.
func withReadOnlyGet(t *testing.T) cluster.KindOption {
	t.Helper()
	file, err := protodesc.NewFile(&descriptorpb.FileDescriptorProto{
		Name: new("reader.proto"), MessageType: []*descriptorpb.DescriptorProto{{Name: new("M")}},
		Service: []*descriptorpb.ServiceDescriptorProto{{Name: new("Reader"), Method: []*descriptorpb.MethodDescriptorProto{{
			Name: new("Get"), InputType: new("M"), OutputType: new("M"),
			Options: &descriptorpb.MethodOptions{IdempotencyLevel: descriptorpb.MethodOptions_NO_SIDE_EFFECTS.Enum()},
		}}}},
	}, nil)
	require.NoError(t, err)
	return func(k *cluster.Kind) { k.Service = file.Services().Get(0) }
}

func asGet(c *cluster.Call) { c.Method = "Get" }

func TestReadOnly_SkipsEncoding(t *testing.T) {
	runScript(t, func(s script) {
		var encoded atomic.Int32
		s.do(func(ctx actor.Context) { state.Of[countingState](ctx).encoded = &encoded })
		require.NoError(s, s.try(func(actor.Context) {}, asGet)) // the first call is audited
		encoded.Store(0)
		s.do(func(ctx actor.Context) { state.ReadOnly(ctx) })
		require.NoError(s, s.try(func(actor.Context) {}, asGet))
		assert.Zero(s, encoded.Load())
		s.do(func(actor.Context) {})
		assert.NotZero(s, encoded.Load())
	}, scripted(nil, withReadOnlyGet(t), state.Keep(memory.New(), state.Type[countingState]{})))
}

func TestReadOnly_SavesTheChangesOfAMislabeledMethod(t *testing.T) {
	store := memory.New()
	runScript(t, func(s script) {
		for _, want := range []string{`{"Cents":1}`, `{"Cents":2}`} {
			require.NoError(s, s.try(addCent, asGet))
			assert.JSONEq(s, want, string(stored(s.T, store, ada).State.JSON))
		}
	}, scripted(nil, withReadOnlyGet(t), state.Keep(store, state.Type[Account]{})))
}

func TestReadOnly_SavesAnUnnoticedChangeOnStop(t *testing.T) {
	store := memory.New()
	runScript(t, func(s script) {
		require.NoError(s, s.try(func(actor.Context) {}, asGet))
		require.NoError(s, s.try(addCent, asGet))
		s.deactivate()
		assert.JSONEq(s, `{"Cents":1}`, string(stored(s.T, store, ada).State.JSON))
	}, scripted(nil, withReadOnlyGet(t), state.Keep(store, state.Type[Account]{})))
}

// A message must not be posted or consumed without the change that goes with it.
func TestReadOnly_SavesTheStateWithAMessage(t *testing.T) {
	store := memory.New()
	receive := func(ctx actor.Context) {
		if ctx.Message() == "credit" {
			state.ReadOnly(ctx)
			addCent(ctx)
		}
	}
	runScript(t, func(s script) {
		s.do(func(ctx actor.Context) {
			state.ReadOnly(ctx)
			addCent(ctx)
			state.Post(ctx, ada, "credit", state.After(time.Second))
		})
		assert.JSONEq(s, `{"Cents":1}`, string(stored(s.T, store, ada).State.JSON))
		testkit.Advance(2500 * time.Millisecond)
		assert.JSONEq(s, `{"Cents":2}`, string(stored(s.T, store, ada).State.JSON))
	}, scripted(receive, state.Keep(store, state.Type[Account]{})), state.Reminders(store))
}
