// Package cluster implements virtual actors. A virtual actor is addressed by an
// [Identity], such as "user/123". The first message sent to it activates it on one of the
// cluster's members, and the sender does not need to know which.
//
// Most programs generate typed grains from a .proto file and run them with package service, as package
// [github.com/protocluster/workshop/pkg/protocluster] shows. To work a level below that, describe each
// type of actor with [NewKind], create a node with [Configure] and [New], and call [Cluster.Join].
//
// # Making calls
//
//   - To call a typed grain, use its generated client.
//   - To ask any other virtual actor, use [Request].
//   - To send a message at most once, without waiting for it to be handled, use [Send].
//   - To send one that must arrive, post it from a handler: use the generated client's Post methods, or
//     state.Post.
//   - To wait for a reply without blocking a handler, make the call inside grain.Await, or in a raw
//     actor, inside [actor.Reenter].
//
// [Cluster.Do] is for code that builds calls at run time, such as a proxy.
//
// # Guarantees
//
//   - A message is delivered at most once, unless the call is marked [Idempotent] or its
//     kind deduplicates requests (see [WithIdempotencyKey]). An activation receives the
//     messages from any one node in the order they were sent, except that a message that
//     is forwarded from the identity's previous host can arrive out of order.
//   - Concurrent first messages create a single activation.
//   - A message that arrives during a deactivation or a handoff, or while its member is
//     leaving, is delivered to the next activation.
//   - Every error indicates whether the message may have been executed. Transient
//     failures are retried automatically if the message is known not to have been. While
//     no member hosts a kind, calls wait for one until they time out.
//
// A message that has been written to a connection can still be lost. Only a reply proves
// that it arrived. Order is not guaranteed across activations, and state does not survive
// an activation unless it is stored (see package state).
//
// # Activation lifecycle
//
// An activation starts only after the previous one has stopped, and has therefore had the
// chance to save its state in [actor.Stopping]. If the previous activation is on another
// member that is still reachable, the new owner waits up to 10 seconds for it. After
// that, an activation of an eventual kind is dropped without saving.
//
// An actor with a pending continuation is neither idle nor evicted. It has 10 seconds to
// finish when it moves, or up to 30 if its kind is eventual and its member leaves. After
// that, its handler's context is canceled. A request in grain.Await that can run again has
// only 1.5 seconds. Before any of that, a strict grain stays on its member, and keeps serving,
// until its posted and scheduled calls in grain.Await have ended; see [WithDrainTime].
//
// An actor that cannot start should respond to [actor.Started] with an error and stop, or
// panic. It saves nothing, and its callers receive an [*ActivationError]. Further
// attempts to start that identity back off exponentially, from 10 milliseconds to 1
// second. An actor that fails to start again after a panic does not receive Stopping, so
// it saves nothing either.
//
// A member that returns after a pause or a network partition drops its activations
// without saving, because other members have served those identities in the meantime. If
// the cluster was split in two, the smaller side drops its activations. In a tie, the
// side that no client contacted does. Changes acknowledged on that side may be lost. This
// cannot happen with strict kinds.
//
// # Strict and eventual kinds
//
// The identity lookup determines the default guarantee. With package disthash, kinds are
// eventual: an identity may briefly have two activations, one of which ends as soon as
// the members can reach each other. With package partition, or any [Locator] that is a
// [Placer], kinds are strict unless they are marked [Eventual]: at any instant, at most
// one member can deliver messages to a given identity. A kind with persistent state needs
// such a lookup, unless it is marked [Eventual].
//
// A member needs a lease to run strict kinds. While its lease is expired, messages wait.
// If the lease is renewed, the actors resume with their state intact. A reply is sent
// only if the lease is still valid after the handler returns. A member that has been
// removed from the cluster drops its activations without saving and rejoins under a new
// ID.
//
// When the lease expires, the context of a running handler is canceled, but the handler
// itself cannot be stopped. Its writes to external systems must carry the fencing token
// from [actor.Context.Fence].
//
// Strict kinds require a provider that is a [ViewStore], and clocks whose rates are
// accurate to within 1%.
//
// # Routing
//
// Each node caches the PIDs of the activations that it has called. A message reaches an
// activation by one of three other routes when the PID is missing or stale:
//
//   - A direct request goes to the identity's owner, which activates the identity and
//     delivers the message in a single round trip. This requires a [Router] and enough
//     time before the deadline.
//   - A lookup asks the [Locator] for the PID, and the message is sent afterward. Locate
//     uses a lookup, as do requests that cannot be direct or that the owner
//     bounced because the activation was slow to start. Concurrent callers share one
//     lookup.
//   - A message that reaches a member after the activation has stopped or moved is
//     buffered. That member looks up the identity and forwards the message.
//
// A one-way message goes to the owner in a numbered batch, and its node keeps it until the owner has confirmed it.
//
// # Blocking and goroutines
//
// All methods of [Cluster] are safe for concurrent use. Join, Locate, Send and Request
// block no longer than their context allows, and Leave at most a few seconds more. View,
// Self, Ready, Loads and Stats never block.
//
// A node runs goroutines for its provider, its view, gossip and idle deactivation, and a
// client runs one to connect to new members. Short-lived goroutines perform lookups, send one-way messages,
// answer other nodes, time out direct requests and forward buffered messages. Leave and
// Close stop them all and wait for them. Calling Leave or Close from a handler starts one
// more goroutine, which the next Leave or Close waits for.
//
// # Errors
//
//   - [ErrNotJoined], [ErrJoined], [ErrClosed] and [ErrStranded] describe the state of
//     the node.
//   - [ErrInvalidIdentity] means that an identity is malformed or too long.
//   - [*MixedKindError] means that a kind is strict on only some members.
//   - [*actor.ReplyError] wraps an error that the virtual actor responded with.
//   - [*RequestError] means that there was no reply. It matches [actor.ErrNotDelivered]
//     or [actor.ErrUnknownOutcome], and also [actor.ErrPermanent] if a retry cannot
//     succeed.
//
// A RequestError wraps the error of the last attempt, which may be one of these:
//
//   - [*NoHostError]: no member that is up hosts the kind.
//   - [*ActivationError]: the actor failed to start.
//   - [*UnansweredError], [*MovedError] or [*FencedError]: a member did not accept the
//     message, but a retry may succeed.
//   - [*actor.CycleError]: the request would deadlock.
package cluster

// Source layout
//
//   - Basic types: identity.go, kind.go, view.go, hosting.go.
//   - The path of a call: request.go, call.go, filter.go, delivery.go, attempts.go, locate.go.
//   - The lifecycle of a node: cluster.go, node.go, wiring.go, ready.go, shutdown.go.
//   - Extension points: provider.go, lookup.go, viewstore.go.
//
// The parts of a node are in the internal directory. Read them in the order roster,
// activation, ownership, directory, peers.
