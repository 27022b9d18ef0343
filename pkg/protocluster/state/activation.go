package state

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// An activation runs the handlers of one actor instance, from its start until it stops or
// restarts. It decides when their changes are saved and their replies are sent. Only the actor
// may access it, except where the comment on a part allows more.
type activation struct {
	*keeper

	// The parts. None of them refers to the activation.
	client     storeClient
	state      workingCopy
	replies    replyBuffer
	calls      callTable
	inbox      inbox
	deliveries deliveryTable

	batch
	request  *request // current request; allocated on demand
	readOnly bool     // the current step does not change the state
	internal bool     // the continuation being registered is not the application's

	failure error    // if set, nothing more is saved
	culprit *request // the request that caused failure, if it is known
}

func newActivation(k *keeper) *activation {
	a := &activation{keeper: k, client: storeClient{backend: &k.backend}}
	a.state = workingCopy{client: &a.client, codec: k.codec, history: history{journal: k.journal, client: &a.client}}
	a.calls = callTable{client: &a.client, retention: k.retention}
	a.inbox = inbox{client: &a.client}
	return a
}

// A request tracks a message across its steps: the handler and its continuations.
type request struct {
	saved    bool      // some step has saved a change
	answered bool      // the caller has received a reply
	audited  bool      // its read-only steps are checked for changes
	pending  int       // continuations that have yet to run
	delivery *delivery // set if the message is a reminder
	posted   *posted   // set if the message is from the outbox
	call     *call     // set if the message has an idempotency key
}

func (a *activation) currentRequest() *request {
	if a.request == nil {
		a.request = new(request)
	}
	return a.request
}

// receive processes one message. The actor's own handler is next.
func (a *activation) receive(ctx actor.Context, next actor.ReceiveFunc) {
	a.request = nil
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.start(ctx, next)
	case *actor.Stopping:
		panicked, _ := ctx.Value(grains.Failed{}).(bool) // the state may be half updated
		if a.state.value != nil && a.failure == nil && !panicked {
			a.handle(ctx, next)
		}
	case *actor.Restarting, *actor.Stopped:
		if a.state.value != nil {
			defer a.leave(a)
			if len(a.steps) > 0 {
				a.abandon(ctx, errBatchLost)
			}
			a.calls.abandon(ctx)
			next(ctx)
		}
	case *statepb.Reminder:
		a.remind(ctx, m, next)
	case *statepb.Look:
		a.checkInbox(ctx)
	case *posted:
		a.consume(ctx, m, next)
	case lateReply:
		a.handle(ctx, func(actor.Context) { a.readOnly = true })
	default:
		if a.retention > 0 && ctx.Header(grains.Key) != "" && ctx.Sender() != nil && a.readOnlyMethods[ctx.Method()] == nil {
			a.deduplicate(ctx, next)
		} else {
			a.handle(ctx, next)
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
	if a.batches {
		a.home = new(ctx)
	}
	next(ctx)
	a.state.touched = true
	if !a.savesNow() || ctx.Err() != nil { // the handler may have refused to start
		return
	}
	var deferred []Appointment
	if a.failure == nil {
		deferred, a.failure = a.state.deferDueReminders(ctx)
	}
	if err := a.save(ctx, nil); err != nil {
		if !errors.Is(err, ErrStale) { // otherwise the next activation serves the callers
			ctx.Respond(err)
		}
		ctx.Stop(ctx.Self())
	}
	a.state.reminders = deferred
}

// savesNow reports whether the current step must end with a call to save.
func (a *activation) savesNow() bool {
	return !a.manual || a.state.erase || a.failure != nil || len(a.state.consumed) > 0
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
	a.client.place = place{cluster.FromContext(ctx), id}
	if err := a.state.load(ctx, ctx.Fence()); err != nil {
		return err
	}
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

// save writes the changes made since the last save, if there are any. If a handler is still
// running, unfinished is its request.
func (a *activation) save(ctx context.Context, unfinished *request) error {
	if a.failure != nil {
		return a.failure
	}
	saved, err := a.state.save(ctx, func(c *Change, changed bool) error {
		return a.calls.addReplies(c, changed, a.steps, unfinished)
	})
	for _, s := range a.steps {
		s.saved = s.saved || saved
	}
	a.failure = err
	return err
}

// reject makes the current step fail because the handler asked for something impossible.
func (a *activation) reject(err error) {
	if a.failure == nil {
		a.failure = fmt.Errorf("state: %s: %w: %w", a.client.id, ErrRefused, err)
		a.culprit = a.currentRequest()
	}
}
