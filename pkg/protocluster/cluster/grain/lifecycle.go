package grain

import (
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/grainpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// Starter is implemented by grains that need initialization, such as loading data.
// OnStart is called before the first call, and again on the new instance after a panic.
//
// If OnStart returns an error, the grain does not start. Callers receive the error in a
// [*cluster.ActivationError], and the next call tries to activate the grain again.
type Starter interface {
	OnStart(ctx Context) error
}

// Stopper is implemented by grains that need to act after their last call, for example to
// save data. The reason is [ErrIdle], [ErrMoved] or [ErrLeaving], or nil if the grain
// stopped itself.
//
// OnStop is called at most once, and only if the grain started successfully. It is not
// called after a panic, which may have left the grain inconsistent, when the member has
// lost the right to act for the grain, or when the process exits without leaving the
// cluster.
type Stopper interface {
	OnStop(ctx Context, reason error)
}

// Receiver is implemented by grains that handle messages other than method calls.
// OnMessage receives messages sent without the generated client, as well as
// [*actor.Terminated], [*actor.ReceiveTimeout], [*actor.Restarting] and [*actor.Stopped].
// Release resources in the last two, which are delivered even when OnStop is skipped.
type Receiver interface {
	OnMessage(ctx Context)
}

var (
	// ErrIdle is the stop reason of a grain that exceeded [cluster.WithIdleTimeout] or
	// was evicted because of [cluster.WithMaxActive].
	ErrIdle = errors.New("grain: deactivated because it was idle or over the activation limit")
	// ErrMoved is the stop reason of a grain that now belongs to another member.
	ErrMoved = errors.New("grain: moved to another member")
	// ErrLeaving is the stop reason of a grain whose member is leaving the cluster.
	ErrLeaving = errors.New("grain: member is leaving the cluster")

	// ErrNoMethod reports a call to a method that the grain does not have, or with a type of
	// request that its member does not know. The call was not executed. If a method
	// returns this error from a generated client, the error of its own caller's generated
	// client does not match it.
	ErrNoMethod = errors.New("grain: no such method")
	// ErrLater is returned by a method to defer its reply. The method must later call
	// Respond on its [Context] with the reply or an error, for example from the handler of
	// another message. To wait for a slow call, use [Await] instead.
	//
	// A grain is not evicted while such a caller waits. If it moves, stops or restarts, a call that has
	// no reply 1.5 seconds later is retried if it is idempotent, and otherwise fails with [actor.ErrUnknownOutcome].
	//
	// A posted or scheduled call needs its answer too. Until then it is unfinished, and its sender's later calls wait.
	ErrLater = errors.New("grain: the method will reply later")
)

// reasons maps end reasons to the errors passed to OnStop and to stream readers.
//
//nolint:gochecknoglobals // a constant table
var reasons = map[grainpb.End_Why]error{
	grainpb.End_IDLE:    ErrIdle,
	grainpb.End_MOVED:   ErrMoved,
	grainpb.End_LEAVING: ErrLeaving,
	grainpb.End_BEHIND:  ErrBehind,
	grainpb.End_FAILED:  errFailed,
}

// stopReason returns the reason why the grain is stopping, given the context of its
// *actor.Stopping or *actor.Stopped message.
func stopReason(ctx Context) grainpb.End_Why {
	if failed, _ := ctx.Value(grains.Failed{}).(bool); failed {
		return grainpb.End_FAILED
	}
	switch ctx.activation().End() {
	case grains.Idle:
		return grainpb.End_IDLE
	case grains.Moved:
		return grainpb.End_MOVED
	case grains.Leaving:
		return grainpb.End_LEAVING
	}
	return grainpb.End_ITSELF
}
