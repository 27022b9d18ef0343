// Package commit decides what becomes of each message that an actor with persistent state
// handles. docs/exactly-once.md is its specification.
package commit
