package grain

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// Await makes a slow call without blocking the grain. A unary method must return its results unchanged:
//
//	return grain.Await(ctx, work, then)
//
// The function work runs in a new goroutine while the grain handles other calls, so it must not use the grain or its
// state; with state.Edition2026, a change to the state fails the call. It must return when its context is done. A posted
// call has no deadline, so set one. If work panics, its error is an [*actor.PanicError].
//
// The continuation then runs in the grain, like a method, and its results are those of the call. Other calls may have
// changed the state in the meantime. It may return the results of another Await. It doesn't run if the grain crashes, if
// the call is interrupted, or if state.Erase has deleted the posted or scheduled call. If the call's schedule has been
// canceled meanwhile, it runs but cannot renew that schedule.
//
// With persistent state, only the continuation may change the state, post or schedule. Otherwise the call fails, and work
// does not start. The method can therefore run again after an error or a crash, and still takes effect once.
//
// The call of a grain with state.Durable is interrupted when its member's lease lapses, or 1.5 seconds after the grain
// has begun to move or its member to leave. The context of work is canceled, the continuation is skipped, a warning is
// logged, and the call runs again, which does not count as a failure. A direct call is retried within its deadline. A
// posted call that an operator drops is interrupted too, and does not run again.
//
// Work that was cut short must return an error. If it returns nil after a lapse, that is its result: the continuation
// runs, but its context is already canceled. If the continuation or the work of a further Await then returns an error, the
// call is repeated, unless it has saved changes.
//
// A call that nothing would retry, such as a one-way message or a call of a grain without persistent state, delays a move
// for up to 10 seconds instead. After a lapse, its continuation receives whatever the canceled work has returned.
func Await[V any, R proto.Message](
	ctx Context, work func(ctx context.Context) (V, error), then func(value V, err error) (R, error),
) (R, error) {
	var none R
	var abandoned context.Context
	if steps, ok := ctx.Value(grains.StateKey{}).(grains.Steps); ok {
		var err error
		if abandoned, err = steps.Await(ctx); err != nil {
			return none, err
		}
	}
	actor.Reenter(ctx.Context, untilAbandoned(abandoned, work), func(value V, err error) {
		reply, err := then(value, err)
		if err != nil {
			respond(ctx.Context, nil, err)
			return
		}
		respond(ctx.Context, copyOf(orEmpty(reply)), nil)
	})
	if abandoned != nil {
		allowInterrupt(ctx)
	}
	return none, ErrLater
}

// untilAbandoned returns work with a context that is also canceled once abandoned is done, so that it doesn't run beside
// its own retry. If abandoned is nil, it returns work.
func untilAbandoned[V any](abandoned context.Context, work func(context.Context) (V, error)) func(context.Context) (V, error) {
	if abandoned == nil {
		return work
	}
	return func(ctx context.Context) (V, error) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(abandoned, cancel)()
		return work(ctx)
	}
}

// allowInterrupt lets a move interrupt the Await that has just begun. That counts as no failure, so the warning is what
// reveals a call that deploys keep interrupting.
func allowInterrupt(ctx Context) {
	began := time.Now()
	ctx.System().Internal(bridge.Key{}).AllowInterrupt(ctx.Context, func() {
		ctx.System().Logger().Warn("grain: interrupted a slow call, because its grain is moving; the call is retried from the start, "+
			"so if this repeats, deploy less often or split the call",
			"identity", ctx.Identity().String(), "method", ctx.Method(), "id", ctx.Header(grains.MessageID),
			"ran", time.Since(began).String())
	})
}
