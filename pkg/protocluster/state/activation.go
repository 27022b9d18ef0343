package state

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// activation is the state of one activation, from one start of its actor to the next. All
// but what mu guards belongs to the actor's turn.
type activation struct {
	*keeper
	place
	token actor.Token

	value     any      // a pointer to T; nil before it is loaded
	version   uint64   // of what is stored
	taken     uint64   // the version that the stored state is of
	sum       [32]byte // of that, as it would be written now
	events    []Value  // not saved yet, as are all below
	reminders []Appointment
	failure   error    // why nothing more is saved
	request   *request // of what is being handled; nil: it has saved nothing yet

	planned map[string]planned // by name, of late
	came    map[string]arrival // by name, too

	mu      sync.Mutex
	holding bool // a handler is at work, or what it has changed is being saved
	held    []heldReply
}

// heldReply is a reply that waits until the state is saved.
type heldReply struct {
	caller *actor.PID
	well   bool // it says that all is done, and is no error
	send   func()
}

// request is what a message is for, which its handler and what goes on after Futures pursue.
type request struct {
	begun    bool // something is saved
	answered bool // who asked has a reply
}

func (g *activation) currentRequest() *request {
	if g.request == nil {
		g.request = new(request)
	}
	return g.request
}

// receive handles a message of the actor; next is its handler.
func (g *activation) receive(ctx actor.Context, next actor.ReceiveFunc) {
	g.request = nil
	switch m := ctx.Message().(type) {
	case *actor.Started:
		if err := g.load(ctx); err != nil {
			ctx.Respond(err)
			ctx.Stop(ctx.Self())
			return
		}
		next(ctx) // nobody has been told of what this changes
	case *actor.Stopping:
		failed, _ := ctx.Value(grains.Failed{}).(bool) // by a panic, which may have left it half changed
		if g.value != nil && g.failure == nil && !failed {
			g.handle(ctx, next)
		}
	case *actor.Restarting, *actor.Stopped:
		if g.value != nil {
			defer g.leave(g)
			next(ctx)
		}
	case *statepb.Reminder:
		g.remind(ctx, m, next)
	default:
		g.handle(ctx, next)
	}
}

// handle calls the handler, saves what it has changed, and lets the replies leave.
func (g *activation) handle(ctx actor.Context, next actor.ReceiveFunc) {
	g.hold()
	defer g.drop() // of a handler that panics nobody hears
	next(ctx)
	if !g.manual || g.failure != nil {
		if err := g.save(ctx); err != nil {
			g.drop()
			g.fail(ctx, err)
			return
		}
	}
	for _, a := range g.release() {
		if a.caller.Equal(ctx.Sender()) {
			g.currentRequest().answered = true
		}
		a.send()
	}
}

// load makes g what is stored.
func (g *activation) load(ctx actor.Context) error {
	id, ok := cluster.IdentityOf(ctx)
	if !ok {
		return errors.New("state: only virtual actors keep state; add the kind to a cluster with cluster.WithKinds")
	}
	if err := checkIdentity(id); err != nil {
		return err
	}
	g.place, g.token = place{cluster.FromContext(ctx), id}, ctx.Fence()
	var stored Record
	var events []Event
	err := g.callStore(ctx, func(ctx context.Context) (err error) {
		if stored, err = g.store.Load(ctx, id, g.token); err == nil && g.journal != nil {
			events, err = g.journal.since(ctx, g.store, id, stored)
		}
		return err
	})
	if err == nil {
		err = g.become(stored, events)
	}
	if err != nil {
		return fmt.Errorf("state: load %s: %w", id, err)
	}
	g.enter(g)
	return nil
}

// become takes over what was stored.
func (g *activation) become(r Record, events []Event) error {
	value, err := g.codec.read(r.State)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnreadable, err)
	}
	sum, err := g.codec.sum(value)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnreadable, err)
	}
	for _, e := range events {
		if err := g.journal.replay(value, e); err != nil {
			return fmt.Errorf("%w: event %d: %w", errUnreadable, e.Version, err)
		}
	}
	g.value, g.version, g.taken, g.sum = value, r.Version, r.Taken, sum
	return nil
}

var errUnreadable = errors.New("what is stored cannot be read, and stays as it is")

// maxNameBytes is how many bytes a stored name may have: what an index of PostgreSQL takes.
const maxNameBytes = 1000

// checkIdentity reports why an identity cannot be in a store.
func checkIdentity(id cluster.Identity) error {
	switch s := id.String(); {
	case len(s) > maxNameBytes:
		return fmt.Errorf("state: %.50s… has %d bytes; a kind that keeps state has identities of at most %d with its name",
			s, len(s), maxNameBytes)
	case !utf8.ValidString(s) || strings.ContainsRune(s, 0):
		return fmt.Errorf("state: %q is no text; a kind that keeps state has identities of valid UTF-8 without zeros", s)
	}
	return nil
}

// save makes durable what has changed since the last time.
func (g *activation) save(ctx context.Context) error {
	if g.failure != nil {
		return g.failure
	}
	c, sum, err := g.change()
	if err == nil && c != nil {
		err = g.callStore(ctx, func(ctx context.Context) error { return g.store.Save(ctx, c) })
	}
	if err != nil {
		g.failure = fmt.Errorf("state: save %s: %w", g.id, err)
		return g.failure
	}
	if c != nil {
		g.currentRequest().begun = true
		g.remember(g.reminders)
		g.version, g.events, g.reminders = c.Version, nil, nil
		if !c.Keep {
			g.taken, g.sum = c.Version, sum
		}
	}
	return nil
}

// change is what has changed, and the sum of the new state; nil if nothing has.
func (g *activation) change() (*Change, [32]byte, error) {
	c := &Change{ID: g.id, Token: g.token, Writer: rand.Uint64N(1 << 63), From: g.version, Events: g.events, Appointments: g.reminders}
	c.Version = c.From + max(1, uint64(len(g.events)))
	if g.journal != nil && (len(c.Events)+len(c.Appointments) == 0 || c.Version < g.taken+g.journal.every) {
		c.Keep = true
		return c.unlessEmpty(), g.sum, nil
	}
	value, err := g.codec.value(g.value)
	if err != nil {
		return nil, g.sum, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	sum := sha256.Sum256(value.JSON)
	c.State, c.Keep = value, sum == g.sum && g.journal == nil
	return c.unlessEmpty(), sum, nil
}

func (c *Change) unlessEmpty() *Change {
	if c.Keep && len(c.Events) == 0 && len(c.Appointments) == 0 {
		return nil
	}
	return c
}

// fail ends the activation, and tells who asked why.
func (g *activation) fail(ctx actor.Context, err error) {
	ctx.Stop(ctx.Self())
	reply := err
	switch {
	case errors.Is(err, ErrRefused): // it would be again
	case g.request != nil && g.request.begun: // the next activation would do that again
		reply = &actor.RejectedError{Reason: fmt.Errorf("%w: a part of it is saved, and then: %s", actor.ErrUnknownOutcome, err.Error())}
	case errors.Is(err, actor.ErrNotDelivered):
		reply = &actor.RejectedError{Reason: err}
	default:
		reply = &actor.RejectedError{Reason: fmt.Errorf("%w: %w", actor.ErrUnknownOutcome, err)}
	}
	if caller := ctx.Sender(); caller != nil && (g.request == nil || !g.request.answered) {
		ctx.System().Send(caller, reply) // ctx.Respond would hold it back
		return
	}
	ctx.System().Logger().Warn("state: a message has changed nothing, or nobody knows", "identity", g.id.String(),
		"message", fmt.Sprintf("%T", ctx.Message()), "error", err)
}

// reject has the handler's message fail: what it asked for cannot be done.
func (g *activation) reject(err error) {
	if g.failure == nil {
		g.failure = fmt.Errorf("state: %s: %w: %w", g.id, ErrRefused, err)
	}
}

func (g *activation) hold() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.holding = true
}

// release ends hold, and returns what may leave.
func (g *activation) release() []heldReply {
	g.mu.Lock()
	defer g.mu.Unlock()
	held := g.held
	g.holding, g.held = false, nil
	return held
}

func (g *activation) drop() { g.release() }

// reply sends a reply when the state is saved that it may tell of.
func (g *activation) reply(from actor.Context, a heldReply) {
	g.mu.Lock()
	holding := g.holding
	if holding {
		g.held = append(g.held, a)
	}
	g.mu.Unlock()
	switch {
	case holding:
	case from.System().Caller() == from.Self() && g.failure != nil: // it ends, and this may tell of what is not saved
		g.fail(from, g.failure)
	default: // a goroutine, which has no business with the state, or who waited until it ends or restarts
		a.send()
	}
}
