package pubsub

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

const (
	// retryDelay is the pause after a message that has failed for a temporary reason.
	retryDelay = 100 * time.Millisecond
	// retiredAfter is how long a kind must have been without a host before it counts as removed from the program.
	retiredAfter = time.Minute
)

var (
	errLeft     = errors.New("pubsub: the node that held the publications has left")
	errRemoved  = errors.New("pubsub: the topic's member was removed from the cluster")
	errUnhosted = errors.New("pubsub: no member hosts the subscriber's kind; if you have removed it, run the admin command drop -kind")
)

// An extension is this package's part of one node. It owns the work that outlives an activation, and is safe for concurrent use.
type extension struct {
	node    *cluster.Cluster
	tasks   *background.Tasks // a leaving node waits for them
	ended   context.Context   //nolint:containedctx // like those of tasks, but canceled
	leaving atomic.Bool
	lost    atomic.Int64 // the messages for virtual actors that were given up since then

	published    *sendQueues // has the handlers' publications, once their changes are saved
	activeCounts activeCounts
	pumps        sync.Map // its keys are each *sendQueues that has queues for virtual actors
	lastHosted   sync.Map // for each kind, the time.Time at which the last view that had it was replaced

	loadFailure  atomic.Pointer[loadFailure] // the latest of any registry, unless one has succeeded since
	warnedOfKind sync.Map                    // a *logs.Throttle for each kind that has had no host

	spawn      sync.Once
	managerPID atomic.Pointer[actor.PID] // nil until the node subscribes
}

type extensionKey struct{}

// extensionOf returns the extension of c, or an error if c is not running.
func extensionOf(c *cluster.Cluster) (*extension, error) {
	ext, err := c.Internal(hooks.Key{}).Attach(extensionKey{}, func(node context.Context) grains.Attachment {
		ended, cancel := context.WithCancel(node)
		cancel()
		ext := &extension{node: c, tasks: background.NewTasks(node), ended: ended}
		ext.activeCounts.of = make(map[cluster.Identity]int)
		ext.published = newSendQueues(ext, "")
		return ext
	})
	if err != nil {
		return nil, err
	}
	return ext.(*extension), nil
}

// manager returns the PID of the node's subscription manager, which it starts on first use.
func (ex *extension) manager() *actor.PID {
	ex.spawn.Do(func() { ex.managerPID.Store(spawnManager(ex.node)) })
	return ex.managerPID.Load()
}

// isStranded reports whether this node is leaving, and no member is left to host kind.
func (ex *extension) isStranded(kind string) bool {
	return ex.leaving.Load() && !isHosted(ex.node, kind)
}

// isRetired reports whether kind seems to be removed from the program, rather than stopped along with this member.
func (ex *extension) isRetired(kind string) bool {
	if kind == kindName || kindsIn(ex.node.View())[kind] {
		return false
	}
	last, ok := ex.lastHosted.Load(kind)
	return !ok || time.Since(last.(time.Time)) > retiredAfter
}

// warnOfUnhosted warns that the publications of a topic wait for a kind that has no host.
func (ex *extension) warnOfUnhosted(kind, topic string) {
	if warned, _ := ex.warnedOfKind.LoadOrStore(kind, new(logs.Throttle)); warned.(*logs.Throttle).Allow(warnEvery) {
		ex.node.System().Logger().Warn("pubsub: publications are waiting for subscribers",
			"kind", kind, "topic", topic, "error", errUnhosted)
	}
}

// wakePumps makes the send queues look at the queues that wait for a host.
func (ex *extension) wakePumps() {
	for o := range ex.pumps.Range {
		o.(*sendQueues).wake()
	}
}

// run runs f in the background. If this node no longer starts work, it calls f at once, with a context that is done.
func (ex *extension) run(what string, f func(ctx context.Context)) {
	if ex.tasks.Go(what, f) == nil {
		f(ex.ended)
	}
}

// handOff is like run, but makes the next activation of id wait for f.
func (ex *extension) handOff(id cluster.Identity, f func(ctx context.Context)) {
	release := ex.activeCounts.add(id)
	ex.run("handover", func(ctx context.Context) {
		defer release()
		f(ctx)
	})
}

// deliver sends a control message to id, and repeats it until it is answered or can't be.
func (ex *extension) deliver(ctx context.Context, id cluster.Identity, message any) {
	for ctx.Err() == nil && isHosted(ex.node, id.Kind) {
		_, err := cluster.Request[any](ctx, ex.node, id, message, cluster.Idempotent())
		if err == nil || isFinal(err) {
			return
		}
		background.Sleep(ctx, retryDelay)
	}
}

// Finish implements grains.Attachment. It uses at most half of the time that is left.
func (ex *extension) Finish(ctx context.Context) {
	left := grains.LeaveTimeout
	if deadline, ok := ctx.Deadline(); ok {
		left = time.Until(deadline)
	}
	limited, cancel := context.WithTimeout(ctx, grains.TimeToSettle(left))
	defer cancel()

	ex.leaving.Store(true)
	ex.wakePumps()
	_ = ex.tasks.Finish(limited) // Stop reports what is lost
	_ = ex.tasks.Stop(ctx)
	if manager := ex.managerPID.Load(); manager != nil {
		_, _ = ex.node.System().Ask(ctx, manager, withdraw{}) // otherwise the subscriptions expire
	}
}

// Stop implements grains.Attachment.
func (ex *extension) Stop(ctx context.Context) error {
	ex.leaving.Store(true)
	ex.wakePumps()
	err := ex.tasks.Stop(ctx)
	if lost := ex.lost.Load(); lost > 0 {
		return fmt.Errorf("pubsub: lost %d one-way messages with publications, because no member took them in time; see the log", lost)
	}
	return err
}
