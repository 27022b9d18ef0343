package oneway

import (
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/window"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// The limits of the window, in bytes.
const (
	maxQueue   = 4 << 20
	maxPool    = 64 << 20
	maxFlight  = 4 << 20 // a quarter of the transport's default queue, which leaves room for requests
	maxBatch   = wire.BatchBytes - wire.NestingOverhead
	queueCost  = 4 << 10 // an unrouted queue has a goroutine
	maxFailing = maxPool / 4
)

var (
	errUnconfirmed = fmt.Errorf("cluster: the host has yet to take this node's earlier one-way messages: %w", actor.ErrNotDelivered)
	errStopped     = fmt.Errorf("%w: %w", actor.ErrNotDelivered, roster.ErrClosed)
)

type (
	identity = activation.Identity
	report   = window.Report[key, *wire.EncodedMessage]
	batch    = window.Batch[key, *wire.EncodedMessage]
)

// A key names a queue. The messages that this node forwards have their own, because they are older than those that it sends.
type key struct {
	id        identity
	forwarded bool
}

// Config is what a [Sender] needs from its node.
type Config struct {
	System   *actor.System
	Remote   *remote.Remote
	Roster   *roster.Roster
	Counters *inspect.Counters
	Missed   *atomic.Uint64 // counts the publications that are dropped

	// Route returns the address of the member that probably hosts id, or "". It does not block.
	Route func(ctx context.Context, id identity) string
	// LookUp makes one attempt to find or create the activation of id, which Route then knows.
	LookUp func(ctx context.Context, id identity) error
	// Uncache makes Route forget where id was found.
	Uncache func(id identity)
	// IsOwnFault is [activation.Config.IsOwnFault].
	IsOwnFault func(err error) bool
	// Backlog is [activation.MessageBuffer.Backlog].
	Backlog func(id identity) (bytes int64, fill float64)
}

// A Sender holds a node's one-way messages until their hosts have confirmed them. It is safe for concurrent use.
type Sender struct {
	Config
	tasks  *background.Tasks
	filter filter

	anyFailing atomic.Bool // a queue has been marked as failing

	closing              atomic.Bool  // the node is shutting down, so it waits for no host to appear
	undelivered, unknown atomic.Int64 // the messages that were given up since then

	warnedHeld, warnedDropped logs.Throttle

	mu          sync.Mutex
	window      *window.Sender[key, *wire.EncodedMessage]
	origins     origins
	hostSenders map[string]*hostSender            // by address; there is one for each host that the window has messages for
	watchers    map[key]chan struct{}             // each is closed when its queue shrinks; that of the zero key, when the window is empty
	unhosted    map[string][]window.Unrouted[key] // by kind; see awaitHost
	cycles      cycles
	stopped     bool
}

// NewSender returns a sender whose goroutines have the values of ctx.
func NewSender(ctx context.Context, config Config) *Sender {
	limits := window.Limits{Queue: maxQueue, Pool: maxPool, QueueCost: queueCost, Batch: maxBatch, Flight: maxFlight}
	return &Sender{
		Config:      config,
		tasks:       background.NewTasks(ctx),
		filter:      filter{seed: maphash.MakeSeed()},
		window:      window.NewSender[key, *wire.EncodedMessage](limits),
		origins:     origins{byID: make(map[identity]*origin), spans: make(map[key][]span)},
		hostSenders: make(map[string]*hostSender),
		watchers:    make(map[key]chan struct{}),
		unhosted:    make(map[string][]window.Unrouted[key]),
		cycles:      cycles{waits: make(map[identity]identity), overdrafts: make(map[edge]int)},
	}
}

// HasUnacked reports whether any of this node's own messages for id is unconfirmed. It usually takes no lock if none is.
func (s *Sender) HasUnacked(id identity) bool { return s.hasUnacked(key{id: id}) }

// Forwards implements [activation.Forwarder].
func (s *Sender) Forwards(id identity) bool { return s.hasUnacked(key{id, true}) }

func (s *Sender) hasUnacked(k key) bool {
	if !s.filter.mayHave(k.id) {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.window.HasUnacked(k, s.window.Seq())
}

// Await waits until the messages that this node has sent to id so far are confirmed or given up. It returns an error that
// matches [actor.ErrNotDelivered] if ctx is done or until passes first.
func (s *Sender) Await(ctx context.Context, until time.Time, id identity) error {
	if err := s.await(ctx, until, key{id: id}); err != nil {
		return fmt.Errorf("%w: %w", err, errUnconfirmed)
	}
	return nil
}

// AwaitForwarded implements [activation.Forwarder].
func (s *Sender) AwaitForwarded(ctx context.Context, id identity) {
	_ = s.await(ctx, time.Time{}, key{id, true}) // the error is that of ctx
}

// Forwarding implements [activation.Forwarder].
func (s *Sender) Forwarding() (ids []activation.Identity) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for k := range s.window.Grains() {
		if k.forwarded {
			ids = append(ids, k.id)
		}
	}
	return ids
}

func (s *Sender) await(ctx context.Context, until time.Time, k key) error {
	if !s.filter.mayHave(k.id) {
		return nil
	}
	s.mu.Lock()
	mark := s.window.Seq()
	s.mu.Unlock()
	return s.waitWhile(ctx, until, k, func() bool { return s.window.HasUnacked(k, mark) })
}

// waitWhile waits until blocked, which it calls with s.mu held, returns false. It checks whenever the watchers of k are woken.
func (s *Sender) waitWhile(ctx context.Context, until time.Time, k key, blocked func() bool) error {
	for {
		s.mu.Lock()
		if !blocked() {
			s.mu.Unlock()
			return nil
		}
		changed := s.watch(k)
		s.mu.Unlock()

		if err := s.wait(ctx, until, changed); err != nil {
			return err
		}
	}
}

// wait waits until c is closed. If ctx belongs to a handler, other actors may use its worker meanwhile.
func (s *Sender) wait(ctx context.Context, until time.Time, c <-chan struct{}) error {
	ctx, cancel := timers.Bound(ctx, until)
	defer cancel()
	if err := ctx.Err(); err != nil {
		return err
	}
	defer s.System.Internal(hooks.Key{}).Yield(ctx)()
	select {
	case <-c:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// watch returns the channel that wake closes for k. Both require s.mu to be held.
func (s *Sender) watch(k key) <-chan struct{} {
	if s.watchers[k] == nil {
		s.watchers[k] = make(chan struct{})
	}
	return s.watchers[k]
}

func (s *Sender) wake(k key) {
	if c := s.watchers[k]; c != nil {
		close(c)
		delete(s.watchers, k)
	}
}

// update changes the window, and acts on the report. The address is that of the host concerned, if any.
func (s *Sender) update(address string, change func() report) {
	s.mu.Lock()
	r := change()
	for _, k := range r.Emptied {
		s.filter.add(k.id, -1)
	}
	if s.closing.Load() { // count before anyone learns that the window is empty
		s.undelivered.Add(int64(len(r.Rejected)))
		s.unknown.Add(int64(len(r.Unknown)))
	}
	for _, k := range r.Advanced {
		s.origins.trim(k, s.window.HasUnacked)
		s.wake(k)
	}
	s.window.Wake()
	if s.window.Len() == 0 {
		s.wake(key{})
	}
	var abandoned []key
	for _, unrouted := range r.Unrouted {
		if !s.startRouting(unrouted) {
			abandoned = append(abandoned, unrouted.Grain)
		}
	}
	s.mu.Unlock()

	s.reportUnknown(address, r.Unknown)
	s.reportRejected(address, r.Rejected)
	for _, k := range abandoned {
		s.drop(k, errStopped)
	}
}

// BeginShutdown makes the sender count what it gives up from now on, and give up on the kinds that no member hosts.
func (s *Sender) BeginShutdown() { s.closing.Store(true) }

// Flush waits until the sender holds nothing, or ctx is done.
func (s *Sender) Flush(ctx context.Context) {
	_ = s.waitWhile(ctx, time.Time{}, key{}, func() bool { return s.window.Len() > 0 }) // Stop reports what is left
}

// AwaitSent waits until the messages that the sender holds now are confirmed or given up, or ctx is done. Unlike Flush, it
// ignores later ones.
func (s *Sender) AwaitSent(ctx context.Context) {
	s.mu.Lock()
	keys, mark := slices.Collect(s.window.Grains()), s.window.Seq()
	s.mu.Unlock()

	for _, k := range keys {
		_ = s.waitWhile(ctx, time.Time{}, k, func() bool { return s.window.HasUnacked(k, mark) }) // the error is that of ctx
	}
}

// Stop gives up the remaining messages and ends the goroutines. Its error counts all that was given up since BeginShutdown.
func (s *Sender) Stop(ctx context.Context) error {
	s.mu.Lock()
	s.stopped = true
	s.mu.Unlock()

	err := s.tasks.Stop(ctx)
	if undelivered, unknown := s.undelivered.Load(), s.unknown.Load(); undelivered+unknown > 0 {
		return fmt.Errorf("%d one-way messages of this node were not confirmed, and at most %d of them have arrived; see the log",
			undelivered+unknown, unknown)
	}
	return err
}

// filter lets most calls find out without a lock that no queue has their identity.
type filter struct {
	seed   maphash.Seed
	total  atomic.Int32
	queues [1024]atomic.Int32 // by the hash of their identities
}

func (f *filter) add(id identity, queues int32) {
	f.slot(id).Add(queues)
	f.total.Add(queues)
}

func (f *filter) mayHave(id identity) bool { return f.total.Load() > 0 && f.slot(id).Load() > 0 }

func (f *filter) slot(id identity) *atomic.Int32 {
	return &f.queues[maphash.String(f.seed, id.Identity)%uint64(len(f.queues))]
}
