// Package state persists the state, events and reminders of virtual actors.
//
// Give a kind the option [Edition.Durable] of [Edition2026], and use [Of] in its methods:
//
//	billingpb.NewWalletKind(newWallet, state.Edition2026.Durable(store, state.Type[Balance]{}))
//
//	state.Of[Balance](ctx).Cents += r.GetCents()
//
// The state is loaded on activation, and every change is saved before the reply is sent. A retried call takes
// effect once, and a failed call changes nothing. Packages sqlite, postgres and memory provide the [Store].
// Package [github.com/protocluster/workshop/pkg/protocluster] walks through a complete grain.
//
// A typed grain changes another grain with the Post methods of its generated client, schedules its own calls
// with the Schedule methods, and waits for a slow call with grain.Await. An [Index] finds identities by their state,
// a [Journal] stores events instead of state, a [Projection] maintains a read model, and [BatchCommits] speeds up a
// busy identity.
//
// [Keep], [KeepJournal], [Deduplicate] and [RollbackOnError] are the parts of Durable, for kinds that need only
// some of them. [Post] and [Remind] are for raw actors. Only the authors of stores need [Change], [Record] and the
// interfaces that extend Store.
//
// docs/exactly-once.md is the contract, and docs/reference/messages.md specifies the outcome of every message.
//
// # Guarantees
//
//   - An acknowledged change is never lost, whether the kind is strict or eventual. A save
//     succeeds only if the stored version is the one the activation last saw and no later
//     activation has fenced it. An activation that loses this race stops.
//   - The store is retried for four seconds, and a retried save is applied only once. If
//     the save still fails, the caller receives [actor.ErrUnknownOutcome], because the
//     handler has run. See [SafeToRepeat] to have such requests retried.
//   - A slow or unavailable store blocks only the actors that are waiting for it. An actor
//     whose state cannot be loaded fails to start and reports the cause.
//   - Values are stored as JSON with a type version. A value that would load differently
//     is rejected when it is saved. Stored data that cannot be decoded is left untouched.
//
// One-way messages can still be lost unless they are sent with [Post], and there are no
// transactions across identities.
//
// Two concurrent activations of an eventual kind may read different states until one of
// them tries to save.
//
// # Goroutines
//
// An activation starts goroutines only to look up several keys at once, and waits for them. A timer
// commits a batch that a slow handler would hold up. Each reminder in flight uses one goroutine. A
// member runs four more for each store until it leaves, to keep the reminder schedulers active,
// sweep the outbox and delete expired replies, and eight while it checks which slots hold reminders.
// Each outbox notification in flight uses one goroutine. A [Projection] uses two on each host, and one
// more while it reads and handles events. Each kind uses two on each host, or three with an edition, and each index one. Each
// method whose calls wait for a limit or a pause uses one, as does each of those calls while it runs. A query or an index that is
// catching up reads with up to 64 more, and waits for them.
package state

// Source layout
//
// Start with the package example, then edition.go, durable.go, keep.go, access.go and type.go, which define the
// API. store.go, effects.go and work.go are the storage contract.
//
// A call passes five files on its way from the mailbox to its reply. activation.go dispatches it, step.go runs
// its handler, seal.go keeps or discards the changes as package commit decides, batch.go commits
// them, and reply.go holds the answer until then.
//
// changes.go lists what a step can change. workingcopy.go loads the state, collects those changes and writes
// them, and savepoint.go undoes them.
//
// Each feature adds files of its own:
//
//   - Events: journal.go, history.go and stamp.go, and events.go, follow.go and projection.go for readers.
//   - Idempotency keys: dedupe.go, call.go, keys.go and nested.go.
//   - The outbox: post.go, inbox.go, attempt.go, retry.go and begun.go, and package sweep.
//   - Limits, pauses and crashes: turn.go, limit.go, pause.go and crash.go, and package dispatch.
//   - Reminders: remind.go and alarm.go, and scheduler.go and share.go in the background.
//   - Schedules: package schedule has the rules, and schedule.go, planner.go and booking.go apply them. Without an edition,
//     occurrence.go and receipt.go stand in for parts of that.
//   - Indexes: index.go, query.go and indexing.go, and indexer.go in the background.
//   - Deletion: erase.go, and prune.go in the background.
