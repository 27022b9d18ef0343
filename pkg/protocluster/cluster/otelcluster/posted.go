package otelcluster

import (
	"cmp"
	"context"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/propagation"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file traces posted calls as https://opentelemetry.io/docs/specs/semconv/messaging/messaging-spans/ describes. It doesn't
// use the configured propagators, because their headers can hold personal data, and can change while a call is stored.

const traceParentHeader = "traceparent"

// TracePost implements grains.Tracer.
func (t *tracing) TracePost(ctx context.Context, p grains.Post, id string) string {
	call := &cluster.Call{ID: cluster.Identity{Kind: p.Kind, Identity: p.Identity}, Method: p.Method, Message: p.Message}
	ctx, span := t.start(ctx, call, trace.WithSpanKind(trace.SpanKindProducer), messaging(call, id, semconv.MessagingOperationTypeSend))
	defer span.End()
	header := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(ctx, header)
	return header[traceParentHeader]
}

// startAttempt starts the span of a handler for the posted or scheduled call with the given ID.
func (t *tracing) startAttempt(ctx context.Context, call *cluster.Call, id string, at trace.SpanStartOption) (context.Context, trace.Span) {
	opts := []trace.SpanStartOption{trace.WithSpanKind(trace.SpanKindConsumer), at,
		messaging(call, id, semconv.MessagingOperationTypeProcess)}
	parent := call.Header(grains.TraceParent)
	if stored := cmp.Or(parent, call.Header(grains.TraceLink)); stored != "" {
		sender := propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{traceParentHeader: stored})
		opts = append(opts, trace.WithLinks(trace.LinkFromContext(sender)))
		if parent != "" {
			ctx = sender
		}
	}
	return t.start(ctx, call, opts...)
}

// messaging returns the attributes of an operation on the call with the given ID.
func messaging(call *cluster.Call, id string, operation attribute.KeyValue) trace.SpanStartOption {
	return trace.WithAttributes(semconv.MessagingSystemKey.String(system), operation,
		semconv.MessagingOperationName(operation.Value.AsString()),
		semconv.MessagingDestinationName(valid(methodOf(call))), semconv.MessagingMessageID(valid(id)))
}
