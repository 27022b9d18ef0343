// Package dedupe implements idempotency keys, so that a request that is sent twice takes effect once.
//
// The reply to a request is stored under a hash of its key, in the transaction that saves the request's changes. The caller
// chooses the key, or the library generates one for its own retries. A [Call] (call.go) is one request's key, and encodes
// that reply. A [Table] (table.go) looks for an earlier reply. It remembers which keys its identity has stored, so a new key
// usually costs no read. Package digest hashes the request itself, which detects a key that is reused for another request.
//
// A store orders the replies by identity. Ordering them by expiry would let inserts only append, which makes requests faster, but
// every activation and lookup would have to scan the table.
//
// If a save fails, the handler runs again, and so repeats its calls to other actors. Those calls get keys that are derived
// from the request's key and their content (nested.go), so their receivers recognize the repeats.
//
// A handler's error is stored like a reply, unless the library has caused it, for example by canceling the handler's
// context. A repeat then runs the handler again. transient.go tells the two apart.
//
// Package stored deals with a repeat that arrives while the first request is still in progress.
package dedupe
