package gateway_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestIdempotencyKey_Quoted(t *testing.T) {
	store := memory.New()
	kind := counterpb.NewCounterKind(func() counterpb.CounterGrain { return &savedCounter{} },
		state.Keep(store, state.Type[savedTotal]{}), state.Deduplicate(time.Hour))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		server := grpc.NewServer()
		require.NoError(t, gateway.Register(server, c.AddClient().Cluster, []cluster.Kind{kind}))
		external, one := counterpb.NewCounterClient(dial(t, c, server)), &counterpb.AddRequest{Count: 1}
		add := func(identity, key string) int64 {
			reply, err := external.Add(call(t, identity, "idempotency-key", key), one)
			assert.NoError(t, err, key)
			return reply.GetTotal()
		}
		addAsBefore := func(identity, key string) int64 { // earlier gateways passed the value on unchanged
			reply, err := counterpb.NewCounterGrainClient(c.Node(0).Cluster, identity).Add(t.Context(), one, cluster.WithIdempotencyKey(key))
			assert.NoError(t, err, key)
			return reply.GetTotal()
		}
		for i, row := range []struct {
			a, b string
			want int64
		}{
			{`k`, `"k"`, 1},
			{`a"b\c d`, `"a\"b\\c d"`, 1},
			{`"`, `"\""`, 1},
			{`"k`, `"k`, 1},
			{`"k`, `k`, 2},
			{`"a\b"`, `ab`, 2},
			{`"a\b"`, `a\b`, 2},
			{`"a"b"`, `a"b`, 2},
			{`"\"k\""`, `k`, 2},
			{`"\"k\""`, `"k"`, 2},
		} {
			for j, keys := range [][2]string{{row.a, row.b}, {row.b, row.a}} {
				id := fmt.Sprint(i, j)
				add(id, keys[0])
				assert.Equal(t, row.want, add(id, keys[1]), "%s after %s", keys[1], keys[0])
				addAsBefore(id+" upgraded", keys[0])
				assert.Equal(t, row.want, add(id+" upgraded", keys[1]), "%s after an earlier gateway's %s", keys[1], keys[0])
				assert.EqualValues(t, 1, addAsBefore(id, keys[0]), "%s repeated on an earlier gateway", keys[0])
			}
		}

		store.Slow(10 * time.Millisecond)
		var concurrent sync.WaitGroup
		for _, key := range []string{`k`, `"k"`} {
			concurrent.Go(func() { assert.EqualValues(t, 1, add("concurrent", key)) })
		}
		concurrent.Wait()
		_, err := external.Add(call(t, "1", "idempotency-key", `""`), one)
		assert.Equal(t, codes.InvalidArgument, status.Code(err), "an empty key: %v", err)
	}, testkit.WithKinds(kind, state.Reminders(store)))
}

// grain.js adds a key to every call, because it doesn't know which methods are idempotent.
func TestIdempotencyKey_AutomaticIsDroppedIfUnneeded(t *testing.T) {
	kind := counterpb.NewCounterKind(nil)
	kind.Props = actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Method() != "" {
			ctx.Respond(&counterpb.Count{Note: ctx.Header(grains.Key)})
		}
	}, actor.WithValue(grains.Deduplicates{}, true))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		server := grpc.NewServer()
		require.NoError(t, gateway.Register(server, c.AddClient().Cluster, []cluster.Kind{kind}))
		external := counterpb.NewCounterClient(dial(t, c, server))
		for key, want := range map[string]string{grains.AutomaticKey + "1": "", "own": "own"} {
			reply, err := external.Add(call(t, "1", "idempotency-key", key), &counterpb.AddRequest{})
			require.NoError(t, err)
			assert.Equal(t, key, reply.GetNote())
			reply, err = external.Total(call(t, "1", "idempotency-key", key), &counterpb.TotalRequest{})
			require.NoError(t, err)
			assert.Equal(t, want, reply.GetNote())
		}
	}, testkit.WithKinds(kind))
}
