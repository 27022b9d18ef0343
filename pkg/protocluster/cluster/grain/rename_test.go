package grain_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type vault struct{}

func (vault) Store(ctx grain.Context, c *bankpb.Coins) (*bankpb.Coins, error) {
	state.Of[banktest.Savings](ctx).Cents += c.GetCount()
	return vault{}.Count(ctx, nil)
}

func (vault) Count(ctx grain.Context, _ *emptypb.Empty) (*bankpb.Coins, error) {
	return &bankpb.Coins{Count: state.Of[banktest.Savings](ctx).Cents}, nil
}

// gold returns a message of the type that is now bankpb.Coins, as the program had it before the renaming.
func gold(t *testing.T, count int64) *dynamicpb.Message {
	t.Helper()
	message := protodesc.ToDescriptorProto((*bankpb.Coins)(nil).ProtoReflect().Descriptor())
	message.Name, message.Options = new("Gold"), nil
	file, err := protodesc.NewFile(&descriptorpb.FileDescriptorProto{Name: new("oldbank.proto"), Package: new("oldbank"),
		Syntax: new("proto3"), MessageType: []*descriptorpb.DescriptorProto{message}}, nil)
	require.NoError(t, err)
	m := dynamicpb.NewMessage(file.Messages().Get(0))
	m.Set(m.Descriptor().Fields().Get(0), protoreflect.ValueOfInt64(count))
	return m
}

// The state, a stored reply, a delayed message and a scheduled call all outlast the renaming of their
// service, method and message.
func TestRename_KeepsWhatIsStored(t *testing.T) {
	store, put := memory.New(), grain.Method{Name: "Put"}
	old := cluster.NewKind("oldbank.Safe", actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Method() == put.Name {
			self := grain.NewClient(cluster.FromContext(ctx), "oldbank.Safe", "1")
			state.Of[banktest.Savings](ctx).Cents++
			assert.NoError(t, grain.Post(ctx, self, put, gold(t, 10), state.After(time.Minute)))
			assert.NoError(t, grain.Schedule(ctx, self, put, gold(t, 100), time.Now().Add(time.Minute), 0))
			ctx.Respond(gold(t, 1))
		}
	}), state.Durable(store, state.Type[banktest.Savings]{}))
	renamed := bankpb.NewVaultKind(func() bankpb.VaultGrain { return vault{} }, state.Durable(store, state.Type[banktest.Savings]{}))
	assert.Equal(t, bankpb.VaultGrainKind, renamed.Name)

	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		client := grain.NewClient(c.Add(cluster.WithKinds(old)).Cluster, "oldbank.Safe", "1")
		_, err := grain.Call[proto.Message](t.Context(), client, put, gold(t, 1), cluster.WithIdempotencyKey("first"))
		require.NoError(t, err)

		c.Add(cluster.WithKinds(renamed))
		c.Leave(0)
		safe := bankpb.NewVaultGrainClient(c.AddClient().Cluster, "1")
		reply, err := safe.Store(t.Context(), &bankpb.Coins{Count: 1}, cluster.WithIdempotencyKey("first"))
		require.NoError(t, err)
		assert.EqualValues(t, 1, reply.GetCount())
		testkit.Advance(time.Minute + time.Second)
		reply, err = safe.Count(t.Context(), nil)
		require.NoError(t, err)
		assert.EqualValues(t, 111, reply.GetCount())
	}, testkit.WithSharedMessages())
}

// Members that don't have the new names yet can decode the message.
func TestRename_SendsTheOriginalName(t *testing.T) {
	types, err := remote.NewTypes()
	require.NoError(t, err)
	name, _, err := types.Encode(&bankpb.Coins{})
	require.NoError(t, err)
	assert.Equal(t, "oldbank.Gold", name)
}

// A release that lacked the option has stored calls under the new name.
func TestRename_AcceptsTheCurrentName(t *testing.T) {
	kind := bankpb.NewVaultKind(func() bankpb.VaultGrain { return vault{} }, state.Durable(memory.New(), state.Type[banktest.Savings]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		client := grain.NewClient(c.Node(0).Cluster, kind.Name, "1")
		_, err := grain.Call[*bankpb.Coins](t.Context(), client, grain.Method{Name: "Store"}, &bankpb.Coins{Count: 1})
		require.NoError(t, err)
		reply, err := cluster.Request[*bankpb.Coins](t.Context(), c.Node(0).Cluster, kind.ID("1"), &bankpb.Coins{Count: 2})
		require.NoError(t, err)
		assert.EqualValues(t, 3, reply.GetCount())
	}, testkit.WithKinds(kind))
}
