// Package otelcluster traces calls to virtual actors with OpenTelemetry. A trace can
// follow an HTTP request through actors on several members, including retries after a
// failover and the calls that they post.
//
// Pass [WithTracing] to [cluster.Configure] on both members and clients. A call joins the
// trace of its context, so make calls with the context of the HTTP request or handler
// that caused them. In a handler, [trace.SpanFromContext] returns the handler's span.
//
// Traces cross between nodes by way of OpenTelemetry propagators. There are none by
// default, so set them with [otel.SetTextMapPropagator] or [WithPropagators].
//
// # Spans
//
// A call has one span, however many attempts it takes. Each handler that receives the
// message has a child span. Spans are named after the method, such as "shop.Cart/Add", or
// after the message type if there is no method, such as "user/userpb.Record". Their kinds
// are client and server for requests, and producer and consumer for one-way messages.
// Attributes follow version 1.43 of the semantic conventions for RPC:
//
//	rpc.system.name               protocluster
//	rpc.method                    same as the span's name
//	server.address, server.port   the member (handler spans only)
//	error.type                    for a call: not_delivered, unknown_outcome, or
//	                              reply_error if the actor responded with an error;
//	                              for a handler: the type of its error, or interrupted
//	protocluster.identity         the identity, without its kind
//	protocluster.tries            the number of attempts, if more than one
//
// A failed span includes the error's text, which for a call lists the attempts and why
// they failed. Identities and errors are exported with the spans. If they are sensitive,
// remove them in the collector.
//
// A handler's span includes the work and the continuation of grain.Await, and has their error.
// Otherwise it ends when the handler returns, even if that responds later. Lifecycle
// messages and the items of a stream have no spans.
//
// # Posted calls
//
// Posting a call creates a producer span, even if the handler's changes are then discarded.
// Its W3C traceparent is stored with the call, whatever the propagators are. Baggage,
// tracestate and other headers are not stored. Each attempt at the call has a consumer
// span, which is a child of the producer span and also has a link to it.
//
// An attempt at a delayed call has only the link, and starts a new trace. A scheduled call
// or a reminder starts a new trace without a link. So does a posted call whose store has
// not kept the traceparent.
//
// The spans of posted and scheduled calls are named like the others, and also have these
// attributes from the semantic conventions for messaging:
//
//	messaging.system              protocluster
//	messaging.operation.type      send or process
//	messaging.operation.name      same as the type
//	messaging.destination.name    same as the span's name
//	messaging.message.id          the call's ID, as state.MessageID returns it
//
// The package imports the OpenTelemetry API but not the SDK, and starts no goroutines.
package otelcluster
