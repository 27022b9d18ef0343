package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/singleflight"
	"github.com/protocluster/workshop/pkg/protocluster/internal/timers"
)

// errClosed fails lookups when the node leaves. The message has not been executed.
var errClosed = fmt.Errorf("%w: %w", actor.ErrNotDelivered, ErrClosed)

// known returns the PID of id's activation if it is cached for the current view, or nil.
func (n *node) known(id Identity) *actor.PID { return n.cache.Get(id, n.View().Epoch) }

// locate returns the PID of id's activation. It tries the cache first. On a miss, it
// returns the destination of a direct request if one is allowed, and otherwise performs a
// lookup with the given deadline.
func (n *node) locate(ctx context.Context, until time.Time, id Identity, may bool) (pid *actor.PID, direct bool, err error) {
	if pid := n.known(id); pid != nil {
		n.stats.hits.Add(1)
		return pid, false, nil
	}
	if may {
		if pid = n.direct(id); pid != nil {
			return pid, true, nil
		}
	}
	n.stats.misses.Add(1)
	bounced, lookUp := bouncedFrom(ctx), n.lookUp
	if bounced != nil {
		lookUp = func(ctx context.Context, s lookupKey) (*actor.PID, error) { return n.lookUp(bounced.in(ctx), s) }
	}
	if ctx.Err() == nil && callersFrom(ctx) == "" {
		if a := n.activateLocally(ctx, id); a != nil {
			if pid, err = n.outcome(a); pid != nil || err != nil {
				return pid, false, err
			}
			lookUp = n.lookUpAfter(a)
		}
	}
	ctx, cancel := timers.Bound(ctx, until)
	defer cancel()
	s := lookupKey{id: id, callers: callersFrom(ctx)}
	if s.callers != "" {
		s.until, _ = ctx.Deadline()
	}
	pid, err = n.lookups.Do(ctx, s, errClosed, lookUp)
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("cluster: %s: %w", id.text(), err)
		if _, cause := n.activations.failures.last(id); cause != nil {
			err = fmt.Errorf("%w; the last start failed: %v", err, cause) //nolint:errorlint // this attempt failed because it timed out
		}
	}
	return pid, false, err
}

// activateLocally returns the activation of id if this node owns it, creating it if necessary. It
// yields while the activation starts, which is usually enough, so that the lookup needs
// no goroutine. It returns nil if a full lookup is required.
func (n *node) activateLocally(ctx context.Context, id Identity) *activation {
	mark := n.activations.mark(ctx)
	if n.router == nil || n.client || !n.owns(id) || n.activations.mustWait(id) {
		return nil
	}
	a, ending, began, err := n.activations.claim(id, mark, nil)
	if err != nil || ending {
		return nil // the full lookup reports the error if it persists
	}
	if began {
		n.activations.spawn(a)
		n.system.GiveWay(a.started.IsOpen)
	}
	return a
}

// outcome returns the result of starting a. Both results are nil if a is still starting
// or has moved to another member.
func (n *node) outcome(a *activation) (*actor.PID, error) {
	epoch := n.View().Epoch
	switch {
	case !n.owns(a.id): // the Update that moved it may have missed this activation
		n.Retain(n.owns)
		return nil, nil
	case !a.started.IsOpen():
		return nil, nil
	case a.err != nil:
		return nil, a.err
	}
	n.cache.Put(a.id, a.pid, epoch)
	return a.pid, nil
}

// lookUpAfter returns a lookup that first waits for a to start. Otherwise the lookup
// could find that a has already failed, and start another activation.
func (n *node) lookUpAfter(a *activation) singleflight.LookUp[lookupKey] {
	return func(ctx context.Context, s lookupKey) (*actor.PID, error) {
		if n.owns(a.id) {
			if a.started.Wait(ctx) != nil {
				return nil, errClosed // or all callers have given up
			}
			if pid, err := n.outcome(a); pid != nil || err != nil {
				return pid, err
			}
		}
		return n.lookUp(ctx, s)
	}
}

// lookupKey is the key under which lookups are shared. Lookups from different handlers are
// not shared, because deadlock detection needs to know which handler is waiting.
type lookupKey struct {
	id      Identity
	callers string    // see grains.Waiting
	until   time.Time // the handler's deadline; zero outside a handler
}

// lookUp calls the locator and caches the result under the epoch in which the lookup
// began.
func (n *node) lookUp(ctx context.Context, s lookupKey) (*actor.PID, error) {
	id, epoch := s.id, n.View().Epoch
	within, cancel := timers.Bound(ctx, s.until)
	defer cancel()
	pid, err := n.locator.Locate(withCallers(within, s.callers), id)
	switch {
	case ctx.Err() != nil:
		return nil, errClosed // or all callers have given up
	case err != nil:
		return nil, err
	}
	if _, member := n.View().At(pid.Address); !member {
		return nil, fmt.Errorf("cluster: %s was located at %s, which is not a member's address: %w",
			id.text(), pid.Address, actor.ErrNotDelivered)
	}
	n.cache.Put(id, pid, epoch)
	return pid, nil
}
