// Package recorder records the activations on one node: which are active, which messages
// they handled recently, how long their methods take, and how the most recent ones ended.
package recorder

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/histogram"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// MaxEnded is the number of ended activations that a journal remembers.
const MaxEnded = 4096

// A Journal holds the records of one node. Create it with [New]. It is safe for
// concurrent use.
type Journal struct {
	began   time.Time
	types   sync.Map // reflect.Type → *string, its name
	handled atomic.Uint64
	panics  atomic.Uint64
	took    histogram.Durations

	mu     sync.Mutex
	active map[cluster.Identity]*entry
	kinds  map[string]int // active entries by kind
	strict int            // active entries with a fencing token
	serial uint64         // of the newest entry
	sample sample
	ended  []*entry // ring buffer
	next   int      // next index to overwrite in ended
}

// New returns an empty journal whose samples hold at most limit identities.
func New(limit int) *Journal {
	return &Journal{began: time.Now(), active: make(map[cluster.Identity]*entry), kinds: make(map[string]int),
		sample: sample{limit: limit, of: make(map[*entry]struct{})}}
}

// Watch is receiver middleware that records a virtual actor in the journal. Lifecycle messages
// and the library's own timer ticks do not count as messages.
func (j *Journal) Watch(next actor.ReceiveFunc) actor.ReceiveFunc {
	var e *entry
	var library bool // the actor belongs to the library
	return func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			if e, library = j.begin(ctx), grains.IsPrivate(ctx.Actor()); e != nil {
				e.abandon()
			}
		case *actor.Stopping:
			if e != nil {
				e.stopping.Store(true)
			}
		case *actor.Stopped:
			if e == nil { // other middleware may have kept *actor.Started from arriving after Timer
				e = j.entryOf(ctx)
			}
			defer j.end(e, ctx)
		case *actor.Restarting, *actor.Terminated, *actor.ReceiveTimeout:
		case *statepb.Look:
			next(ctx)
			return
		default:
			if tick := library && ctx.Sender() == nil; e != nil && !tick {
				j.handle(e, ctx, next)
			} else {
				next(ctx)
			}
			return
		}
		j.lifecycle(e, ctx, next)
	}
}

// begin records an activation. After a restart it returns the existing entry.
func (j *Journal) begin(ctx actor.Context) *entry {
	id, ok := cluster.IdentityOf(ctx)
	if !ok {
		return nil // an ordinary actor that was spawned from the same Props
	}
	token := ctx.Fence()
	j.mu.Lock()
	defer j.mu.Unlock()
	e := j.active[id]
	if e != nil && e.token == token && e.pid == ctx.Self() {
		return e
	}
	if e != nil {
		j.remove(e)
	}
	j.serial++
	e = &entry{
		id: id, serial: j.serial, hash: Hash(id), token: token, pid: ctx.Self(),
		began: time.Since(j.began), view: cluster.FromContext(ctx).View().Epoch,
	}
	j.active[id] = e
	j.kinds[id.Kind]++
	if e.strict() {
		j.strict++
	}
	j.sample.add(e)
	return e
}

// end records that an activation has ended.
func (j *Journal) end(e *entry, ctx actor.Context) {
	if e == nil {
		return
	}
	e.abandon()
	end := dashboardpb.End_STOPPED
	switch node := cluster.FromContext(ctx); {
	case !e.stopping.Load() && inspect.Of(node).StatusOf(inspect.Identity(e.id)).Starting:
		end = dashboardpb.End_FAILED
	case !e.stopping.Load():
		end = dashboardpb.End_DROPPED
	case leaving(node):
		end = dashboardpb.End_DRAINED
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.active[e.id] != e {
		return
	}
	j.remove(e)
	e.over, e.gone, e.end = true, time.Since(j.began), end
	if len(j.ended) < MaxEnded {
		j.ended = append(j.ended, e)
		return
	}
	j.ended[j.next] = e
	j.next = (j.next + 1) % MaxEnded
}

func leaving(node *cluster.Cluster) bool {
	m, in := node.View().At(node.System().Address())
	return in && m.Status == cluster.Leaving
}

// remove removes an active entry. The caller must hold j.mu.
func (j *Journal) remove(e *entry) {
	delete(j.active, e.id)
	j.kinds[e.id.Kind]--
	if j.kinds[e.id.Kind] == 0 {
		delete(j.kinds, e.id.Kind)
	}
	if e.strict() {
		j.strict--
	}
	j.sample.remove(e, j.active)
}

// lifecycle calls next for a lifecycle message. Most handlers ignore those, so their timings are kept only if they are slow.
func (j *Journal) lifecycle(e *entry, ctx actor.Context, next actor.ReceiveFunc) {
	if e == nil {
		next(ctx)
		return
	}
	name := j.methodName("", ctx.Message())
	j.time(e, name, false, 0, func() { next(ctx) })
	e.mu.Lock()
	defer e.mu.Unlock()
	last := len(e.methods) - 1
	if m := &e.methods[last]; m.name == name && m.calls == 1 && m.saves == 0 && duration(m.handler.longest) < time.Millisecond {
		e.methods, e.sealing = append([]method(nil), e.methods[:last]...), 0 // releases the capacity
	}
}

// handle calls next and records the message.
func (j *Journal) handle(e *entry, ctx actor.Context, next actor.ReceiveFunc) {
	name, waited := j.nameOf(ctx.Message()), ctx.System().Internal(hooks.Key{}).Waited(ctx)
	began, panicked := time.Since(j.began), true
	i := e.enter(cmp.Or(ctx.Method(), *name), false, began)
	defer func() {
		took := time.Since(j.began) - began
		j.handled.Add(1)
		j.took.Add(took)
		if panicked {
			j.panics.Add(1)
		}
		e.note(message{name: name, method: i, at: began, took: took, asked: ctx.Sender() != nil,
			posted: ctx.Header(grains.MessageID) != "", panicked: panicked}, waited)
	}()
	next(ctx)
	panicked = false
}

// Totals holds a journal's counters.
type Totals struct {
	Active  int
	Strict  int // active entries with a fencing token
	Kinds   map[string]int
	Handled uint64
	Panics  uint64
	Took    histogram.Counts
}

// Totals returns a snapshot of the counters.
func (j *Journal) Totals() Totals {
	t := Totals{Handled: j.handled.Load(), Panics: j.panics.Load(), Took: j.took.Counts(), Kinds: make(map[string]int)}
	j.mu.Lock()
	defer j.mu.Unlock()
	t.Active, t.Strict = len(j.active), j.strict
	maps.Copy(t.Kinds, j.kinds)
	return t
}

// Active returns the active identities.
func (j *Journal) Active() []cluster.Identity {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Collect(maps.Keys(j.active))
}

// Find returns the current activation of id, if any, followed by its recently ended
// activations, newest first.
func (j *Journal) Find(id cluster.Identity) []*dashboardpb.Activation {
	now := time.Since(j.began)
	j.mu.Lock()
	defer j.mu.Unlock()
	var found []*dashboardpb.Activation
	for _, e := range j.ended {
		if e.id == id {
			found = append(found, e.snapshot(now))
		}
	}
	slices.SortFunc(found, func(a, b *dashboardpb.Activation) int { return cmp.Compare(a.GetGone(), b.GetGone()) })
	if e := j.active[id]; e != nil {
		found = append([]*dashboardpb.Activation{e.snapshot(now)}, found...)
	}
	return found
}
