package limiter

import (
	"context"
	"errors"
	"maps"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/queuestats"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file runs a Limiter on one member: it starts the goroutines of each method, and receives the messages of other members.

const (
	// Members report the calls that they queue. In case a report is lost, the leader also looks for queues every queuePollEvery, or every
	// idleQueuePollEvery if its kind has no limits and it has found none.
	queuePollEvery     = time.Second
	idleQueuePollEvery = 5 * time.Second
	// maxGroupBytes limits the name of a group, which the semaphore may have to store.
	maxGroupBytes = 200
)

// A host is the state of a Limiter on one member.
type host struct {
	limiter *Limiter
	backend *storeclient.Backend
	node    *cluster.Cluster
	kind    string
	created time.Time
	tasks   *background.Tasks
	stopped <-chan struct{}

	viewChangedAt atomic.Pointer[time.Time] // when the view last changed

	mu      sync.Mutex
	methods map[string]*method // those that have needed a permit or had a queue, by name
}

// A method is the state that a host keeps for one method of its kind. Each of its three parts has a goroutine.
type method struct {
	*host

	name    string
	limit   semaphore.Limit
	groupOf func(receiver string) string // nil if it has no groups

	permits         *Permits         // the permits that this member holds or has claimed
	semaphoreWriter *semaphoreWriter // writes the semaphore for all members while this one leads, and otherwise only if the leader can't
	queueRunner     *queueRunner     // makes offers to the queued calls while this member leads
}

// now returns the time by which the member judges stored times. The semaphore and the planner use it throughout.
func (h *host) now() time.Time { return inspect.Of(h.node).Now() }

// Run serves the kind with the given name on node, until ctx is done.
func (l *Limiter) Run(ctx context.Context, node *cluster.Cluster, name string) {
	h := &host{
		limiter: l, backend: l.backend, node: node, kind: name, created: time.Now(),
		tasks: background.NewTasks(ctx), stopped: ctx.Done(), methods: make(map[string]*method),
	}
	h.viewChangedAt.Store(new(h.now()))
	defer h.tasks.Stop(context.WithoutCancel(ctx)) //nolint:errcheck // it fails only if its context is done
	pid, err := node.System().SpawnNamed(actor.PropsFromFunc(h.receive), queuestats.ActorName(name))
	if err != nil {
		return // the actor system has been shut down
	}
	defer node.System().Stop(pid)

	l.hosts.Store(node, h)
	defer l.hosts.Delete(node)
	h.tasks.Go("views", h.watchViews)
	h.pollQueues(ctx)
}

// watchViews tells the methods of each change of the view, until ctx is done.
func (h *host) watchViews(ctx context.Context) {
	for range h.node.Views(ctx) {
		h.viewChangedAt.Store(new(h.now()))
		for _, m := range h.allMethods() {
			signal(m.permits.viewChanged)
		}
	}
}

// pollQueues starts the queue runner of each method that has a stored queue, whenever this member leads, until ctx is done.
func (h *host) pollQueues(ctx context.Context) {
	for wait := time.Duration(0); h.sleepUntilPoll(ctx, wait); {
		wait = queuePollEvery
		var queued []string
		_ = h.callStore(ctx, func(ctx context.Context) (err error) {
			queued, err = h.backend.Store.QueuedMethods(ctx, h.kind)
			return err
		})
		if len(queued)+len(h.limiter.limits) == 0 {
			wait = idleQueuePollEvery
		}
		for _, name := range queued {
			h.ensureMethod(name).queueRunner.start()
		}
	}
}

// sleepUntilPoll waits for the given time if this member is the leader, and otherwise until it is. It returns false once ctx is done.
func (h *host) sleepUntilPoll(ctx context.Context, wait time.Duration) bool {
	if h.isLeader() && background.Sleep(ctx, wait) && h.isLeader() {
		return true
	}
	for range h.node.Views(ctx) {
		if h.isLeader() {
			return ctx.Err() == nil
		}
	}
	return false
}

func (h *host) isLeader() bool { return h.node.Internal(hooks.Key{}).Leads(h.kind) }

// mayServe reports whether this member may run the kind's actors: it holds a lease, or does not need one.
func (h *host) mayServe() bool {
	sealed := inspect.Of(h.node).Sealed.Load()
	return sealed == nil || sealed.Serves(h.kind)
}

// leader returns the PID of the leader's limiter, or nil if no host is up.
func (h *host) leader() *actor.PID {
	if hosts := h.node.View().Hosts(h.kind); len(hosts) > 0 {
		return actor.NewPID(hosts[0].Address, queuestats.ActorName(h.kind))
	}
	return nil
}

// receive handles the messages that members send to this host. Package statepb has a constructor for each.
func (h *host) receive(ctx actor.Context) {
	m, ok := ctx.Message().(*statepb.Census)
	if !ok {
		return
	}
	switch {
	case m.GetPlaces() != nil: // NewPermitUpdate
		h.ensureMethod(m.GetPlaces().GetMethod()).semaphoreWriter.receive(ctx, m.GetPlaces())
	case m.GetQueued() != nil: // NewQueuedReport
		h.ensureMethod(m.GetQueued().GetMethod()).queueRunner.handleQueued(m.GetQueued())
	case m.GetGroupOf() != nil: // NewGroupsRequest
		ctx.Respond(h.reportGroups(m.GetGroupOf()))
	default: // NewAttemptsRequest
		ctx.Respond(h.reportAttempts())
	}
}

// ensureMethod returns the method with the given name, and starts its goroutines if it is new.
func (h *host) ensureMethod(name string) *method {
	h.mu.Lock()
	defer h.mu.Unlock()
	m := h.methods[name]
	if m == nil {
		m = &method{host: h, name: name, limit: h.limiter.limits[name], groupOf: h.safeGroupFunc(h.limiter.groups[name])}
		m.permits = newPermits(m)
		m.semaphoreWriter = newSemaphoreWriter(m)
		m.queueRunner = newQueueRunner(m)
		h.methods[name] = m
		h.tasks.Go("places", m.permits.run)
		h.tasks.Go("ledger writer", m.semaphoreWriter.run)
	}
	return m
}

func (h *host) allMethods() []*method {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Collect(maps.Values(h.methods))
}

// safeGroupFunc returns the application's function of, with results that can be stored and without its panics. It returns nil if of is nil.
func (h *host) safeGroupFunc(of func(identity string) string) func(string) string {
	if of == nil {
		return nil
	}
	return func(identity string) string {
		defer func() {
			if v := recover(); v != nil && h.limiter.warnings.Allow(storeclient.WarnEvery) {
				h.node.System().Logger().Error("state: Groups.Of panicked, so the identity's calls are in the group with the empty name",
					"identity", h.kind+"/"+identity, "panic", v, "stack", string(debug.Stack()))
			}
		}()
		group := of(identity)
		return strings.ReplaceAll(strings.ToValidUTF8(group[:min(len(group), maxGroupBytes)], "?"), "\x00", "?")
	}
}

// callStore makes one store call, and logs its error.
func (h *host) callStore(ctx context.Context, f func(ctx context.Context) error) error {
	err := storeclient.Observe(h.node, storeclient.Once(ctx, storeclient.Timeout, f))
	if err != nil && !errors.Is(err, driver.ErrStale) {
		h.warn(ctx, "state: calls that wait for a limit or a pause are delayed because the store is failing", "kind", h.kind, "error", err)
	}
	return err
}

func (h *host) warn(ctx context.Context, text string, args ...any) {
	if ctx.Err() == nil && h.limiter.warnings.Allow(storeclient.WarnEvery) {
		h.node.System().Logger().Warn(text, args...)
	}
}

// signal wakes the goroutine that receives from c, which must have a capacity of one.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
