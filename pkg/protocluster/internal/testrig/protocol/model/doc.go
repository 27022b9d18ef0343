// Package model is a finite model of the sealed-view protocol. It defines the state of up
// to four nodes and the store, every step that the protocol allows, and the invariants.
// The explore command checks it exhaustively.
//
// A [State] is a comparable value of 64 bytes. Each message exchange is one atomic step
// that may happen at any time or never. This is sound because delay and loss only
// disadvantage the requester: a member measures a lease from its request, and a voter
// measures it from the grant. Time is discrete and stored as ages, so pauses can be
// arbitrarily long. A paused, partitioned or dead node simply takes no steps. There is
// one identity, and a fixed ranking of the nodes stands in for rendezvous hashing.
//
// [Model.Enabled] defines the protocol, and [Model.Apply] performs one step, so tests can
// drive the model and the production state machine through the same events. Searches use
// an [Expander], which reduces the state space by skipping steps and discarding state
// that cannot matter. expander.go and forget.go justify each reduction.
//
// The model is bounded to four nodes and seven views at a time. It omits clock drift and
// margins (which only determine L), replies (guarantee P2), stores that are not
// linearizable or are restored from a backup, multiple identities, weights and kinds.
//
// The package starts no goroutines. A Model is immutable and safe for concurrent use, but
// an Expander is not. New reports every invalid setting in a configuration.
//
// Read state.go and views.go first. The rules follow, and each group depends only on
// earlier ones: lease.go, activation.go, ending.go, change.go and override.go. step.go
// combines the rules into steps, and invariant.go checks the results. Only searches need
// expander.go, changes.go, forget.go and horizon.go.
package model
