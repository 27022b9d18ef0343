package dedupe_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type seats struct{ Taken int }

// A checkout fails once with its error, in one of several ways, and then succeeds.
type checkout struct {
	err  error
	runs atomic.Int32
}

func (c *checkout) outcome() any {
	if c.runs.Add(1) == 1 {
		return c.err
	}
	return "paid"
}

// kinds returns the kind "shop", which passes each request to handle, and the kind "hall", which takes and frees seats.
func (c *checkout) kinds(handle func(ctx actor.Context)) []cluster.Kind {
	store := memory.New()
	shop := commanded("shop", func(ctx actor.Context, _ string) { handle(ctx) }, state.Durable(store, state.Type[seats]{}))
	hall := commanded("hall", func(ctx actor.Context, command string) {
		if command == "pay" {
			ctx.Respond(c.outcome())
			return
		}
		s := state.Of[seats](ctx)
		s.Taken += map[string]int{"take": 1, "free": -1}[command]
		ctx.Respond(s.Taken)
	}, state.Durable(store, state.Type[seats]{}))
	return []cluster.Kind{shop, hall}
}

func askHall(ctx context.Context, node *cluster.Cluster, command string, opts ...cluster.CallOption) (any, error) {
	return cluster.Request[any](ctx, node, cluster.Identity{Kind: "hall", Identity: "1"}, command, opts...)
}

// buyTwice sends one request twice with its key, and returns the error of the repeat and the number of seats that are taken.
func buyTwice(t *testing.T, kinds []cluster.Kind) (taken any, repeat error) {
	t.Helper()
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		buy := func(node int) error {
			_, err := cluster.Request[any](t.Context(), c.Node(node).Cluster, kinds[0].ID("ada"), "buy", cluster.WithIdempotencyKey("pay-7"))
			return err
		}
		require.Error(t, buy(0))
		repeat = buy(1)

		var err error
		taken, err = askHall(t.Context(), c.Node(0).Cluster, "count")
		require.NoError(t, err)
	}, testkit.WithKinds(kinds...))
	return taken, repeat
}

func TestTemporaryError_IsNotStored(t *testing.T) {
	unavailable := status.Error(codes.Unavailable, "the provider is down")
	errs := map[string]struct {
		err    error
		stored bool
	}{
		"unavailable":      {err: unavailable},
		"wrapped":          {err: fmt.Errorf("charge: %w", unavailable)},
		"exhausted":        {err: status.Error(codes.ResourceExhausted, "too many requests")},
		"deadline":         {err: status.Error(codes.DeadlineExceeded, "too slow")},
		"outside timeout":  {err: fmt.Errorf("charge: %w", context.DeadlineExceeded)},
		"network":          {err: &net.OpError{Op: "dial", Err: errors.New("connection refused")}},
		"asks for a retry": {err: state.RetryAfter(errors.New("busy"), time.Minute)},
		"final":            {err: state.Final(unavailable), stored: true},
		"refusal":          {err: status.Error(codes.FailedPrecondition, "sold out"), stored: true},
		"plain":            {err: errors.New("sold out"), stored: true},
	}
	ways := map[string]func(*checkout, actor.Context){
		"handler": func(c *checkout, ctx actor.Context) { ctx.Respond(c.outcome()) },
		"continuation": func(c *checkout, ctx actor.Context) {
			ctx.ReenterAfter(ctx.System().NewFuture(time.Second), func(any, error) { ctx.Respond(c.outcome()) })
		},
		"goroutine": func(c *checkout, ctx actor.Context) { time.AfterFunc(time.Second, func() { ctx.Respond(c.outcome()) }) },
	}
	for name, row := range errs {
		for way, answer := range ways {
			t.Run(name+" from a "+way, func(t *testing.T) {
				c := &checkout{err: row.err}
				_, repeat := buyTwice(t, c.kinds(func(ctx actor.Context) { answer(c, ctx) }))
				assert.Equal(t, row.stored, repeat != nil, "the repeat returned %v", repeat)
			})
		}
	}
}

// Another run receives the stored replies of the first run's calls. Those may be out of date, or the first run may have undone the calls.
func TestTemporaryError_AfterAnEffect(t *testing.T) {
	call := func(ctx actor.Context, command string, opts ...cluster.CallOption) any {
		reply, err := askHall(ctx, cluster.FromContext(ctx), command, opts...)
		if err != nil {
			return err
		}
		return reply
	}
	for _, row := range []struct {
		name   string
		handle func(*checkout, actor.Context)
		stored bool
		taken  int
	}{
		{name: "a call that fails", handle: func(_ *checkout, ctx actor.Context) { ctx.Respond(call(ctx, "pay")) }},
		{name: "a call with its own key", stored: true, taken: 1, handle: func(c *checkout, ctx actor.Context) {
			call(ctx, "take", cluster.WithIdempotencyKey(state.MessageID(ctx)))
			ctx.Respond(c.outcome())
		}},
		{name: "an idempotent call", handle: func(c *checkout, ctx actor.Context) {
			call(ctx, "count", cluster.Idempotent())
			ctx.Respond(c.outcome())
		}},
		{name: "a call, and one that fails", stored: true, taken: 1, handle: func(_ *checkout, ctx actor.Context) {
			call(ctx, "take")
			ctx.Respond(call(ctx, "pay"))
		}},
		{name: "a call that is undone", stored: true, handle: func(c *checkout, ctx actor.Context) {
			call(ctx, "take")
			outcome := c.outcome()
			if outcome != "paid" {
				call(ctx, "free", cluster.Idempotent())
			}
			ctx.Respond(outcome)
		}},
		{name: "a call that is undone after the deadline", stored: true, handle: func(c *checkout, ctx actor.Context) {
			call(ctx, "take")
			outcome := c.outcome()
			if outcome != "paid" {
				<-ctx.Done()
				_, err := askHall(context.WithoutCancel(ctx), cluster.FromContext(ctx), "free")
				assert.NoError(t, err)
				outcome = ctx.Err()
			}
			ctx.Respond(outcome)
		}},
		{name: "a one-way message that a request releases", stored: true, taken: 1, handle: func(c *checkout, ctx actor.Context) {
			assert.NoError(t, cluster.Send(ctx, cluster.FromContext(ctx), cluster.Identity{Kind: "hall", Identity: "1"}, "take"))
			call(ctx, "count", cluster.Idempotent())
			ctx.Respond(c.outcome())
		}},
		{name: "a one-way message that is dropped", handle: func(c *checkout, ctx actor.Context) {
			assert.NoError(t, cluster.Send(ctx, cluster.FromContext(ctx), cluster.Identity{Kind: "hall", Identity: "2"}, "take"))
			ctx.Respond(c.outcome())
		}},
		{name: "a save", stored: true, handle: func(c *checkout, ctx actor.Context) {
			state.Of[seats](ctx).Taken++
			assert.NoError(t, state.Save(ctx))
			ctx.Respond(c.outcome())
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := &checkout{err: status.Error(codes.Unavailable, "the provider is down")}
			taken, repeat := buyTwice(t, c.kinds(func(ctx actor.Context) { row.handle(c, ctx) }))
			assert.Equal(t, row.stored, repeat != nil, "the repeat returned %v", repeat)
			assert.Equal(t, row.taken, taken)
		})
	}
}

func TestTemporaryError_IsRecognizedFromAnotherNode(t *testing.T) {
	c := &checkout{err: &net.OpError{Op: "dial", Err: errors.New("connection refused")}}
	kinds := c.kinds(func(ctx actor.Context) {
		reply, err := askHall(ctx, cluster.FromContext(ctx), "pay")
		if err != nil {
			reply = fmt.Errorf("pay: %w", err)
		}
		ctx.Respond(reply)
	})
	testkit.Run(t, 0, func(t *testing.T, tc *testkit.Cluster) {
		tc.Add(cluster.WithKinds(kinds[1]))
		node := tc.Add(cluster.WithKinds(kinds[0])).Cluster
		buy := func() error {
			_, err := cluster.Request[any](t.Context(), node, kinds[0].ID("ada"), "buy", cluster.WithIdempotencyKey("pay-7"))
			return err
		}

		require.ErrorContains(t, buy(), "connection refused")
		assert.NoError(t, buy())
	}, testkit.WithLookup(partition.New()))
}
