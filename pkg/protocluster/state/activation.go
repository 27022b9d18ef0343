package state

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/prefetch"
)

// An activation runs the handlers of one actor instance, from its start until it stops or
// restarts. Package commit decides what becomes of each message, and the activation carries that
// out.
type activation struct {
	*keeper

	// These are set when the actor starts.
	home          actor.Context // of *actor.Started, so it has no sender
	client        storeClient
	gate          outputGate // nil unless the actor is one
	noSideEffects bool
	unbatched     time.Time // steps are not batched before this time

	// Only the actor uses these.
	state         workingCopy
	replies       replyTable
	inbox         inbox
	continuations int  // of the application, that have yet to run
	internal      bool // the continuation being registered is not the application's
	worked        bool // a step other than *actor.Started has ended
	retiring      bool // the activation must be replaced once it has no continuations

	drafting sync.Mutex // lets the goroutines that a handler waits for add to its changes

	// Answers may be sent, and an overdue batch is committed, by other goroutines.
	mu       sync.Mutex
	current  *step // only the actor sets it, so the actor reads it without mu
	batch    batch
	requests requestTable
	late     []output // answers that wait for the actor to record them
	failure  error    // if set, nothing more is saved
}

func newActivation(k *keeper) *activation {
	a := &activation{keeper: k, client: storeClient{backend: &k.backend}}
	a.state = workingCopy{client: &a.client, codec: k.codec, history: history{journal: k.journal, client: &a.client}}
	a.replies = replyTable{client: &a.client}
	a.inbox = inbox{client: &a.client, page: inboxPage}
	if k.batches {
		a.inbox.page = batchedInboxPage
	}
	return a
}

// Reasons for an activation to save nothing more, other than a failed save.
var (
	errEnded    = fmt.Errorf("%w: the actor stopped or restarted", actor.ErrNotDelivered)
	errReplaced = fmt.Errorf("%w: the actor is being replaced because it discarded changes", actor.ErrNotDelivered)
)

// receive processes one message. The actor's own handler is next.
func (a *activation) receive(ctx actor.Context, next actor.ReceiveFunc) {
	switch ctx.Message().(type) {
	case *actor.Started:
		a.start(ctx, next)
	case *actor.Stopping:
		a.stop(ctx, next)
	case *actor.Restarting, *actor.Stopped:
		a.end(ctx, next)
	default:
		a.dispatch(ctx, next)
	}
}

// dispatch processes a message that is not about the actor's lifecycle.
func (a *activation) dispatch(ctx actor.Context, next actor.ReceiveFunc) {
	a.beforeWork()
	a.mu.Lock()
	failure, resumed := a.failure, a.requests.bySender[ctx.Sender()]
	a.mu.Unlock()
	if failure != nil { // for example, a supervisor has resumed the actor after a panic
		ctx.HandleNext([]actor.Envelope{ctx.Envelope()}) // for the next activation
		ctx.Stop(ctx.Self())
		return
	}
	switch m := ctx.Message().(type) {
	case *statepb.Reminder:
		a.remind(ctx, m, resumed, next)
	case *statepb.Look:
		a.checkInbox(ctx)
	case *posted:
		a.consume(ctx, m, resumed, next)
	default:
		switch {
		case resumed != nil && resumed.call != nil:
			a.handle(resumed.call.nested.in(ctx), resumed, next)
		case resumed != nil:
			a.handle(ctx, resumed, next)
		case ctx.Sender() == nil:
			if a.pace(ctx) {
				a.handle(ctx, a.newRequest(ctx, commit.OneWay), next)
			}
		case a.isKeyed(ctx.Envelope().Meta):
			a.deduplicate(ctx, next)
		case !a.shed(ctx):
			a.handle(ctx, a.newRequest(ctx, commit.Request), next)
		}
	}
}

// start loads the state, runs the *actor.Started handler and saves its changes.
func (a *activation) start(ctx actor.Context, next actor.ReceiveFunc) {
	if err := a.load(ctx); err != nil {
		ctx.Respond(err)
		ctx.Stop(ctx.Self())
		return
	}
	var deferred []Appointment
	r := a.newRequest(ctx, commit.OneWay)
	a.handle(ctx, r, func(ctx actor.Context) {
		next(ctx)
		if s := a.current; ctx.Err() != nil { // the handler may have refused to start
			s.saves = false
		} else if s.saves && s.invalid == nil {
			var err error
			if deferred, err = a.state.deferDueReminders(ctx); err != nil {
				a.fail(err)
			}
		}
	})
	err := a.failed()
	if r.Broken() {
		err = r.cause
	}
	if err != nil {
		if !errors.Is(err, ErrStale) { // otherwise the next activation serves the callers
			ctx.Respond(err)
		}
		a.fail(err)
	}
	a.state.replaceLater(deferred)
}

// load reads the identity's state from the store and registers the activation.
func (a *activation) load(ctx actor.Context) error {
	id, ok := cluster.IdentityOf(ctx)
	if !ok {
		return errors.New("state: only virtual actors can have persistent state; register the kind with cluster.WithKinds")
	}
	if err := checkIdentity(id); err != nil {
		return err
	}
	a.client.place, a.client.queues = place{cluster.FromContext(ctx), id}, ctx.System().Internal(bridge.Key{}).Store(ctx)
	a.client.timing = newTiming(ctx)
	hint := &prefetch.Hint{Events: a.journal != nil, Keys: a.retention > 0}
	loading := context.Context(ctx)
	if hint.Events || hint.Keys {
		loading = prefetch.With(ctx, hint)
	}
	if err := a.state.load(loading, ctx.Fence()); err != nil {
		return err
	}
	a.state.index = newIndexing(a.indexes, a.state.value)
	a.home, a.replies.empty = ctx, a.state.version == 0
	if hint.Keys && hint.Found.Load() != nil {
		_ = a.replies.loadKeys(loading, time.Now()) // the first request with a key retries
	}
	a.noSideEffects = ctx.Value(noSideEffectsKey{}) != nil
	if until, ok := a.refusals.Load(a.client.place); ok {
		a.unbatched = until.(time.Time)
	}
	a.gate, _ = ctx.Actor().(outputGate)
	a.client.timing.loaded(ctx)
	a.enter(a)
	return nil
}

// maxNameBytes limits identities and reminder names so that they fit in a PostgreSQL index.
const maxNameBytes = 1000

// checkIdentity returns an error if id cannot be stored.
func checkIdentity(id cluster.Identity) error {
	switch s := id.String(); {
	case len(s) > maxNameBytes:
		return fmt.Errorf("state: %w: %.50s… has %d bytes; with persistent state, the limit is %d including the kind",
			cluster.ErrInvalidIdentity, s, len(s), maxNameBytes)
	case !utf8.ValidString(s) || strings.ContainsRune(s, 0):
		return fmt.Errorf("state: %w: %q must be valid UTF-8 without NUL bytes to have persistent state", cluster.ErrInvalidIdentity, s)
	}
	return nil
}

// stop runs the *actor.Stopping handler, unless the state may not match the store.
func (a *activation) stop(ctx actor.Context, next actor.ReceiveFunc) {
	if a.state.value == nil {
		return
	}
	a.recordLate()
	panicked, _ := ctx.Value(grains.Failed{}).(bool)
	if a.flush() && !panicked && !a.retiring {
		a.handle(ctx, a.newRequest(ctx, commit.OneWay), next)
	}
}

// end passes the instance's last message to the handler, and gives up on unfinished work.
func (a *activation) end(ctx actor.Context, next actor.ReceiveFunc) {
	if a.state.value == nil {
		return
	}
	defer a.leave(a)
	defer a.abandon()
	if _, stopped := ctx.Message().(*actor.Stopped); stopped && a.unsaved() {
		a.setFailure(errEnded) // it was killed, so it must not save
	}
	a.flush()
	next(ctx)
}

// failed returns the reason that the activation saves nothing more, or nil.
func (a *activation) failed() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.failure
}

// setFailure keeps the activation from saving anything more.
func (a *activation) setFailure(err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.failure == nil {
		a.failure = err
	}
}

// fail is like setFailure, and also stops the actor. Any goroutine may call it.
func (a *activation) fail(err error) {
	a.setFailure(err)
	a.home.Stop(a.home.Self())
}

// inTurn reports whether the calling goroutine is running the actor.
func (a *activation) inTurn() bool { return a.home.System().Internal(bridge.Key{}).InTurn(a.home) }

// handling reports whether the caller may change the state: it is the actor, or a goroutine that the
// running handler, to which ctx belongs, could be waiting for.
func (a *activation) handling(ctx context.Context) bool {
	if a.inTurn() {
		return true
	}
	handler, _ := actor.FromContext(ctx)
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.current != nil && sameMessage(a.current.ctx, handler)
}

// later calls f after the messages that are in the mailbox now. It uses a continuation, which
// is exempt from the mailbox limit and delays a graceful stop. f is not a step.
func (a *activation) later(f func()) {
	done := a.home.System().NewFuture(0)
	done.Complete(true)
	a.internal = true
	a.home.ReenterAfter(done, func(any, error) { f() })
	a.internal = false
}
