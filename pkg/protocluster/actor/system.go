package actor

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor/internal/dispatch"
	"github.com/protocluster/workshop/pkg/protocluster/actor/internal/names"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
)

// A System is a set of actors that share a pool of workers. It is safe for concurrent
// use.
type System struct {
	// Root is the system itself. It exists for compatibility with Proto.Actor.
	Root *System

	id         string
	renamed    atomic.Pointer[string] // the ID set by Rename, or nil
	logger     *slog.Logger
	events     EventStream
	overflow   overflowLog
	guardian   *Strategy
	sequence   atomic.Uint64 // numbers the starts and failures of actors
	workers    *dispatch.Pool
	registry   *names.Registry[*PID]
	scheduler  Scheduler
	wakers     sync.Pool // channels with a buffer of one; see Future.addWaiter
	timerPool  timers.Pool
	serial     atomic.Uint64 // counter for generated names
	attachment atomic.Pointer[attachment]

	missing names.Fallbacks[Envelope]

	warnedOfTimeout atomic.Bool // a receive timeout below a millisecond has been logged

	onRemoteTerminated atomic.Pointer[func(who *PID)] // see internals.OnRemoteTerminated
	cancellations      cancellations

	mu           sync.Mutex
	stopping     bool
	selfShutdown bool // a handler called Shutdown, so no caller waits to close the workers
	live         int  // number of actors that have not stopped

	gone   chan struct{} // closed when shutdown has stopped all actors or timed out
	finish func()        // closes gone
}

// attachment holds the system's address and its transport to other nodes.
type attachment struct {
	address   string
	transport Transport // nil until Attach is called
}

// A SystemOption configures a [System].
type SystemOption func(*systemConfig)

type systemConfig struct {
	logger   *slog.Logger
	workers  int
	guardian Strategy
}

// WithLogger sets the system's logger. The default is [slog.Default]. A blocked logger
// does not block the system: once a write takes 100 ms, up to 1,000 records are buffered
// and further records are counted and dropped.
func WithLogger(l *slog.Logger) SystemOption { return func(c *systemConfig) { c.logger = l } }

// WithWorkers limits the number of actors that run at the same time, not counting blocked
// handlers. The default, 0, means twice GOMAXPROCS.
func WithWorkers(n int) SystemOption { return func(c *systemConfig) { c.workers = n } }

// WithGuardian sets the strategy for handling failures of root actors. The default is the
// zero [Strategy]. AllForOne is ignored.
func WithGuardian(s Strategy) SystemOption { return func(c *systemConfig) { c.guardian = s } }

// NewSystem returns an empty system. Call [System.Shutdown] to stop it.
func NewSystem(opts ...SystemOption) *System {
	config := systemConfig{}
	for _, opt := range opts {
		opt(&config)
	}
	s := &System{
		id:       rand.Text(),
		logger:   logs.Patient(cmp.Or(config.logger, slog.Default())),
		guardian: &config.guardian,
		workers:  dispatch.New(config.workers),
		registry: names.New[*PID](),
		gone:     make(chan struct{}),
	}
	s.Root, s.scheduler.system = s, s
	s.overflow.logger = s.logger
	s.events.Subscribe(s.overflow.observe)
	s.wakers.New = func() any { return make(chan struct{}, 1) }
	s.finish = sync.OnceFunc(func() { close(s.gone) })
	s.attachment.Store(&attachment{address: localAddress})
	return s
}

// ID returns the system's random ID, which distinguishes a node from earlier nodes at the
// same address. It changes only when a removed node rejoins its cluster.
func (s *System) ID() string {
	if id := s.renamed.Load(); id != nil {
		return *id
	}
	return s.id
}

// Rename changes the system's ID. Package cluster calls it when a removed node rejoins as
// a new member, so that the system ID matches the member ID.
func (i internals) Rename(id string) { i.s.renamed.Store(&id) }

// Address returns the node's host:port, or "local" until [System.Attach] is called.
func (s *System) Address() string { return s.attachment.Load().address }

// Logger returns the system's logger.
func (s *System) Logger() *slog.Logger { return s.logger }

// Events returns the stream on which dead letters and other events are published.
func (s *System) Events() *EventStream { return &s.events }

// Scheduler returns the system's scheduler.
func (s *System) Scheduler() *Scheduler { return &s.scheduler }

// Attach sets the system's address and its transport to other nodes. PIDs created
// afterward have that address.
func (s *System) Attach(address string, t Transport) {
	s.attachment.Store(&attachment{address, t})
}

// nextID generates a name that no other incarnation of this node has used.
func (s *System) nextID(prefix string) string {
	return prefix + s.id[:6] + strconv.FormatUint(s.serial.Add(1), 36)
}

// Spawn starts a root actor with a generated name. It returns nil if the system has been
// shut down. On any other error, it logs the error and returns nil.
func (s *System) Spawn(p *Props) *PID {
	pid, err := s.SpawnNamed(p, "")
	s.notSpawned(err)
	return pid
}

// notSpawned logs a Spawn error unless it is ErrStopped, which callers can expect.
func (s *System) notSpawned(err error) {
	if err != nil && !errors.Is(err, ErrStopped) {
		s.logger.Error("actor: Spawn failed and returned nil", "cause", err)
	}
}

// SpawnNamed starts a root actor with the given name. If name is empty, one is generated.
// It does not wait for the actor to handle [Started]. The error wraps [ErrNameTaken] if
// the name is in use, or [ErrStopped] if the system has been shut down.
func (s *System) SpawnNamed(p *Props, name string) (*PID, error) {
	if name == "" {
		name = s.nextID("$")
	}
	c, err := s.spawn(p, nil, name)
	if err != nil {
		return nil, err
	}
	c.wake()
	s.mu.Lock()
	late := s.stopping // Shutdown may have missed the new actor
	s.mu.Unlock()
	if late {
		c.postSystem(&Stop{})
	}
	return &c.pid, nil
}

// spawn creates and registers a cell. The actor starts when the cell is first woken.
func (s *System) spawn(p *Props, parent *cell, id string) (*cell, error) {
	if err := p.Validate(); err != nil {
		return nil, fmt.Errorf("actor: spawn %q: %w", id, err)
	}
	var c *cell
	if p.leaseCheck != nil {
		g := new(leasedCell)
		c = &g.cell
		g.leased = g
		g.leaseCheck = p.leaseCheck
	} else {
		c = new(cell)
	}
	c.system = s
	c.props = p
	c.parent = parent
	c.Turn = c
	c.limit, c.hasSenderMiddleware = int32(min(p.mailboxLimit, math.MaxInt32)), len(p.senders) > 0
	if p.shedding != nil {
		c.screening.setLength(defaultMailboxLimit)
		c.screening.setCondition(starting, true)
	}
	c.pid.Address, c.pid.ID = s.Address(), id
	c.pid.cell.Store(c)
	c.pendingSystem.Store(1)
	s.mu.Lock()
	if s.stopping && parent == nil {
		s.mu.Unlock()
		return nil, fmt.Errorf("actor: spawn %q: %w", id, ErrStopped)
	}
	s.live++
	s.mu.Unlock()
	if !s.registry.Add(id, &c.pid) {
		s.countStopped()
		return nil, fmt.Errorf("actor: spawn %q: %w", id, ErrNameTaken)
	}
	return c, nil
}

// countStopped records that an actor has stopped.
func (s *System) countStopped() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.live--
	if s.live == 0 && s.stopping {
		s.finish()
		if s.selfShutdown {
			s.workers.Close()
		}
	}
}

// Caller returns the PID of the actor whose handler is running on the calling goroutine,
// or nil if there is none in this system. It returns nil on goroutines that a handler
// started.
func (i internals) Caller() *PID {
	if c := i.s.caller(); c != nil {
		return &c.pid
	}
	return nil
}

func (s *System) caller() *cell {
	if j := s.workers.Caller(); j != nil {
		if c, ok := j.Turn.(*cell); ok {
			return c
		}
	}
	return nil
}

// Stop tells an actor to stop after its current message. Queued messages become dead
// letters.
func (s *System) Stop(pid *PID) { s.sendSystem(pid, &Stop{}) }

// Poison tells an actor to stop after it has handled the messages already sent to it.
func (s *System) Poison(pid *PID) { s.Send(pid, &PoisonPill{}) }

// StopAndWait calls [System.Stop] and waits until the actor has stopped or ctx is done.
// It returns nil if the actor does not exist. It returns an error if the actor's node is
// unreachable, because the actor may still be running.
//
// A handler cannot wait for its own actor or one of its ancestors. In that case,
// StopAndWait returns nil immediately, and the actor stops after the handler returns.
func (s *System) StopAndWait(ctx context.Context, pid *PID) error {
	return s.endAndWait(ctx, pid, s.Stop)
}

// PoisonAndWait is like [System.StopAndWait], but calls [System.Poison].
func (s *System) PoisonAndWait(ctx context.Context, pid *PID) error {
	return s.endAndWait(ctx, pid, s.Poison)
}

func (s *System) endAndWait(ctx context.Context, pid *PID, end func(*PID)) error {
	for c := s.caller(); c != nil; c = c.parent {
		if c == s.local(pid) || c == cellOf(pid) { // cellOf finds an actor that is handling *Stopped
			end(pid)
			return nil
		}
	}
	f := s.NewFuture(0)
	s.sendSystem(pid, &Watch{Watcher: f.PID()})
	end(pid)
	v, err := f.Wait(ctx)
	if err != nil {
		s.sendSystem(pid, &Unwatch{Watcher: f.PID()})
		f.Fail(ErrStopped) // releases the future's ID
	} else if t, ok := v.(*Terminated); ok && !t.ended() {
		err = t.Reason
	}
	if err != nil {
		return fmt.Errorf("actor: stop %v: %w", pid, err)
	}
	return nil
}

// ended reports whether the actor has definitely stopped, as opposed to being
// unreachable.
func (t *Terminated) ended() bool {
	_, failed := errors.AsType[*PanicError](t.Reason)
	return t.Reason == nil || failed || errors.Is(t.Reason, ErrNoActor) || errors.Is(t.Reason, ErrStopped)
}

// Shutdown stops all actors and waits for them and for the workers. Queued messages are
// not handled. To drain them, first call [System.PoisonAndWait] for each actor, senders
// before receivers.
//
// If ctx is done first, Shutdown returns an error that names some of the actors whose
// handlers are still running. Those actors may stop later, but no other actor runs again.
// Shutdown may be called more than once.
//
// If a handler calls Shutdown, it returns nil immediately, and the system stops after the
// handler returns. A second call from outside a handler waits for that.
func (s *System) Shutdown(ctx context.Context) error {
	called := s.caller() != nil
	s.mu.Lock()
	s.stopping, s.selfShutdown = true, s.selfShutdown || called
	if s.live == 0 {
		s.finish()
	}
	s.mu.Unlock()
	for pid := range s.registry.All() {
		if c := cellOf(pid); c != nil && c.parent == nil {
			c.postSystem(&Stop{})
		}
	}
	s.scheduler.timers.Close()
	s.overflow.close()
	if called {
		return nil
	}
	if c, ok := ctx.Value(cellKey{}).(*cell); ok && c.system == s {
		var cancel context.CancelFunc
		ctx, cancel = shutdownContext(ctx)
		defer cancel()
	}
	err := waitFor(ctx, s.gone, "actors")
	if err != nil {
		err = fmt.Errorf("%w; the handlers of %v have not returned", err, s.busyActors())
	}
	s.finish() // give up on the remaining actors
	return errors.Join(err, waitFor(ctx, s.workers.Close(), "workers"))
}

// busyActors returns up to three actors that are running or scheduled to run.
func (s *System) busyActors() (some []*PID) {
	for pid := range s.registry.All() {
		if c := cellOf(pid); c != nil && c.runState.Load() == busy && len(some) < 3 {
			some = append(some, pid)
		}
	}
	return some
}

// shutdownContext detaches ctx from the actor it belongs to, which Shutdown is about to stop. The
// result expires at ctx's deadline or after a grace period, whichever is earlier.
func shutdownContext(ctx context.Context) (context.Context, context.CancelFunc) {
	const gracePeriod = 5 * time.Second
	end := time.Now().Add(gracePeriod)
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(end) {
		end = deadline
	}
	return context.WithDeadline(context.WithoutCancel(ctx), end)
}

// waitFor waits until done is closed or ctx is done.
func waitFor(ctx context.Context, done <-chan struct{}, who string) error {
	select {
	case <-done:
		return nil
	case <-ctx.Done():
	}
	select {
	case <-done: // prefer success if both are ready
		return nil
	default:
		return fmt.Errorf("actor: shutdown: %s are still running: %w", who, context.Cause(ctx))
	}
}

// HandleMissing registers take to be called for messages to nonexistent local actors
// whose IDs start with prefix. take returns true if it accepted the message, and must not
// block. A nil take removes the handler for prefix.
func (i internals) HandleMissing(prefix string, take func(id string, e Envelope) bool) {
	i.s.missing.Add(prefix, take)
}
