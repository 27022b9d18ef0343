package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// When a strict identity moves, it can be activated only after its previous owners have
// released it. Each owner eventually sends a barrier, which releases everything that
// moved in a view. To avoid waiting for that, the new owner asks them to release the one
// identity that it needs.

// awaitHandoff asks the previous owners to release an identity, and waits until another
// claim may succeed. If w is nil, it starts a new wait, which the caller must close.
func (t *strictKinds) awaitHandoff(ctx context.Context, w *handoff, cause *FencedError) (*handoff, error) {
	if w == nil {
		w = t.handoffs.begin(cause.ID)
	}
	if w == nil {
		return nil, &actor.RejectedError{Reason: fmt.Errorf("cluster: %d lookups are already waiting for the handoff of %s: %w",
			maxHandoffWaiters, cause.ID.text(), actor.ErrNotDelivered)}
	}
	if err := w.wait(ctx, cause.claim); err != nil {
		return w, fmt.Errorf("%w: %w", cause, err)
	}
	return w, nil
}

// askFor asks a member to release id in the given view, and reports whether it did.
func (t *strictKinds) askFor(ctx context.Context, id Identity, member string, view sealedview.Stamp) bool {
	m, ok := t.installed().Member(member)
	if !ok {
		return false
	}
	request := &clusterpb.ReleaseRequest{Grain: id.grain(), Epoch: view.Epoch, Seal: view.Seal}
	reply, err := actor.Ask[*clusterpb.ReleaseReply](ctx, t.node.system, actor.NewPID(m.Address, endpointName), request)
	return err == nil && reply.GetReleased()
}

// releaseStrict handles a request to release an identity in the view with the given
// stamp. It reports whether this node has installed that view and no longer hosts the
// identity.
func (n *node) releaseStrict(ctx context.Context, grain string, stamp sealedview.Stamp) bool {
	id, ok := parseGrain(grain)
	t := n.strict
	if !ok || t.placer == nil {
		return false
	}
	err := n.awaitView(ctx, "", func(v *View) bool { return v.stamp == stamp || v.Epoch > stamp.Epoch })
	if view := n.View(); err != nil || view.stamp != stamp || !t.gone(view, id) {
		return false
	}
	// Any activation from an older view is in the table by now, and this view allows no
	// new one.
	return n.activations.endAndWait(ctx, n.activations.only(id, true)) && t.installed().stamp == stamp
}

// release sends this member's barrier for view once every strict activation that the view
// assigns elsewhere has stopped, unless cancel is called first.
func (t *strictKinds) release(view *View) (cancel func()) {
	s := t.membership.Load()
	if s == nil || view.stamp.Epoch == 0 {
		return func() {}
	}
	cancel = t.node.tasks.Go("release", func(ctx context.Context) {
		all := t.node.activations
		if t.placer != nil && !all.endAndWait(ctx, all.filter(func(a *activation) bool { return a.kind.strict && t.gone(view, a.id) })) {
			return
		}
		s.Released(view.stamp, "")
	})
	if cancel == nil {
		return func() {}
	}
	return cancel
}

const (
	// handoffTimeout is how long a lookup waits for previous owners to release an
	// identity.
	handoffTimeout = 5 * time.Second
	// maxHandoffWaiters is the maximum number of lookups that may wait for one identity.
	maxHandoffWaiters = 64
)

// errHandoffTimeout reports that handoffTimeout has passed.
var errHandoffTimeout = errors.New("the handoff timed out")

// handoffs tracks the lookups on this node that are waiting for a handoff. It is safe
// for concurrent use.
type handoffs struct {
	tasks *background.Tasks // runs one task per release request
	ask   askToRelease

	mu      sync.Mutex
	waiting map[Identity]int
}

// askToRelease asks a member to release id in a view, and reports whether it did.
type askToRelease func(ctx context.Context, id Identity, member string, view sealedview.Stamp) bool

func newHandoffs(tasks *background.Tasks, ask askToRelease) *handoffs {
	return &handoffs{tasks: tasks, ask: ask, waiting: make(map[Identity]int)}
}

// begin starts a wait for id, which the caller must close. It returns nil if too many
// lookups are already waiting for id.
func (hs *handoffs) begin(id Identity) *handoff {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	if hs.waiting[id] >= maxHandoffWaiters {
		return nil
	}
	hs.waiting[id]++
	return &handoff{
		all: hs, id: id, deadline: time.Now().Add(handoffTimeout), answers: make(chan membership.Answer), over: make(chan struct{}),
	}
}

func (hs *handoffs) end(id Identity) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	if hs.waiting[id]--; hs.waiting[id] == 0 {
		delete(hs.waiting, id)
	}
}

// handoff is one lookup's wait for one identity. It is not safe for concurrent use. A
// nil value means that the wait has not started.
type handoff struct {
	all      *handoffs
	id       Identity
	deadline time.Time
	stamp    sealedview.Stamp    // the view that the next two fields refer to
	asked    map[string]bool     // members that have been asked
	got      []membership.Answer // confirmations received so far
	answers  chan membership.Answer
	over     chan struct{}
}

// close ends the wait.
func (h *handoff) close() {
	if h != nil {
		close(h.over)
		h.all.end(h.id)
	}
}

// confirmations returns the release confirmations received so far.
func (h *handoff) confirmations() []membership.Answer {
	if h == nil {
		return nil
	}
	return h.got
}

// wait sends a release request to each member that blocked the claim c. It returns nil
// when the claim should be retried, or an error if the handoff times out or ctx is done.
func (h *handoff) wait(ctx context.Context, c membership.Claimed) error {
	if h.stamp != c.Stamp {
		h.stamp, h.asked, h.got = c.Stamp, make(map[string]bool), nil
	}
	for _, member := range c.Owing {
		if !h.asked[member] {
			h.asked[member] = true
			h.send(membership.Answer{View: h.stamp, Member: member})
		}
	}
	enough := time.NewTimer(time.Until(h.deadline))
	defer enough.Stop()
	select {
	case a := <-h.answers:
		h.got = append(h.got, a)
	case <-c.Changed:
	case <-enough.C:
		return errHandoffTimeout
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// send sends a release request to one member. If the request fails, the lookup falls back
// to waiting for that member's barrier.
func (h *handoff) send(a membership.Answer) {
	h.all.tasks.Go("handoff", func(ctx context.Context) {
		ctx, cancel := context.WithDeadline(ctx, h.deadline)
		defer cancel()
		if !h.all.ask(ctx, h.id, a.Member, a.View) {
			return
		}
		select {
		case h.answers <- a:
		case <-h.over:
		}
	})
}
