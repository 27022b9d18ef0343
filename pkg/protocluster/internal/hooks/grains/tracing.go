package grains

import (
	"context"
	"errors"
)

// Headers that carry the W3C traceparent of a posted message to the filters of its receiver. An attempt has at most one of them.
const (
	// TraceParent means that the attempt continues the sender's trace.
	TraceParent = "protocluster-trace-parent"
	// TraceLink means that the attempt starts a trace of its own, with a link to the sender's.
	TraceLink = "protocluster-trace-link"
)

// ErrInterrupted is the result that a [Tracer] gets for an Await that was given up before its continuation.
var ErrInterrupted = errors.New("the call was interrupted while it awaited its work")

// TracerKey is the context key for the [Tracer] of a handler. It has no value unless the handler is traced.
type TracerKey struct{}

// A Tracer continues the trace of a handler through the messages that it posts and the work that it awaits.
type Tracer interface {
	// TracePost records that the handler of ctx has posted p with the given ID. It returns the W3C traceparent to store
	// with the message, or "" if there is none.
	TracePost(ctx context.Context, p Post, id string) string
	// TraceAwait keeps the handler's span open until end is called with the result of the awaited work and its continuation.
	// Only the first call of end counts. It may come from any goroutine.
	TraceAwait() (end func(err error))
}
