package otelcluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

const (
	scope  = "github.com/protocluster/workshop/pkg/protocluster/cluster/otelcluster"
	system = "protocluster"
)

// Attributes that the semantic conventions do not cover.
const (
	identityKey = attribute.Key("protocluster.identity")
	triesKey    = attribute.Key("protocluster.tries")
)

// An Option configures [WithTracing].
type Option func(*tracing)

type tracing struct {
	provider    trace.TracerProvider
	propagators propagation.TextMapPropagator
	tracer      trace.Tracer
}

// WithTracerProvider sets the provider that creates spans. The default, nil, means
// [otel.GetTracerProvider].
func WithTracerProvider(p trace.TracerProvider) Option {
	return func(t *tracing) { t.provider = p }
}

// WithPropagators sets the propagators that carry traces between nodes. They must be the
// same on all nodes. The default, nil, means [otel.GetTextMapPropagator].
func WithPropagators(p propagation.TextMapPropagator) Option {
	return func(t *tracing) { t.propagators = p }
}

// WithTracing creates a span for each call that the node makes and for each message that
// its virtual actors handle. Use it on both members and clients. The spans include the
// filters that are configured after it.
func WithTracing(opts ...Option) cluster.Option {
	var t tracing
	for _, opt := range opts {
		if opt != nil {
			opt(&t)
		}
	}
	if t.provider == nil {
		t.provider = otel.GetTracerProvider()
	}
	if t.propagators == nil {
		t.propagators = otel.GetTextMapPropagator()
	}
	t.tracer = t.provider.Tracer(scope, trace.WithSchemaURL(semconv.SchemaURL))
	return func(c *cluster.Config) {
		cluster.WithOutgoingFilters(t.outgoing)(c)
		cluster.WithIncomingFilters(t.incoming)(c)
	}
}

// outgoing is the filter that traces a call, including its retries.
func (t *tracing) outgoing(next cluster.CallFunc) cluster.CallFunc {
	return func(ctx context.Context, call *cluster.Call) (any, error) {
		kind := trace.SpanKindClient
		if call.OneWay {
			kind = trace.SpanKindProducer
		}
		ctx, span := t.start(ctx, call, trace.WithSpanKind(kind))
		defer span.End()
		header := propagation.MapCarrier{}
		t.propagators.Inject(ctx, header)
		for key, value := range header {
			call.SetHeader(key, value)
		}
		reply, err := next(ctx, call)
		if call.Tries > 1 {
			span.SetAttributes(triesKey.Int(call.Tries))
		}
		if err != nil {
			fail(span, callErrorType(err), err.Error())
		}
		return reply, err
	}
}

// incoming is the filter that traces a handler.
func (t *tracing) incoming(next cluster.CallFunc) cluster.CallFunc {
	return func(ctx context.Context, call *cluster.Call) (reply any, err error) {
		ctx, span := t.startHandler(ctx, call)
		h := &handling{tracing: t, span: span}
		h.steps.Store(1)
		returned := false
		defer func() {
			if returned {
				return
			}
			fail(span, semconv.ErrorType(&actor.PanicError{}), "the handler panicked")
			defer span.End() // deferred directly so that it can record the panic
			if v := recover(); v != nil {
				panic(v) //nolint:forbidigo // it is the handler's
			}
		}()
		reply, err = next(context.WithValue(ctx, grains.TracerKey{}, h), call)
		returned = true
		h.endStep(err)
		return reply, err
	}
}

// A handling is the grains.Tracer of one handler. Its span ends once all of its steps have ended, or one has failed.
type handling struct {
	*tracing

	span  trace.Span
	steps atomic.Int32 // that have not ended: the handler, and each grain.Await
}

// TraceAwait implements grains.Tracer.
func (h *handling) TraceAwait() (end func(error)) {
	h.steps.Add(1)
	var once sync.Once
	return func(err error) { once.Do(func() { h.endStep(err) }) }
}

func (h *handling) endStep(err error) {
	switch {
	case errors.Is(err, grains.ErrInterrupted):
		fail(h.span, semconv.ErrorTypeKey.String("interrupted"), err.Error())
	case err != nil:
		fail(h.span, semconv.ErrorType(err), err.Error())
	case h.steps.Add(-1) > 0:
		return
	}
	h.span.End()
}

func (t *tracing) startHandler(ctx context.Context, call *cluster.Call) (context.Context, trace.Span) {
	var at []attribute.KeyValue
	if self, ok := actor.FromContext(ctx); ok {
		at = server(self.Self().Address)
		if meta := self.Envelope().Meta; meta != nil {
			ctx = t.propagators.Extract(ctx, propagation.MapCarrier(meta.Header))
		}
	}
	if id := call.Header(grains.MessageID); id != "" {
		return t.startAttempt(ctx, call, id, trace.WithAttributes(at...))
	}
	kind := trace.SpanKindServer
	if call.OneWay {
		kind = trace.SpanKindConsumer
	}
	return t.start(ctx, call, trace.WithSpanKind(kind), trace.WithAttributes(at...))
}

func (t *tracing) start(ctx context.Context, call *cluster.Call, opts ...trace.SpanStartOption) (context.Context, trace.Span) {
	method := valid(methodOf(call))
	return t.tracer.Start(ctx, method, append(opts, trace.WithAttributes(
		semconv.RPCSystemNameKey.String(system), semconv.RPCMethod(method), identityKey.String(valid(call.ID.Identity))))...)
}

// methodOf returns the span name for call, such as "shop.Cart/Add". If the call has no
// method, the name uses the message type, as in "user/userpb.Record".
func methodOf(call *cluster.Call) string {
	method := call.Method
	if method == "" {
		method = strings.TrimPrefix(fmt.Sprintf("%T", call.Message), "*")
	}
	return call.ID.Kind + "/" + method
}

// server returns the attributes for the member at address.
func server(address string) []attribute.KeyValue {
	host, service, err := net.SplitHostPort(address)
	if err != nil {
		return []attribute.KeyValue{semconv.ServerAddress(address)}
	}
	at := []attribute.KeyValue{semconv.ServerAddress(host)}
	if port, err := strconv.Atoi(service); err == nil {
		at = append(at, semconv.ServerPort(port))
	}
	return at
}

func fail(span trace.Span, errorType attribute.KeyValue, text string) {
	span.SetAttributes(errorType)
	span.SetStatus(codes.Error, valid(text))
}

// callErrorType classifies a call's error by its outcome, or by its Go type if it has
// none of the three outcomes.
func callErrorType(err error) attribute.KeyValue {
	_, replied := errors.AsType[*actor.ReplyError](err)
	switch {
	case errors.Is(err, actor.ErrUnknownOutcome):
		return semconv.ErrorTypeKey.String("unknown_outcome")
	case errors.Is(err, actor.ErrNotDelivered):
		return semconv.ErrorTypeKey.String("not_delivered")
	case replied:
		return semconv.ErrorTypeKey.String("reply_error")
	}
	return semconv.ErrorType(err)
}

// valid replaces invalid UTF-8 in text. Identities can contain arbitrary bytes, and one
// invalid string would cause a whole batch of spans to be rejected.
func valid(text string) string { return strings.ToValidUTF8(text, "\uFFFD") }
