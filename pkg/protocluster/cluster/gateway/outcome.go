package gateway

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// The trailer that marks a failed call as not executed.
const (
	outcomeKey         = "grain-outcome"
	outcomeNotExecuted = "not-executed"
)

// pushbackKey is the standard trailer for a retry delay, which gRPC's retry policies honor.
const pushbackKey = "grpc-retry-pushback-ms"

// NotExecuted reports whether the trailer of a failed call proves that the
// grain's method did not run. If it returns false, the method may have run, and
// only an idempotent call is safe to retry.
//
// The status code is not enough to decide this. A gRPC client also reports
// Unavailable when its connection breaks in the middle of a call, and a grain
// can return any code. Clients in other languages should look for the trailer
// "grain-outcome: not-executed".
func NotExecuted(trailer metadata.MD) bool {
	return slices.Contains(trailer.Get(outcomeKey), outcomeNotExecuted)
}

// rejected marks the call as not executed and returns err.
func rejected(ctx context.Context, err error) error {
	_ = grpc.SetTrailer(ctx, metadata.Pairs(outcomeKey, outcomeNotExecuted)) // fails only if the call is over
	return err
}

// failed converts an error from the cluster to a gRPC status, and marks the call
// as not executed if that is certain.
func (g *gateway) failed(ctx context.Context, err error) error {
	if r, ok := errors.AsType[*actor.RejectedError](err); ok && overloaded(err) {
		_ = grpc.SetTrailer(ctx, metadata.Pairs(pushbackKey, strconv.FormatInt(r.RetryAfter.Milliseconds(), 10)))
	}
	if undelivered(err) {
		return rejected(ctx, g.statusOf(ctx, err))
	}
	return g.statusOf(ctx, err)
}

// overloaded reports whether the called grain rejected the request because of its backlog.
func overloaded(err error) bool { return errors.Is(err, actor.ErrOverloaded) && undelivered(err) }

// undelivered reports whether err proves that the request never reached its method.
func undelivered(err error) bool {
	if interrupted(err) || errors.Is(err, actor.ErrUnknownOutcome) {
		return false
	}
	if errors.Is(err, actor.ErrNotDelivered) { // a ReplyError never matches this
		return true
	}
	return notRunning(err)
}

// notRunning reports whether err means that the gateway's own node has not started yet, or has left.
func notRunning(err error) bool {
	_, replied := errors.AsType[*actor.ReplyError](err)
	return !replied && (errors.Is(err, cluster.ErrNotJoined) || errors.Is(err, cluster.ErrClosed))
}
