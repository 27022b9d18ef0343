package explore

import (
	"context"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

// An inFlightCall is a call on its way to a virtual actor.
//
// During a fault, the cluster retries calls with random jitter, so several that are waiting for
// one identity would reach it in a different order in every run. A trial therefore holds back a
// call made during a fault until the same caller's previous call to that identity has arrived.
type inFlightCall struct {
	route callRoute
	sent  bool          // it is no longer held back; guarded by trial.mu
	over  *actor.Future // completes when the call has arrived or returned
}

// A callRoute identifies the caller and the receiver of a call.
type callRoute struct {
	node     *rig.Node
	from, to cluster.Identity // from is zero outside a handler
}

// depart waits until a call on route may be sent. The caller must call done when the call has
// returned.
func (r *trial) depart(ctx context.Context, route callRoute) (done func()) {
	own := &inFlightCall{route: route, over: route.node.System().NewFuture(0)}
	var previous *inFlightCall
	r.locked(func() {
		for _, t := range r.transits {
			if t.route == route && len(r.disrupted) > 0 {
				previous = t
			}
		}
		r.transits = append(r.transits, own)
	})
	if previous != nil {
		_, _ = previous.over.Wait(ctx) // if ctx is done, the call fails by itself
		r.delay(ctx, route.node, maxStepDelay, route.to.String())
	}
	r.locked(func() { own.sent = true })
	return func() { r.endCall(func(t *inFlightCall) bool { return t == own }) }
}

// arrive records that id has received a message, which is taken to be the oldest in transit.
func (r *trial) arrive(id cluster.Identity) {
	r.endCall(func(t *inFlightCall) bool { return t.sent && t.route.to == id })
}

// endCall ends the first call in flight that matches, if there is one.
func (r *trial) endCall(match func(*inFlightCall) bool) {
	r.locked(func() {
		if i := slices.IndexFunc(r.transits, match); i >= 0 {
			r.transits[i].over.Complete(true)
			r.transits = slices.Delete(r.transits, i, i+1)
		}
	})
}
