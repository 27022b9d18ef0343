// Package journal implements event sourcing: it derives an identity's state from its events, decides when to take a
// snapshot, and reads and follows the stored events.
//
// A [Journal] describes the events of a kind. Each activation has a [History], which loads the last snapshot and replays
// the later events. If the type of the state has changed, it replays all of them instead. It applies every event to
// a second copy of the state too, the replica. A handler that has changed the state without an event is found out by
// comparing the two, and snapshots are taken from the replica. For a large state, replaylog.go keeps the latest snapshot and the later
// events in memory, and replays them to undo a failed handler. That needs a snapshot which restores the whole state, and no pending
// continuation. Otherwise the state is copied before each call's first event, which is slower.
//
// A busy kind skips the comparison for some calls on a large state. It skips none that fails, and none at all in testkit, if it has
// indexes, or once the member has found a direct change.
//
// Each event takes one version of the identity, but so does a save that has no events. A missing version is therefore not always a
// lost event. Saves carry a gap count, which says how many versions have no event (gaps); package gapcount has the format and its limits.
//
// Invariants:
//
//   - A snapshot is only a cache. It is never newer than the events, and holds nothing but their result.
//   - An activation never starts from events that a gap count shows to be incomplete.
//
// journal.go also pages through the events of one identity. follow.go reads those of a whole kind in order, for state.Follow
// and the projections.
package journal
