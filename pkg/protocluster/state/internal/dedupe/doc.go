// Package dedupe implements idempotency keys, so that a request that is sent twice takes effect once.
//
// The reply to a request is stored under a hash of its key, in the transaction that saves the request's changes. The caller
// chooses the key, or the library generates one for its own retries. A [KeyedRequest] (request.go) is one request's key, and encodes
// that reply. A [Table] (table.go) looks for an earlier reply. It remembers which keys its identity has stored, so a new key
// usually costs no read. id.go derives state.MessageID from a key.
// Package digest hashes the request itself, which detects a key that is reused for another request.
//
// A store orders the replies by identity. Ordering them by expiry would let inserts only append, which makes requests faster, but
// every activation and lookup would have to scan the table.
//
// Package persistence deals with a repeat that arrives while the first request is still in progress.
//
// The following rules complete docs/reference/messages.md, and package model checks them. A call is "safe to repeat" if it was
// not delivered, is marked idempotent, or is a request to a kind that deduplicates. Only the calls and messages that use the
// handler's context are considered.
//
// # Answers that come later
//
// If a handler forwards its request, or leaves the answer to a goroutine or another message, the key is stored in advance, so that
// a repeat doesn't start the work again. Once the key is stored, an answer from another actor or a goroutine is sent to the caller
// immediately, and stored right afterward. A rejection or a temporary error is not sent early, because it must first free the key.
//
// A handler that leaves the answer to a goroutine or another message stores no key in advance if running it again is harmless. That
// is the case if it changed nothing, and either its kind has state.SafeToRepeat, or it called state.ReadOnly and all its calls are
// safe to repeat.
//
// # Answers that are not stored
//
// An error is normally stored like a reply. But if a call failed only because its member was shutting down, a stored error would
// make every repeat fail too. In the following cases, the answer is therefore not stored, and a repeat runs the handler
// (transient.go). They apply only to a request that has saved no changes and has no further steps.
//
//   - The handler never ran. An incoming filter rejected a request with the caller's own key, or the member doesn't have the method.
//   - The handler is harmless to run again. This is the first attempt with a generated key. In addition, either the kind has
//     state.SafeToRepeat, or the handler called state.ReadOnly and all its calls are safe to repeat.
//   - The error is temporary. It has the gRPC code Unavailable, ResourceExhausted, DeadlineExceeded or Canceled, is a net.Error,
//     or comes from state.RetryAfter. That doesn't apply if a call of the handler may have changed its receiver, unless the
//     call is idempotent and has no key. Another run would repeat that change, or skip it even if the handler has undone it.
//   - The handler was canceled. It returned an error after the cluster had canceled its context, because the member lost its lease
//     or is stopping the activation.
//   - The store failed. The handler returned the store's error from a query.
//   - The handler ran out of time or got no answer. It returned an error after the request's deadline had passed, or after its last
//     call to a virtual actor got no answer, and all its calls are safe to repeat. A failed query counts as a call without an answer,
//     and so does a call that returns state.ErrIndexNotReady. If the handler returns that error itself, the call need not be its last.
//     Running out of time doesn't count if the handler has gone on to change another actor, which may have undone an earlier call.
//
// The last four cases don't apply to an error that is marked state.Final.
//
// If such an error wraps its cause with %w, the caller receives it. Otherwise the caller could mistake it for a final refusal,
// although a repeat may succeed. For a caller with its own key, an error that hides its cause is therefore treated as follows:
//
//   - If the handler's context was canceled, or its deadline passed, the outcome is unknown, and the cluster retries the request.
//   - If the handler's call got no answer, the caller receives the gRPC code Unavailable instead of the error.
//   - If that call got a reply, in which the other actor only passed on such a failure, the error is stored after all.
//
// An error with a gRPC status is judged by its code, because a caller behind a gateway sees nothing else. The temporary
// codes reach the caller unchanged, unless the handler's context has ended. Any other code hides the cause.
//
// In an eventual kind, an earlier activation can still save until the new one has saved. So if the cluster's retry of a call
// fails without storing its answer, the first attempt may yet take effect on the earlier activation.
//
// # Keys of a handler's calls
//
// If a save fails, the handler runs again, and so repeats its calls to other actors. Those calls get keys that are derived from
// the request's key, the call's content and its principal (nested.go), so a receiver that deduplicates recognizes the repeats. A
// forwarded request also gets a derived key. After a handler has rejected a request, the calls of its next run get new keys.
//
// Derived keys make a repeated effect less likely, but don't rule it out. If a call's content depends on the state or the time, it
// can differ between two runs, and then so does its key.
package dedupe
