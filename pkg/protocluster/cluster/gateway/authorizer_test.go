package gateway_test

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"google.golang.org/grpc"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/doorpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func onlyOwner(ctx context.Context, id cluster.Identity, method string) error {
	switch caller := cluster.PrincipalOf(ctx); {
	case id == doorpb.DoorGrainID(caller), caller == "guest" && doorpb.DoorGrainPeekMethod.Matches(id, method):
		return nil
	case caller == "panic":
		panic("bug")
	case caller == "timeout":
		return context.DeadlineExceeded
	}
	return errors.New("not yours")
}

func TestWithAuthorizer(t *testing.T) {
	everyone := func(context.Context, cluster.Identity, string) error { return nil }
	overBoth(t, func(t *testing.T, call knock) {
		for _, row := range []struct{ token, unary, stream string }{
			{"bob", "permission_denied", "permission_denied"}, {"guest", "permission_denied", "guest"}, {"1", "1:1", "1"},
			{"wrong", "unauthenticated", "unauthenticated"}, {"panic", "internal", "internal"}, {"timeout", "unavailable", "unavailable"},
		} {
			assert.Equal(t, row.unary, call("/door.Door/Knock", false, "authorization", row.token, "idempotency-key", "k"), row.token)
			assert.Equal(t, row.stream, call("/door.Door/Peek", true, "authorization", row.token), row.token)
		}
	}, gateway.WithAuthorizer(everyone), gateway.WithAuthorizer(onlyOwner), gateway.WithAuthenticator(byToken), gateway.WithHeaders("tenant"))
}

func TestWithAuthorizer_ActivatesNothing(t *testing.T) {
	kinds := []cluster.Kind{doorpb.NewDoorKind(func() doorpb.DoorGrain {
		t.Error("the grain was activated")
		return door{}
	})}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		call := knockHTTP(t, c, kinds, []gateway.Option{gateway.WithAuthorizer(onlyOwner)})
		assert.Equal(t, "permission_denied", call("/door.Door/Knock", false))
		assert.Equal(t, "permission_denied", call("/door.Door/Peek", true))
		assert.ErrorContains(t, gateway.Register(grpc.NewServer(), c.Node(0).Cluster, kinds, gateway.WithAuthorizer(nil)), "nil function")
	}, testkit.WithKinds(kinds...))
}

func TestMethodConstant_MatchesOnlyItsOwnKind(t *testing.T) {
	add, id := counterpb.CounterGrainAddMethod, counterpb.CounterGrainID("1")
	assert.True(t, add.Matches(id, "Add"))
	assert.False(t, add.Matches(id, "Total"))
	assert.False(t, add.Matches(doorpb.DoorGrainID("1"), "Add"))
	assert.True(t, doorpb.DoorGrainKnockMethod.Matches(doorpb.DoorGrainID("1"), "Ring"), "calls have the original names")

	for method, want := range map[cluster.Method]string{add: "", "shop.Cart/Add": "belongs to another kind"} {
		kind := counterpb.NewCounterKind(func() counterpb.CounterGrain { return &counter{} },
			state.Durable(memory.New(), state.Type[knocks]{}), state.WithLimit(state.Limit{InProgress: 1}, method))
		testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
			if err := c.New().Join(t.Context()); want == "" {
				assert.NoError(t, err)
			} else {
				assert.ErrorContains(t, err, want)
			}
		}, testkit.WithKinds(kind))
	}
}
