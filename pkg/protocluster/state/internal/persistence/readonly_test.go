package persistence_test

import (
	"strings"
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
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// slowState takes 10 ms of virtual time to encode once it has a counter, and counts how often that happens.
type slowState struct {
	N       int
	Padding string
	Probe   probe
}

type probe struct{ encoded *atomic.Int32 }

func (p probe) MarshalJSON() ([]byte, error) {
	if p.encoded != nil {
		p.encoded.Add(1)
		<-time.After(10 * time.Millisecond)
	}
	return []byte("{}"), nil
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

func nothing(actor.Context) {}

func TestReadOnly_FailsEveryCallThatChangesTheState(t *testing.T) {
	type (
		account = statefixture.Account
		deposit = statefixture.Deposit
	)
	journal := state.Journal[account, deposit]{Apply: func(a *account, d *deposit) { a.Cents += d.Cents }}
	raise := func(ctx actor.Context) { state.Raise(ctx, &deposit{Cents: 1}) }
	addAndPost := func(ctx actor.Context) {
		statefixture.AddCent(ctx)
		state.Post(ctx, statefixture.Ada(), "credit", state.After(time.Hour))
	}
	for _, tt := range []struct {
		name          string
		option        cluster.KindOption
		write, change statefixture.Step
	}{
		{"a field", state.Keep(memory.New(), state.Type[account]{}), statefixture.AddCent, statefixture.AddCent},
		{"with a posted message", state.Keep(memory.New(), state.Type[account]{}), statefixture.AddCent, addAndPost},
		{"an erasure", state.Keep(memory.New(), state.Type[account]{}), statefixture.AddCent, func(ctx actor.Context) { state.Erase(ctx) }},
		{"an event", state.KeepJournal(memory.New(), journal), raise, raise},
	} {
		t.Run(tt.name, func(t *testing.T) {
			statefixture.RunScript(t, func(s statefixture.Script) {
				s.Do(tt.write)
				for range 3 {
					require.NoError(s, s.Try(nothing, asGet))
					require.ErrorContains(s, s.Try(tt.change, asGet), "Get, which is marked NO_SIDE_EFFECTS")
					require.ErrorContains(s, s.Try(func(ctx actor.Context) { state.ReadOnly(ctx); tt.change(ctx) }), "state.ReadOnly")
					s.WantCents(1)
				}
				s.Deactivate()
				s.WantCents(1)
			}, statefixture.Scripted(nil, withReadOnlyGet(t), tt.option))
		})
	}
}

func TestReadOnly_MayMakeAnEmptyMap(t *testing.T) {
	type hall struct {
		Waiting []string
		Floor   struct {
			Seats map[int]struct{} `json:",omitzero"`
		}
	}
	seats := func(ctx actor.Context) map[int]struct{} {
		floor := &state.Of[hall](ctx).Floor
		if floor.Seats == nil {
			floor.Seats = map[int]struct{}{}
		}
		return floor.Seats
	}
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { state.Of[hall](ctx).Waiting = []string{} })
		require.ErrorContains(s, s.Try(func(ctx actor.Context) { seats(ctx)[7] = struct{}{} }, asGet), "NO_SIDE_EFFECTS")
		for range 2 {
			require.NoError(s, s.Try(func(ctx actor.Context) { assert.Empty(s, seats(ctx)) }, asGet))
		}
	}, statefixture.Scripted(nil, withReadOnlyGet(t), state.Keep(memory.New(), state.Type[hall]{})))
}

func TestReadOnly_MayPost(t *testing.T) {
	statefixture.RunScript(t, func(s statefixture.Script) {
		require.NoError(s, s.Try(func(ctx actor.Context) { state.Post(ctx, statefixture.Ada(), "credit") }, asGet))
		testkit.Advance(2 * time.Second)
		s.WantCents(1)
	}, statefixture.Scripted(func(ctx actor.Context) {
		if ctx.Message() == "credit" {
			statefixture.AddCent(ctx)
		}
	}, withReadOnlyGet(t), state.Durable(memory.New(), state.Type[statefixture.Account]{})))
}

// runSlow runs f on a slowState of about the given size, with a function that counts the checks in ten calls of Get.
func runSlow(t *testing.T, size int, f func(s statefixture.Script, checks func() int32)) {
	t.Helper()
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { state.Of[slowState](ctx).Padding = strings.Repeat("x", size) })
		f(s, func() int32 {
			var encoded atomic.Int32
			for range 10 {
				require.NoError(s, s.Try(func(ctx actor.Context) { state.Of[slowState](ctx).Probe.encoded = &encoded }, asGet))
			}
			return encoded.Load()
		})
	}, statefixture.Scripted(nil, withReadOnlyGet(t), state.Keep(memory.New(), state.Type[slowState]{})))
}

func TestReadOnly_ChecksASmallStateEveryTime(t *testing.T) {
	runSlow(t, 200, func(s statefixture.Script, checks func() int32) { assert.EqualValues(s, 10, checks()) })
}

func TestReadOnly_ChecksALargeStateSometimesUntilItIsCaught(t *testing.T) {
	runSlow(t, 50_000, func(s statefixture.Script, checks func() int32) {
		assert.EqualValues(s, 2, checks())
		require.NoError(s, s.Try(func(ctx actor.Context) { state.ReadOnly(ctx); state.Of[slowState](ctx).N++ }), "it is not checked")
		testkit.Advance(time.Second)
		require.ErrorContains(s, s.Try(nothing, asGet), "during or before")

		assert.EqualValues(s, 10, checks())
		require.ErrorContains(s, s.Try(func(ctx actor.Context) { state.ReadOnly(ctx); state.Of[slowState](ctx).N++ }), "state.ReadOnly")
		s.Do(func(ctx actor.Context) { assert.Zero(s, state.Of[slowState](ctx).N) })
	})
}
