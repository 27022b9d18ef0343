// Package index builds and queries the indexes of state.Index, and lists the identities of a kind.
//
// An index is a table of entries, each a key and an identity. Package indexkey encodes the keys. Four parts keep
// the table right:
//
//   - A [Tracker] (tracker.go) belongs to an activation. It computes the keys of each changed state, which are saved in the
//     same transaction. A key that is new in a unique index is a claim. The tracker checks claims before the save, and
//     the store's constraint decides between simultaneous ones. (driver.Change.Claimed is unrelated: it concerns the fencing token.)
//   - An indexer (indexer.go) runs on each host. It builds a new index from the identities that are already stored. It also
//     catches up with stale identities: those that a member without the index has saved, as in a rolling update.
//   - A repairer (repair.go) runs beside it. It rewrites all entries whenever a host has joined or left, since that may have had
//     other keys. If a host's sample finds a wrong entry (sample.go), the index is also blocked until the repair has ended
//     (block.go). The hosts share what they know in a stored record (package agreement).
//   - A query (query.go) reads entries together with their states, and checks that they match.
//
// Invariant: a query never silently misses an identity, except while a change of the keys that no sample has found is being repaired.
// While the index is being built, is blocked or has a stale identity, the query fails with ErrIndexNotReady. An identity whose state
// cannot be decoded stays stale, so unreadable.go works around it. A query names those that may belong on its page.
package index
