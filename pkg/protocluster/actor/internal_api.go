package actor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// Internal gives the other packages of this library access to operations that programs do
// not need. Its argument can be named only inside the library.
func (s *System) Internal(hooks.Key) internals { return internals{s} } //nolint:revive // unexported, to stay out of the docs

// internals exports operations of a System to the library. Those that only the library uses are declared beside the code that they
// concern. It is a struct rather than an interface, so that calls are inlined and their arguments do not escape.
type internals struct{ s *System }

func (i internals) AskWith(ctx context.Context, until time.Time, to *PID, message any, meta *Meta) (any, error) {
	return i.s.askWith(ctx, until, to, message, meta)
}

func (i internals) Refuse(to *PID, e Envelope, err error) { i.s.refuse(to, e, err) }

// Offer is like [System.Receive], but bypasses the handlers for missing actors. If promised is set, e is a one-way message for a
// virtual actor, and no limit applies.
func (i internals) Offer(id string, e Envelope, promised bool) error {
	switch c := cellOf(i.s.registry.Get(id)); {
	case c == nil:
		return ErrNoActor
	case promised:
		return c.postPromised(e)
	default:
		return c.accept(e)
	}
}

func (i internals) StandIn(requester *PID, timeout time.Duration) *Future {
	return i.s.standIn(requester, i.s.Address(), timeout)
}

// OnRemoteTerminated makes the system call f before it tells a watcher that an actor on another node has terminated.
// The function f must not block.
func (i internals) OnRemoteTerminated(f func(who *PID)) { i.s.onRemoteTerminated.Store(&f) }

func (i internals) OnDone(f *Future, then func(value any, err error)) { f.onDone(then) }

// Stashed returns the number of messages that the actor of c has stashed. Only the actor may call it.
func (i internals) Stashed(c Context) int32 {
	if c.cell.extras == nil {
		return 0
	}
	return int32(c.cell.extras.stash.Len())
}

func (i internals) Interrupt(pid *PID) { i.InterruptUpTo(pid, grains.Requested) }

func (i internals) AllowInterrupt(c Context, interrupted func()) {
	i.AllowInterruptAs(c, grains.Requested, interrupted)
}

// Onward returns c, or the context of a one-way message if its request has been answered without an error.
func (i internals) Onward(c Context) Context {
	e := c.Envelope().oneWayIfSucceeded()
	c.sender, c.meta = e.Sender, e.Meta
	return c
}

func (i internals) NoteReply(to *PID, reply any) { to.noteReply(reply) }

// Reply responds to the message of c without passing through the sender middleware.
func (i internals) Reply(c Context, message any) { sendFrom(c, c.sender, Envelope{Message: message}) }

// TrackReplies makes the actor of c report its replies to its replyTracker from now on.
func (i internals) TrackReplies(c Context) { c.cell.tracksReplies.Store(true) }

// Owns reports whether pid is a future of this system.
func (i internals) Owns(pid *PID) bool { return pid.future != nil && pid.future.system == i.s }

// InTurn reports whether the calling goroutine is running the actor of c.
func (i internals) InTurn(c Context) bool { return c.cell.InTurn() }

// Admitted reports whether the actor of c has a lease check that admits it now. Any goroutine may call it.
func (i internals) Admitted(c Context) bool { return c.cell.leased != nil && c.cell.leased.Admit() }

// Interject makes the actor of c call f before its next message, unless the actor stops first.
func (i internals) Interject(c Context, f func()) { c.cell.postSystem(inTurn(f)) }

// SendTick queues t for the actor of c after delay, unless the actor stops or restarts first. Only the actor may call it.
func (i internals) SendTick(c Context, delay time.Duration, t *grains.Tick) (cancel func()) {
	to := c.cell
	return i.s.scheduler.timers.Start(&to.ensureExtras().timers, delay, 0, func() {
		_ = to.post(Envelope{Message: t}) // an error means that the actor has stopped
	})
}

// IsQuietTick reports whether the message of c comes from the actor's own timer, and is no use of the actor. Only the actor may call it.
func (i internals) IsQuietTick(c Context) bool {
	_, ofGrain := c.Message().(*grains.Tick)
	return ofGrain || c.cell.extras != nil && c.cell.extras.quietTick == c.number+1
}

// Resend queues e again for the actor of c, which has set it aside, and reports whether it could. Any goroutine may call it.
func (i internals) Resend(c Context, e Envelope) bool { return c.cell.post(e) == nil }

// HasContinuation reports whether the message of c has a continuation that has yet to run. Only the actor may call it.
func (i internals) HasContinuation(c Context) bool {
	return slices.ContainsFunc(c.cell.ensureExtras().pending, func(k *continuation) bool { return k.number == c.number })
}

// SameMessage reports whether c and d belong to one delivery of a message.
func (i internals) SameMessage(c, d Context) bool { return c.cell == d.cell && c.number == d.number }

// DeliveryID returns a text that is the same for all contexts of one delivery of a message, until the actor restarts, and
// differs from that of any other.
func (i internals) DeliveryID(c Context) string {
	return fmt.Sprintf("%s %d %d", c.System().ID(), c.cell.incarnation.Load(), c.number)
}

// Stopped reports whether the actor that ctx belongs to has been stopped. A context that is already done no longer shows that.
func (i internals) Stopped(ctx context.Context) bool {
	c, ok := ctx.Value(cellKey{}).(*cell)
	return ok && c.life.Stopped()
}

// Stall marks the virtual actor that ctx belongs to as waiting for its store, until end is called. Its save holds the given bytes.
func (i internals) Stall(ctx context.Context, bytes int) (end func()) {
	c, ok := ctx.Value(cellKey{}).(*cell)
	if !ok || !c.isVirtual() {
		return func() {}
	}
	if handler, ok := FromContext(ctx); ok {
		bytes += c.props.shedding.Size(handler.Message())
	}
	return c.stall(bytes)
}

// ShuttingDown reports whether Shutdown has been called.
func (i internals) ShuttingDown() bool {
	i.s.mu.Lock()
	defer i.s.mu.Unlock()
	return i.s.stopping
}

// Yield lets another worker take the place of the handler that ctx belongs to, until resume is called.
func (i internals) Yield(ctx context.Context) (resume func()) {
	if c, ok := ctx.Value(cellKey{}).(*cell); ok {
		return c.ReleaseSlot()
	}
	return func() {}
}

// Admit returns an error if the request of c must be rejected instead of waiting in q. The
// argument begun reports whether work has already been done for it.
func (i internals) Admit(c Context, q *admission.Queue, begun bool) error {
	return admit(c.cell.props.shedding, senderAndMeta{c.sender, c.meta}, admission.Request{Begun: begun}, q)
}

// Sheds reports whether the actor of c may reject its request, and returns the time that is left for it.
func (i internals) Sheds(c Context) (left time.Duration, ok bool) {
	left, ok = senderAndMeta{c.sender, c.meta}.timeLeft()
	return left, ok && c.cell.props.shedding.Deadlines
}

// Store returns the queues of the store that the actor of c uses, or nil.
func (i internals) Store(c Context) *admission.Store { return c.cell.props.shedding.Store }

// Strained reports whether AdmitStart may reject anything. It takes no lock.
func (i internals) Strained(p *Props) bool {
	if p.shedding == nil {
		return false
	}
	store := p.shedding.Store
	return i.s.workers.Queue().Delayed() || store != nil && (store.Reads.Delayed() || store.Writes.Delayed())
}

// Upcoming returns the metadata of the first n messages in the mailbox of c's actor, except for those
// that have none. Only the actor may call it.
func (i internals) Upcoming(c Context, n int) []*Meta {
	var all []*Meta
	for _, origin := range c.cell.mailbox.Peek(&c.cell.batch, n) {
		if origin.meta != nil {
			all = append(all, origin.meta)
		}
	}
	return all
}
