// Package otelcluster traces calls to virtual actors with OpenTelemetry. A trace can
// follow an HTTP request through actors on several members, including retries after a
// failover.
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
//	                              for a handler: the type of its error
//	protocluster.identity         the identity, without its kind
//	protocluster.tries            the number of attempts, if more than one
//
// A failed span includes the error's text, which for a call lists the attempts and why
// they failed. Identities and errors are exported with the spans. If they are sensitive,
// remove them in the collector.
//
// A handler's span ends when the handler returns, even if it responds later. Lifecycle
// messages and the items of a stream have no spans.
//
// The package imports the OpenTelemetry API but not the SDK, and starts no goroutines.
package otelcluster
