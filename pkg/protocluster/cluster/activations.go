package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/lru"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/slowop"
)

// activations is the table of virtual actors hosted on this node. An identity has at most
// one activation here, and the next one starts only after the previous one has stopped.
// Each goes through these steps:
//
//	claim   it enters the table, which prevents a second activation
//	spawn   its actor is created
//	start   the actor handles *Started, then receives the waiting messages
//	end     it accepts no more messages, and is drained, stopped or dropped
//	remove  its actor has stopped, and the next activation may start
type activations struct {
	node  *node
	kinds map[string]*hosted // read-only
	began time.Time

	mu     sync.Mutex
	active map[Identity]*activation
	closed bool
	none   chan struct{} // closed once the table is closed and empty

	slowStarts *slowop.Detector[*activation] // detects slow starts of activations that have direct requests waiting
	failures   startFailures
}

// hosted is a kind together with its state on this node.
type hosted struct {
	Kind
	inspected atomic.Bool // warnUnusedMethods has checked an actor of this kind
	private   atomic.Bool // that actor belongs to the library

	deduplicates bool                  // stores replies under their idempotency keys
	strict       bool                  // has the single-activation guarantee
	active       int                   // active and used are guarded by activations.mu
	used         lru.Heap[*activation] // candidates for deactivation, if the kind has a limit or an idle timeout
}

func newActivations(n *node, kinds []Kind) *activations {
	t := &activations{node: n, kinds: make(map[string]*hosted), began: time.Now(),
		active: make(map[Identity]*activation), none: make(chan struct{})}
	options := append(filterIncoming(n.config.Incoming),
		actor.WithLifecycle(lifecycleHook), actor.WithAfterStop(t.afterStop), actor.WithUnasked(recordStartError))
	for _, k := range kinds {
		k.Props = k.Props.With(options...).With(n.shedding(k)) // applied once per kind rather than once per activation
		deduplicates, _ := k.Props.Value(grains.Deduplicates{}).(bool)
		t.kinds[k.Name] = &hosted{Kind: k, deduplicates: deduplicates}
		if deduplicates {
			n.keys.add(n.View(), k.Name, "")
		}
	}
	t.slowStarts = slowop.New(n.tasks, t.bounceWaiting)
	return t
}

// hostsEventual reports whether this node hosts any eventual kind.
func (t *activations) hostsEventual() bool {
	for _, k := range t.kinds {
		if !k.strict {
			return true
		}
	}
	return false
}

// activate returns the PID of id's activation once it has started. It first waits for any
// previous activation to stop, here or on another member, and for the backoff after a
// failed start.
func (t *activations) activate(ctx context.Context, id Identity) (*actor.PID, error) {
	var wait *handoff
	defer func() { wait.close() }()
	mark, here := t.mark(ctx), t.place(id).ID == t.node.Self().ID
	for {
		if err := t.awaitActivatable(ctx, id, mark); err != nil {
			return nil, err
		}
		if now := t.place(id); here && now.ID != t.node.Self().ID { // the next activation belongs on the new owner
			return nil, &MovedError{ID: id, Owner: now, Epoch: t.node.View().Epoch}
		}
		a, ending, began, err := t.claim(id, mark, wait.confirmations())
		if fenced, ok := errors.AsType[*FencedError](err); ok && len(fenced.Owing) > 0 {
			if wait, err = t.node.strict.awaitHandoff(ctx, wait, fenced); err == nil {
				continue
			}
		}
		if err != nil {
			return nil, err
		}
		if began {
			t.spawn(a)
		}
		ready := &a.started
		if ending {
			ready = &a.ended
		}
		done := a.addWaiter(ctx)
		err = ready.Wait(ctx)
		done()
		if err != nil {
			return nil, fmt.Errorf("cluster: activation of %s on %s is still in progress: %w (%w)",
				id.text(), t.node.Self().Address, err, actor.ErrNotDelivered)
		}
		if !ending {
			return a.pid, a.err
		}
	}
}

// claim returns the activation of id, creating it if necessary. The caller must spawn a
// newly created activation. If a start has failed since the given mark (see
// startFailures.now), claim returns that failure instead. For a strict kind, answers
// holds the release confirmations from previous owners.
func (t *activations) claim(id Identity, mark uint64, answers []membership.Answer) (a *activation, ending, began bool, err error) {
	a, ending, kind, err := t.find(id)
	if a != nil || err != nil {
		return a, ending, false, err
	}
	var cause error
	if kind.strict {
		err = t.node.strict.claim(id, answers, func(of *incarnation, token actor.Token) {
			a, ending, began, cause = t.begin(id, mark, kind, of, token)
		})
	} else {
		a, ending, began, cause = t.begin(id, mark, kind, nil, actor.Token{})
	}
	if err = cmp.Or(err, cause); err == nil && a == nil { // the table was closed in the meantime
		return t.claim(id, mark, answers)
	}
	return a, ending, began, err
}

// find returns the activation of id or, if there is none, the kind to activate.
func (t *activations) find(id Identity) (a *activation, ending bool, kind *hosted, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if a = t.active[id]; a != nil {
		return a, a.ending, nil, nil
	}
	kind, cause := t.kinds[id.Kind], "does not host that kind"
	if t.closed {
		kind, cause = nil, "is leaving"
	}
	if kind == nil {
		return nil, false, nil, fmt.Errorf("cluster: cannot activate %s on %s, which %s: %w",
			id.text(), t.node.Self().Address, cause, actor.ErrNotDelivered)
	}
	if err := t.node.config.checkIdentity(id); err != nil {
		return nil, false, nil, &ActivationError{ID: id, Err: err}
	}
	return nil, false, kind, nil
}

// begin adds an activation of id to the table, unless one exists, the table is closed, or
// a start has failed since the given mark. An activation of a strict kind belongs to an
// incarnation and has a fencing token.
func (t *activations) begin(id Identity, mark uint64, kind *hosted, of *incarnation, token actor.Token) (
	a *activation, ending, began bool, err error,
) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if a = t.active[id]; a != nil || t.closed {
		return a, a != nil && a.ending, false, nil
	}
	if err = t.failures.since(id, mark); err != nil {
		return nil, false, false, err
	}
	id.Kind = kind.Name // share one copy of the string among all activations
	a = &activation{node: t.node, kind: kind, incarnation: of, id: id}
	kind.Props.Into(&a.props, actor.WithValue(activationKey{}, a))
	if of != nil {
		actor.WithGuard(of)(&a.props)
		actor.WithFence(token)(&a.props)
	}
	if kind.limited() {
		actor.WithReceiverMiddleware(a.stamp)(&a.props)
	}
	t.active[id] = a
	kind.active++
	return a, false, true, nil
}

// spawn starts the actor of a newly claimed activation.
func (t *activations) spawn(a *activation) { t.spawnAs(a, "") }

// spawnAs is like spawn, for a caller that already has the actor's ID. If grain is in
// canonical form, the actor reuses that string, which also backs its identity, instead of
// allocating a copy.
func (t *activations) spawnAs(a *activation, grain string) {
	t.node.stats.activations.Add(1)
	if !grains.Is(grain, a.id.Kind, a.id.Identity) {
		grain = a.id.grain()
	}
	if _, err := t.node.system.SpawnNamed(&a.props, grain); err != nil {
		if a.err = err; !errors.Is(err, actor.ErrStopped) { // after ErrStopped, another member may succeed
			a.err = &ActivationError{ID: a.id, Err: err}
		}
		t.remove(a)
	}
}

// afterStop is called when an activation's actor has stopped. Messages that were queued
// behind the stop go to the next activation, ahead of any that arrived later.
func (t *activations) afterStop(self *actor.PID, reason error, progress bool, waiting []actor.Envelope) {
	id, _ := parseGrain(self.ID)
	a, _, _, _ := t.find(id) // it stays in the table until this function removes it
	if a.pid == nil && a.err == nil {
		a.err = &ActivationError{ID: id, Err: cmp.Or(reason, errors.New("the actor stopped before it finished starting"))}
	}
	if a.err != nil {
		t.node.refuse(id, waiting, a.err)
	} else {
		t.ending(a) // a killed actor receives no *Stopping
		t.node.cache.Remove(id, a.pid)
		if !progress && !a.endRequested {
			waiting = t.stoppedEarly(id, waiting)
		}
		t.node.parking.requeue(id, waiting, progress)
	}
	t.remove(a)
}

// stoppedEarly records that the activation of id stopped itself before handling any message. It
// rejects the waiting requests, which their callers may retry, and returns the remaining
// messages.
func (t *activations) stoppedEarly(id Identity, waiting []actor.Envelope) (others []actor.Envelope) {
	t.failures.add(id, errStoppedEarly)
	for _, e := range waiting {
		if e.Sender.IsFuture() {
			t.node.refuse(id, []actor.Envelope{e}, errStoppedEarly)
		} else {
			others = append(others, e)
		}
	}
	return others
}

// joined marks a as started. It returns the messages that were waiting for it, and the
// activations that must now be ended.
func (t *activations) joined(a *activation, pid *actor.PID) (waiting []actor.Envelope, idle []*activation, how end) {
	t.mu.Lock()
	defer t.mu.Unlock()
	a.pid, a.hook, waiting, a.waiting = pid, nil, a.waiting, nil
	if a.ending { // it was ended while it was still starting
		return waiting, []*activation{a}, a.how
	}
	a.Use(time.Since(t.began))
	return waiting, a.kind.push(a), drained
}

// ending records that a is stopping.
func (t *activations) ending(a *activation) {
	t.mu.Lock()
	defer t.mu.Unlock()
	a.ending = true
	a.kind.drop(a)
}

// remove deletes a from the table and wakes the goroutines waiting for it to start or
// stop.
func (t *activations) remove(a *activation) {
	t.mu.Lock()
	if _, failed := errors.AsType[*ActivationError](a.err); failed {
		t.failures.add(a.id, a.err) // before the next activation can begin
	}
	waiting := a.waiting
	a.waiting, a.ending = nil, true
	a.kind.drop(a)
	a.kind.active--
	delete(t.active, a.id)
	if a.err != nil {
		a.started.Open()
	}
	a.ended.Open()
	if t.closed && len(t.active) == 0 {
		close(t.none)
	}
	t.mu.Unlock()
	t.node.bounce(a.id, waiting, a.err, 0)
}

// retain deactivates the eventual activations for which keep returns false, and returns
// their number.
func (t *activations) retain(keep func(Identity) bool) int {
	list := t.filter(func(a *activation) bool { return !a.kind.strict && !keep(a.id) })
	t.end(list, drained)
	return len(list)
}

// endAndWait ends the given strict activations and waits for them to stop. Each has
// finishTimeout to complete its work in progress. It returns false if ctx is done first.
func (t *activations) endAndWait(ctx context.Context, list []*activation) bool {
	t.endGracefully(list)
	return ended(ctx, list)
}

// endGracefully ends the given activations. Each has finishTimeout from the first such call,
// regardless of how long any caller waits, because views can change faster than that.
func (t *activations) endGracefully(list []*activation) {
	t.mu.Lock()
	fresh := slices.DeleteFunc(slices.Clone(list), func(a *activation) bool { return a.how >= finished })
	t.mu.Unlock()
	t.end(list, finished)
	if len(fresh) == 0 {
		return
	}
	t.node.tasks.Go("displace", func(ctx context.Context) {
		bounded, cancel := context.WithTimeout(ctx, finishTimeout)
		defer cancel()
		if !ended(bounded, fresh) && ctx.Err() == nil {
			t.end(slices.DeleteFunc(fresh, func(a *activation) bool { return a.ended.IsOpen() }), displaced)
		}
	})
}

// finishTimeout is how long a strict activation that is moving has to complete its work in
// progress.
const finishTimeout = 10 * time.Second

// displace ends all strict activations without letting them complete their work, and
// waits for them to stop. It returns false if ctx is done first.
func (t *activations) displace(ctx context.Context) bool {
	list := t.strict()
	t.end(list, displaced)
	return ended(ctx, list)
}

// ended waits for the given activations to stop. It returns false if ctx is done first.
func ended(ctx context.Context, list []*activation) bool {
	for _, a := range list {
		if a.ended.Wait(ctx) != nil {
			return false
		}
	}
	return true
}

// strict returns the activations of strict kinds.
func (t *activations) strict() []*activation {
	return t.filter(func(a *activation) bool { return a.kind.strict })
}

// eventual returns the activations of eventual kinds.
func (t *activations) eventual() []*activation {
	return t.filter(func(a *activation) bool { return !a.kind.strict })
}

// only returns the activation of id, if it exists and its kind's strictness matches. It
// avoids a scan of the whole table, which would be too slow when thousands of identities
// are handed off.
func (t *activations) only(id Identity, strict bool) []*activation {
	if a, _, _, _ := t.find(id); a != nil && a.kind.strict == strict {
		return []*activation{a}
	}
	return nil
}

// filter returns the activations that satisfy the predicate, which is called without the
// lock held.
func (t *activations) filter(is func(a *activation) bool) []*activation {
	t.mu.Lock()
	all := make([]*activation, 0, len(t.active))
	for _, a := range t.active {
		all = append(all, a)
	}
	t.mu.Unlock()
	return slices.DeleteFunc(all, func(a *activation) bool { return !is(a) })
}

// end ends the given activations. One that is still starting is ended once it has
// started. One that is already ending is escalated if how is harsher.
func (t *activations) end(list []*activation, how end) {
	if how > drained { // the next activations will be elsewhere, so there is no point in waiting for these to start
		t.bounceWaiting(list)
	}
	t.mu.Lock()
	var started []*activation
	for _, a := range list {
		if a.pid != nil && (!a.ending || how > a.how) {
			started = append(started, a)
		}
		a.ending, a.endRequested, a.how = true, true, max(a.how, how)
		a.kind.drop(a)
	}
	t.mu.Unlock()
	for _, a := range started {
		t.finish(a, how)
	}
}

// finish stops the actor of an activation that is ending.
func (t *activations) finish(a *activation, how end) {
	switch how {
	case drained:
		t.node.system.Poison(a.pid)
	case finished:
		t.node.system.Finish(a.pid)
	case displaced:
		t.node.system.Stop(a.pid)
	case dropped:
		t.node.system.Kill(a.pid)
	}
}

// drain closes the table, deactivates everything and waits for the actors to stop. If ctx
// is done first, it returns an error, and the actors are later stopped with messages
// still queued.
func (t *activations) drain(ctx context.Context) error {
	t.close()
	t.end(t.filter(func(*activation) bool { return true }), drained)
	select {
	case <-t.none:
		return nil
	case <-ctx.Done():
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.active) == 0 {
		return nil
	}
	return fmt.Errorf("%d activations still have queued messages: %w", len(t.active), context.Cause(ctx))
}

// close prevents further activations.
func (t *activations) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.closed && len(t.active) == 0 {
		close(t.none)
	}
	t.closed = true
}

// counts returns the number of activations per kind.
func (t *activations) counts() map[string]uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	counts := make(map[string]uint64, len(t.kinds))
	for name, k := range t.kinds {
		counts[name] = uint64(k.active)
	}
	return counts
}
