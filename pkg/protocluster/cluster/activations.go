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
	"github.com/protocluster/workshop/pkg/protocluster/internal/patience"
)

// activations are the virtual actors that live on this node, at most one of an
// identity: another begins when the one before has ended. Each goes through
//
//	claim   it is in the table, so that nobody else begins another
//	spawn   its actor is made
//	start   the actor has handled *Started, and gets what has waited for that
//	end     nothing more goes to it; it finishes, is displaced, or is dropped
//	remove  its actor has ended, and the next may begin
type activations struct {
	node  *node
	kinds map[string]*hosted // not modified
	began time.Time

	mu     sync.Mutex
	active map[Identity]*activation
	closed bool
	none   chan struct{} // closed when closed and nothing is active

	patience *patience.Patience[*activation] // of those with direct requests
	failures startFailures
}

// hosted is a kind and what this node has of it.
type hosted struct {
	Kind
	inspected atomic.Bool // warnUnusedMethods has checked an actor of this kind

	strict bool                  // one activation at most
	active int                   // guarded by activations.mu, as is used
	used   lru.Heap[*activation] // those that may be deactivated, if the kind is limited
}

func newActivations(n *node, kinds []Kind) *activations {
	t := &activations{node: n, kinds: make(map[string]*hosted), began: time.Now(),
		active: make(map[Identity]*activation), none: make(chan struct{})}
	options := append(filterIncoming(n.config.Incoming),
		actor.WithLifecycle(live), actor.WithAfterStop(t.afterStop), actor.WithUnasked(unstarted))
	for _, k := range kinds {
		k.Props = k.Props.With(options...) // here once, for all of the kind
		t.kinds[k.Name] = &hosted{Kind: k}
	}
	t.patience = patience.New(n.tasks, t.turnAwayWaiting)
	return t
}

// hostEventual reports whether some of the kinds are eventual.
func (t *activations) hostEventual() bool {
	for _, k := range t.kinds {
		if !k.strict {
			return true
		}
	}
	return false
}

// activate returns the activation of id once it has started, after the end of
// one that is ending, and of those that others had, and a while after one that failed.
func (t *activations) activate(ctx context.Context, id Identity) (*actor.PID, error) {
	var wait *handover
	defer func() { wait.close() }()
	asked, here := t.asked(ctx), t.place(id).ID == t.node.Self().ID
	for {
		if err := t.awaitVacancy(ctx, id, asked); err != nil {
			return nil, err
		}
		if now := t.place(id); here && now.ID != t.node.Self().ID { // the next one begins there
			return nil, &MovedError{ID: id, Owner: now, Epoch: t.node.View().Epoch}
		}
		a, ending, began, err := t.claim(id, asked, wait.said())
		if fenced, ok := errors.AsType[*FencedError](err); ok && len(fenced.Owing) > 0 {
			if wait, err = t.node.strict.awaitHandover(ctx, wait, fenced); err == nil {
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
		over := a.await(ctx)
		err = ready.Wait(ctx)
		over()
		if err != nil {
			return nil, fmt.Errorf("cluster: activation of %s on %s has not finished: %w (%w)",
				id.text(), t.node.Self().Address, err, actor.ErrNotDelivered)
		}
		if !ending {
			return a.pid, a.err
		}
	}
}

// claim finds the activation of id or begins one, which the caller is then to spawn. If
// one has failed since the caller asked, by failures.now, it says why instead of that.
// Answers are what was said by those who held a strict one before.
func (t *activations) claim(id Identity, asked uint64, answers []membership.Answer) (a *activation, ending, began bool, err error) {
	a, ending, kind, err := t.find(id)
	if a != nil || err != nil {
		return a, ending, false, err
	}
	var why error
	if kind.strict {
		err = t.node.strict.claim(id, answers, func(of *incarnation, token actor.Token) {
			a, ending, began, why = t.begin(id, asked, kind, of, token)
		})
	} else {
		a, ending, began, why = t.begin(id, asked, kind, nil, actor.Token{})
	}
	if err = cmp.Or(err, why); err == nil && a == nil { // closed meanwhile
		return t.claim(id, asked, answers)
	}
	return a, ending, began, err
}

// find returns the activation of id or, if there is none, its kind.
func (t *activations) find(id Identity) (a *activation, ending bool, kind *hosted, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if a = t.active[id]; a != nil {
		return a, a.ending, nil, nil
	}
	kind, why := t.kinds[id.Kind], "does not host that kind"
	if t.closed {
		kind, why = nil, "is leaving"
	}
	if kind == nil {
		return nil, false, nil, fmt.Errorf("cluster: %s is not activated on %s, which %s: %w",
			id.text(), t.node.Self().Address, why, actor.ErrNotDelivered)
	}
	if err := t.node.config.checkIdentity(id); err != nil {
		return nil, false, nil, &ActivationError{ID: id, Err: err}
	}
	return nil, false, kind, nil
}

// begin registers an activation of id unless there is one, or will be none, or one has failed
// since asked. One of a strict kind belongs to an incarnation, and has a token.
func (t *activations) begin(id Identity, asked uint64, kind *hosted, of *incarnation, token actor.Token) (
	a *activation, ending, began bool, err error,
) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if a = t.active[id]; a != nil || t.closed {
		return a, a != nil && a.ending, false, nil
	}
	if err = t.failures.since(id, asked); err != nil {
		return nil, false, false, err
	}
	id.Kind = kind.Name // the same text, of which there is one for all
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

// spawn starts the actor of an activation that has just begun.
func (t *activations) spawn(a *activation) { t.spawnAs(a, "") }

// spawnAs is spawn for who has the id of that actor at hand, perhaps in another spelling: the
// actor keeps what its identity lies in, instead of a copy.
func (t *activations) spawnAs(a *activation, grain string) {
	t.node.stats.activations.Add(1)
	if !grains.Is(grain, a.id.Kind, a.id.Identity) {
		grain = a.id.grain()
	}
	if _, err := t.node.system.SpawnNamed(&a.props, grain); err != nil {
		if a.err = err; !errors.Is(err, actor.ErrStopped) { // which another member may do better
			a.err = &ActivationError{ID: a.id, Err: err}
		}
		t.remove(a)
	}
}

// afterStop is called when the actor has ended. What waited behind the stop
// goes to the next activation, ahead of all that came since.
func (t *activations) afterStop(self *actor.PID, reason error, progress bool, waiting []actor.Envelope) {
	id, _ := parseGrain(self.ID)
	a, _, _, _ := t.find(id) // it is there until the end of this
	if a.pid == nil && a.err == nil {
		a.err = &ActivationError{ID: id, Err: cmp.Or(reason, errors.New("it stopped before it had started"))}
	}
	if a.err != nil {
		t.node.refuse(id, waiting, a.err)
	} else {
		t.ending(a) // after a Kill there was no *Stopping
		t.node.cache.Remove(id, a.pid)
		if !progress && !a.told {
			waiting = t.inVain(id, waiting)
		}
		t.node.parking.requeue(id, waiting, progress)
	}
	t.remove(a)
}

// inVain takes note that the activation of id ended itself before it had served
// anything. Who asked learns so, and may ask again; it returns the other messages.
func (t *activations) inVain(id Identity, waiting []actor.Envelope) (others []actor.Envelope) {
	t.failures.add(id, errInVain)
	for _, e := range waiting {
		if e.Sender.IsFuture() {
			t.node.refuse(id, []actor.Envelope{e}, errInVain)
		} else {
			others = append(others, e)
		}
	}
	return others
}

// joined counts a among the living, and returns what has waited for that, and who
// has to go for it.
func (t *activations) joined(a *activation, pid *actor.PID) (waiting []actor.Envelope, idle []*activation, how end) {
	t.mu.Lock()
	defer t.mu.Unlock()
	a.pid, a.hook, waiting, a.waiting = pid, nil, a.waiting, nil
	if a.ending { // was told to end before it could
		return waiting, []*activation{a}, a.how
	}
	a.Use(time.Since(t.began))
	return waiting, a.kind.push(a), drained
}

// ending takes note that a stops by itself.
func (t *activations) ending(a *activation) {
	t.mu.Lock()
	defer t.mu.Unlock()
	a.ending = true
	a.kind.drop(a)
}

// remove ends the wait for a, whether for its start or its end.
func (t *activations) remove(a *activation) {
	t.mu.Lock()
	if _, failed := errors.AsType[*ActivationError](a.err); failed {
		t.failures.add(a.id, a.err) // before another can begin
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
	t.node.turnAway(a.id, waiting, a.err, 0)
}

// retain deactivates what keep does not want of the kinds that are not strict, and
// returns how many that are.
func (t *activations) retain(keep func(Identity) bool) int {
	those := t.those(func(a *activation) bool { return !a.kind.strict && !keep(a.id) })
	t.end(those, drained)
	return len(those)
}

// without ends those, which are of strict kinds, and waits until they have ended; false if
// ctx ends first. They may finish what they have begun, for finishWithin.
func (t *activations) without(ctx context.Context, those []*activation) bool {
	t.relieve(those)
	return ended(ctx, those)
}

// relieve ends those, of which each has finishWithin from the first time on, whoever waits for
// it and for how long: views may follow each other faster than that.
func (t *activations) relieve(those []*activation) {
	t.mu.Lock()
	fresh := slices.DeleteFunc(slices.Clone(those), func(a *activation) bool { return a.how >= relieved })
	t.mu.Unlock()
	t.end(those, relieved)
	if len(fresh) == 0 {
		return
	}
	t.node.tasks.Go("displace", func(ctx context.Context) {
		patient, cancel := context.WithTimeout(ctx, finishWithin)
		defer cancel()
		if !ended(patient, fresh) && ctx.Err() == nil {
			t.end(slices.DeleteFunc(fresh, func(a *activation) bool { return a.ended.IsOpen() }), displaced)
		}
	})
}

// finishWithin is how long an activation of a strict kind that moves has for what it has begun.
const finishWithin = 10 * time.Second

// displace is without, for all of the strict kinds, which may finish nothing more.
func (t *activations) displace(ctx context.Context) bool {
	those := t.strict()
	t.end(those, displaced)
	return ended(ctx, those)
}

// ended waits until those have ended; false if ctx ends first.
func ended(ctx context.Context, those []*activation) bool {
	for _, a := range those {
		if a.ended.Wait(ctx) != nil {
			return false
		}
	}
	return true
}

// strict returns the activations of the strict kinds.
func (t *activations) strict() []*activation {
	return t.those(func(a *activation) bool { return a.kind.strict })
}

// eventual returns the activations of the others.
func (t *activations) eventual() []*activation {
	return t.those(func(a *activation) bool { return !a.kind.strict })
}

// only returns the activation of id, if there is one and its kind is as strict as that.
// Whoever is asked for thousands of identities has no time to look through all each time.
func (t *activations) only(id Identity, strict bool) []*activation {
	if a, _, _, _ := t.find(id); a != nil && a.kind.strict == strict {
		return []*activation{a}
	}
	return nil
}

// those returns the activations for which is holds; it is asked without the lock.
func (t *activations) those(is func(a *activation) bool) []*activation {
	t.mu.Lock()
	all := make([]*activation, 0, len(t.active))
	for _, a := range t.active {
		all = append(all, a)
	}
	t.mu.Unlock()
	return slices.DeleteFunc(all, func(a *activation) bool { return !is(a) })
}

// end ends those activations. One that is still starting ends once it has started, and one
// that is ending already may have to end sooner.
func (t *activations) end(those []*activation, how end) {
	if how > drained { // the next activations are elsewhere: nobody is to wait for a start in vain
		t.turnAwayWaiting(those)
	}
	t.mu.Lock()
	var started []*activation
	for _, a := range those {
		if a.pid != nil && (!a.ending || how > a.how) {
			started = append(started, a)
		}
		a.ending, a.told, a.how = true, true, max(a.how, how)
		a.kind.drop(a)
	}
	t.mu.Unlock()
	for _, a := range started {
		t.finish(a, how)
	}
}

// finish has the actor of an activation that is ending end.
func (t *activations) finish(a *activation, how end) {
	switch how {
	case drained:
		t.node.system.Poison(a.pid)
	case relieved:
		t.node.system.Finish(a.pid)
	case displaced:
		t.node.system.Stop(a.pid)
	case dropped:
		t.node.system.Kill(a.pid)
	}
}

// drain activates nothing more, deactivates everything and waits for the end of it;
// when ctx ends, actors are stopped with messages still queued.
func (t *activations) drain(ctx context.Context) error {
	t.close()
	t.end(t.those(func(*activation) bool { return true }), drained)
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
	return fmt.Errorf("%d activations have not finished what was queued: %w", len(t.active), context.Cause(ctx))
}

// close has nothing more be activated.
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
