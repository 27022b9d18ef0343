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

	"github.com/protocluster/workshop/pkg/protocluster/internal/dispatch"
	"github.com/protocluster/workshop/pkg/protocluster/internal/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/names"
	"github.com/protocluster/workshop/pkg/protocluster/internal/timers"
)

// System is a set of actors that run on one pool of workers. Its methods may be
// called concurrently.
type System struct {
	// Root is the system itself, under the name by which users of
	// Proto.Actor know it.
	Root *System

	id        string
	renamed   atomic.Pointer[string] // nil unless the ID is another by now
	logger    *slog.Logger
	events    EventStream
	overflow  overflowLog
	guardian  *Strategy
	failures  atomic.Uint64 // of its actors, counted
	workers   *dispatch.Pool
	registry  *names.Registry[*PID]
	scheduler Scheduler
	wakers    sync.Pool // of chan struct{} with room for one: see Future.enlist
	alarms    timers.Alarms
	serial    atomic.Uint64 // of the last name made up
	outside   atomic.Pointer[outside]

	missing names.Takers[Envelope]
	quits   quits

	mu       sync.Mutex
	stopping bool
	alone    bool // a handler has called Shutdown, which goes on without it
	live     int  // actors that have not ended

	gone   chan struct{} // closed when stopping and no actor lives, or nobody waits for that
	finish func()        // closes gone
}

// outside is how a system reaches other nodes and is known there.
type outside struct {
	address   string
	transport Transport // nil: not at all
}

// SystemOption sets one property of a System.
type SystemOption func(*systemConfig)

type systemConfig struct {
	logger   *slog.Logger
	workers  int
	guardian Strategy
}

// WithLogger sets where failures are logged; slog.Default by default. A logger that
// stands still holds nobody up: after 100 ms a thousand lines are kept, and those beyond
// counted.
func WithLogger(l *slog.Logger) SystemOption { return func(c *systemConfig) { c.logger = l } }

// WithWorkers bounds the actors that compute at the same time; 0, the default,
// means twice GOMAXPROCS. A handler that blocks does not count.
func WithWorkers(n int) SystemOption { return func(c *systemConfig) { c.workers = n } }

// WithGuardian sets what happens to root actors that fail; AllForOne has no
// meaning there.
func WithGuardian(s Strategy) SystemOption { return func(c *systemConfig) { c.guardian = s } }

// NewSystem returns a system without actors. End it with Shutdown.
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
	s.outside.Store(&outside{address: localAddress})
	return s
}

// ID is random and new for each system: it tells a node from the one that had
// its address before. It changes only with Rename.
func (s *System) ID() string {
	if id := s.renamed.Load(); id != nil {
		return *id
	}
	return s.id
}

// Rename gives the system another ID. The cluster does so with a node that was voted
// out and is back as another member, so that it finds itself by its ID.
func (s *System) Rename(id string) { s.renamed.Store(&id) }

// Address is the node's, host:port, or "local" before Attach.
func (s *System) Address() string { return s.outside.Load().address }

// Logger is where the system logs.
func (s *System) Logger() *slog.Logger { return s.logger }

// Events is where dead letters and what else happens are published.
func (s *System) Events() *EventStream { return &s.events }

// Scheduler sends messages later.
func (s *System) Scheduler() *Scheduler { return &s.scheduler }

// Attach gives the system an address and the transport to all others. PIDs made
// from now on carry it.
func (s *System) Attach(address string, t Transport) {
	s.outside.Store(&outside{address, t})
}

// nextID makes up a name that no other incarnation of this node has used.
func (s *System) nextID(prefix string) string {
	return prefix + s.id[:6] + strconv.FormatUint(s.serial.Add(1), 36)
}

// Spawn starts a root actor under a name of its own, or returns nil if the
// system has been shut down. Any other reason is logged.
func (s *System) Spawn(p *Props) *PID {
	pid, err := s.SpawnNamed(p, "")
	s.notSpawned(err)
	return pid
}

// notSpawned logs why Spawn returns nil, unless its caller can expect that.
func (s *System) notSpawned(err error) {
	if err != nil && !errors.Is(err, ErrStopped) {
		s.logger.Error("actor: Spawn returns nil", "cause", err)
	}
}

// SpawnNamed starts a root actor called name; "" picks a name. It fails with
// ErrNameTaken or ErrStopped, and does not wait for the actor's *Started.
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
	late := s.stopping // Shutdown may not have seen it
	s.mu.Unlock()
	if late {
		c.postSystem(&Stop{})
	}
	return &c.pid, nil
}

// spawn registers a cell, which begins to live with its first wake.
func (s *System) spawn(p *Props, parent *cell, id string) (*cell, error) {
	if err := p.Validate(); err != nil {
		return nil, fmt.Errorf("actor: spawn %q: %w", id, err)
	}
	var c *cell
	if p.guard != nil {
		g := new(guarded)
		c, g.guarded, g.guard = &g.cell, g, p.guard
	} else {
		c = new(cell)
	}
	c.system, c.props, c.parent, c.Turn = s, p, parent, c
	c.limit, c.wraps = int32(min(p.mailboxLimit, math.MaxInt32)), len(p.senders) > 0
	c.pid.Address, c.pid.ID = s.Address(), id
	c.pid.cell.Store(c)
	c.alerts.Store(1)
	s.mu.Lock()
	if s.stopping && parent == nil {
		s.mu.Unlock()
		return nil, fmt.Errorf("actor: spawn %q: %w", id, ErrStopped)
	}
	s.live++
	s.mu.Unlock()
	if !s.registry.Add(id, &c.pid) {
		s.ended()
		return nil, fmt.Errorf("actor: spawn %q: %w", id, ErrNameTaken)
	}
	return c, nil
}

// ended takes note that an actor is gone.
func (s *System) ended() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.live--; s.live == 0 && s.stopping {
		s.finish()
		if s.alone {
			s.workers.Close()
		}
	}
}

// Caller returns the actor of this system whose handler calls it, or nil. A
// goroutine that the handler has started is not the handler.
func (s *System) Caller() *PID {
	if c := s.caller(); c != nil {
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

// Stop ends an actor after the message that it is handling; what waits behind
// that becomes dead letters.
func (s *System) Stop(pid *PID) { s.sendSystem(pid, &Stop{}) }

// Poison ends an actor after the messages that it has been sent.
func (s *System) Poison(pid *PID) { s.Send(pid, &PoisonPill{}) }

// StopAndWait is Stop, and waits until the actor has ended or ctx does. An
// actor that does not exist has ended. One whose node cannot be reached may still
// run: then the error says why nothing more is known of it.
//
// A handler cannot wait for the end of its own actor, nor of that one's parents: then
// StopAndWait returns nil at once, and the actor ends after the handler has returned.
func (s *System) StopAndWait(ctx context.Context, pid *PID) error {
	return s.endAndWait(ctx, pid, s.Stop)
}

// PoisonAndWait is Poison, and waits as StopAndWait does.
func (s *System) PoisonAndWait(ctx context.Context, pid *PID) error {
	return s.endAndWait(ctx, pid, s.Poison)
}

func (s *System) endAndWait(ctx context.Context, pid *PID, end func(*PID)) error {
	for c := s.caller(); c != nil; c = c.parent {
		if c == s.local(pid) || c == cellOf(pid) { // which has ended but for its last words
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
		f.Fail(ErrStopped) // frees its id
	} else if t, ok := v.(*Terminated); ok && !t.ended() {
		err = t.Reason
	}
	if err != nil {
		return fmt.Errorf("actor: stop %v: %w", pid, err)
	}
	return nil
}

// ended reports whether the actor has ended for sure: its node may only be out of reach.
func (t *Terminated) ended() bool {
	_, failed := errors.AsType[*PanicError](t.Reason)
	return t.Reason == nil || failed || errors.Is(t.Reason, ErrNoActor) || errors.Is(t.Reason, ErrStopped)
}

// Shutdown stops every actor, waits until they have ended and then for the
// workers. Messages that wait are lost; to have them handled, call PoisonAndWait
// for one actor after the other before, those that send first. If ctx ends first,
// it returns an error that names some actors whose handlers still run: they may
// stop after it, and no other gets a turn. Shutdown may be called more than once.
//
// A handler cannot wait for its own end. Called by one, Shutdown returns nil at once,
// and the system ends after that handler has returned; another call waits for it.
func (s *System) Shutdown(ctx context.Context) error {
	called := s.caller() != nil
	s.mu.Lock()
	s.stopping, s.alone = true, s.alone || called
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
		ctx, cancel = outlast(ctx)
		defer cancel()
	}
	err := waitFor(ctx, s.gone, "actors")
	if err != nil {
		err = fmt.Errorf("%w; the handlers of %v have not returned", err, s.atWork())
	}
	s.finish() // what has not ended by now never does
	return errors.Join(err, waitFor(ctx, s.workers.Close(), "workers"))
}

// atWork returns some actors that have a turn, three at most.
func (s *System) atWork() (some []*PID) {
	for pid := range s.registry.All() {
		if c := cellOf(pid); c != nil && c.work.Load() == busy && len(some) < 3 {
			some = append(some, pid)
		}
	}
	return some
}

// outlast returns a context for the wait for all actors, made from that of one, which
// ends with it: it has the same deadline, or that which is given to a farewell.
func outlast(ctx context.Context) (context.Context, context.CancelFunc) {
	const farewell = 5 * time.Second
	end := time.Now().Add(farewell)
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(end) {
		end = deadline
	}
	return context.WithDeadline(context.WithoutCancel(ctx), end)
}

// waitFor waits for done until ctx ends.
func waitFor(ctx context.Context, done <-chan struct{}, who string) error {
	select {
	case <-done:
		return nil
	case <-ctx.Done():
	}
	select {
	case <-done: // both had happened
		return nil
	default:
		return fmt.Errorf("actor: shutdown: %s still run: %w", who, context.Cause(ctx))
	}
}

// HandleMissing has take called with each message for an id of this node that
// begins with prefix and that no actor has; true means that take took it. take
// must not block. A nil take ends what was set for that prefix.
func (s *System) HandleMissing(prefix string, take func(id string, e Envelope) bool) {
	s.missing.Add(prefix, take)
}
