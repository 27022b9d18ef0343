package state

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// An activation holds the state of one actor instance, from its start until it stops or
// restarts. Only the actor may access it, except where a part says otherwise.
type activation struct {
	*keeper
	client storeClient
	token  actor.Token

	value   any      // *T; nil until loaded
	version uint64   // stored version
	sum     [32]byte // hash of value's encoding when it was last loaded or saved
	history history  // used only with a journal

	// Changes that have not been saved yet.
	erase     bool
	events    []Value
	reminders []Appointment
	posts     []Message
	consumed  []string // IDs of outbox messages
	touched   bool     // value may have changed

	batch
	readOnly bool // the current step does not change value
	internal bool // the continuation being registered is not the application's

	failure error    // if set, nothing more is saved
	culprit *request // the request that caused failure, if it is known
	request *request // current request; allocated on demand

	replies    replyBuffer
	inbox      inbox
	deliveries deliveryTable
	calls      callTable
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

func newActivation(k *keeper) *activation {
	a := &activation{keeper: k, client: storeClient{backend: &k.backend}}
	a.calls = callTable{client: &a.client, retention: k.retention}
	a.inbox = inbox{client: &a.client}
	a.history = history{journal: k.journal, client: &a.client}
	return a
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
		if a.value != nil && a.failure == nil && !panicked {
			a.handle(ctx, next)
		}
	case *actor.Restarting, *actor.Stopped:
		if a.value != nil {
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
	a.touched = true
	if !a.savesNow() || ctx.Err() != nil { // the handler may have refused to start
		return
	}
	deferred := a.deferDueReminders(ctx)
	if err := a.save(ctx, nil); err != nil {
		if !errors.Is(err, ErrStale) { // otherwise the next activation serves the callers
			ctx.Respond(err)
		}
		ctx.Stop(ctx.Self())
	}
	a.reminders = deferred
}

// savesNow reports whether the current step must end with a call to save.
func (a *activation) savesNow() bool {
	return !a.manual || a.erase || a.failure != nil || len(a.consumed) > 0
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
	a.client.place, a.token = place{cluster.FromContext(ctx), id}, ctx.Fence()
	var stored Record
	err := a.client.call(ctx, func(ctx context.Context) (err error) {
		stored, err = a.store.Load(ctx, id, a.token)
		return err
	})
	switch {
	case err != nil:
	case a.journal != nil:
		if a.value, err = a.history.restore(ctx, stored); err == nil {
			a.history.alignReplica(a.value)
		}
	default:
		err = a.restore(stored.State)
	}
	if err != nil {
		return fmt.Errorf("state: load %s: %w", id, err)
	}
	a.version = stored.Version
	a.enter(a)
	return nil
}

// restore decodes the stored state.
func (a *activation) restore(stored Value) error {
	value, err := a.codec.read(stored)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnreadable, err)
	}
	// Hash the current encoding rather than the stored one, which may be of an older version,
	// lack new fields or have been edited by hand. Reading the state must not rewrite it.
	data, err := a.codec.encode(value)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnreadable, err)
	}
	a.value, a.sum = value, sha256.Sum256(data)
	return nil
}

var errUnreadable = errors.New("stored data is unreadable and was left untouched")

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
	c := &Change{ID: a.client.id, Token: a.token, Writer: rand.Uint64N(1 << 63), From: a.version,
		Version: a.version + max(1, uint64(len(a.events))), Keep: true, Events: a.events, Appointments: a.reminders,
		Posted: a.posts, Consumed: a.consumed}
	began := time.Now()
	err := a.fill(c, unfinished)
	switch {
	case err != nil:
		err = fmt.Errorf("%w: %w", ErrRefused, err)
	case a.erase:
		err = a.client.call(ctx, func(ctx context.Context) error { return a.store.(Eraser).Erase(ctx, c) })
	case c.Keep && c.attachments() == 0:
		return nil
	default:
		err = a.client.call(ctx, func(ctx context.Context) error { return a.store.Save(ctx, c) })
	}
	inspect.Of(a.client.node).Saves.Add(time.Since(began))
	if err != nil {
		a.failure = fmt.Errorf("state: save %s: %w", a.client.id, err)
		return a.failure
	}
	for _, s := range a.steps {
		s.saved = true
	}
	nudgeReceivers(a.client.node, c.Posted)
	a.version, a.erase, a.events, a.reminders, a.posts, a.consumed = c.Version, false, nil, nil, nil, nil
	return nil
}

// fill adds the state and the replies to c. It updates a as if c were already saved. If it
// isn't, the activation stops.
func (a *activation) fill(c *Change, unfinished *request) error {
	touched := a.touched || a.erase || c.attachments() > 0 // even a read-only step must save atomically
	a.touched = false
	if a.journal == nil && touched {
		if err := a.addState(c); err != nil {
			return err
		}
	}
	if err := a.calls.addReplies(c, a.erase || !c.Keep || c.attachments() > 0, a.steps, unfinished); err != nil {
		return err
	}
	if a.journal != nil && (touched || c.attachments() > 0) {
		return a.history.addSnapshot(c, a.value, a.erase)
	}
	return nil
}

// addState adds the state to c if it has changed.
func (a *activation) addState(c *Change) error {
	data, err := a.codec.encode(a.value)
	if err != nil {
		return err
	}
	sum := sha256.Sum256(data)
	if sum == a.sum && !a.erase {
		return a.codec.verifyUnchanged(a.value, data)
	}
	a.sum, c.Keep = sum, false
	c.State, err = a.codec.state(a.value, data)
	return err
}

// reject makes the current step fail because the handler asked for something impossible.
func (a *activation) reject(err error) {
	if a.failure == nil {
		a.failure = fmt.Errorf("state: %s: %w: %w", a.client.id, ErrRefused, err)
		a.culprit = a.currentRequest()
	}
}
