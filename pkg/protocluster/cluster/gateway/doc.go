// Package gateway exposes typed grains as ordinary gRPC and HTTP services, so that
// browsers and programs in any language can call them.
//
// A member or a client of the cluster calls [Register] to add the services to its own
// gRPC server. Callers name the grain in the metadata key grain-identity, or in
// grain-identity-bin if the identity is not printable ASCII. The gateway forwards each
// call, with its deadline, to the member that hosts the grain. For a unary method, it
// passes the metadata key idempotency-key to [cluster.WithIdempotencyKey]. The values
// k and "k" are the same key. [WithRequiredKeys] makes it mandatory.
//
// [NewHandler] serves the same services over HTTP, using the Connect protocol. Both
// protocols share one call path, so what follows applies to both, with HTTP headers in
// place of metadata.
//
// # Configuring the server
//
// Create the server with the options from [Limits.ServerOptions], because gRPC's defaults
// let one caller exhaust the node's memory. For TLS, add grpc.Creds; the configuration
// passed to remote.WithTLS works, with ClientAuth set if callers must present
// certificates. Authorize calls with [WithAuthorizer]. In [WithInterceptors], [Identity] returns
// the grain that is called. Streaming methods pass through the stream interceptors, and all
// others through the unary interceptors. [RegisterHealth] adds a health service, and
// gRPC's reflection package lists the registered services.
//
// # Errors
//
// The gateway retries calls and ends streams in the same way as a generated client, unless
// the metadata "grain-resume: true" asks it to reopen an interrupted stream. A status error
// returned by a grain, a route or an interceptor reaches the caller with its code and message, but without the text
// of any error that wraps it. The codes Unavailable, Internal, Unknown, DataLoss and DeadlineExceeded always get a neutral
// message, and a wrapped Unauthenticated becomes Internal. Other failures have these codes:
//
//   - InvalidArgument: the identity is missing or invalid, or the idempotency key is
//     missing, invalid or belongs to a different request.
//   - ResourceExhausted: the grain is overloaded, a message is too large, or a stream's
//     reader is too slow. For overload, the trailer grpc-retry-pushback-ms has the retry delay.
//   - FailedPrecondition: the grain could not be activated for a lasting reason, or the store
//     rejected its state.
//   - Unimplemented: the grain has no such method, perhaps because its member is older.
//   - Internal: the grain panicked, or a message could not be encoded or decoded.
//   - DeadlineExceeded, Canceled: the deadline passed, or the caller canceled the call.
//   - Unavailable: the failure is temporary, such as an outage of the database,
//     or a stream was interrupted.
//   - Unknown: the outcome is unknown, or the grain returned an error without a status.
//
// No status code proves that a call was not executed. Use [NotExecuted] to decide whether
// a call that is not idempotent can be retried.
//
// The caller never sees the text of a panic, or of an error without a status. It gets a neutral message with an ID, and the
// node logs the cause with that ID as error_id. Only the library's errors about the request, such as a reused idempotency
// key, and the denials of [WithAuthenticator] and [WithAuthorizer] have messages of their own.
//
// The package starts a goroutine for each heartbeat, one to flush each burst of JSON lines, and one for each stream's checks of
// [WithStreamRechecks]. They end with their streams.
// Importing the package registers gRPC's gzip compressor.
package gateway
